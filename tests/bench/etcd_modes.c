#include "etcd_modes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "etcd/message/messages.h"
#include "values.h"

#define KV           "/etcdserverpb.KV/"
#define KEY_FORMAT   ALL_KEYS "kind%02u/namespace/object-%010u"
#define ALL_KEYS_END "/registry0"
#define PAGE_KEYS    500
#define SKEW         10u /* one key in so many is popular, and gets all but one call in so many */
#define GROUP_KEYS   10u /* their names differ only in the last digit */
#define QUEUE_FORMAT "/jobs/%010u/"
#define JOB_FORMAT   QUEUE_FORMAT "%027" PRIu64 /* as long as the other keys */
#define LOCK_FORMAT  "/locks/%u"

#define FILL_BYTES     1000000u /* of values in one transaction; etcd refuses more than 1.5 MiB */
#define EXPIRY_SECONDS 20       /* by then, raftd has merged some of the keys into its table */

static struct dataset dataset;

static struct {
    unsigned filled;
    int64_t *mod_revisions; /* by key */
} state;

void modes_init(struct dataset wanted)
{
    dataset = wanted;
    srandom((unsigned)clock_random());
    state.mod_revisions = xcalloc(dataset.keys, sizeof *state.mod_revisions);
    holders_init(dataset.locks);
}

bool modes_have_filled(void)
{
    return state.filled == dataset.keys;
}

/* ---- keys and messages ---- */

struct view modes_name_of(unsigned key, struct key_name *name)
{
    snprintf(name->text, sizeof name->text, KEY_FORMAT, key % KINDS, key / KINDS);
    return view_of(name->text, KEY_SIZE);
}

unsigned modes_key_of(struct view name)
{
    char text[KEY_SIZE + 1] = "";

    memcpy(text, name.data, MIN(name.size, KEY_SIZE));
    return (unsigned)(strtoul(text + KEY_SIZE - 10, NULL, 10) * KINDS +
                      strtoul(text + strlen(ALL_KEYS "kind"), NULL, 10));
}

/* The popular keys are scattered among the others, so they do not share a few pages. */
static unsigned choose_below(unsigned end)
{
    const unsigned choice = (unsigned)random() % end, popular = choice - choice % SKEW;

    if (!dataset.is_skewed || random() % (SKEW - 1) == 0)
        return choice;
    return popular;
}

static int64_t revision_in(struct view header)
{
    struct etcd_header decoded;

    return pb_decode(etcd_header, header, &decoded) ? decoded.revision : 0;
}

/* The view lasts until the next call. */
static struct view padded(struct view name)
{
    static char key[2 * KEY_SIZE + PADDING_MAX];

    if (dataset.padding == 0)
        return name;
    memcpy(key, name.data, name.size);
    memset(key + name.size, '.', dataset.padding);
    return view_of(key, name.size + dataset.padding);
}

static struct etcd_put_request put_named(struct view name)
{
    return (struct etcd_put_request){
        .key = padded(name), .value = values_next(dataset.value_size), .lease = dataset.lease};
}

static struct etcd_put_request put_of(unsigned key, struct key_name *name)
{
    return put_named(modes_name_of(key, name));
}

/* The last byte of the prefix must be less than 0xff. */
static struct etcd_range_request range_of_prefix(struct view prefix, struct key_name *end)
{
    memcpy(end->text, prefix.data, prefix.size);
    end->text[prefix.size - 1]++;
    return (struct etcd_range_request){.key = prefix, .range_end = view_of(end->text, prefix.size)};
}

static void add_op(struct bytes *txn, const char *branch, const char *kind, const void *request)
{
    const size_t opened = pb_open(txn, pb_field(etcd_txn_request, branch));

    pb_nest(txn, pb_field(etcd_request_op, kind), request);
    pb_close(txn, opened);
}

/* ---- single calls ---- */

