/* service_reads.c -- scans of many keys, their changes, and errors of the store. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "server/service/service_private.h"
#include "store/log_store.h"

#define SCANS_MAX 64u

enum service_code service_of_store(struct node *n, int err, struct view key, struct service_result *r)
{
    if (err == 0)
        return SERVICE_OK;
    if (err == ERR_NOT_FOUND)
        return SERVICE_NOT_FOUND;
    if (err == ERR_NO_RESOURCES)
        return SERVICE_BUSY;
    if (err == ERR_CORRUPT) {
        struct shared *s = node_lock(n);

        /* The record cannot be repaired, but a leader can send a snapshot of the whole store. */
        integrity_found_damage(s, key, r->text, sizeof r->text);
        node_unlock(n, &s);
        return SERVICE_QUARANTINED;
    }
    snprintf(r->text, sizeof r->text, "the store cannot be read: %s", err_text(err));
    return SERVICE_FAILED;
}

/* ---- scans ---- */

struct service_scan {
    struct node *node;
    struct kv_read_txn *view;
    struct bytes prefix;
    uint64_t until;
    bool ended;    /* no more records follow */
    bool complete; /* all records were given; not for lack of time or after an error */
    unsigned look; /* records given; the clock is read for every 64th */
    unsigned slot; /* in `scans` */
};

/* Start times of the open scans; 0: none. A scan keeps old pages of the store from reuse. */
static _Atomic uint64_t scans[SCANS_MAX];

static unsigned take_scan_slot(void)
{
    for (unsigned i = 0; i < SCANS_MAX; i++) {
        uint64_t none = 0;

        if (atomic_compare_exchange_strong(&scans[i], &none, clock_now_ms()))
            return i;
    }
    return SCANS_MAX;
}

void service_count_scans(struct service_status *out)
{
    uint64_t now = clock_now_ms();

    for (unsigned i = 0; i < SCANS_MAX; i++) {
        uint64_t began = atomic_load(&scans[i]);

        if (began == 0)
            continue;
        out->scans++;
        if (began < now && now - began > out->oldest_scan_ms)
            out->oldest_scan_ms = now - began;
    }
}

void service_scan_open(struct node *n, struct view prefix, struct view after, enum service_consistency c,
                       unsigned deadline_ms, struct service_scan **out, struct service_result *r)
{
    bool from_after = after.size > 0 && view_compare(after, prefix) >= 0;
    struct service_scan *scan = NULL;
    unsigned slot = take_scan_slot();

    if (slot == SCANS_MAX) {
        *r = (struct service_result){.code = SERVICE_OK};
        service_stamp(n, &r->stamp);
        r->code = SERVICE_BUSY;
        return;
    }
    service_commit_barrier(n, c, deadline_ms, r);
    scan = xcalloc(1, sizeof *scan);
    scan->node = n;
    scan->slot = slot;
    bytes_init(&scan->prefix, SERVICE_KEY_MAX);
    bytes_append(&scan->prefix, prefix.data, prefix.size);
    scan->until = clock_now_ms() + SERVICE_SCAN_MS;
    if (r->code == SERVICE_OK)
        r->code = service_of_store(n, kv_read_txn_open(n->kv, &scan->view), view_of(NULL, 0), r);
    if (r->code == SERVICE_OK) {
        r->stamp.index = kv_read_txn_applied(scan->view);
        r->code = service_of_store(n, kv_read_txn_seek(scan->view, from_after ? after : prefix, from_after), prefix, r);
    }
    if (r->code == SERVICE_OK)
        *out = scan;
    else
        service_scan_close(scan, NULL);
}

bool service_scan_next(struct service_scan *s, struct record *out)
{
    struct service_result ignored;
    int err = 0;

    if (s->ended)
        return false;
    if (s->look++ % 64 == 0 && clock_now_ms() > s->until) {
        s->ended = true;
        return false;
    }
    out->key = view_of(NULL, 0);
    err = kv_read_txn_next(s->view, out);
    if (err == 0 && out->key.size <= SERVICE_KEY_MAX && view_starts_with(out->key, bytes_view(&s->prefix)))
        return true;
    s->ended = true;
    s->complete = err == 0 || err == ERR_NOT_FOUND;
    if (err == ERR_CORRUPT)
        (void)service_of_store(s->node, err, out->key, &ignored);
    return false;
}

