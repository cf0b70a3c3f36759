#include "fake_service.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/notifier.h"
#include "fake_history.h"
#include "server/service/service_events.h"
#include "server/service/service_range.h"
#include "wire/old/old_lease.h"
#include "wire/reader.h"
#include "wire/txn.h"

struct pair {
    uint8_t *key, *value;
    size_t key_size, value_size;
    uint64_t etag;
};

struct node {
    pthread_mutex_t lock;
    struct fake fake;
    struct pair *pairs; /* sorted by key */
    size_t count, capacity;
    uint64_t index;
    struct service_call *open;
    struct notifier notifier;
};

struct service_range {
    struct node *node;
    size_t at, end; /* positions of pairs */
    unsigned given;
};

struct node *fake_new(void)
{
    struct node *n = xcalloc(1, sizeof *n);

    pthread_mutex_init(&n->lock, NULL);
    n->index = 100;
    CHECK(notifier_open(&n->notifier) == 0);
    return n;
}

void fake_free(struct node *n)
{
    for (size_t i = 0; i < n->count; i++) {
        free(n->pairs[i].key);
        free(n->pairs[i].value);
    }
    free(n->pairs);
    notifier_close(&n->notifier);
    pthread_mutex_destroy(&n->lock);
    free(n);
}

struct fake *fake_of(struct node *n)
{
    return &n->fake;
}

static struct view key_of(const struct pair *p)
{
    return view_of(p->key, p->key_size);
}