static void make_fill(struct caller *, struct bytes *out)
{
    const unsigned count = MAX(1, MIN(BATCH_KEYS, FILL_BYTES / dataset.value_size));

    for (unsigned i = 0; i < count && state.filled < dataset.keys; i++) {
        struct key_name name;
        const struct etcd_put_request put = put_of(state.filled++, &name);

        add_op(out, "success", "request_put", &put);
    }
}

static void make_put(struct caller *c, struct bytes *out)
{
    const unsigned key = choose_below(dataset.keys);
    struct key_name name;
    const struct etcd_put_request put = put_of(key, &name);

    c->key = key;
    pb_encode(out, etcd_put_request, &put);
}

static bool has_revision(struct caller *, struct view message)
{
    struct etcd_empty response;

    return pb_decode(etcd_empty, message, &response) && revision_in(response.header) > 0;
}

/* A transaction must not write a key twice, so each Put has its own share of the keys. */
static void make_batch(struct caller *, struct bytes *out)
{
    for (unsigned i = 0; i < BATCH_KEYS; i++) {
        struct key_name name;
        const struct etcd_put_request put = put_of(i + BATCH_KEYS * choose_below(dataset.keys / BATCH_KEYS), &name);

        add_op(out, "success", "request_put", &put);
    }
}

/* Each new key follows a random filled key. */
static void make_batch_of_new_keys(struct caller *c, struct bytes *out)
{
    const unsigned suffix = (unsigned)random();

    for (unsigned i = 0; i < BATCH_KEYS; i++) {
        struct key_name name;
        char key[2 * KEY_SIZE];

        modes_name_of(choose_below(dataset.keys), &name);
        snprintf(key, sizeof key, "%s-%08x", name.text, suffix + i);
        struct etcd_put_request put = put_named(view_of_text(key));

        put.lease = c->lease;
        add_op(out, "success", "request_put", &put);
    }
}

/* In the long run, half of the keys exist. */
static void make_batch_with_deletions(struct caller *, struct bytes *out)
{
    for (unsigned i = 0; i < BATCH_KEYS; i++) {
        struct key_name name;
        const struct etcd_put_request put = put_of(i + BATCH_KEYS * choose_below(dataset.keys / BATCH_KEYS), &name);

        if (random() % 2 == 0)
            add_op(out, "success", "request_put", &put);
        else
            add_op(out, "success", "request_delete_range", &(struct etcd_delete_request){.key = put.key});
    }
}

static void make_short_grant(struct caller *, struct bytes *out)
{
    pb_encode(out, etcd_grant_request, &(struct etcd_grant_request){.TTL = EXPIRY_SECONDS});
}

static bool check_grant(struct caller *c, struct view message)
{
    struct etcd_lease_response response;

    if (!pb_decode(etcd_lease_response, message, &response))
        return false;
    c->lease = response.ID;
    return c->lease != 0;
}

static bool check_batch(struct caller *, struct view message)
{
    struct etcd_txn_response response;
    struct view item;
    unsigned count = 0;

    if (!pb_decode(etcd_txn_response, message, &response) || !response.succeeded)
        return false;
    while (pb_take(&response.responses, &item))
        count++;
    return count == BATCH_KEYS;
}

static void make_get(struct caller *c, struct bytes *out)
{
    struct key_name name;

    c->key = choose_below(dataset.keys);
    pb_encode(out, etcd_range_request, &(struct etcd_range_request){.key = modes_name_of(c->key, &name)});
}

/* Takes the next record of a range; false at the end, or if its value has a wrong size. */
static bool take_record(struct view *records, struct etcd_key_value *out)
{
    struct view item;

    if (!pb_take(records, &item) || !pb_decode(etcd_key_value, item, out))
        return false;
    return out->key.size == KEY_SIZE && out->value.size == dataset.value_size;
}

static bool check_get(struct caller *c, struct view message)
{
    struct etcd_range_response response;
    struct etcd_key_value record;

    if (!pb_decode(etcd_range_response, message, &response) || !take_record(&response.kvs, &record))
        return false;
    return modes_key_of(record.key) == c->key;
}

