/* state.c -- saves and loads the state of a member as an array of numbers. One function, walk, does
 * both.
 *
 * Each new field of struct raft or struct progress that affects behaviour must be added here;
 * tests/raft/test_input.c detects a missing one. Ring buffers are saved starting with their oldest
 * element, so that equal states give equal arrays. */
#include <stdcountof.h>

#include "raft/core.h"
#include "raft/field.h"
#include "raft/limits.h"

#define R(f)         FIELD(raft, f)
#define P(f)         FIELD(progress, f)
#define COUNT(table) (countof(table) - 1)

/* Fields that change rarely or never while a member runs. */
static const struct raft_field constant_fields[] =
    FIELDS(R(self), R(election_ms), R(heartbeat_ms), R(rng_stream), R(terms.base.term), R(keep.term),
           R(reset_base.index), R(reset_base.term));

/* Fields that nearly every input changes. */
static const struct raft_field changing_fields[] =
    FIELDS(R(now), R(rng_state), R(role), R(term), R(vote), R(leader), R(election_at), R(heard), R(transfer),
           R(terms.base.index), R(terms.last), R(commit), R(applied), R(matched), R(refused), R(store_durable),
           R(saved.term), R(saved.vote), R(durable), R(writing), R(write_in_flight), R(write_failed), R(full),
           R(write_since), R(keep.index), R(kept), R(reset), R(apply_in_flight), R(applying), R(committed.index),
           R(latest.index), R(transfer_to), R(transfer_by), R(ticket), R(round), R(confirmed), R(lost),
           R(expire_ticket), R(expire_at), R(requested), R(request_at));
static const struct raft_field count_fields[] =
    FIELDS(FIELD_UP_TO(raft, ready_count, RAFT_READY_MAX), FIELD_UP_TO(raft, peer_count, RAFT_PEERS_MAX));

static const struct raft_field peer_fields[] = FIELDS(
    P(id), P(member), P(used), P(not_before), P(voted.pending), P(voted.pre), P(voted.granted), P(voted.term),
    P(ack.pending), P(ack.ok), P(ack.index), P(ack.hint), P(ack.round), P(ack.acked), P(ack.at), P(timeout_now),
    P(granted), P(refused), P(grants), P(vote_at), P(state), P(match), P(next), P(since), P(heard), P(full),
    P(append_at), P(commit_at), P(thrifty), P(thrifty_at), P(timeout_now_at), P(probed), P(commit_sent), P(round),
    P(round_sent), P(read_ticket), P(read_index), P(own_ticket), P(snapshot.index), P(snapshot.term), P(recovering),
    P(removed_at), P(removed_until), P(goal), P(goal_since), P(caught_up), P(question), P(forgot));

static const struct raft_field config_fields[] = FIELDS(FIELD_UP_TO(raft_config, count, RAFT_MEMBERS_MAX));
static const struct raft_field member_fields[] = FIELDS(FIELD(raft_member, id), FIELD(raft_member, role));
static const struct raft_field terms_fields[] = FIELDS(FIELD_UP_TO(terms, count, RAFT_TERM_RUNS_MAX));
static const struct raft_field run_fields[] = FIELDS(FIELD(raft_pos, index), FIELD(raft_pos, term));
static const struct raft_field ready_fields[] = FIELDS(FIELD(ready, after), FIELD(ready, until), FIELD(ready, index));
static const struct raft_field window_fields[] =
    FIELDS(FIELD_UP_TO(window, count, RAFT_WINDOW_MESSAGES_MAX), FIELD(window, bytes));
static const struct raft_field flight_fields[] = FIELDS(FIELD(in_flight, last), FIELD(in_flight, bytes));

/* The maximum number of array elements that each part of the state needs. */
#define OWN_NUMBERS    (COUNT(constant_fields) + COUNT(changing_fields) + COUNT(count_fields))
#define CONFIG_NUMBERS (COUNT(config_fields) + RAFT_MEMBERS_MAX * COUNT(member_fields))
#define TERMS_NUMBERS  (COUNT(terms_fields) + RAFT_TERM_RUNS_MAX * COUNT(run_fields))
#define READS_NUMBERS  (RAFT_READY_MAX * COUNT(ready_fields))
#define PEER_NUMBERS   (COUNT(peer_fields) + COUNT(window_fields) + RAFT_WINDOW_MESSAGES_MAX * COUNT(flight_fields))

