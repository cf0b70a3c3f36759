/* state.c -- the state of a member as an array of numbers: one function walks it in both
 * directions.
 *
 * Each new field of struct raft or struct progress that affects behaviour must be added here;
 * tests/raft/test_input.c finds a missing one. Ring buffers are written from their oldest element
 * on, so that equal members give equal numbers. */
#include "raft/core.h"
#include "raft/input.h"

struct row {
    bool loading;
    bool wrong; /* loading: too short, or a count over its limit */
    uint64_t *at;
    const uint64_t *end;
    const char **names; /* saving: place of the next name, or NULL */
};

#define INLINE static inline __attribute__((always_inline))

/* Saving: stores v and returns it. Loading: returns the stored number. */
INLINE uint64_t number(struct row *w, uint64_t v, const char *name)
{
    if (w->loading) {
        w->wrong = w->wrong || w->at == w->end;
        return w->wrong ? 0 : *w->at++;
    }
    if (w->names != NULL)
        *w->names++ = name;
    *w->at++ = v;
    return v;
}

INLINE unsigned counted(struct row *w, unsigned v, unsigned max, const char *name)
{
    uint64_t n = number(w, v, name);

    if (n <= max)
        return (unsigned)n;
    w->wrong = true;
    return 0;
}

#define WALK(field)        (field) = (__typeof__(field))number(w, (uint64_t)(field), #field)
#define WALK_COUNT(n, max) (n) = counted(w, (n), (max), #n)

/* Fields that nearly every input changes. raft_digest uses them for each input, so all of it is
 * inline. */
INLINE void walk_member(struct row *w, struct raft *r)
{
    WALK(r->now);
    WALK(r->rng_state);
    WALK(r->role);
    WALK(r->term);
    WALK(r->vote);
    WALK(r->leader);
    WALK(r->election_at);
    WALK(r->heard);
    WALK(r->transfer);
    WALK(r->terms.base.index);
    WALK(r->terms.last);
    WALK(r->commit);
    WALK(r->applied);
    WALK(r->matched);
    WALK(r->refused);
    WALK(r->store_durable);
    WALK(r->saved.term);
    WALK(r->saved.vote);
    WALK(r->durable);
    WALK(r->writing);
    WALK(r->write_in_flight);
    WALK(r->write_failed);
    WALK(r->full);
    WALK(r->write_since);
    WALK(r->keep.index);
    WALK(r->kept);
    WALK(r->reset);
    WALK(r->busy);
    WALK(r->late);
    WALK(r->apply_in_flight);
    WALK(r->applying);
    WALK(r->committed.index);
    WALK(r->latest.index);
    WALK(r->transfer_to);
    WALK(r->transfer_by);
    WALK(r->ticket);
    WALK(r->round);
    WALK(r->confirmed);
    WALK(r->lost);
    WALK(r->expire_ticket);
    WALK(r->expire_at);
    WALK(r->asked);
    WALK(r->ask_at);
    WALK_COUNT(r->ready_count, READY_MAX);
    WALK_COUNT(r->peer_count, PEERS_MAX);
}

#define MEMBER_NUMBERS 45

/* Fields that change rarely or never while a member runs. */
static void walk_constants(struct row *w, struct raft *r)
{
    WALK(r->self);
    WALK(r->election_ms);
    WALK(r->heartbeat_ms);
    WALK(r->rng_stream);
    WALK(r->terms.base.term);
    WALK(r->keep.term);
    WALK(r->reset_base.index);
    WALK(r->reset_base.term);
}

static void walk_config(struct row *w, struct raft_config *c)
{
    WALK_COUNT(c->count, RAFT_MEMBERS_MAX);
    for (unsigned i = 0; i < c->count; i++) {
        WALK(c->members[i].id);
        WALK(c->members[i].role);
    }
}

static void walk_terms(struct row *w, struct terms *t)
{
    WALK_COUNT(t->count, TERMS_MAX);
    if (w->loading)
        t->head = 0;
    for (unsigned i = 0; i < t->count; i++) {
        struct raft_pos *run = &t->runs[(t->head + i) % TERMS_MAX];

        WALK(run->index);
        WALK(run->term);
    }
}

static void walk_ready(struct row *w, struct raft *r)
{
    for (unsigned i = 0; i < r->ready_count; i++) {
        struct ready *b = &r->ready[i];

        WALK(b->after);
        WALK(b->until);
        WALK(b->index);
    }
}