/* Each caller has keys of its own, so that every condition must hold. */
static void make_update(struct caller *c, struct bytes *out)
{
    const unsigned key = c->number + dataset.callers * choose_below(dataset.keys / dataset.callers);
    struct key_name name;
    const struct etcd_put_request put = put_of(key, &name);
    const struct etcd_compare unchanged = {
        .result = ETCD_EQUAL, .target = ETCD_TARGET_MOD, .key = put.key, .mod_revision = state.mod_revisions[key]};

    c->key = key;
    pb_nest(out, pb_field(etcd_txn_request, "compare"), &unchanged);
    add_op(out, "success", "request_put", &put);
    add_op(out, "failure", "request_range", &(struct etcd_range_request){.key = put.key});
}

static bool check_update(struct caller *c, struct view message)
{
    struct etcd_txn_response response;

    if (!pb_decode(etcd_txn_response, message, &response) || !response.succeeded)
        return false;
    state.mod_revisions[c->key] = revision_in(response.header);
    return true;
}

/* Creates a key unless it exists, and otherwise deletes it. Its name is a random filled key,
 * followed by `suffix`. */
static void make_toggle(const char *suffix, struct bytes *out)
{
    struct key_name name;
    struct etcd_put_request put = put_of(choose_below(dataset.keys), &name);
    char key[2 * KEY_SIZE];

    snprintf(key, sizeof key, "%s%s", name.text, suffix);
    put.key = view_of_text(key);
    pb_nest(out, pb_field(etcd_txn_request, "compare"),
            &(struct etcd_compare){.result = ETCD_EQUAL, .target = ETCD_TARGET_MOD, .key = put.key});
    add_op(out, "success", "request_put", &put);
    add_op(out, "failure", "request_delete_range", &(struct etcd_delete_request){.key = put.key});
}

static void make_create(struct caller *, struct bytes *out)
{
    char suffix[16];

    snprintf(suffix, sizeof suffix, "-%08x", (unsigned)random());
    make_toggle(suffix, out);
}

static void make_churn(struct caller *, struct bytes *out)
{
    make_toggle(random() % 2 == 0 ? "" : "-", out);
}

static void make_page(struct caller *c, struct bytes *out)
{
    struct etcd_range_request page = {
        .key = view_of_text(ALL_KEYS), .range_end = view_of_text(ALL_KEYS_END), .limit = PAGE_KEYS};

    if (c->list.seen > 0) {
        page.key = view_of(c->list.from, sizeof c->list.from);
        page.revision = c->list.reads_latest ? 0 : c->list.revision;
    }
    pb_encode(out, etcd_range_request, &page);
}

static bool check_page(struct caller *c, struct view message)
{
    const unsigned seen = c->list.seen, left = dataset.keys - seen;
    struct etcd_range_response response;
    struct etcd_key_value record;
    unsigned count = 0;

    c->list.seen = 0; /* after the last page or a wrong one, the list begins again */
    if (!pb_decode(etcd_range_response, message, &response))
        return false;
    if (seen == 0)
        c->list.revision = revision_in(response.header);
    for (; take_record(&response.kvs, &record); count++) {
        const unsigned key = modes_key_of(record.key);

        if (key >= dataset.keys || record.mod_revision > c->list.revision)
            return false;
        if (seen + count > 0 && view_compare(record.key, view_of(c->list.from, KEY_SIZE)) <= 0)
            return false;
        state.mod_revisions[key] = record.mod_revision;
        memcpy(c->list.from, record.key.data, KEY_SIZE);
    }
    if (response.count != left || count != MIN(left, PAGE_KEYS))
        return false;
    if ((response.more != 0) != (count < left))
        return false;
    if (response.more)
        c->list.seen = seen + count;
    return true;
}

/* ---- edits and jobs, which read what they have just written ---- */

static void make_noted_put(struct caller *c, struct view name, struct bytes *out)
{
    const struct etcd_put_request put = put_named(name);

    c->put.value = put.value;
    pb_encode(out, etcd_put_request, &put);
}

