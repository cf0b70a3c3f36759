/* zone.h -- this machine's time zone, and the zones that the user names in a time.
 *
 * A "wall time" is an absolute time, in ms since 1970 UTC. A "reading" is the time that a clock in
 * some zone shows, in the same unit: the wall time plus the zone's offset. For example, at the wall
 * time 12:00 UTC, the reading in the zone +02:00 is 14:00. */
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

/* zone_wall_time_of converts a reading in the zone `word` to a wall time, and zone_reading_of does
 * the reverse. An empty `word` means this machine's zone. On ERR_INVALID, *why is a message to
 * print after the name of the option that gave the time. */
int zone_wall_time_of(struct view word, uint64_t reading_ms, uint64_t *wall_ms, struct why *why);
uint64_t zone_reading_of(struct view word, uint64_t wall_ms);

#endif
