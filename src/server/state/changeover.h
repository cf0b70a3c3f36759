/* changeover.h -- when a cluster goes over to a newer store format.
 *
 * An entry raises the format (COMMAND_FORMAT), so all stores are equal at each index, whenever
 * their members were upgraded. Until then a member writes what the release of the present format
 * writes, and can go back to it. The leader proposes the highest format that all members, learners
 * too, take, when they answer and that format has been the same for a minute. */
#ifndef SERVER_STATE_CHANGEOVER_H
#define SERVER_STATE_CHANGEOVER_H

#include "raft/raft.h"
#include "server/service/service.h"

#define CHANGEOVER_WAIT_MS 60000

struct shared;

struct changeover {
    /* Of the cluster, as far as this member has applied. Unlike the store's metadata it does not go
     * back when a commit fails for want of space. */
    unsigned format;
    struct hash_key hash_key; /* random: the cluster's, if this member proposes FORMAT_LEAPS */
    raft_time wait_ms;        /* CHANGEOVER_WAIT_MS; in tests less */
    raft_time look_at;        /* when the timer looks at the members next */
    /* Of its last look. */
    raft_term term;
    unsigned common_format; /* the highest that all members take */
    raft_time ready_at;     /* the end of the minute */
    /* The last entry that this member has proposed. */
    struct {
        raft_term term; /* 0: none */
        unsigned format;
    } proposed;
};

/* When the timer calls changeover_look, which returns the format to propose; 0: none. */
raft_time changeover_due(const struct shared *s);
unsigned changeover_look(struct shared *s, raft_time now);
void changeover_proposed(struct shared *s, unsigned format);
/* The store has this format: at the start, by an entry, or from a snapshot. */
void changeover_note_format(struct shared *s, unsigned format);

/* The first format whose changeover waits for the member, as it is older or does not answer; 0:
 * none does. A follower knows that only of its leader. */
unsigned changeover_delayed_by(const struct shared *s, raft_time now, raft_id id);
/* For a leader. OK: the store has that format, or a newer one. NO_LEADER: the log may have the
 * entry, so ask again in a moment. Else OLD_FORMAT. */
enum service_code changeover_state(const struct shared *s, unsigned format);

/* The first version of the protocol whose members take that format, and the reverse. */
uint16_t changeover_least_protocol(unsigned format);
unsigned changeover_format_of_protocol(uint64_t version);

#endif
