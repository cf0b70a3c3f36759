#include "server/service/long_read.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/timestamp.h"
#include "server/service/service_private.h"
#include "store/kv/kv_history.h"
#include "store/kv/kv_store.h"

#define SLOTS 64u

/* When each of the open ones began; 0: the slot is free. */
static _Atomic uint64_t began_ms[SLOTS];

/* SLOTS: all are taken. */
static unsigned take_slot(void)
{
    for (unsigned i = 0; i < SLOTS; i++) {
        uint64_t none = 0;

        if (atomic_compare_exchange_strong(&began_ms[i], &none, clock_now_ms()))
            return i;
    }
    return SLOTS;
}

void long_reads_count(struct service_status *out)
{
    uint64_t now = clock_now_ms();

    for (unsigned i = 0; i < SLOTS; i++) {
        uint64_t began = atomic_load(&began_ms[i]);

        if (began == 0)
            continue;
        out->scans++;
        if (began < now && now - began > out->oldest_scan_ms)
            out->oldest_scan_ms = now - began;
    }
}

bool long_read_check(struct long_read *l, int err, struct view key, struct service_result *r)
{
    r->code = service_of_store(l->node, err, key, r);
    if (err == ERR_TIMEOUT)
        snprintf(r->text, sizeof r->text, "reading the history took more than %d s: try a later revision",
                 SERVICE_SCAN_MS / 1000);
    return err == 0;
}

bool long_read_open(struct long_read *l, struct node *n, enum service_consistency c, unsigned deadline_ms,
                    struct service_result *r)
{
    *l = (struct long_read){.node = n, .slot = take_slot()};
    if (l->slot == SLOTS) {
        *r = (struct service_result){.code = SERVICE_BUSY};
        service_stamp(n, &r->stamp);
        return false;
    }
    service_scan_barrier(n, c, deadline_ms, r);
    if (r->code != SERVICE_OK || !long_read_check(l, kv_read_txn_open(n->kv, &l->txn), view_of(NULL, 0), r)) {
        atomic_store(&began_ms[l->slot], 0);
        return false;
    }
    l->budget = budget_unlimited();
    l->budget.until_ms = l->budget.asked_ms + SERVICE_SCAN_MS;
    r->stamp.index = kv_read_txn_applied(l->txn);
    r->metadata = *kv_read_txn_metadata(l->txn);
    r->store_revision = r->metadata.store_revision;
    return true;
}

void long_read_close(struct long_read *l)
{
    if (l->txn == NULL)
        return;
    kv_read_txn_close(l->txn);
    l->txn = NULL;
    atomic_store(&began_ms[l->slot], 0);
}

/* ---- the history ---- */

bool long_read_has_reached(uint64_t index, struct service_result *r)
{
    if (index <= r->stamp.index)
        return true;
    r->code = SERVICE_INVALID;
    snprintf(r->text, sizeof r->text, "this cluster has not reached revision %" PRIu64 ": its latest is %" PRIu64,
             index, r->metadata.store_revision);
    return false;
}

bool long_read_open_history(struct long_read *l, struct node *n, enum service_consistency c, uint64_t index,
                            struct service_result *r)
{
    if (!long_read_open(l, n, c, SERVICE_DEADLINE_MS, r))
        return false;
    /* Only the leader can tell whether a member that lacks the index is merely behind. */
    if (c == SERVICE_STALE && index > r->stamp.index) {
        long_read_close(l);
        if (!long_read_open(l, n, SERVICE_LINEARIZABLE, SERVICE_DEADLINE_MS, r))
            return false;
    }
    if (long_read_has_reached(index, r))
        return true;
    long_read_close(l);
    return false;
}

/* `lacks` begins the sentence. */
static void refuse_as_gone(const char *lacks, struct service_result *r)
{
    const bool has_time = r->metadata.floor_ms != 0;

    r->code = SERVICE_GONE;
    snprintf(r->text, sizeof r->text,
             "%s: it begins with the keys as they were at revision %" PRIu64 "%s%s (see raftd-history(7))",
             lacks, r->metadata.floor, has_time ? ", of " : "",
             has_time ? timestamp_of(r->metadata.floor_ms).text : "");
}

bool long_read_has_changes_of(uint64_t revision, struct service_result *r)
{
    CHECK(revision > 0);
    if (metadata_can_follow(&r->metadata, revision - 1))
        return true;
    refuse_as_gone("the history does not have the changes of that revision", r);
    return false;
}

/* ERR_NOT_FOUND: it is below the floor. */
static int find_revision(struct long_read *l, struct service_moment at, struct service_result *r)
{
    CHECK(at.kind != MOMENT_PRESENT);
    if (at.kind == MOMENT_TIME)
        return kv_history_revision_at(l->txn, at.time_ms, &r->at);
    r->at = at.revision;
    return at.revision >= r->metadata.floor ? 0 : ERR_NOT_FOUND;
}

bool long_read_open_at(struct long_read *l, struct node *n, enum service_consistency c, struct service_moment at,
                       struct service_result *r)
{
    int err = 0;

    if (!long_read_open_history(l, n, c, at.kind == MOMENT_REVISION ? at.revision : 0, r))
        return false;
    err = find_revision(l, at, r);
    if (err == ERR_NOT_FOUND)
        refuse_as_gone("the history does not reach back so far", r);
    else if (long_read_check(l, err, view_of(NULL, 0), r))
        return true;
    long_read_close(l);
    return false;
}
