/* event.h -- the core's events and reconfigurations as log lines, for servers and the
 * simulator. Texts and levels are those of hashicorp/raft where it has the event. */
#ifndef SERVER_EVENT_H
#define SERVER_EVENT_H

#include <stddef.h>

#include "base/logger.h"
#include "raft/raft.h"
#include "wire/members.h"

#define EVENT_LINE_MAX 640 /* bytes: three addresses and some text */

/* Names for the ids of an event. An id that is not in `members`, or any id without them, is shown
 * as a number. */
struct event_names {
    const struct members *members;
    const char *self; /* this member's address for members */
    raft_index last;  /* the last index of this member's log */
};

/* Writes "entering leader state: term=2 last-index=7" to out; returns the level at which a server
 * logs it. names NULL: ids only, as in the simulator's traces. */
enum log_level event_format(const struct raft_event *e, const struct event_names *names, char *out, size_t size);

/* "[{Voter n1 127.0.0.1:9000} ..]" */
void event_servers(const struct members *m, char *out, size_t size);
/* Logs INFO "updating configuration: command=AddStaging server-id= server-addr= servers=", the
 * reconfiguration from `now` to `next`. */
void event_log_reconfig(const struct members *now, const struct members *next, raft_index index);

#endif