void service_scan_close(struct service_scan *s, bool *complete)
{
    if (s == NULL)
        return;
    if (complete != NULL)
        *complete = s->complete;
    kv_read_txn_close(s->view);
    atomic_store(&scans[s->slot], 0);
    bytes_clear(&s->prefix);
    free(s);
}

/* ---- transactions that only read ---- */

/* Opens a read transaction that shows the applied entry `index`. ERR_TIMEOUT: the applier has not
 * committed it in time. */
static int open_at(struct node *n, raft_index index, struct kv_read_txn **out)
{
    raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;
    struct shared *s = node_lock(n);
    bool is_committed = false;

    s->store.wanted = MAX(s->store.wanted, index); /* has the applier commit soon */
    while (s->store.committed < index && clock_now_ms() < until)
        node_pause(n, s, clock_now_ms() + 1);
    is_committed = s->store.committed >= index;
    node_unlock(n, &s);
    if (!is_committed)
        return ERR_TIMEOUT;
    return kv_read_txn_open(n->kv, out);
}

/* Closes `t`, which may be NULL, and sets the result of a read that has ended with `err`. */
static void end_read(struct node *n, struct kv_read_txn *t, int err, struct service_result *r)
{
    if (t != NULL)
        r->store_revision = kv_read_txn_store_revision(t);
    kv_read_txn_close(t);
    if (err == ERR_TIMEOUT)
        r->code = SERVICE_UNKNOWN;
    else
        r->code = service_of_store(n, err, view_of(NULL, 0), r);
}

void service_read_steps(struct node *n, uint64_t index, struct view steps, struct bytes *output,
                        struct service_result *r)
{
    struct kv_read_txn *t = NULL;
    int err = open_at(n, index, &t);

    if (err == 0)
        err = kv_read_txn_run(t, steps, output, &r->applied);
    end_read(n, t, err, r);
}

void service_read_leased(struct node *n, uint64_t index, uint64_t lease, struct bytes *output, struct service_result *r)
{
    struct kv_read_txn *t = NULL;
    int err = open_at(n, index, &t);

    if (err == 0)
        err = kv_read_txn_leased(t, lease, output, &r->applied);
    end_read(n, t, err, r);
}

void service_read_hash(struct node *n, uint64_t index, uint64_t *hash, struct service_result *r)
{
    struct kv_read_txn *t = NULL;
    int err = open_at(n, index, &t);

    if (err == 0)
        *hash = kv_read_txn_records_hash(t);
    end_read(n, t, err, r);
}

enum service_code service_time_left(struct node *n, const struct record *found, uint64_t *ms)
{
    struct shared *s = node_lock(n);
    enum service_code code = service_leads(s);

    if (code == SERVICE_OK)
        *ms = countdowns_left_ms(s, clock_now_ms(), found);
    node_unlock(n, &s);
    return code;
}

/* ---- changes ---- */

static struct changes *read_changes(void *node, raft_index index, raft_index *last)
{
    struct shared *s = node_lock(node);
    struct changes *changes = history_after(s, index);

    *last = s->history.last;
    node_unlock_unchanged(node, &s);
    return changes;
}

/* The log store has its newest entries in memory. */
static struct entry *read_entry(void *node, raft_index index)
{
    struct entry *e = NULL;
    unsigned count = 0;

    return log_store_read(((struct node *)node)->log, index, index, UINT64_MAX, 1, &e, &count) == 0 ? e : NULL;
}

struct feed_source service_feed(struct node *n)
{
    return (struct feed_source){n, read_changes, read_entry};
}

bool service_follows(struct node *n)
{
    struct shared *s = node_lock(n);
    bool follows = raft_leader(s->raft) != 0 && !integrity_is_quarantined(s) && s->space.retry_apply_at == 0;

    node_unlock(n, &s);
    return follows;
}
