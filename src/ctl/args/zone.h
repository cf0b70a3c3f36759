/* zone.h -- the time zone of this machine, and the zone that a typed time names.
 *
 * A "reading" is what a clock showed, in ms since 1970 as if that clock were in UTC. */
#ifndef CTL_ARGS_ZONE_H
#define CTL_ARGS_ZONE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* Whether TZ is unset, or names a zone. Of any other the C library silently makes UTC. */
bool zone_is_found(void);

/* The last word of the text that looks like a zone: "CET", "utc", "-03", "+05:30". Empty: none. */
struct view zone_find_word(const char *text);

/* In both, an empty `word` is the zone of this machine. ERR_INVALID: *why is as in when_parse. */
int zone_moment_of(struct view word, uint64_t reading_ms, uint64_t *wall_ms, struct why *why);
uint64_t zone_reading_of(struct view word, uint64_t wall_ms);

#endif
