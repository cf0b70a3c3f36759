/* explore_walk.c -- random runs of three real members: the search must have found each of their
 * states.
 *
 * The search leaves out much, and treats members as equal (explore_member.h). These runs compare it
 * with the real core: with time, pre-votes, and the messages that members really send. */
#include "explore_walk.h"

#include <stdlib.h>
#include <string.h>

#include "raft/core.h"

#define MEMBERS   3
#define STEPS_MAX 400
#define ELECTION  100
#define HEARTBEAT 20

static struct walker {
    struct raft *raft;
    struct member_disk disk;
    raft_time writing_since;
} walkers[MEMBERS];

static struct message {
    struct raft_message m;
    struct raft_head heads[ENTRIES_LIMIT];
} late; /* type 0: none */

static raft_time now;
static uint64_t random_state;
static unsigned crashes, crashes_max;
static uint32_t members[MEMBERS];

static unsigned below(unsigned n)
{
    random_state ^= random_state << 13;
    random_state ^= random_state >> 7;
    random_state ^= random_state << 17;
    return (unsigned)((random_state >> 20) % n);
}

/* Called after each event of a member. False: it has left the bounds, and the run ends. */
static bool look(unsigned i)
{
    struct walker *l = &walkers[i];
    bool was_writing = l->raft->write_in_flight;

    members[i] = member_of(l->raft, &l->disk);
    if (!was_writing && l->raft->write_in_flight)
        l->writing_since = now;
    return members[i] != 0 && explore_knows(members, crashes);
}

static void start(unsigned i, raft_index applied)
{
    struct raft_config c = {.count = 3, .members = {{1, RAFT_VOTER}, {2, RAFT_VOTER}, {3, RAFT_VOTER}}};
    const struct short_disk *disk = &walkers[i].disk.now;
    struct raft *r = raft_new(i + 1, random_state, ELECTION, HEARTBEAT);

    raft_free(walkers[i].raft);
    walkers[i].raft = r;
    raft_recover(r, (struct raft_hard_state){disk->term, disk->vote}, (struct raft_pos){}, &c, 0);
    for (unsigned e = 0; e < disk->log.last; e++)
        if (e == 0 || disk->log.terms[e] != disk->log.terms[e - 1])
            raft_recover_run(r, (struct raft_pos){.index = e + 1, .term = disk->log.terms[e]});
    raft_start(r, now, disk->log.last, applied);
}

static bool crash(unsigned i)
{
    struct walker *l = &walkers[i];

    if (crashes == crashes_max)
        return true;
    crashes++;
    if (l->raft->write_in_flight && below(2) == 0)
        l->disk.now = l->disk.after;
    start(i, below(2) == 0 ? 0 : l->raft->applied);
    return look(i);
}

static bool wrote(unsigned i)
{
    struct walker *l = &walkers[i];
    struct raft_write w = {.first = 1, .last = l->disk.until, .keep_from = 1};

    if (!l->raft->write_in_flight)
        return true;
    l->disk.now = l->disk.after;
    w.hard = (struct raft_hard_state){l->disk.now.term, l->disk.now.vote};
    raft_wrote(l->raft, now, &w);
    return look(i);
}

/* No write hangs so long that a leader steps down. */
static bool advance_time(void)
{
    bool within = true;

    now += below(below(3) == 0 ? ELECTION : HEARTBEAT);
    for (unsigned i = 0; i < MEMBERS && within; i++) {
        if (now > walkers[i].writing_since + ELECTION)
            within = wrote(i);
        if (within && raft_tick_due(walkers[i].raft) <= now) {
            raft_tick(walkers[i].raft, now);
            within = look(i);
        }
    }
    return within;
}

static bool propose(unsigned i)
{
    struct raft *r = walkers[i].raft;

    if (r->role != RAFT_LEADER || r->terms.last >= member_entries_limit())
        return true;
    raft_propose(r, now, RAFT_COMMAND, NULL);
    return look(i);
}

static bool hear(struct message *message)
{
    unsigned to = (unsigned)message->m.to - 1;
    struct raft_taken taken;

    if (message->m.type == 0)
        return true;
    if (message->m.type == RAFT_APPEND_ENTRIES)
        message->m.append.heads = message->heads;
    raft_receive(walkers[to].raft, now, &message->m, &taken);
    return look(to);
}

static bool speak(unsigned i, unsigned to)
{
    struct raft *r = walkers[i].raft;
    struct message said;

    if (raft_send_due(r, to + 1) > now)
        return true;
    raft_next_message(r, now, to + 1, &said.m);
    for (unsigned e = 0; said.m.type == RAFT_APPEND_ENTRIES && e < said.m.append.count; e++)
        said.heads[e] = (struct raft_head){
            .term = terms_at(&r->terms, said.m.append.prev.index + 1 + e),
            .type = RAFT_COMMAND,
        };
    if (!raft_sending(r, now, &said.m, 0) || !look(i))
        return false;
    switch (below(8)) {
    case 0:
        late = said;
        return true;
    case 1:
        return true; /* lost */
    default:
        return hear(&said);
    }
}

static bool step(void)
{
    unsigned i = below(MEMBERS), what = below(40);

    if (what < 3)
        return advance_time();
    if (what < 9)
        return wrote(i);
    if (what < 10)
        return propose(i);
    if (what < 14)
        return hear(&late);
    if (what < 15 && below(5) == 0)
        return crash(i);
    return speak(i, (i + 1 + below(2)) % MEMBERS);
}

uint64_t walk(uint64_t seed, unsigned crashes_at_most)
{
    uint64_t steps = 0;

    random_state = (seed + 1) * UINT64_C(0x9e3779b97f4a7c15);
    now = 1000;
    crashes = 0;
    crashes_max = crashes_at_most;
    memset(&late, 0, sizeof late);
    for (unsigned i = 0; i < MEMBERS; i++) {
        memset(&walkers[i].disk, 0, sizeof walkers[i].disk);
        start(i, 0);
        members[i] = member_of(walkers[i].raft, &walkers[i].disk);
    }
    while (steps < STEPS_MAX && step())
        steps++;
    return steps;
}