static bool check_noted_put(struct caller *c, struct view message)
{
    struct etcd_put_response response;

    if (!pb_decode(etcd_put_response, message, &response))
        return false;
    c->put.revision = revision_in(response.header);
    return c->put.revision > 0;
}

static bool shows_noted_put(const struct caller *c, const struct etcd_key_value *record)
{
    if (record->mod_revision != c->put.revision)
        return false;
    return view_equal(record->value, c->put.value);
}

static void make_edit(struct caller *c, struct bytes *out)
{
    struct key_name name;

    c->key = choose_below(dataset.keys);
    make_noted_put(c, modes_name_of(c->key, &name), out);
}

static void make_group_range(struct caller *c, struct bytes *out)
{
    struct key_name name, end;
    const struct view prefix = view_of(modes_name_of(c->key, &name).data, KEY_SIZE - 1);
    const struct etcd_range_request range = range_of_prefix(prefix, &end);

    pb_encode(out, etcd_range_request, &range);
}

static bool check_group_range(struct caller *c, struct view message)
{
    const unsigned begin = c->key - c->key / KINDS % GROUP_KEYS * KINDS;
    const unsigned end = MIN(begin + GROUP_KEYS * KINDS, dataset.keys);
    struct etcd_range_response response;
    struct etcd_key_value record, edited = {};

    if (!pb_decode(etcd_range_response, message, &response))
        return false;
    if (response.count != howmany(end - begin, KINDS))
        return false;
    for (unsigned key = begin; key < end; key += KINDS) {
        if (!take_record(&response.kvs, &record))
            return false;
        if (modes_key_of(record.key) != key)
            return false;
        if (key == c->key)
            edited = record;
    }
    if (response.kvs.size > 0)
        return false;
    if (edited.mod_revision > c->put.revision) /* by another caller */
        return edited.mod_revision <= revision_in(response.header);
    return shows_noted_put(c, &edited);
}

static void make_job(struct caller *c, struct bytes *out)
{
    snprintf(c->own_key.text, sizeof c->own_key.text, JOB_FORMAT, c->number, clock_now_us());
    make_noted_put(c, view_of_text(c->own_key.text), out);
}

static void make_queue_range(struct caller *c, struct bytes *out)
{
    struct key_name queue, end;
    struct etcd_range_request range;

    snprintf(queue.text, sizeof queue.text, QUEUE_FORMAT, c->number);
    range = range_of_prefix(view_of_text(queue.text), &end);
    range.limit = 1;
    pb_encode(out, etcd_range_request, &range);
}

/* The caller has deleted its earlier jobs, so the new one must be the only one. */
static bool check_queue_range(struct caller *c, struct view message)
{
    struct etcd_range_response response;
    struct etcd_key_value record;

    if (!pb_decode(etcd_range_response, message, &response))
        return false;
    if (response.count != 1)
        return false;
    if (!take_record(&response.kvs, &record))
        return false;
    if (!view_equal(record.key, view_of_text(c->own_key.text)))
        return false;
    return shows_noted_put(c, &record);
}

static void make_job_deletion(struct caller *c, struct bytes *out)
{
    pb_encode(out, etcd_delete_request, &(struct etcd_delete_request){.key = view_of_text(c->own_key.text)});
}

static bool check_job_deletion(struct caller *c, struct view message)
{
    struct etcd_delete_response response;

    if (!pb_decode(etcd_delete_response, message, &response))
        return false;
    if (response.deleted != 1)
        return false;
    return revision_in(response.header) > c->put.revision;
}

/* ---- locks ---- */

static void make_lock(struct caller *c, struct bytes *out)
{
    struct key_name name;

    c->holder.lock = choose_below(dataset.locks);
    snprintf(name.text, sizeof name.text, LOCK_FORMAT, c->holder.lock);
    snprintf(c->own_key.text, sizeof c->own_key.text, LOCK_FORMAT "/%" PRIx64, c->holder.lock, (uint64_t)c->lease);
    pb_encode(out, etcd_lock_request, &(struct etcd_lock_request){.name = view_of_text(name.text), .lease = c->lease});
}