/* The index of the key, or the index to insert it at. */
static size_t position_of(const struct node *n, struct view key)
{
    size_t low = 0, high = n->count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (view_compare(key_of(&n->pairs[middle]), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct pair *find(struct node *n, struct view key)
{
    size_t at = position_of(n, key);

    return at < n->count && view_equal(key_of(&n->pairs[at]), key) ? &n->pairs[at] : NULL;
}

static uint8_t *copy(struct view v)
{
    uint8_t *p = xmalloc(v.size + 1);

    if (v.size > 0)
        memcpy(p, v.data, v.size);
    return p;
}

static void put(struct node *n, struct view key, struct view value, uint64_t etag)
{
    size_t at = position_of(n, key);
    struct pair *p = find(n, key);

    if (p != NULL) {
        free(p->value);
    } else {
        if (n->count == n->capacity) {
            n->capacity = n->capacity == 0 ? 64 : 2 * n->capacity;
            n->pairs = xrealloc(n->pairs, n->capacity * sizeof *n->pairs);
        }
        p = &n->pairs[at];
        memmove(p + 1, p, (n->count - at) * sizeof *p);
        n->count++;
        p->key = copy(key);
        p->key_size = key.size;
    }
    p->value = copy(value);
    p->value_size = value.size;
    p->etag = etag;
}

static void remove_pair(struct node *n, struct pair *p)
{
    free(p->key);
    free(p->value);
    n->count--;
    memmove(p, p + 1, (n->count - (size_t)(p - n->pairs)) * sizeof *p);
}

void fake_set(struct node *n, struct view key, struct view value)
{
    put(n, key, value, ++n->index);
}

static void pause_ms(unsigned ms)
{
    struct timespec t = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};

    if (ms > 0)
        nanosleep(&t, NULL);
}

static void fill_stamp(const struct node *n, struct service_stamp *out)
{
    bool alone = n->fake.response != SERVICE_NOT_LEADER;

    memset(out, 0, sizeof *out);
    snprintf(out->node, sizeof out->node, "one");
    if (!n->fake.no_leader) {
        snprintf(out->leader, sizeof out->leader, "%s", alone ? "one" : "two");
        snprintf(out->leader_client, sizeof out->leader_client, "%s", alone ? "localhost:4001" : "two.example:4002");
        snprintf(out->leader_peer, sizeof out->leader_peer, "%s", alone ? "localhost:14001" : "two.example:14002");
        out->leader_profile = n->fake.leader_profile;
        out->leader_tls = n->fake.leader_tls;
    }
    out->cluster = 123456789;
    out->id = 1;
    out->term = 7;
    out->index = n->index;
}

void service_stamp(struct node *n, struct service_stamp *out)
{
    pthread_mutex_lock(&n->lock);
    fill_stamp(n, out);
    pthread_mutex_unlock(&n->lock);
}

/* Takes the lock. Whether the call proceeds; else *r has the outcome that the test has set. */
static bool begin_call(struct node *n, struct service_result *r)
{
    if (n->fake.during_call != NULL)
        n->fake.during_call();
    pthread_mutex_lock(&n->lock);
    memset(r, 0, sizeof *r);
    fill_stamp(n, &r->stamp);
    r->code = n->fake.response;
    r->applied = (struct command_result){.outcome = COMMAND_DONE, .store_revision = n->index};
    snprintf(r->text, sizeof r->text, "%s", n->fake.text);
    return r->code == SERVICE_OK;
}

static bool begin(struct node *n, struct service_result *r)
{
    pause_ms(n->fake.delay_ms);
    return begin_call(n, r);
}

static bool precondition_holds(const struct service_write *w, const struct pair *p)
{
    switch (w->condition) {
    case COMMAND_ALWAYS:
        return true;
    case COMMAND_IF_EXISTS:
        return p != NULL;
    case COMMAND_IF_REVISION:
        return p != NULL && p->etag == w->expected;
    case COMMAND_IF_ABSENT:
        return p == NULL;
    case COMMAND_IF_NOT_REVISION:
        return p == NULL || p->etag != w->expected;
    }
    return false;
}

static void do_write(struct node *n, const struct service_write *w, struct service_result *r)
{
    struct pair *p;

    CHECK((w->key.size > 0) == (w->op != SERVICE_TXN));
    CHECK(w->op == SERVICE_TXN ? txn_is_valid(w->steps) : w->op == SERVICE_SET || w->value.size == 0);
    if (begin_call(n, r) && (w->op == SERVICE_SET || w->op == SERVICE_DELETE)) {
        p = find(n, w->key);
        r->revision = p != NULL ? p->etag : 0;
        r->created = p == NULL;
        n->fake.writes++;
        n->index++;
        if (!precondition_holds(w, p)) {
            r->code = SERVICE_CONDITION_FAILED;
        } else if (w->op == SERVICE_SET) {
            put(n, w->key, w->value, n->index);
            r->revision = n->index;
        } else if (p == NULL) {
            r->code = SERVICE_NOT_FOUND;
        } else {
            remove_pair(n, p);
        }
        r->stamp.index = r->store_revision = n->index;
    }
    if (w->op == SERVICE_TXN && n->fake.txn_fails) {
        r->code = SERVICE_CONDITION_FAILED;
        command_failures_add(&r->applied.failed, 0);
    }
    pthread_mutex_unlock(&n->lock);
    notifier_notify(&n->notifier);
}

void service_write(struct node *n, const struct service_write *w, unsigned, struct service_result *r)
{
    pause_ms(n->fake.delay_ms);
    do_write(n, w, r);
}

static void do_get(struct node *n, struct view key, enum service_consistency c, struct bytes *value,
                   struct service_result *r)
{
    bytes_reset(value);
    if (begin_call(n, r)) {
        struct pair *p = find(n, key);

        n->fake.consistency = c;
        /* A barrier has no key. */
        r->code = p != NULL || key.size == 0 ? SERVICE_OK : SERVICE_NOT_FOUND;
        if (p != NULL) {
            bytes_append(value, p->value, p->value_size);
            r->revision = p->etag;
            r->found = (struct record){
                .key = key, .value = bytes_view(value), .revision = p->etag, .created = p->etag, .version = 1};
        }
    }
    pthread_mutex_unlock(&n->lock);
}

void service_get(struct node *n, struct view key, enum service_consistency c, unsigned, struct bytes *value,
                 struct service_result *r)
{
    pause_ms(n->fake.delay_ms);
    do_get(n, key, c, value, r);
}

/* The fake has no leases, so it looks for a key that no test sets. */
#define NO_SUCH_KEY "\xff lease"

void service_get_lease(struct node *n, uint64_t, enum service_consistency c, unsigned deadline_ms, struct bytes *value,
                       struct service_result *r)
{
    service_get(n, view_of_text(NO_SUCH_KEY), c, deadline_ms, value, r);
}

void service_scan_barrier(struct node *n, enum service_consistency c, unsigned deadline_ms, struct service_result *r)
{
    struct bytes none = {};

    service_get(n, view_of_text(""), c, deadline_ms, &none, r);
}

/* ---- calls: they end when they are taken after delay_ms ---- */

struct service_call {
    struct service_call *next; /* of the open ones */
    void *owner;
    struct service_write write;
    enum service_consistency consistency;
    bool reads;
    uint8_t key[RECORD_KEY_MAX];
    struct bytes value;
    uint64_t until, wait_until;
    uint64_t etag; /* until wait_until the key must have another one */
};

struct service_call *service_call_new(void *owner)
{
    struct service_call *c = xcalloc(1, sizeof *c);

    c->owner = owner;
    bytes_init(&c->value, SIZE_MAX / 2);
    return c;
}

void *service_call_owner(const struct service_call *c)
{
    return c->owner;
}

void service_call_set_stopwatch(struct service_call *, struct stopwatch *)
{
}

void service_call_free(struct service_call *c)
{
    if (c != NULL)
        bytes_clear(&c->value);
    free(c);
}

void service_call_write(struct node *, struct service_call *c, const struct service_write *w)
{
    c->reads = false;
    c->wait_until = 0;
    c->write = *w;
    if (w->key.size > 0)
        c->write.key = view_of(memcpy(c->key, w->key.data, w->key.size), w->key.size);
    bytes_reset(&c->value);
    bytes_append(&c->value, w->value.data, w->value.size);
    bytes_append(&c->value, w->steps.data, w->steps.size);
    if (w->op == SERVICE_TXN)
        c->write.steps = bytes_view(&c->value);
    else
        c->write.value = bytes_view(&c->value);
}

void service_call_get(struct service_call *c, struct view key, enum service_consistency consistency)
{
    c->reads = true;
    c->consistency = consistency;
    c->write.key = view_of(memcpy(c->key, key.data, key.size), key.size);
    c->wait_until = 0;
}

void service_call_get_lease(struct service_call *c, uint64_t, enum service_consistency consistency)
{
    service_call_get(c, view_of_text(NO_SUCH_KEY), consistency);
}

void service_call_barrier(struct service_call *c, enum service_consistency consistency)
{
    service_call_get(c, view_of_text(""), consistency);
}

void service_call_scan_barrier(struct service_call *c, enum service_consistency consistency)
{
    service_call_barrier(c, consistency);
}

void service_call_limit(struct service_call *, uint64_t)
{
}

void service_call_wait(struct service_call *c, struct view key, uint64_t revision, unsigned ms)
{
    service_call_get(c, key, SERVICE_LINEARIZABLE);
    c->etag = revision;
    c->wait_until = clock_now_ms() + ms;
}

void service_calls_begin(struct node *n, struct service_call *const *calls, unsigned count, struct service_stamp *stamp)
{
    service_stamp(n, stamp);
    for (unsigned i = 0; i < count; i++) {
        calls[i]->until = clock_now_ms() + n->fake.delay_ms;
        calls[i]->next = n->open;
        n->open = calls[i];
    }
    n->fake.calls += count;
}

struct notifier *service_notifier(struct node *n)
{
    return &n->notifier;
}

uint64_t service_call_due(const struct service_call *c)
{
    return 1000 * (c->wait_until > c->until ? c->wait_until : c->until);
}

void service_call_poll(struct node *, struct service_call *)
{
}

static bool waits(struct node *n, const struct service_call *c)
{
    const struct pair *p;
    bool same;

    pthread_mutex_lock(&n->lock);
    p = find(n, c->write.key);
    same = (p != NULL ? p->etag : 0) == c->etag;
    pthread_mutex_unlock(&n->lock);
    return same && clock_now_ms() < c->wait_until;
}

void service_record_response(struct node *, uint64_t)
{
}

void service_record_iteration(struct node *)
{
}

struct service_call *service_calls_take(struct node *n)
{
    for (struct service_call **at = &n->open, *c; (c = *at) != NULL; at = &c->next) {
        if (clock_now_ms() < c->until || (c->wait_until != 0 && waits(n, c)))
            continue;
        *at = c->next;
        return c;
    }
    return NULL;
}

void service_call_abandon(struct node *n, struct service_call *c)
{
    struct service_result ignored;
    struct service_call **at = &n->open;

    while (*at != NULL && *at != c)
        at = &(*at)->next;
    if (*at != NULL)
        *at = c->next;
    if (!c->reads)
        do_write(n, &c->write, &ignored);
}

bool service_call_ended(struct node *n, struct service_call *c, struct bytes *value, struct service_result *r)
{
    if (c->reads)
        do_get(n, c->write.key, c->consistency, value, r);
    else
        do_write(n, &c->write, r);
    return true;
}

/* ---- ranges of the HTTP API ---- */

struct service_range *service_range_open(struct node *n, enum service_consistency c,
                                         const struct service_range_query *query, struct service_result *r)
{
    struct service_range *range = NULL;

    if (begin(n, r)) {
        n->fake.consistency = c;
        range = xcalloc(1, sizeof *range);
        range->node = n;
        range->at = position_of(n, query->keys.key);
        range->end = view_equal(query->keys.end, TXN_END_OF_KEYS) ? n->count : position_of(n, query->keys.end);
    }
    pthread_mutex_unlock(&n->lock);
    if (query->at.kind != AS_OF_CURRENT)
        fake_history_note_moment(query->at, r);
    return range;
}

uint64_t service_range_count(const struct service_range *range)
{
    return range->end - range->at;
}

bool service_range_next(struct service_range *range, struct record *out, struct service_result *r)
{
    const struct node *n = range->node;
    const struct pair *p = NULL;

    if (n->fake.scan_breaks != 0 && range->given == n->fake.scan_breaks) {
        r->code = SERVICE_TOO_LONG;
        return false;
    }
    if (range->at >= range->end) {
        r->code = SERVICE_NOT_FOUND;
        return false;
    }
    p = &n->pairs[range->at++];
    *out = (struct record){.key = key_of(p), .value = view_of(p->value, p->value_size), .revision = p->etag};
    range->given++;
    return true;
}

void service_range_seek(struct service_range *range, struct view key)
{
    range->at = position_of(range->node, key);
}

/* The fake has no bookmarks, and no leases. */
void service_range_mark(struct service_range *)
{
}

bool service_range_skim(struct service_range *range, struct record *out, struct service_result *r)
{
    return service_range_next(range, out, r);
}

bool service_range_lease_ttl(struct service_range *, const struct record *, uint64_t *ttl_ms, struct service_result *)
{
    *ttl_ms = 0;
    return true;
}

void service_range_close(struct service_range *range)
{
    free(range);
}

/* It has no history: tests/e2e has the tests of watches. */
static struct changes *no_changes(void *, raft_index, raft_index *last)
{
    *last = 100;
    return NULL;
}

static struct feed_reach no_reach(void *)
{
    return (struct feed_reach){.first = 101, .last = 100};
}

struct feed_source service_feed(struct node *n)
{
    return (struct feed_source){.context = n, .changes = no_changes, .reach = no_reach};
}

bool service_read_catch_up(struct node *, const atomic_bool *, struct catch_up_batch *)
{
    return false;
}

bool service_needs_salvage(struct node *, struct why *)
{
    return false;
}

/* ---- for etcd's API: no other members, no leases, no read transactions ---- */

void service_read_txn(struct node *, uint64_t, struct view, struct budget *, struct bytes *, struct service_result *r)
{
    r->code = SERVICE_BUSY;
}

struct service_range *service_range_open_after(struct node *, uint64_t, const struct service_range_query *,
                                               struct budget *, struct service_result *r)
{
    r->code = SERVICE_BUSY;
    return NULL;
}

/* None opens in that way, so these are never called. */
void service_range_return(struct service_range *range)
{
    CHECK(range == NULL);
}

bool service_range_pause(struct service_range *)
{
    abort();
}

void service_range_tick(struct service_range *range)
{
    CHECK(range == NULL);
}

bool service_range_resume(struct service_range *, struct budget *)
{
    abort();
}

void service_read_leased(struct node *, uint64_t, uint64_t, struct budget *, struct bytes *, struct service_result *r)
{
    r->code = SERVICE_BUSY;
}

void service_walk_leased(struct node *, uint64_t, const struct service_lease_walk *, struct budget *,
                         struct service_result *r)
{
    r->code = SERVICE_BUSY;
}

void service_read_hash(struct node *, uint64_t, struct budget *, uint64_t *hash, struct service_result *r)
{
    *hash = 0;
    r->code = SERVICE_BUSY;
}

void service_read_keys_hash(struct node *, uint64_t, struct budget *, struct service_keys_hash *,
                            struct service_result *r)
{
    r->code = SERVICE_BUSY;
}

bool service_mask_hash(struct node *, struct content_hash *hash)
{
    hash->value = 0;
    return false;
}

enum service_code service_time_left(struct node *, const struct record *found, uint64_t *ms)
{
    *ms = found->ttl_ms;
    return SERVICE_OK;
}

void service_flush(struct node *)
{
}

bool service_send(struct node *, uint64_t, struct bytes *)
{
    return false;
}

struct bytes service_receive(struct node *)
{
    return (struct bytes){};
}

/* ---- backups: the pairs; as a dump, a line for each ---- */

struct service_backup {
    struct node *node;
    struct service_backup_info info;
    size_t at;
    uint64_t given;
    bool failed;
};

void service_backup_open(struct node *n, enum backup_scope, enum service_consistency c, unsigned,
                         struct service_backup **out, struct service_result *r)
{
    if (begin(n, r)) {
        struct service_backup *b = xcalloc(1, sizeof *b);

        n->fake.consistency = c;
        n->fake.backups_open++;
        b->node = n;
        b->info = (struct service_backup_info){
            .cluster = 123456789, .index = n->index, .term = 7, .size = FAKE_DUMP_LINE * n->count};
        *out = b;
    }
    pthread_mutex_unlock(&n->lock);
}

void service_backup_use_etcd_format(struct service_backup *, struct view, struct service_result *r)
{
    r->code = SERVICE_FAILED;
    snprintf(r->text, sizeof r->text, "the fake has no real dump to convert");
}

/* The fake makes no scheduled backups: tests/e2e/server/backups.sh has those. */
void service_scheduled_list(struct node *n, struct service_scheduled *out, struct service_result *r)
{
    *out = (struct service_scheduled){};
    (void)begin(n, r);
    pthread_mutex_unlock(&n->lock);
}

bool service_scheduled_is_ahead(struct node *, const struct backup_name *)
{
    return false;
}

void service_scheduled_open(struct node *n, const struct backup_name *, struct service_backup **,
                            struct service_result *r)
{
    if (begin(n, r))
        r->code = SERVICE_NOT_FOUND;
    pthread_mutex_unlock(&n->lock);
}

void service_scheduled_request(struct node *n, struct backup_request *, struct service_result *r)
{
    if (begin(n, r))
        r->code = SERVICE_CONFLICT;
    pthread_mutex_unlock(&n->lock);
}

void service_scheduled_progress(struct node *n, uint64_t id, struct backup_request *out, struct service_result *r)
{
    *out = (struct backup_request){.id = id, .state = BACKUP_REQUEST_UNKNOWN};
    (void)begin(n, r);
    pthread_mutex_unlock(&n->lock);
}

const struct service_backup_info *service_backup_info(const struct service_backup *b)
{
    return &b->info;
}

static bool is_interrupted(struct service_backup *b)
{
    b->failed = b->failed || (b->node->fake.scan_breaks != 0 && b->at >= b->node->fake.scan_breaks);
    return b->failed;
}

bool service_backup_read(struct service_backup *b, size_t size, struct bytes *out)
{
    size_t before = out->size;

    while (b->given < b->info.size && out->size - before + FAKE_DUMP_LINE <= size && !is_interrupted(b)) {
        bytes_printf(out, "%-*s\n", FAKE_DUMP_LINE - 1, "a pair");
        b->given += FAKE_DUMP_LINE;
        b->at++;
    }
    return out->size > before;
}

bool service_backup_has_long_key(const struct service_backup *b)
{
    for (size_t i = 0; i < b->node->count; i++) {
        if (key_of(&b->node->pairs[i]).size > OLD_KEY_MAX)
            return true;
    }
    return false;
}

bool service_backup_next(struct service_backup *b, struct record *out)
{
    const struct pair *p = b->at < b->node->count ? &b->node->pairs[b->at] : NULL;

    if (p == NULL || is_interrupted(b))
        return false;
    *out = (struct record){.key = key_of(p), .value = view_of(p->value, p->value_size), .revision = p->etag};
    b->at++;
    return true;
}

bool service_backup_failed(const struct service_backup *b)
{
    return b->failed;
}

void service_backup_close(struct service_backup *b)
{
    if (b == NULL)
        return;
    pthread_mutex_lock(&b->node->lock);
    b->node->fake.backups_open--;
    pthread_mutex_unlock(&b->node->lock);
    free(b);
}

/* ---- bulk writes: each pair is written at once ---- */

struct service_bulk {
    struct node *node;
    bool is_dry_run;
    uint64_t written;
    enum service_code code;
};

void service_bulk_open(struct node *n, struct origin, unsigned, struct service_bulk **out, struct service_result *r)
{
    if (begin(n, r)) {
        *out = xcalloc(1, sizeof **out);
        (*out)->node = n;
        n->fake.bulks_open++;
    }
    pthread_mutex_unlock(&n->lock);
}

bool service_bulk_set(struct service_bulk *b, const struct record *pair, uint64_t line)
{
    struct node *n = b->node;

    pthread_mutex_lock(&n->lock);
    if (n->fake.bulk_breaks != 0 && b->written == n->fake.bulk_breaks)
        b->code = n->fake.bulk_code;
    if (b->code == SERVICE_OK && !b->is_dry_run)
        put(n, pair->key, pair->value, ++n->index);
    if (b->code == SERVICE_OK)
        b->written = line;
    pthread_mutex_unlock(&n->lock);
    return b->code == SERVICE_OK;
}

void service_bulk_close(struct service_bulk *b, uint64_t *written, struct service_result *r)
{
    if (b == NULL)
        return;
    begin(b->node, r);
    r->code = b->code;
    *written = b->written;
    b->node->fake.bulks_open--;
    pthread_mutex_unlock(&b->node->lock);
    free(b);
}

/* ---- restores: the bytes of a dump are counted, and "bad" is invalid; pairs replace all data
 * ---- */

uint64_t service_upload_limit(struct node *)
{
    return FAKE_UPLOAD_LIMIT;
}

/* Anything that begins like a dump counts as one without keys. */
static void receive_upload(struct node *n, struct reader *backup, struct service_result *r)
{
    struct node *fresh = fake_new();
    struct record pair;

    if (reader_has(backup, strlen(DUMP_MAGIC)) && view_starts_with(backup->rest, view_of_text(DUMP_MAGIC)))
        while (reader_has(backup, 1))
            reader_take(backup, backup->rest.size);
    else if (reader_begin_backup(backup))
        while (reader_next(backup, &pair))
            fake_set(fresh, pair.key, pair.value);
    if (begin(n, r) && backup->err != 0)
        r->code = SERVICE_INVALID;
    if (r->code == SERVICE_OK) {
        n->fake.uploaded = backup->in_lines ? 0 : backup->offset;
        while (n->count > 0)
            remove_pair(n, &n->pairs[n->count - 1]);
        for (size_t i = 0; i < fresh->count; i++) {
            const struct pair *p = &fresh->pairs[i];

            put(n, key_of(p), view_of(p->value, p->value_size), n->index + 1);
        }
        r->stamp.index = ++n->index;
    }
    n->fake.uploads_open--;
    pthread_mutex_unlock(&n->lock);
    fake_free(fresh);
}

void service_upload(struct node *n, struct origin, struct reader *backup, enum upload_auth, struct service_result *r)
{
    bool begun = begin(n, r);

    n->fake.uploads_open += begun;
    pthread_mutex_unlock(&n->lock);
    if (begun)
        receive_upload(n, backup, r);
}

/* ---- dry runs: they succeed wherever a write could begin ---- */

static void predict(struct node *n, struct service_result *r)
{
    (void)begin(n, r);
    pthread_mutex_unlock(&n->lock);
}

void service_txn_dry_run(struct node *n, struct view, struct service_growth *, struct service_result *r)
{
    predict(n, r);
}

void service_bulk_open_dry_run(struct node *n, struct service_growth *, struct service_bulk **out,
                               struct service_result *r)
{
    service_bulk_open(n, (struct origin){}, 0, out, r);
    if (r->code == SERVICE_OK)
        (*out)->is_dry_run = true;
}

void service_upload_dry_run(struct node *n, struct reader *, enum upload_auth, struct service_result *r)
{
    predict(n, r);
}

void service_cluster(struct node *n, struct service_cluster *out)
{
    static const char *const names[] = {"one", "two", "a \"learner\""};

    memset(out, 0, sizeof *out);
    out->id = 123456789;
    out->term = 7;
    out->config_index = 3;
    out->commit = 100;
    out->leader = n->fake.no_leader ? 0 : 1;
    out->count = 3;
    for (unsigned i = 0; i < 3; i++) {
        struct service_member *m = &out->members[i];

        m->id = i + 1;
        snprintf(m->name, sizeof m->name, "%s", names[i]);
        m->role = i == 0 ? "leader" : i == 1 ? "follower" : "learner";
        m->voter = i < 2;
        snprintf(m->client, sizeof m->client, "localhost:%u", 4001 + i);
        snprintf(m->peer, sizeof m->peer, "localhost:%u", 14001 + i);
        m->tracked = i < 2;
        m->match = 90 + i;
        m->lag = 10 - i;
        m->last_contact_ms = i == 0 ? -1 : 12;
        m->active = true;
        m->tls = i == 1;
        snprintf(m->version, sizeof m->version, "%s", i < 2 ? "0.9" : "");
    }
    out->removed_count = 1;
    out->removed[0] =
        (struct service_removed_member){.id = 9, .peer = "localhost:14009", .removed_ns = 1700000000000000042};
}

static void record_call(struct fake_call *call, const struct service_reconfig *c, const char *name)
{
    call->count++;
    if (c != NULL)
        call->change = *c;
    if (name != NULL)
        snprintf(call->name, sizeof call->name, "%s", name);
}

static void predict_outcome(const struct service_reconfig *c, struct service_result *r)
{
    if (!c->dry_run || r->code != SERVICE_OK)
        return;
    r->preview =
        (struct service_preview){.reconfigures = true, .voters = 2, .learners = 1, .reachable = 2, .quorum = 2};
    snprintf(r->text, sizeof r->text, "after this: 2 voters and 1 learner, can lose 0");
}

void service_reconfigure(struct node *n, struct service_reconfig *c, unsigned, struct service_result *r)
{
    struct fake_call *const calls[] = {&n->fake.added, &n->fake.expected, &n->fake.updated, &n->fake.removed};

    if (begin(n, r))
        record_call(calls[c->kind], c, c->name);
    if (r->code == SERVICE_OK && c->kind == RECONFIG_ADD) {
        c->cluster = 123456789;
        c->id = c->id != 0 ? c->id : 4;
        if (c->name[0] == '\0')
            snprintf(c->name, sizeof c->name, "four");
        r->stamp.index = ++n->index;
        r->created = !n->fake.known_member;
    }
    predict_outcome(c, r);
    pthread_mutex_unlock(&n->lock);
}

void service_transfer(struct node *n, const char *name_or_id, unsigned, struct service_result *r)
{
    if (begin(n, r))
        record_call(&n->fake.transferred, NULL, name_or_id);
    pthread_mutex_unlock(&n->lock);
}

uint64_t service_invited(struct node *n, const struct service_invitation *i, struct service_result *r)
{
    if (begin(n, r)) {
        record_call(&n->fake.invited, NULL, NULL);
        n->fake.invitation = *i;
        snprintf(r->stamp.node, sizeof r->stamp.node, "nine");
    }
    pthread_mutex_unlock(&n->lock);
    return 9;
}

/* The MAC of a request is its method, target and body. */
bool service_knows_secret(struct node *, struct view method, struct view target, struct view body, struct view mac,
                          char challenge[SERVICE_CHALLENGE_MAX])
{
    snprintf(challenge, SERVICE_CHALLENGE_MAX, "WWW-Authenticate: Raftd 00");
    return view_equal(text_cut(&mac, ' '), method) && view_equal(text_cut(&mac, ' '), target) && view_equal(mac, body);
}

void service_status(struct node *n, struct service_status *out)
{
    *out = (struct service_status){
        .version = "0.1.0",
        .role = "leader",
        .cluster = 123456789,
        .id = 1,
        .leader = n->fake.no_leader ? 0 : 1,
        .term = 7,
        .commit = 100,
        .applied = 100,
        .durable = 100,
        .log_first = 1,
        .log_last = 100,
        .keys = n->count,
        .compact_revision = 17,
        .compact_time_ms = 86400123,
        .history_bytes = 4711,
        .uptime_ms = 1234,
    };
}

unsigned service_peers(struct node *, struct service_peer out[RAFT_MEMBERS_MAX])
{
    out[0] = (struct service_peer){.id = 2};
    return 1;
}

void service_conditions(struct node *, struct conditions *out)
{
    memset(out, 0, sizeof *out);
}

/* The fake keeps no reports: tests/e2e/archive/status.sh has those. */
const struct quota_list *service_quota_list(const struct node *)
{
    static const struct quota_list none;

    return &none;
}

void service_archives(struct node *, struct service_archives *out)
{
    memset(out, 0, sizeof *out);
}

enum err service_report_archive(struct node *, const struct archive_report *)
{
    return ERR_INVALID;
}

struct service_load service_load(struct node *)
{
    return (struct service_load){.is_leader = true};
}

struct service_events *service_events(struct node *)
{
    return xcalloc(1, sizeof(struct service_events));
}

uint64_t service_cluster_time(struct node *n)
{
    return n->fake.no_leader ? 0 : clock_wall_ms();
}

bool service_allows(struct node *n, enum service_use use, struct why *why)
{
    bool is_allowed = !(use == USE_READYZ && n->fake.not_ready) && !(use == USE_WATCH && n->fake.no_leader);
    struct service_stamp stamp;

    if (use == USE_LEADER) {
        service_stamp(n, &stamp);
        is_allowed = strcmp(stamp.leader, stamp.node) == 0;
    }
    if (!is_allowed)
        why_printf(why, "no leader is known");
    return is_allowed;
}
