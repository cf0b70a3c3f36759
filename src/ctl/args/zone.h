/* zone.h -- this machine's time zone, and the zones that the user names in a time.
 *
 * A "reading" is the time that a clock shows, in ms since 1970 as if that clock were in UTC. */
#ifndef CTL_ARGS_ZONE_H
#define CTL_ARGS_ZONE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* Returns whether TZ is unset or names a known zone. The C library silently treats any other value
 * as UTC. */
bool zone_is_found(void);

/* Returns the last word of the text that looks like a zone ("CET", "utc", "-03", "+05:30"), or an
 * empty view. */
struct view zone_find_word(const char *text);

/* These convert a reading in the zone `word` to wall-clock time, and back. An empty `word` means
 * this machine's zone. On ERR_INVALID, *why is set as in when_parse. */
int zone_wall_time_of(struct view word, uint64_t reading_ms, uint64_t *wall_ms, struct why *why);
uint64_t zone_reading_of(struct view word, uint64_t wall_ms);

#endif
