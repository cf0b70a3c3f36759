/* service_scan.c -- reads the keys of a prefix one by one, in one read transaction of the store. */
#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "server/service/service_private.h"
#include "store/kv_store.h"

#define SCANS_MAX        64u
#define RECORDS_PER_LOOK 64u /* between two looks at the clock */

struct service_scan {
    struct node *node;
    struct kv_read_txn *txn;
    struct bytes prefix;
    uint64_t until;
    bool ended;     /* no more records follow */
    bool complete;  /* all records were given; not for lack of time or after an error */
    unsigned given; /* records */
    unsigned slot;  /* in `scans` */
};

/* Start times of the open scans; 0: none. A scan keeps old pages of the store from reuse. */
static _Atomic uint64_t scans[SCANS_MAX];

/* SCANS_MAX: all are taken. */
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
        *r = (struct service_result){.code = SERVICE_BUSY};
        service_stamp(n, &r->stamp);
        return;
    }
    service_scan_barrier(n, c, deadline_ms, r);
    scan = xcalloc(1, sizeof *scan);
    scan->node = n;
    scan->slot = slot;
    bytes_init(&scan->prefix, SERVICE_KEY_MAX);
    bytes_append(&scan->prefix, prefix.data, prefix.size);
    scan->until = clock_now_ms() + SERVICE_SCAN_MS;
    if (r->code == SERVICE_OK)
        r->code = service_of_store(n, kv_read_txn_open(n->kv, &scan->txn), view_of(NULL, 0), r);
    if (r->code == SERVICE_OK) {
        r->stamp.index = kv_read_txn_applied(scan->txn);
        r->code = service_of_store(n, kv_read_txn_seek(scan->txn, from_after ? after : prefix, from_after), prefix, r);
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
    if (s->given++ % RECORDS_PER_LOOK == 0 && clock_now_ms() > s->until) {
        s->ended = true;
        return false;
    }
    out->key = view_of(NULL, 0);
    err = kv_read_txn_next(s->txn, out);
    if (err == 0 && view_starts_with(out->key, bytes_view(&s->prefix)))
        return true;
    s->ended = true;
    s->complete = err == 0 || err == ERR_NOT_FOUND;
    if (err == ERR_CORRUPT) /* this quarantines the store */
        (void)service_of_store(s->node, err, out->key, &ignored);
    return false;
}

bool service_scan_lease_ttl(struct service_scan *s, const struct record *r, uint64_t *ttl_ms)
{
    uint8_t key_buffer[RECORD_LEASE_KEY_SIZE];
    struct service_result ignored;
    struct record lease;
    struct view key;
    int err = 0;

    *ttl_ms = 0;
    if (r->lease == 0)
        return true;
    key = record_lease_key(r->lease, key_buffer);
    err = kv_read_txn_get_lease(s->txn, key, &lease);
    if (err == ERR_NOT_FOUND) /* an edited backup may have had the key without its lease */
        return true;
    if (err != 0) {
        s->ended = true;
        (void)service_of_store(s->node, err, key, &ignored); /* this quarantines a damaged store */
        return false;
    }
    *ttl_ms = lease.ttl_ms;
    return true;
}

void service_scan_close(struct service_scan *s, bool *complete)
{
    if (s == NULL)
        return;
    if (complete != NULL)
        *complete = s->complete;
    kv_read_txn_close(s->txn);
    atomic_store(&scans[s->slot], 0);
    bytes_clear(&s->prefix);
    free(s);
}
