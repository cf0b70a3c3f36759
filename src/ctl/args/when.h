/* when.h -- moments of the past, between the user's words and the parameters of raftd-http(7).
 *
 * The user reads and types local time. "10m ago" is by the clock of this machine, whereas the
 * history has the times of the leader's. */
#ifndef CTL_ARGS_WHEN_H
#define CTL_ARGS_WHEN_H

#include "base/err.h"

#define WHEN_TEXT_SIZE 32

struct when {
    char text[WHEN_TEXT_SIZE];
};

/* Makes a revision, or a time in UTC and RFC 3339, of what raftctl(1) allows for -at. ERR_INVALID:
 * *why ends a sentence that begins with the name of the option. */
int when_parse(const char *typed, struct when *out, struct why *why);

/* A member's time as "2026-12-26 07:26:24" in local time, which when_parse takes; "-" if it is
 * none. */
struct when when_in_local_time(const char *rfc_3339);

struct when_words {
    char text[2 * WHEN_TEXT_SIZE];
};
/* The same as "2026-12-26 07:26:24 CET (UTC+0100)"; "" if it is no time. */
struct when_words when_with_zone(const char *rfc_3339);

/* The line with which a preview names the time and zone that it has understood. Both do nothing
 * for a revision. */
void when_print_understood(const struct when *when);
void when_warn_if_to_come(const struct when *when);

#endif
