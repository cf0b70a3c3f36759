/* when.h -- converts a point in the past, which is a revision or a time, between the form that the
 * user types or reads and the form that the HTTP API uses (raftd-http(7)).
 *
 * The user reads and types local time. "10m ago" is relative to this machine's clock, whereas the
 * times in the history come from the leader's clock. */
#ifndef CTL_ARGS_WHEN_H
#define CTL_ARGS_WHEN_H

#include "base/err.h"

#define WHEN_TEXT_SIZE 32

struct when {
    char text[WHEN_TEXT_SIZE];
};

/* Parses `input`, which has the syntax of the -at option (raftctl(1)). Sets *out to a revision, or
 * to an RFC 3339 time in UTC. On ERR_INVALID, *why is a message to print after the option's
 * name. */
enum err when_parse(const char *input, struct when *out, struct why *why);

/* Formats a member's timestamp in local time, as "2026-12-26 07:26:24", which when_parse accepts.
 * Returns "-" if the argument is not a time. */
struct when when_in_local_time(const char *rfc_3339);

struct when_words {
    char text[2 * WHEN_TEXT_SIZE];
};
/* Formats a member's timestamp in local time, as "2026-12-26 07:26:24 CET (UTC+0100)". Returns ""
 * if the argument is not a time. */
struct when_words when_with_zone(const char *rfc_3339);

/* when_print_understood prints the time and zone as raftctl has interpreted them, so that the user
 * can check them before confirming a change. when_warn_if_future warns if the time is in the
 * future. Both do nothing for a revision. */
void when_print_understood(const struct when *when);
void when_warn_if_future(const struct when *when);
bool when_is_future(const struct when *when);

#endif
