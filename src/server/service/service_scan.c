/* service_scan.c -- reads the keys of a prefix one by one, in one read transaction of the store: as
 * they are, or as they were. */
#include <stdlib.h>

#include "base/check.h"
#include "base/err.h"
#include "server/service/long_read.h"
#include "server/service/service_history.h"
#include "store/kv/kv_history.h"
#include "store/kv/kv_store.h"
#include "wire/txn.h"

#define RECORDS_PER_LOOK 64u /* between two looks at the clock */

struct service_scan {
    struct long_read read;
    struct bytes prefix;
    bool ended;          /* no more records follow */
    bool complete;       /* all records were given; not for lack of time or after an error */
    unsigned given;      /* records */
    struct bytes passed; /* the next read seeks past the keys with this prefix; empty: none */

    /* Of the past. */
    struct kv_past *past; /* NULL: it reads the present */
    struct bytes after;   /* the cursor may begin with this key, which is left out */
    struct bytes end;     /* of the range of the prefix */
};

static struct service_scan *scan_new(struct view prefix)
{
    struct service_scan *s = xcalloc(1, sizeof *s);

    bytes_init(&s->prefix, SERVICE_KEY_MAX);
    bytes_init(&s->passed, SERVICE_KEY_MAX);
    bytes_init(&s->after, SERVICE_KEY_MAX);
    bytes_init(&s->end, SERVICE_KEY_MAX);
    bytes_append(&s->prefix, prefix.data, prefix.size);
    return s;
}

static bool begins_after(struct view prefix, struct view after)
{
    return after.size > 0 && view_compare(after, prefix) >= 0;
}

void service_scan_open(struct node *n, struct view prefix, struct view after, enum service_consistency c,
                       unsigned deadline_ms, struct service_scan **out, struct service_result *r)
{
    const bool from_after = begins_after(prefix, after);
    struct service_scan *s = scan_new(prefix);

    if (long_read_open(&s->read, n, c, deadline_ms, r))
        (void)long_read_check(&s->read, kv_read_txn_seek(s->read.txn, from_after ? after : prefix, from_after), prefix,
                              r);
    if (r->code == SERVICE_OK)
        *out = s;
    else
        service_scan_close(s, NULL);
}

static struct view keep_end(struct service_scan *s)
{
    uint8_t buffer[SERVICE_KEY_MAX];
    const struct view end = txn_prefix_end(bytes_view(&s->prefix), buffer);

    bytes_append(&s->end, end.data, end.size);
    return bytes_view(&s->end);
}

void service_scan_open_at(struct node *n, struct view prefix, struct view after, struct service_moment at,
                          enum service_consistency c, struct service_scan **out, struct service_result *r)
{
    struct service_scan *s = scan_new(prefix);
    struct key_span keys = {.key = bytes_view(&s->prefix), .end = keep_end(s)};

    if (!long_read_open_at(&s->read, n, c, at, r)) {
        service_scan_close(s, NULL);
        return;
    }
    if (begins_after(prefix, after)) {
        bytes_append(&s->after, after.data, after.size);
        keys.key = bytes_view(&s->after);
    }
    s->past = kv_past_open(s->read.txn, &s->read.budget, r->at, keys);
    *out = s;
}

void service_scan_pass(struct service_scan *s, struct view prefix)
{
    bytes_reset(&s->passed);
    bytes_append(&s->passed, prefix.data, prefix.size);
}

/* ERR_NOT_FOUND: no key can follow. */
static int seek_past_prefix(struct service_scan *s)
{
    uint8_t buffer[SERVICE_KEY_MAX];
    const struct view end = txn_prefix_end(bytes_view(&s->passed), buffer);

    bytes_reset(&s->passed);
    if (view_equal(end, TXN_END_OF_KEYS))
        return ERR_NOT_FOUND;
    return kv_read_txn_seek(s->read.txn, end, false);
}

static int read_next_present(struct service_scan *s, struct record *out)
{
    const int err = s->passed.size > 0 ? seek_past_prefix(s) : 0;

    return err != 0 ? err : kv_read_txn_next(s->read.txn, out);
}

static int read_next(struct service_scan *s, struct record *out)
{
    int err = 0;

    if (s->past == NULL)
        return read_next_present(s, out);
    err = kv_past_next(s->past, out);
    if (err == 0 && view_equal(out->key, bytes_view(&s->after)))
        err = kv_past_next(s->past, out);
    return err;
}

bool service_scan_next(struct service_scan *s, struct record *out)
{
    struct service_result ignored;
    int err = 0;

    if (s->ended)
        return false;
    if (s->given++ % RECORDS_PER_LOOK == 0 && budget_has_ended(&s->read.budget)) {
        s->ended = true;
        return false;
    }
    out->key = view_of(NULL, 0);
    err = read_next(s, out);
    if (err == 0 && view_starts_with(out->key, bytes_view(&s->prefix)))
        return true;
    s->ended = true;
    s->complete = err == 0 || err == ERR_NOT_FOUND;
    (void)long_read_check(&s->read, err, out->key, &ignored); /* this quarantines a damaged store */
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
    err = kv_read_txn_get_lease(s->read.txn, key, &lease);
    if (err == ERR_NOT_FOUND) /* an edited backup may have had the key without its lease */
        return true;
    if (err != 0) {
        s->ended = true;
        (void)long_read_check(&s->read, err, key, &ignored); /* this quarantines a damaged store */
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
    kv_past_close(s->past);
    long_read_close(&s->read);
    bytes_clear(&s->prefix);
    bytes_clear(&s->passed);
    bytes_clear(&s->after);
    bytes_clear(&s->end);
    free(s);
}

void service_get_at(struct node *n, struct view key, struct service_moment at, enum service_consistency c,
                    struct bytes *value, struct service_result *r)
{
    struct long_read l;
    struct kv_past *past = NULL;
    struct record found = {.revision = 0};

    bytes_reset(value);
    if (!long_read_open_at(&l, n, c, at, r))
        return;
    past = kv_past_open(l.txn, &l.budget, r->at, (struct key_span){.key = key});
    if (long_read_check(&l, kv_past_next(past, &found), key, r)) {
        bytes_append(value, found.value.data, found.value.size);
        r->revision = found.revision;
    }
    kv_past_close(past);
    long_read_close(&l);
}
