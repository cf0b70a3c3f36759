/* expirer.c -- the task of a leader that gives a countdown to each key with a time to live
 * (state/countdowns.h), and proposes the deletion of those whose time is over.
 *
 * It works in pieces, with one entry in flight, so that writes of clients come between them. */
#include "base/check.h"
#include "base/err.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "store/kv_store.h"
#include "wire/command.h"

#define KEYS_MAX 1024u /* of one piece */
#define RETRY_MS 100

struct expirer_job {
    struct task_context c;
    void **old_trees;      /* of the countdowns of the last term, to be freed */
    raft_index search;     /* countdowns.search_at of the search under way */
    struct bytes from;     /* the key at which it goes on, or the lease after which */
    bool among_leases;     /* it has found all keys */
    struct changes *found; /* NULL: this round does not search */
    int err;
    struct bytes steps; /* deletions that are not proposed yet */
    struct entry *entry;
};

static void expirer_init(void *job)
{
    struct expirer_job *j = job;

    bytes_init(&j->from, RECORD_KEY_MAX + 1);
    bytes_init(&j->steps, COMMAND_PART_MAX);
}

static void expirer_clear(void *job)
{
    struct expirer_job *j = job;

    countdowns_free(j->old_trees);
    bytes_clear(&j->from);
    bytes_clear(&j->steps);
    changes_unref(j->found);
    entry_unref(j->entry);
}

static raft_time expirer_due(const struct shared *s, unsigned which)
{
    const struct countdowns *c = &s->countdowns;

    (void)which;
    if (shared_is_ending(s))
        return RAFT_NEVER;
    if (c->term != countdowns_term(s))
        return 0;
    if (c->proposed > raft_applied_index(s->raft) || integrity_is_quarantined(s))
        return RAFT_NEVER;
    if (c->search_at != 0) {
        /* A search must see the last deletions, or it would give their keys a countdown again. */
        bool is_published = s->store.published >= c->search_at && s->store.published >= c->proposed;

        return is_published ? c->retry_at : RAFT_NEVER;
    }
    if (c->retry_at != 0)
        return c->retry_at;
    return c->count > 0 ? c->next_tick * COUNTDOWNS_SLOT_MS : RAFT_NEVER;
}

static void expirer_take(struct shared *s, raft_time now, void *job)
{
    struct expirer_job *j = job;

    CHECK(j->found == NULL);
    CHECK(j->entry == NULL);
    if (s->countdowns.term != countdowns_term(s)) {
        j->old_trees = countdowns_reset(s, countdowns_term(s));
        j->search = 0;
        bytes_clear(&j->steps);
        return;
    }
    if (j->steps.size > 0)
        return; /* the deletions of the last round are proposed again */
    if (s->countdowns.search_at == 0) {
        countdowns_expire(s, now, KEYS_MAX, &j->steps);
        return;
    }
    if (j->search != s->countdowns.search_at) { /* a new search begins with the first key */
        bytes_reset(&j->from);
        j->among_leases = false;
    }
    j->search = s->countdowns.search_at;
    j->found = changes_new(1); /* these are the changes of no entry, so `last` is 0 */
}

/* The next key with a time to live, and after these the leases. */
static int find_next(struct expirer_job *j, struct kv_read_txn *t, struct record *out)
{
    if (!j->among_leases) {
        int err = kv_read_txn_find_ttl(t, bytes_view(&j->from), out);

        if (err != ERR_NOT_FOUND)
            return err;
        bytes_reset(&j->from);
        j->among_leases = true;
    }
    return kv_read_txn_next_lease(t, bytes_view(&j->from), out);
}

/* Lists the next records with a time to live, as if they had been set. ERR_NOT_FOUND at the end.
 * ERR_CORRUPT: the next search goes on after the damaged record. */
static int search(struct expirer_job *j)
{
    struct kv_read_txn *t = NULL;
    int err = kv_read_txn_open(j->c.kv, &t);

    for (unsigned i = 0; err == 0 && i < KEYS_MAX; i++) {
        struct key_change set = {.kind = KEY_SET};

        err = find_next(j, t, &set.record);
        set.record.value.size = 0;
        if (err == 0)
            changes_add(j->found, &set, NULL);
        if (set.record.key.size > 0 && (err == 0 || err == ERR_CORRUPT)) {
            bytes_reset(&j->from);
            bytes_append(&j->from, set.record.key.data, set.record.key.size);
            if (!j->among_leases)
                bytes_append_char(&j->from, '\0');
        }
    }
    kv_read_txn_close(t);
    return err;
}

static void expirer_work(void *job)
{
    struct expirer_job *j = job;

    countdowns_free(j->old_trees);
    j->old_trees = NULL;
    j->err = j->found != NULL ? search(j) : 0;
    if (j->steps.size > 0)
        j->entry =
            envelopes_entry(j->c.envelopes, &(struct command){.op = COMMAND_EXPIRE, .value = bytes_view(&j->steps)});
}

/* Keeps j->entry if it cannot be proposed now. */
static void propose_deletions(struct shared *s, raft_time now, struct expirer_job *j)
{
    if (s->countdowns.term != countdowns_term(s))
        return; /* another leader may have renewed the keys meanwhile */
    if (s->space.exhausted)
        return;
    if (shared_propose(s, now, j->entry, NULL) == 0)
        return;
    s->countdowns.proposed = entry_pos(j->entry).index;
    j->entry = NULL;
    bytes_clear(&j->steps);
}

static void expirer_done(struct shared *s, raft_time now, void *job)
{
    struct expirer_job *j = job;
    struct countdowns *c = &s->countdowns;
    const bool search_failed = j->err != 0 && j->err != ERR_NOT_FOUND;

    if (j->found != NULL)
        countdowns_note(s, now, j->found);
    if (j->err == ERR_NOT_FOUND && c->search_at == j->search)
        c->search_at = 0;
    if (j->err == ERR_CORRUPT)
        integrity_quarantine(s, "a record with a time to live is damaged");
    if (j->entry != NULL)
        propose_deletions(s, now, j);
    c->retry_at = j->entry != NULL || search_failed ? now + RETRY_MS : 0;
    changes_unref(j->found);
    entry_unref(j->entry);
    j->found = NULL;
    j->entry = NULL;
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