static void walk_window(struct row *w, struct window *v)
{
    WALK_COUNT(v->count, WINDOW_MESSAGES_MAX);
    if (w->loading)
        v->head = 0;
    WALK(v->bytes);
    for (unsigned i = 0; i < v->count; i++) {
        struct in_flight *f = &v->ring[(v->head + i) % WINDOW_MESSAGES_MAX];

        WALK(f->last);
        WALK(f->bytes);
    }
}

static void walk_peer(struct row *w, struct progress *p)
{
    WALK(p->id);
    WALK(p->member);
    WALK(p->used);
    WALK(p->not_before);
    WALK(p->voted.pending);
    WALK(p->voted.pre);
    WALK(p->voted.granted);
    WALK(p->voted.term);
    WALK(p->ack.pending);
    WALK(p->ack.ok);
    WALK(p->ack.index);
    WALK(p->ack.hint);
    WALK(p->ack.round);
    WALK(p->ack.acked);
    WALK(p->ack.at);
    WALK(p->timeout_now);
    WALK(p->granted);
    WALK(p->refused);
    WALK(p->grants);
    WALK(p->vote_at);
    WALK(p->state);
    WALK(p->match);
    WALK(p->next);
    WALK(p->since);
    WALK(p->heard);
    WALK(p->full);
    WALK(p->append_at);
    WALK(p->commit_at);
    WALK(p->thrifty);
    WALK(p->thrifty_at);
    WALK(p->timeout_now_at);
    WALK(p->probed);
    WALK(p->commit_sent);
    WALK(p->round);
    WALK(p->round_sent);
    WALK(p->read_ticket);
    WALK(p->read_index);
    WALK(p->own_ticket);
    WALK(p->snapshot.index);
    WALK(p->snapshot.term);
    WALK(p->recovering);
    WALK(p->removed_at);
    WALK(p->removed_until);
    WALK(p->goal);
    WALK(p->goal_since);
    WALK(p->caught_up);
    walk_window(w, &p->window);
}

#define PEER_NUMBERS 46

_Static_assert(MEMBER_NUMBERS + 8 + 2 * (1 + 2 * RAFT_MEMBERS_MAX) + 1 + 2 * TERMS_MAX + 3 * READY_MAX +
                       PEERS_MAX * (PEER_NUMBERS + 2 + 2 * WINDOW_MESSAGES_MAX) <=
                   RAFT_STATE_MAX,
               "RAFT_STATE_MAX holds the state of any member");

static void walk(struct row *w, struct raft *r)
{
    walk_constants(w, r);
    walk_member(w, r);
    walk_config(w, &r->committed.config);
    walk_config(w, &r->latest.config);
    walk_terms(w, &r->terms);
    walk_ready(w, r);
    for (unsigned i = 0; i < r->peer_count; i++)
        walk_peer(w, &r->peers[i]);
}

/* A walk that saves assigns each field its own value. */
static struct raft *unchanged(const struct raft *r)
{
    return (struct raft *)(uintptr_t)r;
}

size_t raft_save(const struct raft *r, uint64_t *out, const char **names)
{
    struct row w = {.at = out, .names = names};

    walk(&w, unchanged(r));
    return (size_t)(w.at - out);
}

bool raft_load(struct raft *r, const uint64_t *in, size_t count)
{
    struct row w = {.loading = true, .at = (uint64_t *)(uintptr_t)in, .end = in + count};

    walk(&w, r);
    return !w.wrong && w.at == w.end;
}

/* A sum of products with odd constants: the processor computes many in parallel, and a change of
 * one number always changes the sum. */
static uint64_t mix(uint64_t sum, uint64_t v, uint64_t *k)
{
    *k += UINT64_C(0x9e3779b97f4a7c15);
    return sum + v * ((*k ^ *k >> 31) | 1);
}

uint32_t raft_digest(const struct raft *r)
{
    uint64_t numbers[MEMBER_NUMBERS];
    struct row w = {.at = numbers};
    uint64_t k = 0, sum = 0;

    walk_member(&w, unchanged(r));
    for (unsigned i = 0; i < MEMBER_NUMBERS; i++)
        sum = mix(sum, numbers[i], &k);
    for (unsigned i = 0; i < r->peer_count; i++) {
        const struct progress *p = &r->peers[i];

        sum = mix(sum, p->match, &k);
        sum = mix(sum, p->next, &k);
        sum = mix(sum, p->append_at, &k);
    }
    return (uint32_t)((sum ^ sum >> 29) * UINT64_C(0xbf58476d1ce4e5b9) >> 32);
}
