/* expirer.c -- the task of a leader that gives a countdown to each key with a time to live
 * (state/countdowns.h), and proposes the deletion of those whose time is over. It also logs the
 * counter of elapsed time when no other command has done so for a period (state/elapsed.h).
 *
 * It works in pieces, with one entry in flight, so that writes of clients come between them. A
 * piece that does not fit on the disk is halved. A single deletion that does not fit, such as that
 * of a large lease, is deferred: it waits in a separate queue, so that it delays no other. */
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/limits.h"
#include "store/kv/kv_cost.h"
#include "store/kv/kv_store.h"
#include "wire/command.h"
#include "wire/txn.h"

enum expirer_step {
    EXPIRER_RESET, /* a term has begun or ended */
    EXPIRER_LOG_TIME,
    EXPIRER_SEARCH,
    EXPIRER_DELETE
};

struct piece {
    unsigned count;
    size_t size; /* of its steps */
};

struct expirer_job {
    struct task_context c;
    enum expirer_step step;
    void **old_trees;   /* of the countdowns of the last term, to be freed */
    raft_index search;  /* countdowns.search_at of the search under way */
    struct bytes from;  /* the key at which it goes on, or the lease after which */
    bool among_leases;  /* it has found all keys */
    struct bytes found; /* by this round, as records without values */
    enum err err;
    struct bytes steps;    /* deletions that are not proposed yet */
    unsigned max;          /* of them in the next piece */
    struct piece piece;    /* that the entry has */
    struct bytes deferred; /* deletions that did not fit, in the order of their next attempts */
    unsigned retry_count;  /* how many of them are retried together; doubles while they fit */
    uint64_t negligible;
    struct kv_space space;
    struct entry *entry;
};

/* The first deletions, at most so many. */
static struct piece piece_of(const struct bytes *steps, unsigned max)
{
    struct view rest = bytes_view(steps);
    struct txn_step step;
    unsigned count = 0;

    while (count < max && txn_take(&rest, &step)) {
        if (step.kind == TXN_DELETE)
            count++;
    }
    return (struct piece){.count = count, .size = steps->size - rest.size};
}

static void expirer_init(void *job)
{
    struct expirer_job *j = job;

    bytes_init(&j->from, RECORD_KEY_MAX + 1);
    bytes_init(&j->found, BYTES_NO_LIMIT);
    bytes_init(&j->steps, COMMAND_PART_MAX);
    bytes_init(&j->deferred, BYTES_NO_LIMIT);
    j->max = EXPIRER_KEYS_MAX;
}

static void expirer_clear(void *job)
{
    struct expirer_job *j = job;

    countdowns_free(j->old_trees);
    bytes_clear(&j->from);
    bytes_clear(&j->steps);
    bytes_clear(&j->deferred);
    bytes_clear(&j->found);
    entry_unref(j->entry);
}

static raft_time next_slot_due(const struct countdowns *c)
{
    return c->count > 0 ? c->next_tick * COUNTDOWNS_SLOT_MS : RAFT_NEVER;
}

static raft_time keys_due(const struct shared *s)
{
    const struct countdowns *c = &s->countdowns;

    if (c->proposed > raft_applied_index(s->raft))
        return RAFT_NEVER;
    if (c->search_at != 0) {
        /* A search must see the last deletions, or it would give their keys a countdown again. */
        bool is_published = s->store.published >= c->search_at && s->store.published >= c->proposed;

        return is_published ? c->retry_at : RAFT_NEVER;
    }
    if (c->retry_at != 0)
        return c->retry_at;
    return next_slot_due(c);
}

static raft_time expirer_due(const struct shared *s, unsigned)
{
    if (shared_is_ending(s))
        return RAFT_NEVER;
    if (s->countdowns.term != countdowns_term(s))
        return 0;
    if (integrity_is_quarantined(s))
        return RAFT_NEVER;
    return MIN(keys_due(s), elapsed_due(s));
}

