/* expirer.c -- the task of a leader that gives a clock to each key with a time to live
 * (state/countdowns.h), and proposes the deletion of those whose time is over.
 *
 * It works in pieces, with one entry in flight, so that writes of clients come between them. */
#include "server/state/shared.h"
#include "server/task.h"

#define KEYS_MAX 1024u /* of one piece */
#define RETRY_MS 100

struct expirer_job {
    struct task_context c;
    void **old_clocks;
    raft_index search;     /* clocks.search_at of the search under way */
    struct bytes from;     /* the key at which it goes on */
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

    countdowns_free(j->old_clocks);
    bytes_clear(&j->from);
    bytes_clear(&j->steps);
    changes_unref(j->found);
    entry_unref(j->entry);
}

static raft_time expirer_due(const struct shared *s, unsigned which)
{
    const struct countdowns *c = &s->countdowns;

    (void)which;
    if (s->lifecycle.stopping || s->lifecycle.failure != 0)
        return RAFT_NEVER;
    if (c->term != countdowns_term(s))
        return 0;
    if (c->proposed > raft_applied_index(s->raft) || integrity_is_quarantined(s))
        return RAFT_NEVER;
    if (c->search_at != 0)
        return s->store.committed >= c->search_at && s->store.committed >= c->proposed ? c->retry_at : RAFT_NEVER;
    return c->retry_at != 0 ? c->retry_at : c->count > 0 ? c->slot * COUNTDOWNS_SLOT_MS : RAFT_NEVER;
}

static void expirer_take(struct shared *s, raft_time now, void *job)
{
    struct expirer_job *j = job;

    if (s->countdowns.term != countdowns_term(s)) {
        j->old_clocks = countdowns_reset(s, countdowns_term(s));
        j->search = 0;
        bytes_clear(&j->steps);
    } else if (j->steps.size == 0 && s->countdowns.search_at != 0) {
        if (j->search != s->countdowns.search_at)
            bytes_reset(&j->from);
        j->search = s->countdowns.search_at;
        j->found = changes_new(1);
    } else if (j->steps.size == 0) {
        countdowns_expire(s, now, KEYS_MAX, &j->steps);
    }
}

/* ERR_NOT_FOUND at the end. Goes on behind a damaged record. */
static int search(struct expirer_job *j)
{
    struct kv_read_txn *v = NULL;
    int err = kv_read_txn_open(j->c.kv, &v);

    for (unsigned i = 0; err == 0 && i < KEYS_MAX; i++) {
        struct key_change set = {.kind = KEY_SET};

        err = kv_read_txn_find_ttl(v, bytes_view(&j->from), &set.record);
        set.record.value.size = 0;
        if (err == 0)
            changes_add(j->found, &set, NULL);
        if (set.record.key.size > 0 && (err == 0 || err == ERR_CORRUPT)) {
            bytes_reset(&j->from);
            bytes_append(&j->from, set.record.key.data, set.record.key.size);
            bytes_append_char(&j->from, '\0');
        }
    }
    kv_read_txn_close(v);
    return err;
}

static void expirer_work(void *job)
{
    struct expirer_job *j = job;

    countdowns_free(j->old_clocks);
    j->old_clocks = NULL;
    j->err = j->found != NULL ? search(j) : 0;
    if (j->steps.size > 0)
        j->entry = command_entry(&(struct command){.op = COMMAND_EXPIRE, .value = bytes_view(&j->steps)});
}

static void expirer_done(struct shared *s, raft_time now, void *job)
{
    struct expirer_job *j = job;
    struct countdowns *c = &s->countdowns;

    if (j->found != NULL)
        countdowns_note(s, now, j->found);
    if (j->err == ERR_NOT_FOUND && c->search_at == j->search)
        c->search_at = 0;
    if (j->err == ERR_CORRUPT)
        integrity_quarantine(s, "a record with a time to live is damaged");
    /* In another term the keys may have been renewed by another leader. */
    if (j->entry != NULL && c->term == countdowns_term(s) && !s->space.exhausted &&
        shared_propose(s, now, j->entry, NULL) != 0) {
        c->proposed = entry_pos(j->entry).index;
        j->entry = NULL;
        bytes_clear(&j->steps);
    }
    c->retry_at = j->entry != NULL || (j->err != 0 && j->err != ERR_NOT_FOUND) ? now + RETRY_MS : 0;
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
