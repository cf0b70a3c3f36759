/* event.h -- formats the Raft core's events, and reconfigurations, as log lines for servers and the
 * simulator. The wording and levels are those of hashicorp/raft where it has the same event. */
#ifndef SERVER_EVENT_H
#define SERVER_EVENT_H

#include <stddef.h>

#include "base/logger.h"
#include "raft/raft.h"
#include "wire/members.h"

/* Maximum size of an event's log line, in bytes. It suffices for three addresses and some text. */
#define EVENT_LINE_MAX 640

/* The context that event_format needs to show member names instead of IDs. An ID is shown as a
 * number if `members` is NULL or has no member with that ID. */
struct event_names {
    const struct members *members;
    const char *self; /* this member's peer address */
    raft_index last;  /* the last index of this member's log */
};

/* Writes a line such as "entering leader state: term=2 last-index=7" to `out`, and returns the
 * level at which a server logs it. If `names` is NULL, only IDs are shown, as in the simulator's
 * traces. */
enum log_level event_format(const struct raft_event *e, const struct event_names *names, char *out, size_t size);

/* Writes a member list in the form "[{Voter n1 127.0.0.1:9000} ..]". */
void event_servers(const struct members *m, char *out, size_t size);
/* Logs the reconfiguration from `now` to `next` at the level INFO, in the form "updating
 * configuration: command=AddStaging server-id= server-addr= servers=". */
void event_log_reconfig(const struct members *now, const struct members *next, raft_index index);

#endif
