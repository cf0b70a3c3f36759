/* others.h -- messages of the other members of a cluster, for targets that test one member: often
 * close to what that member expects. The inputs of the corpora depend on the order of the choices
 * made here. */
#ifndef TESTS_FUZZ_OTHERS_H
#define TESTS_FUZZ_OTHERS_H

#include "choices.h"
#include "raft/raft.h"

#define SELF           1
#define POSITION_LIMIT (UINT64_C(1) << 62) /* as on the wire */
#define ELECTION_MS    100
#define HEARTBEAT_MS   20

/* Members 2 to 6, or sometimes a non-member. */
static inline raft_id choose_member(struct choices *in)
{
    uint8_t who = choose_byte(in);

    return who < 0xf0 ? 2 + who % 5 : 1 + who;
}

/* All of an append except its entries. */
static inline void choose_append(struct choices *in, const struct raft *r, unsigned entries_max, struct raft_message *m)
{
    struct raft_status s = raft_status(r);
    raft_term term;

    m->append.prev.index = choose_near(in, s.last, POSITION_LIMIT);
    term = raft_term_at(r, m->append.prev.index);
    m->append.prev.term = choose(in, 8) == 0 ? choose_near(in, term, m->term + 1) : term;
    m->append.commit = choose_near(in, s.last, POSITION_LIMIT);
    m->append.round = choose_byte(in);
    m->append.count = choose(in, entries_max + 1);
}

/* The other messages, which are neither appends nor about votes. */
static inline void choose_rest(struct choices *in, const struct raft *r, bool ok, uint64_t ticket,
                               struct raft_message *m)
{
    struct raft_status s = raft_status(r);

    if (m->type == RAFT_APPEND_ENTRIES_RESPONSE) {
        m->append_response.ok = ok;
        m->append_response.index = choose_near(in, s.last, POSITION_LIMIT);
        m->append_response.hint = choose_near(in, s.term, POSITION_LIMIT);
        m->append_response.round = choose(in, 2) == 0 ? UINT64_MAX : choose_u64(in);
        m->append_response.full = choose(in, 4) == 0;
    } else if (m->type == RAFT_SNAPSHOT) {
        m->snapshot.pos.index = choose_near(in, s.last, POSITION_LIMIT);
        m->snapshot.pos.term = choose_near(in, s.term, POSITION_LIMIT);
    } else if (m->type == RAFT_READ_INDEX || m->type == RAFT_READ_INDEX_RESPONSE) {
        m->read.ticket = choose(in, 2) == 0 ? ticket : choose_u64(in);
        m->read.index = choose_near(in, s.last, POSITION_LIMIT);
    }
}

#endif