static enum expirer_step next_step(const struct shared *s, raft_time now, const struct expirer_job *j)
{
    if (s->countdowns.term != countdowns_term(s))
        return EXPIRER_RESET;
    if (elapsed_due(s) <= now)
        return EXPIRER_LOG_TIME;
    return j->steps.size == 0 && s->countdowns.search_at != 0 ? EXPIRER_SEARCH : EXPIRER_DELETE;
}

static void move_piece(struct bytes *to, struct bytes *from, struct piece piece)
{
    bytes_append(to, from->data, piece.size);
    bytes_consume(from, piece.size);
}

/* A part of each refill is left to deferred deletions, so that neither kind starves the other. */
static void refill_steps(struct shared *s, raft_time now, struct expirer_job *j)
{
    const struct piece retried = piece_of(&j->deferred, j->retry_count);

    countdowns_expire(s, now, EXPIRER_KEYS_MAX - retried.count, &j->steps);
    if (retried.count == 0)
        return;
    move_piece(&j->steps, &j->deferred, retried);
    j->retry_count = MIN(2 * j->retry_count, EXPIRER_KEYS_MAX / 2);
}

static void expirer_take(struct shared *s, raft_time now, void *job)
{
    struct expirer_job *j = job;

    CHECK(j->entry == NULL);
    j->step = next_step(s, now, j);
    switch (j->step) {
    case EXPIRER_RESET:
        j->old_trees = countdowns_reset(s, countdowns_term(s));
        j->search = 0;
        bytes_clear(&j->steps);
        bytes_clear(&j->deferred);
        break;
    case EXPIRER_LOG_TIME:
        break;
    case EXPIRER_SEARCH:
        if (j->search != s->countdowns.search_at) { /* a new search begins with the first key */
            bytes_reset(&j->from);
            j->among_leases = false;
            bytes_clear(&j->deferred); /* it gives these keys and leases a countdown again */
            s->countdowns.lacks_space = false;
        }
        j->search = s->countdowns.search_at;
        break;
    case EXPIRER_DELETE:
        if (j->steps.size == 0)
            refill_steps(s, now, j);
        j->negligible = s->space.negligible;
        break;
    }
}

/* The next key with a time to live, and after these the leases. */
static enum err find_next(struct expirer_job *j, struct kv_read_txn *t, struct record *out)
{
    if (!j->among_leases) {
        enum err err = kv_read_txn_find_ttl(t, bytes_view(&j->from), out);

        if (err != ERR_NOT_FOUND)
            return err;
        bytes_reset(&j->from);
        j->among_leases = true;
    }
    return kv_read_txn_next_lease(t, bytes_view(&j->from), out);
}

/* Lists the next records with a time to live. ERR_NOT_FOUND at the end. ERR_CORRUPT: the next
 * search goes on after the corrupt record. */
static enum err search(struct expirer_job *j)
{
    struct kv_read_txn *t = NULL;
    enum err err = kv_read_txn_open(j->c.kv, &t);

    for (unsigned i = 0; err == 0 && i < EXPIRER_KEYS_MAX; i++) {
        struct record r = {};

        err = find_next(j, t, &r);
        record_omit_value(&r);
        if (err == 0)
            record_append(&j->found, &r);
        if (r.key.size > 0 && (err == 0 || err == ERR_CORRUPT)) {
            bytes_reset(&j->from);
            bytes_append(&j->from, r.key.data, r.key.size);
            if (!j->among_leases)
                bytes_append_char(&j->from, '\0');
        }
    }
    kv_read_txn_close(t);
    return err;
}

static void make_deletions(struct expirer_job *j)
{
    struct command deletions = {.op = COMMAND_EXPIRE};

    j->piece = piece_of(&j->steps, j->max);
    deletions.value = view_of(j->steps.data, j->piece.size);
    j->entry = envelopes_entry(j->c.envelopes, &deletions);
    kv_cost_complete(j->c.kv, j->entry, j->negligible);
    j->space = kv_store_space(j->c.kv);
}

