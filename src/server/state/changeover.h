/* changeover.h -- when a cluster of store format 3 goes over to format 4.
 *
 * An entry raises the format (COMMAND_FORMAT), so all stores are equal at each index, whenever
 * their members were upgraded. Until then a member writes what the release 0.1.0 writes, and can go
 * back to it. The leader proposes the entry when all members, learners too, answer and take the
 * format, and it has seen no older one for a minute. */
#ifndef SERVER_STATE_CHANGEOVER_H
#define SERVER_STATE_CHANGEOVER_H

#include "raft/raft.h"
#include "server/service/service.h"

#define CHANGEOVER_WAIT_MS 60000

struct shared;

struct changeover {
    bool done;          /* the store has applied the entry; the applier */
    raft_time wait_ms;  /* CHANGEOVER_WAIT_MS; in tests less */
    raft_time look_at;  /* when the timer looks at the members next */
    raft_term term;     /* of its last look */
    raft_time ready_at; /* the end of the minute */
    raft_term proposed; /* the term in which this member proposed the entry; 0: none */
};

/* When the timer calls changeover_look, which returns whether to propose the entry. */
raft_time changeover_due(const struct shared *s);
bool changeover_look(struct shared *s, raft_time now);
/* Whether the changeover waits for the member: it is older, or does not answer. A follower knows
 * that only of its leader. */
bool changeover_awaits(const struct shared *s, raft_time now, raft_id id);
/* For a leader. OK: it is done. NO_LEADER: the log may have the entry, so ask again in a moment.
 * Else OLD_FORMAT. */
enum service_code changeover_state(const struct shared *s);

#endif