static bool check_lock(struct caller *c, struct view message)
{
    struct etcd_lock_response response;

    if (!pb_decode(etcd_lock_response, message, &response))
        return false;
    if (!view_equal(response.key, view_of_text(c->own_key.text)))
        return false;
    return holders_note_lock(&c->holder, revision_in(response.header));
}

static void make_unlock(struct caller *c, struct bytes *out)
{
    pb_encode(out, etcd_unlock_request, &(struct etcd_unlock_request){.key = view_of_text(c->own_key.text)});
}

static bool check_unlock(struct caller *c, struct view message)
{
    struct etcd_empty response;

    if (!pb_decode(etcd_empty, message, &response))
        return false;
    return holders_note_unlock(&c->holder, revision_in(response.header));
}

/* ---- compaction, as Kubernetes does it: up to the revision of the previous turn ---- */

static void make_compaction_mark(struct caller *, struct bytes *out)
{
    pb_encode(out, etcd_put_request, &(struct etcd_put_request){.key = view_of_text("/compaction")});
}

static bool check_compaction_mark(struct caller *c, struct view message)
{
    c->compact_revision = c->put.revision;
    return check_noted_put(c, message);
}

static void make_compaction(struct caller *c, struct bytes *out)
{
    const int64_t revision = c->compact_revision != 0 ? c->compact_revision : c->put.revision - 1;

    pb_encode(out, etcd_revision_request, &(struct etcd_revision_request){.revision = revision});
}

/* ---- the modes ---- */

const struct mode modes[MODES] = {
    [FILL] = {"fill", {{KV "Txn", make_fill, has_revision, .writes_one_key = false}}},
    [PUT] = {"put", {{KV "Put", make_put, has_revision, .writes_one_key = true}}},
    [BATCH] = {"batch", {{KV "Txn", make_batch, check_batch, .writes_one_key = false}}},
    [BATCH_NEW] = {"batch-new", {{KV "Txn", make_batch_of_new_keys, check_batch, .writes_one_key = false}}},
    [BATCH_CHURN] = {"batch-churn", {{KV "Txn", make_batch_with_deletions, check_batch, .writes_one_key = false}}},
    [BATCH_EXPIRING] = {"batch-expiring",
                        {{"/etcdserverpb.Lease/LeaseGrant", make_short_grant, check_grant, .writes_one_key = false},
                         {KV "Txn", make_batch_of_new_keys, check_batch, .writes_one_key = false}}},
    [GET] = {"get", {{KV "Range", make_get, check_get, .writes_one_key = false}}},
    [FIRST] = {"first", {{KV "Range", make_get, check_get, .writes_one_key = false}}},
    [UPDATE] = {"update", {{KV "Txn", make_update, check_update, .writes_one_key = true}}},
    [CREATE] = {"create", {{KV "Txn", make_create, check_update, .writes_one_key = false}}},
    [CHURN] = {"churn", {{KV "Txn", make_churn, has_revision, .writes_one_key = false}}},
    [LIST] = {"list", {{KV "Range", make_page, check_page, .writes_one_key = false}}},
    [EDIT] = {"edit",
              {{KV "Put", make_edit, check_noted_put, .writes_one_key = true},
               {KV "Range", make_group_range, check_group_range, .writes_one_key = false}}},
    [JOB] = {"job",
             {{KV "Put", make_job, check_noted_put, .writes_one_key = false},
              {KV "Range", make_queue_range, check_queue_range, .writes_one_key = false},
              {KV "DeleteRange", make_job_deletion, check_job_deletion, .writes_one_key = false}}},
    [LOCK] = {"lock",
              {{"/v3lockpb.Lock/Lock", make_lock, check_lock, .writes_one_key = false},
               {"/v3lockpb.Lock/Unlock", make_unlock, check_unlock, .writes_one_key = false}}},
    [COMPACT] = {"compact",
                 {{KV "Put", make_compaction_mark, check_compaction_mark, .writes_one_key = false},
                  {KV "Compact", make_compaction, has_revision, .writes_one_key = false}}},
};