static void expirer_work(void *job)
{
    struct expirer_job *j = job;

    switch (j->step) {
    case EXPIRER_RESET:
        countdowns_free(j->old_trees);
        j->old_trees = NULL;
        break;
    case EXPIRER_LOG_TIME:
        j->entry = envelopes_entry(j->c.envelopes, &(struct command){.op = COMMAND_ELAPSED});
        break;
    case EXPIRER_SEARCH:
        j->err = search(j);
        break;
    case EXPIRER_DELETE:
        if (j->steps.size > 0)
            make_deletions(j);
        break;
    }
}

/* Gives up j->entry. Returns its index; 0: it cannot be proposed now. */
static raft_index propose(struct shared *s, raft_time now, struct expirer_job *j)
{
    /* In a later term another leader may have renewed the keys meanwhile. */
    const bool may_propose = s->countdowns.term == countdowns_term(s) && space_budget(s).takes_deletes;
    const raft_index index = may_propose ? shared_propose(s, now, j->entry, NULL) : 0;

    if (index == 0)
        entry_unref(j->entry);
    j->entry = NULL;
    return index;
}

static void end_search(struct shared *s, raft_time now, struct expirer_job *j)
{
    struct countdowns *c = &s->countdowns;
    const bool failed = j->err != 0 && j->err != ERR_NOT_FOUND;
    const bool is_current = c->search_at == j->search; /* else the search begins again */

    if (is_current)
        countdowns_found(s, now, bytes_view(&j->found));
    bytes_clear(&j->found);
    if (j->err == ERR_NOT_FOUND && is_current)
        c->search_at = 0;
    if (j->err == ERR_CORRUPT)
        integrity_quarantine(s, "a record with a TTL is corrupt");
    c->retry_at = failed ? now + EXPIRER_RETRY_MS : 0;
}

/* The piece does not fit. Returns the delay until the next attempt. */
static raft_time postpone_piece(struct shared *s, raft_time now, struct expirer_job *j)
{
    entry_unref(j->entry);
    j->entry = NULL;
    if (j->piece.count > 1) {
        j->max = j->piece.count / 2;
        return 1;
    }
    s->countdowns.lacks_space = true;
    if (!space_budget(s).takes_deletes) /* no other deletion fits either */
        return EXPIRER_RETRY_MS;
    move_piece(&j->deferred, &j->steps, j->piece);
    j->retry_count = 1;
    if (j->steps.size > 0 || next_slot_due(&s->countdowns) <= now)
        return 1;
    return EXPIRER_RETRY_MS;
}

static void propose_deletions(struct shared *s, raft_time now, struct expirer_job *j)
{
    struct countdowns *c = &s->countdowns;
    raft_index index = 0;

    space_record_measurement(s, &j->space);
    if (!space_has(s, j->entry->cost)) {
        c->retry_at = now + postpone_piece(s, now, j);
        return;
    }
    index = propose(s, now, j);
    if (index == 0) {
        c->retry_at = now + EXPIRER_RETRY_MS;
        return;
    }
    c->proposed = index;
    bytes_consume(&j->steps, j->piece.size);
    j->max = MIN(2 * j->max, EXPIRER_KEYS_MAX);
    if (j->steps.size > 0 || j->deferred.size > 0)
        c->retry_at = now + 1;
    else
        c->lacks_space = false;
}

static void expirer_done(struct shared *s, raft_time now, void *job)
{
    struct expirer_job *j = job;

    switch (j->step) {
    case EXPIRER_RESET:
        break;
    case EXPIRER_LOG_TIME:
        if (propose(s, now, j) == 0)
            s->countdowns.elapsed.retry_at = now + EXPIRER_RETRY_MS;
        break;
    case EXPIRER_SEARCH:
        end_search(s, now, j);
        break;
    case EXPIRER_DELETE:
        s->countdowns.retry_at = 0;
        if (j->entry != NULL)
            propose_deletions(s, now, j);
        break;
    }
}

const struct task_ops expirer_ops = {
    .name = "expirer",
    .job_size = sizeof(struct expirer_job),
    .init = expirer_init,
    .clear = expirer_clear,
    .due = expirer_due,
    .take = expirer_take,
    .work = expirer_work,
    .done = expirer_done,
};