static_assert(OWN_NUMBERS + 2 * CONFIG_NUMBERS + TERMS_NUMBERS + READS_NUMBERS + RAFT_PEERS_MAX * PEER_NUMBERS <=
                  RAFT_STATE_MAX,
              "RAFT_STATE_MAX holds the state of any member");

/* A cursor in the array that is being saved or loaded. */
struct row {
    uint64_t *out;      /* NULL when loading */
    const char **names; /* when saving, where to store the next field name, or NULL */
    const uint64_t *in, *end;
    bool wrong; /* when loading, the array is too short or a count exceeds its limit */
};

static void save_field(struct row *w, const void *object, const struct raft_field *f)
{
    if (w->names != NULL)
        *w->names++ = f->name;
    *w->out++ = field_get(f, object);
}

/* After the first invalid number, all fields are set to 0, so that no count exceeds its array. */
static void load_field(struct row *w, void *object, const struct raft_field *f)
{
    if (w->in == w->end || *w->in > f->max)
        w->wrong = true;
    if (w->wrong)
        field_set(f, object, 0);
    else
        field_set(f, object, *w->in++);
}

static void walk_fields(struct row *w, void *object, const struct raft_field *table)
{
    for (const struct raft_field *f = table; f->name != NULL; f++) {
        if (w->out != NULL)
            save_field(w, object, f);
        else
            load_field(w, object, f);
    }
}

static void walk_config(struct row *w, struct raft_config *c)
{
    walk_fields(w, c, config_fields);
    for (unsigned i = 0; i < c->count; i++)
        walk_fields(w, &c->members[i], member_fields);
}

static void walk(struct row *w, struct raft *r)
{
    walk_fields(w, r, constant_fields);
    walk_fields(w, r, changing_fields);
    walk_fields(w, r, count_fields);
    walk_config(w, &r->committed.config);
    walk_config(w, &r->latest.config);
    walk_fields(w, &r->terms, terms_fields);
    for (unsigned i = 0; i < r->terms.count; i++)
        walk_fields(w, &TERMS_RUNS(&r->terms)[i], run_fields);
    for (unsigned i = 0; i < r->ready_count; i++)
        walk_fields(w, &r->ready[i], ready_fields);
    for (unsigned n = 0; n < r->peer_count; n++) {
        struct progress *p = &r->peers[n];

        walk_fields(w, p, peer_fields);
        walk_fields(w, &p->window, window_fields);
        for (unsigned i = 0; i < p->window.count; i++)
            walk_fields(w, &p->window.ring[(p->window.head + i) % RAFT_WINDOW_MESSAGES_MAX], flight_fields);
    }
}

size_t raft_save(const struct raft *r, uint64_t *out, const char **names)
{
    struct row w = {.out = out, .names = names};

    if (r->terms.count > RAFT_TERM_RUNS_MAX)
        return 0;
    walk(&w, (struct raft *)(uintptr_t)r); /* saving does not modify `r` */
    return (size_t)(w.out - out);
}

bool raft_load(struct raft *r, const uint64_t *in, size_t count)
{
    struct row w = {.in = in, .end = in + count};

    r->terms.heap = NULL;
    r->terms.heap_capacity = 0;
    for (unsigned i = 0; i < RAFT_PEERS_MAX; i++)
        r->peers[i].window.head = 0;
    walk(&w, r);
    return !w.wrong && w.in == w.end;
}

/* The digest is a sum of products with odd constants. The processor can compute many products in
 * parallel, and a change to one number always changes the sum. */
static uint64_t mix(uint64_t sum, uint64_t v, uint64_t *k)
{
    *k += UINT64_C(0x9e3779b97f4a7c15);
    return sum + v * ((*k ^ *k >> 31) | 1);
}

uint32_t raft_digest(const struct raft *r)
{
    uint64_t k = 0, sum = 0;

    /* The digest is computed for each input. Unrolling makes the offsets and factors constants. */
#pragma GCC unroll 64
    for (unsigned i = 0; i < COUNT(changing_fields); i++)
        sum = mix(sum, field_get(&changing_fields[i], r), &k);
    sum = mix(sum, r->ready_count, &k);
    sum = mix(sum, r->peer_count, &k);
    for (unsigned i = 0; i < r->peer_count; i++) {
        const struct progress *p = &r->peers[i];

        sum = mix(sum, p->match, &k);
        sum = mix(sum, p->next, &k);
        sum = mix(sum, p->append_at, &k);
    }
    return (uint32_t)((sum ^ sum >> 29) * UINT64_C(0xbf58476d1ce4e5b9) >> 32);
}
