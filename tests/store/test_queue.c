/* The update queue (store/kv/queue/queue.h). Two stores apply the same entries, and must show the
 * same content. One has exceeded its quota from the start, so it never queues a record. */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "queue_check.h"
#include "store/kv/kv_private.h"
#include "store/kv/kv_salvage.h"
#include "store/kv/queue/queue_items.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

#define KEYS        2000u
#define SMALL_QUOTA (16u << 20) /* its queue is full after about 6000 writes */
#define LEASE       UINT64_C(77)
#define CLUSTER     5

static struct kv_store *store, *plain;
static uint64_t quota;
static raft_index last;
static struct entry *uncommitted[4096];
static unsigned uncommitted_count;

static struct kv_store *open_store(const char *name, uint64_t max_size)
{
    struct kv_store *s = NULL;

    ck_assert_int_eq(kv_store_open(temp_path(name), max_size, 4, &s, NULL), 0);
    return s;
}

/* ---- writing to both stores ---- */

/* Ascending keys, of which the index confuses some unless it handles abbreviations correctly. */
static struct view similar_key(unsigned i, char *key)
{
    const size_t min = KV_QUEUE_ABBREVIATION_MIN;
    const struct {
        size_t size, differs_at;
    } shapes[] = {{min - 1, 0}, {min, 0}, {min + 1, 0}, {300, 0}, {600, 550}, {600, 200}, {300, min}, {300, min - 1}};
    const unsigned n = i % 50 - 40;

    key[sprintf(key, "key-%05u", i - n)] = '-';
    if (shapes[n].differs_at != 0)
        key[shapes[n].differs_at] = 'y';
    return view_of(key, shapes[n].size);
}

/* Each value depends on its entry, and each 50th key is long. From 1500 on, each 50 keys also have
 * a group that differs only far from the start, or in size. A view lasts for four calls. */
static struct view key_of(unsigned i)
{
    static char keys[4][700];
    static unsigned turn;
    char *key = keys[turn++ % 4];

    memset(key, 'x', sizeof keys[0]);
    if (i >= 1500 && i % 50 >= 40 && i % 50 < 48)
        return similar_key(i, key);
    key[snprintf(key, sizeof keys[0], "key-%05u", i)] = '-';
    return view_of(key, i % 50 == 7 ? sizeof keys[0] : 10);
}

static struct view value_of(size_t size)
{
    static char value[2 * LARGE_VALUE_BYTES];

    memset(value, 'a' + (int)(last % 26), size);
    snprintf(value, 30, "<value of %08llu>", (unsigned long long)last + 1);
    return view_of(value, size);
}

static bool is_same(const struct record *a, const struct record *b)
{
    return view_equal(a->key, b->key) && content_record_hash(a) == content_record_hash(b);
}

static bool is_same_output(struct view a, struct view b)
{
    struct txn_item x, y;

    while (txn_output_take(&a, &x))
        if (!txn_output_take(&b, &y) || x.count != y.count || !is_same(&x.record, &y.record))
            return false;
    return b.size == 0;
}

static void apply_entry(struct entry *e)
{
    struct command_result result = {}, expected = {};
    struct changes *changes = NULL, *expected_changes = NULL;
    uint64_t hash = 0, expected_hash = 0;

    ck_assert_int_eq(kv_store_apply(store, &e, 1, &result, &hash, &changes), 0);
    ck_assert_int_eq(kv_store_apply(plain, &e, 1, &expected, &expected_hash, &expected_changes), 0);
    ck_assert(hash == expected_hash && result.outcome == expected.outcome);
    ck_assert(is_same_output(bytes_view(&changes->outputs), bytes_view(&expected_changes->outputs)));
    changes_unref(changes);
    changes_unref(expected_changes);
    ck_assert(uncommitted_count < countof(uncommitted));
    uncommitted[uncommitted_count++] = e;
}

static void apply(struct command c)
{
    c.has_envelope = c.op != COMMAND_FORMAT;
    if (c.has_envelope)
        c.envelope = (struct envelope){.history_limit = UINT64_MAX, .elapsed_ms = last};
    apply_entry(command_at(++last, 1, &c));
}

static void apply_steps(const struct txn_step *steps, unsigned count)
{
    struct bytes encoded = {.limit = BYTES_NO_LIMIT};

    for (unsigned i = 0; i < count; i++)
        txn_append(&encoded, &steps[i]);
    apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&encoded)});
    bytes_clear(&encoded);
}

/* Lets a test queue adjacent keys without a commit after every few of them. */
static void forget_runs(void)
{
    store->open.adjacency = (struct adjacency){};
}

static void set(unsigned i, size_t size)
{
    forget_runs();
    apply((struct command){.op = COMMAND_SET, .key = key_of(i), .value = value_of(size)});
}

static void erase(unsigned i)
{
    forget_runs();
    apply((struct command){.op = COMMAND_DELETE, .key = key_of(i)});
}

static void commit(void)
{
    if (uncommitted_count == 0)
        return; /* the commit would merge a slice */
    ck_assert_int_eq(kv_store_commit(store), 0);
    ck_assert_int_eq(kv_store_commit(plain), 0);
    unref_all(uncommitted, uncommitted_count);
    uncommitted_count = 0;
}

static void restart(void)
{
    commit();
    kv_store_close(store);
    store = open_store("kv", quota);
}

static uint64_t queued(void)
{
    return store->state.queue.count;
}

static void drain(void)
{
    commit();
    for (unsigned i = 0; i < 1000 && queued() > 0; i++)
        ck_assert_int_eq(kv_store_commit(store), 0);
    ck_assert_uint_eq(queued(), 0);
    ck_assert_uint_eq(kv_store_space(store).queued, 0);
}

static void open_both(unsigned format, uint64_t max_size)
{
    quota = max_size;
    store = open_store("kv", quota);
    plain = open_store("plain", KV_SIZE_MIN);
    plain->reserve = plain->max_size;
    ck_assert_msg(kv_spare_disk(store) > KV_DISK_NEAR_BYTES, "this test needs 512 MB of free space in TMPDIR");
    last = 1;
    apply_entry(config_at(1, 1, 1));
    apply((struct command){.op = COMMAND_FORMAT, .format = format, .hash_key = {1, 2}});
    for (unsigned i = 0; i < KEYS; i++)
        set(i, 500);
    commit();
}

static void setup(void)
{
    temp_make();
    queue_check_reset();
}

static void teardown(void)
{
    ck_assert_uint_eq(plain->state.queue.end, 0);
    kv_store_close(store);
    kv_store_close(plain);
    temp_remove(temp_path(""));
}

/* ---- comparing ---- */

struct readers {
    struct kv_read_txn *store, *plain;
};

static struct readers open_readers(void)
{
    struct readers r = {NULL, NULL};

    ck_assert_int_eq(kv_read_txn_open(store, &r.store), 0);
    ck_assert_int_eq(kv_read_txn_open(plain, &r.plain), 0);
    return r;
}

/* `direction` is KV_FIND_FROM or KV_FIND_BEFORE, and may include KV_FIND_HEAD. */
static void compare_scans(struct readers r, unsigned direction)
{
    const struct kv_tables *a = kv_read_txn_tables(r.store, NULL), *b = kv_read_txn_tables(r.plain, NULL);
    struct record found, expected, single;
    bool is_equal = true;
    enum err err = 0;

    for (unsigned flags = direction; is_equal && err == 0; flags |= KV_FIND_NEXT) {
        err = b->find(b->context, view_of("", 0), flags, &expected);
        is_equal = a->find(a->context, view_of("", 0), flags, &found) == err;
        if (is_equal && err == 0)
            is_equal = is_same(&found, &expected) && kv_read_txn_get(r.store, expected.key, &single) == 0 &&
                       is_same(&single, &expected);
    }
    ck_assert(is_equal && err == ERR_NOT_FOUND);
}

static enum err accept_row(void *, const struct history_row *, const struct record *)
{
    return 0;
}

/* Seeks and gets also meet keys that do not exist. */
static void compare_searches(struct readers r)
{
    const struct kv_tables *a = kv_read_txn_tables(r.store, NULL), *b = kv_read_txn_tables(r.plain, NULL);
    const unsigned flags[] = {0, KV_FIND_FROM | KV_FIND_KEY, KV_FIND_BEFORE};
    uint64_t keys = 0, expected_keys = 0;
    bool is_equal = true;

    for (unsigned i = 0; i < 3 * (KEYS + 200) && is_equal; i++) {
        struct record found, expected;
        const enum err err = b->find(b->context, key_of(i / 3), flags[i % 3], &expected);

        is_equal = a->find(a->context, key_of(i / 3), flags[i % 3], &found) == err &&
                   (err != 0 || view_equal(found.key, expected.key));
    }
    ck_assert(is_equal);
    ck_assert_int_eq(queue_count_keys(&r.store->queue, &r.store->cursors.records.table, &keys), 0);
    ck_assert_int_eq(key_table_count(&r.plain->cursors.records.table, &expected_keys), 0);
    ck_assert_uint_eq(keys, expected_keys);
}

static void compare_and_close(struct readers r)
{
    compare_searches(r);
    compare_scans(r, KV_FIND_FROM);
    compare_scans(r, KV_FIND_BEFORE | KV_FIND_HEAD);
    ck_assert_int_eq(kv_rows_visit_all(r.store, accept_row, NULL), 0);
    kv_read_txn_close(r.store);
    kv_read_txn_close(r.plain);
}

static void ignore_error(void *, const char *)
{
}

static unsigned errors_of_closed_store(void)
{
    struct verify v = {.on_error = ignore_error};
    struct verify_store summary = {};

    verify_store(temp_path("kv"), &v, &summary);
    return v.errors;
}

static void close_and_verify(void)
{
    commit();
    kv_store_close(store);
    store = NULL;
    ck_assert_uint_eq(errors_of_closed_store(), 0);
}

/* ---- random entries ---- */

static size_t random_size(void)
{
    const uint32_t limits[] = {40, 600, 600, 600, 600, 600, 600, 5000};

    return random_below(random_below(300) == 0 ? 2 * LARGE_VALUE_BYTES : limits[random_below(8)]);
}

/* One transaction changes `count` keys, from number `first` on in steps of `stride`. */
static void change_keys(enum txn_kind kind, unsigned first, unsigned count, unsigned stride)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};

    for (unsigned n = 0; n < count; n++) {
        const struct view value = kind == TXN_PUT ? value_of(100) : view_of(NULL, 0);

        txn_append(&encoded, &(struct txn_step){.kind = kind, .key = key_of(first + n * stride), .value = value});
    }
    apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&encoded)});
}

static void write_at_random(void)
{
    const unsigned i = random_below(random_below(2) == 0 ? KEYS / 20 : KEYS + 100);
    const struct view key = key_of(i), end = key_of(i + 1 + random_below(random_below(20) == 0 ? 80 : 4)),
                      value = value_of(random_size());
    const struct txn_step put = {.kind = TXN_PUT, .key = key, .value = value};
    const struct txn_step read = {.kind = TXN_READ, .key = key, .end = end, .limit = 9, .with_values = true};
    uint8_t id[RECORD_LEASE_KEY_SIZE];
    const struct txn_step lease = {
        .kind = TXN_PUT, .key = record_lease_key(LEASE, id), .is_lease = true, .ttl_ms = 900};

    switch (random_below(5) == 0 ? 0 : random_below(30)) {
    case 0:
        erase(i);
        break;
    case 10: /* the count goes beyond the limit */
        apply_steps(&(struct txn_step){.kind = TXN_READ, .key = key, .end = key_of(i + 50), .limit = 2}, 1);
        break;
    case 1:
        apply_steps(&(struct txn_step){.kind = TXN_DELETE, .key = key, .end = end}, 1);
        break;
    case 2:
    case 3:
        apply((struct command){.op = COMMAND_SET_TTL, .key = key, .value = value, .ttl_ms = 5000});
        break;
    case 4:
    case 5:
        apply((struct command){.op = COMMAND_RENEW, .key = key});
        break;
    case 6:
        apply_steps((struct txn_step[]){lease, {.kind = TXN_PUT, .key = key, .keeps_value = true, .lease = LEASE}}, 2);
        break;
    case 7:
        if (random_below(10) == 0)
            apply_steps(&(struct txn_step){.kind = TXN_DELETE, .key = lease.key, .is_lease = true}, 1);
        break;
    case 8: /* the same record again after another one, all with one revision */
        apply_steps((struct txn_step[]){{.kind = TXN_DELETE, .key = key},
                                        put,
                                        {.kind = TXN_PUT, .key = key, .value = view_of_text("between")},
                                        {.kind = TXN_DELETE, .key = key},
                                        put,
                                        read},
                    6);
        break;
    case 11:
        if (random_below(8) == 0)
            change_keys(random_below(3) == 0 ? TXN_DELETE : TXN_PUT, i, 1 + random_below(60), 1 + random_below(3));
        break;
    case 9:
        apply_steps((struct txn_step[]){put, read}, 2);
        break;
    default:
        apply_steps(&put, 1);
    }
}

/* Random writes favour a few keys. Writing every key fills the queue, and so forces a merge. */
static void set_all_keys(void)
{
    for (unsigned i = 0; i < KEYS; i++)
        set(i * 7 % KEYS, 300);
}

/* Fails the open transaction, and applies its entries again. Their records go to the table this
 * time, so that later records reuse their positions in the queue. */
static void roll_back(void)
{
    static struct command_result results[countof(uncommitted)];

    roll_back_for_space(store, (struct raft_pos){last + 1, 1});
    compare_and_close(open_readers());
    if (uncommitted_count > 0)
        ck_assert_int_eq(kv_store_apply(store, uncommitted, uncommitted_count, results, NULL, NULL), 0);
    ck_assert_uint_eq(store->open.queue_limit, 0); /* the last check found a tight disk */
}

static void load_own_snapshot(void)
{
    struct dump_id id;

    set(3, 10);
    commit();
    ck_assert_uint_gt(queued(), 0);
    ck_assert_int_eq(kv_store_dump(store, CLUSTER, temp_path("fresh"), temp_path("snapshot"), NULL, &id), 0);
    ck_assert_int_eq(kv_store_load(store, CLUSTER, temp_path("snapshot"), NULL), 0);
}

START_TEST(the_queue_is_invisible_through_restarts_rollbacks_and_snapshots)
{
    struct readers old;
    uint64_t longest = 0, merged = 0;

    random_seed((uint32_t)_i + 1);
    open_both(FORMAT_QUEUED, _i % 2 == 0 ? SMALL_QUOTA / 2 : SMALL_QUOTA);
    old = open_readers();

    for (unsigned round = 1; round <= 60; round++) {
        const uint64_t begin = store->state.queue.begin;

        for (unsigned n = random_below(round % 16 == 0 ? 4000 : 400); n > 0; n--)
            write_at_random();
        if (round % 16 == 10 || round % 16 == 11)
            set_all_keys();
        if (round == 5)
            apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_QUEUED, .hash_key = {1, 2}});
        if (round % 9 == 0)
            roll_back();
        if (round % 7 == 0)
            apply((struct command){.op = COMMAND_COMPACT,
                                   .compact_revision = kv_store_metadata(plain).store_revision - 99});
        commit();
        longest = queued() > longest ? queued() : longest;
        merged += store->state.queue.begin - begin;
        ck_assert_uint_le(kv_queue_length(&store->state.queue, queue_versions_committed(store->queue_versions)),
                          quota / KV_QUEUE_SPACE_PART + LARGE_VALUE_BYTES);
        if (round == 33)
            load_own_snapshot();
        if (round == 45)
            drain();
        compare_and_close(open_readers());
        if (round % 6 != 0)
            continue;
        compare_and_close(old); /* it has outlived several indexes */
        ck_assert_uint_eq(queue_versions_bytes(store->queue_versions), 0);
        restart();
        old = open_readers();
    }

    compare_and_close(old);
    ck_assert_uint_gt(longest, 1024);
    ck_assert_uint_gt(merged, 1u << 20);
    close_and_verify();
}
END_TEST

/* ---- what is queued ---- */

START_TEST(each_format_queues_only_what_its_release_reads)
{
    const unsigned expected[] = {[FORMAT_USERS] = 0, [FORMAT_PACKED] = 0, [FORMAT_QUEUED] = 3, [FORMAT_COMPRESSED] = 3};

    open_both((unsigned)_i, SMALL_QUOTA);

    set(1, LARGE_VALUE_BYTES);
    set(KEYS, 500);
    erase(2);
    set(3, LARGE_VALUE_BYTES + 1); /* large values and their successors are never queued */
    set(3, 500);
    commit();

    ck_assert_uint_eq(queued(), expected[_i]);
}
END_TEST

/* The keys below KEYS whose numbers are multiples of 4 are missing. */
static const struct batch {
    const char *name;
    enum txn_kind kind;
    unsigned first, count, stride;
    unsigned entries; /* each begins where the last one has ended */
    unsigned queued;
} batches[] = {
    {"scattered creations", TXN_PUT, 0, 200, 8, 1, 200},
    {"scattered updates", TXN_PUT, 1, 200, 8, 1, 200},
    {"scattered deletions", TXN_DELETE, 1, 200, 8, 1, 200},
    {"a sorted import", TXN_PUT, KEYS, 200, 1, 1, KV_ADJACENT_CHANGES},
    {"a sorted import in small entries", TXN_PUT, KEYS, 2, 1, 100, KV_ADJACENT_CHANGES},
    {"a sorted import over existing keys", TXN_PUT, 100, 200, 1, 1, KV_ADJACENT_CHANGES},
    {"adjacent deletions", TXN_DELETE, 100, 200, 1, 1, KV_ADJACENT_CHANGES},
};

static void open_with_gaps(uint64_t max_size)
{
    open_both(FORMAT_QUEUED, max_size);
    change_keys(TXN_DELETE, 0, KEYS / 4, 4);
    drain();
}

START_TEST(only_long_runs_of_adjacent_keys_bypass_the_queue)
{
    const struct batch b = batches[_i];

    open_with_gaps(SMALL_QUOTA);

    for (unsigned n = 0; n < b.entries; n++)
        change_keys(b.kind, b.first + n * b.count * b.stride, b.count, b.stride);

    ck_assert_msg(store->open.state.queue.count == b.queued, "%s: %llu", b.name,
                  (unsigned long long)store->open.state.queue.count);
    commit();
    compare_and_close(open_readers());
}
END_TEST

/* Like time series under several prefixes. */
START_TEST(interleaved_runs_bypass_the_queue)
{
    const unsigned runs = 4;

    open_with_gaps(SMALL_QUOTA);

    for (unsigned n = 0; n < 100; n++)
        change_keys(TXN_PUT, n, runs, KEYS / runs);

    /* A run starts again if another one displaces it. */
    ck_assert_uint_le(store->open.state.queue.count, 2 * runs * KV_ADJACENT_CHANGES);
    commit();
}
END_TEST

/* The oldest record keeps the obsolete creation in the queue. */
START_TEST(a_deletion_in_the_table_does_not_revive_a_creation)
{
    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    set(1, 10);
    set(KEYS, 10);
    set(KEYS, LARGE_VALUE_BYTES + 1);

    erase(KEYS);
    restart();

    ck_assert_uint_eq(queued(), 3);
    compare_and_close(open_readers());
}
END_TEST

/* A job queue is read from the end at which it is deleted, in either direction. */
START_TEST(scans_skip_few_deleted_keys)
{
    open_both(FORMAT_QUEUED, SMALL_QUOTA);

    for (unsigned i = 0; i < 500; i++) {
        erase(i);
        erase(KEYS - 1 - i);
        set(KEYS + 10 + i, 10);
        erase(KEYS + 10 + i);
    }
    commit();

    ck_assert_uint_lt(store->state.queue.deleted.keys, 2 * KV_QUEUE_DELETED_RUN);
    ck_assert_uint_lt(queue_index_bytes(queue_versions_committed(store->queue_versions)), 8000);
    compare_and_close(open_readers());
}
END_TEST

/* Q8. A large value is deleted in the table, and a queued creation is cancelled. */
START_TEST(a_deletion_between_two_deleted_runs_merges_them)
{
    const unsigned middle = KV_QUEUE_DELETED_RUN - 1;

    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    erase(middle);
    drain();
    set(middle, _i == 0 ? LARGE_VALUE_BYTES + 1 : 10);
    for (unsigned distance = 1; distance <= middle; distance++) {
        erase(middle - distance);
        erase(middle + distance);
    }
    restart();
    ck_assert_uint_eq(store->state.queue.deleted.keys, 2 * middle);

    erase(middle);
    commit();

    ck_assert_uint_eq(store->state.queue.deleted.keys, 0);
}
END_TEST

static void commit_on_full_disk(void)
{
    unsigned commits = 0;

    for (store->disk_free = 0; kv_store_needs_trim(store); store->disk_free = 0) {
        ck_assert_uint_lt(++commits, 1000);
        ck_assert_int_eq(kv_store_commit(store), 0);
    }
}

/* In the table, these values would take twice as much as in the queue. */
START_TEST(a_full_disk_merges_no_creation_but_frees_deleted_ones)
{
    open_both(FORMAT_QUEUED, 4 * SMALL_QUOTA);
    const uint64_t used = kv_store_used(store);
    for (unsigned i = KEYS; i < KEYS + 200; i++)
        set(i, 4100);
    commit();
    const struct queue_extent before = store->state.queue;
    ck_assert(before.created.keys > 100 && kv_store_used(store) > used + 200 * 4100);

    commit_on_full_disk();
    apply_steps(&(struct txn_step){.kind = TXN_DELETE, .key = key_of(KEYS + 150), .end = key_of(KEYS + 200)}, 1);
    commit();
    commit_on_full_disk();

    ck_assert_uint_eq(store->state.queue.created.keys, before.created.keys - 50);
    ck_assert_uint_lt(store->state.queue.end - store->state.queue.begin, before.end - before.begin - 40 * 4100);
    restart();
    compare_and_close(open_readers());
}
END_TEST

START_TEST(a_restore_makes_the_queue_obsolete)
{
    struct bytes part = {.limit = BYTES_NO_LIMIT};
    raft_index begin = 0;

    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    apply((struct command){.op = COMMAND_RESTORE_BEGIN});
    begin = last;
    command_part_append(&part, &(struct record){.key = key_of(1), .value = view_of_text("restored")});
    apply((struct command){.op = COMMAND_RESTORE_PART, .restore_begin = begin, .value = bytes_view(&part)});
    set(1, 500);
    set(KEYS, 500);
    close_and_verify(); /* the staged keys have no queue */
    restart();
    apply((struct command){.op = COMMAND_RESTORE_END, .restore_begin = begin, .records = 1});

    apply_steps(&(struct txn_step){.kind = TXN_READ, .key = key_of(1), .limit = 1, .with_values = true}, 1);
    commit();
    ck_assert_uint_eq(queued(), 0);
    compare_and_close(open_readers());
    bytes_clear(&part);
}
END_TEST

START_TEST(a_tight_disk_drains_the_queue)
{
    struct rlimit before;
    uint64_t count = 0;

    open_both(FORMAT_QUEUED, 4 * SMALL_QUOTA);
    for (unsigned i = 0; i < KEYS; i += 2)
        set(i, 3000);
    commit();
    count = queued();
    ck_assert(count > 0 && !kv_store_needs_trim(store));

    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &(struct rlimit){KV_DISK_NEAR_BYTES, before.rlim_max}), 0);
    (void)kv_store_measure_space(store);
    for (unsigned i = 0; i < KEYS; i += 3)
        set(i, 500);
    commit();
    ck_assert_uint_lt(queued(), count);
    ck_assert(kv_store_needs_trim(store));

    drain();
    compare_and_close(open_readers());
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &before), 0);
}
END_TEST

/* Writes several times the queue's limit in one transaction, and returns the number of writes that
 * were not queued. */
static unsigned overfill_queue(void)
{
    unsigned bypassed = 0;

    for (unsigned n = 0; n < 2 * KEYS; n++) {
        const uint64_t end = store->open.txn != NULL ? store->open.state.queue.end : store->state.queue.end;

        set(n * 7 % KEYS, 500);
        bypassed += store->open.state.queue.end == end;
        ck_assert_uint_le(kv_queue_length(&store->open.state.queue, store->open.queue.index),
                          store->open.queue_limit + LARGE_VALUE_BYTES);
    }
    commit();
    compare_and_close(open_readers());
    return bypassed;
}

START_TEST(the_merge_keeps_pace_with_a_transaction_that_would_overfill_the_queue)
{
    open_both(FORMAT_QUEUED, SMALL_QUOTA / 2);

    ck_assert_uint_eq(overfill_queue(), 0);
}
END_TEST

START_TEST(a_full_queue_is_bypassed_if_the_disk_has_no_space_for_the_merge)
{
    open_both(FORMAT_QUEUED, SMALL_QUOTA / 2);
    set(0, 500);
    store->disk_free = 0;

    ck_assert_uint_gt(overfill_queue(), KEYS / 2);
}
END_TEST

START_TEST(a_large_direct_change_merges_little_of_the_queue)
{
    open_both(FORMAT_QUEUED, 64 * SMALL_QUOTA);
    for (unsigned i = 0; i < KEYS; i++)
        set(i, 4000);
    drain();
    for (unsigned i = 0; i < KEYS; i++)
        set(i, 4000);
    commit();
    const uint64_t before = queued();

    change_keys(TXN_PUT, 10000, 50000, 1);
    commit();

    ck_assert_uint_gt(queued(), before * 3 / 4);
}
END_TEST

START_TEST(a_few_hot_keys_keep_the_queue_short)
{
    open_both(FORMAT_QUEUED, 64 * SMALL_QUOTA);

    for (unsigned n = 1; n <= 10000; n++) {
        set(n % 20, 2000);
        if (n % 200 == 0)
            commit();
    }

    ck_assert_uint_le(queued(), 20);
}
END_TEST

START_TEST(long_keys_take_little_of_the_index)
{
    uint64_t keys = 0;

    open_both(FORMAT_QUEUED, SMALL_QUOTA);

    for (unsigned i = 7; i < KEYS; i += 50, keys++)
        set(i, 10);
    commit();

    ck_assert_uint_eq(queued(), keys);
    ck_assert_uint_lt(queue_index_bytes(queue_versions_committed(store->queue_versions)), keys * key_of(7).size / 4);
}
END_TEST

/* ---- obsolete index items after a restart ---- */

static thread_local unsigned items_visited;

/* A cursor calls this for each index item that it visits. The linker redirects the calls. */
typeof(queue_presence) real_queue_presence __asm__("__real_queue_presence");
typeof(queue_presence) wrap_queue_presence __asm__("__wrap_queue_presence");

enum presence wrap_queue_presence(const struct queue *q, const struct key_state *k)
{
    items_visited++;
    return real_queue_presence(q, k);
}

/* The deleted keys lie in the middle of the table, at its beginning, or at its end. */
static const struct deleted_run {
    unsigned begin, end;
    bool is_one_entry; /* leaves obsolete updates; single deletions leave obsolete deletions */
} deleted_runs[] = {{500, 1500, true}, {500, 1500, false}, {0, 1000, true}, {1000, KEYS, false}};

static void delete_and_restart(struct deleted_run run)
{
    const unsigned outside = run.begin > 0 ? 0 : KEYS - 400;

    open_both(FORMAT_QUEUED, 64 * SMALL_QUOTA);
    for (unsigned i = 1; i < 400; i++) /* a large store merges slowly */
        set(outside + i, 2 * LARGE_VALUE_BYTES);
    commit();
    set(outside, 10); /* the oldest record keeps the others in the queue */
    for (unsigned i = run.begin; i < run.end; i++) {
        if (run.is_one_entry)
            set(i, 10);
        else
            erase(i);
    }
    apply_steps(&(struct txn_step){.kind = TXN_DELETE, .key = key_of(run.begin), .end = key_of(run.end)}, 1);
    restart();
    ck_assert_uint_gt(queued(), run.end - run.begin);
}

static unsigned items_visited_by_find(unsigned i, unsigned direction)
{
    struct kv_read_txn *t = NULL;
    struct record found;

    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    const struct kv_tables *tables = kv_read_txn_tables(t, NULL);
    items_visited = 0;
    const enum err err = tables->find(tables->context, key_of(i), direction, &found);
    kv_read_txn_close(t);
    ck_assert(err == 0 || err == ERR_NOT_FOUND);
    return items_visited;
}

START_TEST(a_reader_visits_few_deleted_keys_after_a_restart)
{
    const struct deleted_run run = deleted_runs[_i];

    delete_and_restart(run);

    ck_assert_uint_gt(items_visited_by_find(run.begin, KV_FIND_FROM), 0);
    ck_assert_uint_lt(items_visited_by_find(run.begin, KV_FIND_FROM), KV_QUEUE_DELETED_RUN);
    ck_assert_uint_lt(items_visited_by_find(run.end, KV_FIND_BEFORE), KV_QUEUE_DELETED_RUN);
    compare_and_close(open_readers());
}
END_TEST

START_TEST(an_entry_visits_few_deleted_keys_after_a_restart)
{
    const struct deleted_run run = deleted_runs[_i];

    delete_and_restart(run);
    items_visited = 0;

    apply_steps(&(struct txn_step){.kind = TXN_READ, .key = key_of(run.begin), .end = key_of(run.end), .limit = 1}, 1);
    set(run.begin + 500, 10);
    erase(run.begin + 500);

    ck_assert_uint_lt(items_visited, 2 * KV_QUEUE_DELETED_RUN);
    commit();
}
END_TEST

START_TEST(scans_find_new_keys_among_obsolete_items)
{
    const struct deleted_run run = deleted_runs[_i];

    random_seed((uint32_t)_i + 1);
    delete_and_restart(run);

    for (unsigned round = 0; round < 6; round++) {
        const unsigned updated = run.begin + random_below(run.end - run.begin);

        set(updated, LARGE_VALUE_BYTES + 1); /* this write and the next one go to the table */
        set(updated, 10);
        set(updated, 20);
        for (unsigned n = 0; n <= round; n++)
            set(run.begin + random_below(run.end - run.begin), 10);
        commit();
        compare_and_close(open_readers());
    }
    ck_assert_uint_gt(queued(), run.end - run.begin);
}
END_TEST

/* ---- the disk's work ---- */

/* Returns a counter of /proc/self/io, or 0 if the kernel has none. */
static uint64_t io_counter(const char *name)
{
    char text[512] = "";
    const int fd = open("/proc/self/io", O_RDONLY);
    const char *field = fd >= 0 && read(fd, text, sizeof text - 1) > 0 ? strstr(text, name) : NULL;

    close(fd);
    return field != NULL ? strtoull(field + strlen(name), NULL, 10) : 0;
}

static uint64_t calls_of_commit(struct kv_store *s)
{
    const uint64_t before = io_counter("syscw:");
    const enum err err = kv_store_commit(s);
    const uint64_t calls = io_counter("syscw:") - before;

    ck_assert_int_eq(err, 0);
    return calls;
}

/* LMDB writes each run of adjacent pages with one system call. */
START_TEST(scattered_updates_take_few_writes)
{
    uint64_t calls = 0, plain_calls = 0;

    random_seed(1);
    open_both(FORMAT_QUEUED, 16 * SMALL_QUOTA);
    for (unsigned i = 0; i < KEYS; i++)
        set(i, 4000);
    commit();
    for (unsigned round = 0; round < 120; round++) {
        for (unsigned n = 0; n < 100; n++)
            set(random_below(KEYS), 4000);
        calls += calls_of_commit(store);
        plain_calls += calls_of_commit(plain);
        unref_all(uncommitted, uncommitted_count);
        uncommitted_count = 0;
    }

    if (io_counter("syscw:") == 0)
        fputs("SKIP: this kernel does not count write calls\n", stderr);
    else
        ck_assert_msg(2 * calls < plain_calls, "%llu calls, and %llu without the queue", (unsigned long long)calls,
                      (unsigned long long)plain_calls);
}
END_TEST

static void lose_disk_space(void)
{
    store->disk_free = KV_DISK_NEAR_BYTES;
    set(1, 10);
}

static void fail_for_space(void)
{
    roll_back_for_space(store, (struct raft_pos){last + 1, 1});
}

static void (*const releasing_events[])(void) = {drain, lose_disk_space, fail_for_space, load_own_snapshot};

START_TEST(free_pages_are_held_only_for_a_long_queue_on_a_spacious_disk)
{
    open_both(FORMAT_QUEUED, 64 * SMALL_QUOTA);
    for (unsigned i = 0; i < KEYS; i++)
        set(i, 12000);
    drain();
    ck_assert_ptr_null(store->env->held.txn);
    for (unsigned i = 0; i < KEYS; i++)
        set(i, 12000);
    commit();
    ck_assert_ptr_nonnull(store->env->held.txn);

    releasing_events[_i]();

    ck_assert_ptr_null(store->env->held.txn);
    commit();
    compare_and_close(open_readers());
}
END_TEST

/* Each small update lies between large values, which the merge would rewrite with it. */
START_TEST(a_merge_writes_no_more_than_admission_keeps_free)
{
    uint64_t before = 0;

    open_both(FORMAT_QUEUED, 64 * SMALL_QUOTA);
    for (unsigned i = KEYS; i < 3 * KEYS; i++)
        set(i, 2100);
    drain();
    for (unsigned i = KEYS; i < 3 * KEYS; i += 7)
        set(i, 20);
    commit();
    store->merge.debt = UINT32_MAX;
    set(1, 20);
    store->disk_free = 2 * KV_DISK_NEAR_BYTES;
    const uint64_t budget = kv_merge_budget(store);

    before = io_counter("wchar:");
    (void)calls_of_commit(store);

    ck_assert_uint_le(io_counter("wchar:") - before, budget + KV_DISK_RESERVE / 2);
    ck_assert_uint_gt(queued(), 0);
    commit();
}
END_TEST

/* ---- other threads ---- */

START_TEST(a_reader_gets_the_index_of_its_own_transaction)
{
    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    struct queue_versions *all = queue_versions_new();
    const uint64_t number = queue_versions_number(all);
    const struct queue_index *committed = queue_versions_committed(all);
    const struct queue_index *offered = queue_versions_begin(all);

    queue_versions_offer(all, 8);
    struct queue_index *early = queue_versions_ref(all, number, 7);
    struct queue_index *late = queue_versions_ref(all, number, 8);
    queue_versions_commit(all);

    ck_assert_ptr_eq(early, committed);
    ck_assert_ptr_eq(late, offered);
    ck_assert_ptr_null(queue_versions_ref(all, number, 7));
    queue_versions_check(all);
    queue_index_unref(early);
    queue_index_unref(late);
    queue_versions_free(all);
}
END_TEST

static atomic_bool stops;

/* Each commit sets the first and the last key together, so a reader must see one revision. */
static void *read_pairs(void *mismatches)
{
    while (!stops) {
        struct record first = {}, second = {};
        struct kv_read_txn *t = NULL;
        enum err err = kv_read_txn_open(store, &t);

        if (err == 0)
            err = kv_read_txn_get(t, view_of_text("key-00000-"), &first);
        if (err == 0)
            err = kv_read_txn_get(t, view_of_text("key-01999-"), &second);
        if (err != 0 || second.revision != first.revision + 1 || second.revision != kv_read_txn_applied(t))
            ++*(unsigned *)mismatches;
        kv_read_txn_close(t);
    }
    return NULL;
}

START_TEST(a_concurrent_reader_sees_one_revision)
{
    unsigned mismatches = 0;
    pthread_t reader;

    random_seed(1);
    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    for (unsigned round = 0; round < 100; round++) {
        for (unsigned n = 0; n < 100; n++)
            set(random_below(KEYS), 500);
        set(0, 500);
        set(KEYS - 1, 500);
        commit();
        if (round == 0)
            ck_assert_int_eq(pthread_create(&reader, NULL, read_pairs, &mismatches), 0);
        if (round % 10 == 9)
            drain();
    }
    stops = true;
    pthread_join(reader, NULL);

    ck_assert_uint_eq(mismatches, 0);
}
END_TEST

/* ---- corruption ---- */

/* The parts of key 1's queued record, relative to the start of the client's bytes. */
enum { IN_VALUE = 30, IN_KEY = -48 - 10, AT_START = IN_KEY - 24 };

/* Queues updates of the keys 0, 1 and 2, and returns the text with which key 1's value begins. */
static const char *queue_three(void)
{
    static char text[30];

    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    set(0, 100);
    set(1, 100);
    snprintf(text, sizeof text, "<value of %08llu>", (unsigned long long)last);
    set(2, 100);
    commit();
    ck_assert_uint_eq(queued(), 3);
    return text;
}

/* Changes the byte at `offset` from each occurrence of the text in the store's file. */
static void flip_bits_near(const char *text, int offset, uint8_t bits)
{
    static uint8_t image[8u << 20];
    const int fd = open(temp_path("kv/data.mdb"), O_RDWR);
    const ssize_t size = read(fd, image, sizeof image);
    unsigned found = 0;

    queue_check_expect_corruption();
    for (uint8_t *at = image; (at = memmem(at, (size_t)(image + size - at), text, strlen(text))) != NULL; at++) {
        at[offset] ^= bits;
        ck_assert_int_eq(pwrite(fd, at + offset, 1, at + offset - image), 1);
        found++;
    }
    close(fd);
    ck_assert_uint_gt(found, 0);
}

static enum err scrub(void)
{
    struct bytes after = {.limit = BYTES_NO_LIMIT};
    unsigned checked = 0;
    const enum err err = kv_store_scrub(store, &after, KEYS + 1, UINT64_MAX, &checked);

    bytes_clear(&after);
    return err;
}

START_TEST(no_flipped_bit_in_a_queued_record_brings_back_the_old_value)
{
    const char *text = queue_three();

    for (int offset = AT_START; offset < 0; offset++) {
        struct kv_read_txn *t = NULL;
        struct record r;

        flip_bits_near(text, offset, 1);
        ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
        ck_assert_msg(kv_read_txn_get(t, key_of(1), &r) == ERR_CORRUPT, "offset %d", offset);
        kv_read_txn_close(t);
        ck_assert_int_eq(scrub(), ERR_CORRUPT);
        flip_bits_near(text, offset, 1);
    }
    ck_assert_int_eq(scrub(), ERR_NOT_FOUND);
}
END_TEST

/* The bit is beyond the abbreviation, in the only copy of the key. */
START_TEST(a_corrupt_long_key_in_the_queue_is_reported)
{
    const unsigned i = KEYS + 7;
    const unsigned flags[] = {0, KV_FIND_FROM, KV_FIND_BEFORE};
    struct kv_read_txn *t = NULL;
    struct record r;

    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    set(i, 100);
    commit();
    flip_bits_near("key-02007-", 400, 1);

    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    const struct kv_tables *tables = kv_read_txn_tables(t, NULL);
    ck_assert_int_eq(tables->find(tables->context, key_of(i + _i / 2), flags[_i], &r), ERR_CORRUPT);
    kv_read_txn_close(t);
    ck_assert_int_eq(scrub(), ERR_CORRUPT);
}
END_TEST

/* As a client could, with a value whose hash equals that of the base. */
START_TEST(a_later_record_with_the_hash_of_the_base_is_not_superseded)
{
    const struct record later = {.key = key_of(1), .revision = UINT32_MAX};
    struct kv_read_txn *t = NULL;
    struct queued update;
    struct kv_head head;
    MDB_val stored;

    queue_three();
    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    ck_assert_int_eq(key_table_get(&t->cursors.records.table, key_of(1), &stored), 0);
    struct key_state k;
    ck_assert_int_eq(queue_look_up(&t->queue, key_of(1), &stored, &k), 0);
    ck_assert_int_eq(queue_find_current(&t->queue, &k, &update), 0);

    kv_record_encode_head(&later, update.effect.base.hash, &head);
    k.row = (MDB_val){head.size, head.bytes};

    ck_assert_int_eq(queue_find_current(&t->queue, &k, &update), ERR_NOT_FOUND);
    kv_read_txn_close(t);
}
END_TEST

START_TEST(the_merge_does_not_copy_a_corrupt_key_over_an_intact_one)
{
    struct kv_read_txn *t = NULL;
    struct record r;

    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    for (unsigned i = 3010; i <= 3012; i++)
        set(i, 3000);
    drain();
    set(3010, 3000);
    set(3012, 3000);
    commit();
    flip_bits_near("key-03011-", 5, 2); /* its row is now named "key-01011-" */

    drain();

    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    ck_assert_int_eq(kv_read_txn_get(t, key_of(1011), &r), 0);
    kv_read_txn_close(t);
}
END_TEST

/* Its row then sorts after the queued key, to which a listing must not jump. */
START_TEST(a_corrupt_key_does_not_let_a_creation_overtake_rows)
{
    struct kv_read_txn *t = NULL;
    struct record r;
    enum err err = 0;

    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    set(KEYS, 100);
    commit();
    flip_bits_near("key-00020-", 4, 1);

    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    ck_assert_int_eq(kv_read_txn_seek(t, key_of(0), false), 0);
    for (unsigned i = 0; i <= 20 && err == 0; i++)
        err = kv_read_txn_next(t, &r);

    ck_assert_int_eq(err, ERR_CORRUPT);
    kv_read_txn_close(t);
}
END_TEST

/* Applies an entry to `store` alone. It may detect the corruption, but must not abort. */
static void erase_in_corrupt_store(unsigned i)
{
    const struct command c = {.op = COMMAND_DELETE,
                              .key = key_of(i),
                              .has_envelope = true,
                              .envelope = {.history_limit = UINT64_MAX, .elapsed_ms = last}};
    struct entry *e = command_at(store->state.applied.index + 1, 1, &c);
    struct command_result result;
    const enum err err = apply_and_commit(store, &e, 1, &result);

    ck_assert(err == 0 || err == ERR_CORRUPT);
    entry_unref(e);
}

/* The bit is in the key or the revision of a hidden row, so it violates Q7. */
START_TEST(a_corrupt_hidden_row_causes_errors_but_no_abort)
{
    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    for (unsigned i = 10; i < 30; i++)
        erase(i);
    commit();
    flip_bits_near("key-00020-\x17", _i, 2); /* only in the row does the revision follow the key */
    restart();

    ck_assert_int_eq(scrub(), ERR_CORRUPT);
    for (unsigned i = 0; i < 60; i++)
        erase_in_corrupt_store(i);
    const enum err err = kv_store_commit(store);
    ck_assert(err == 0 || err == ERR_CORRUPT);
}
END_TEST

static unsigned named_keys;

static void note_loss(void *kinds, const struct kv_loss *loss)
{
    ck_assert(loss->key.size == 0 || view_equal(loss->key, key_of(1)));
    named_keys += loss->key.size > 0;
    *(unsigned *)kinds |= 1u << loss->kind;
}

/* Replaces `store` with a salvaged copy, and returns the kinds of loss. */
static unsigned salvage(void)
{
    struct kv_salvage_counts counts;
    struct kv_salvage *from = NULL;
    struct kv_position position;
    unsigned kinds = 0;

    named_keys = 0;
    ck_assert_int_eq(kv_salvage_open(temp_path("kv"), &from, &position, NULL), 0);
    store = open_store("salvaged", quota);
    ck_assert_int_eq(kv_salvage_copy(from, store, note_loss, &kinds, &counts), 0);
    kv_salvage_close(from);
    return kinds;
}

static raft_index revision_of(unsigned i)
{
    struct kv_read_txn *t = NULL;
    struct record r = {};

    ck_assert_int_eq(kv_read_txn_open(store, &t), 0);
    (void)kv_read_txn_get(t, key_of(i), &r);
    kv_read_txn_close(t);
    return r.revision;
}

START_TEST(a_salvage_merges_the_queue)
{
    random_seed(1);
    open_both(FORMAT_QUEUED, SMALL_QUOTA);
    for (unsigned n = 1; n <= 4000; n++) {
        write_at_random();
        if (n % 200 == 0)
            commit();
    }
    ck_assert(queued() > 0 && store->state.queue.begin > 0);
    close_and_verify();

    ck_assert_uint_eq(salvage(), 0);

    compare_and_close(open_readers());
}
END_TEST

START_TEST(a_salvage_names_the_key_of_a_corrupt_queued_value)
{
    const char *text = queue_three();

    close_and_verify();
    flip_bits_near(text, IN_VALUE, 1);
    ck_assert_uint_gt(errors_of_closed_store(), 0);

    ck_assert_uint_eq(salvage(), 1u << KV_LOSS_KEY);

    ck_assert(revision_of(0) == last - 2 && revision_of(1) == 0 && revision_of(2) == last);
}
END_TEST

START_TEST(a_salvage_finds_the_key_of_a_lost_update_in_the_history)
{
    const char *text = queue_three();

    close_and_verify();
    flip_bits_near(text, IN_KEY, 1);
    ck_assert_uint_gt(errors_of_closed_store(), 0);
    ck_assert_int_eq(kv_store_open(temp_path("kv"), quota, 1, &store, NULL), ERR_CORRUPT);

    ck_assert_uint_eq(salvage(), 1u << KV_LOSS_UPDATES);

    ck_assert_uint_eq(named_keys, 1);
    ck_assert(revision_of(0) == last - 2 && revision_of(2) == last);
}
END_TEST

/* The other cases have one thread, and would look to that sanitizer as if the write transactions of
 * the two stores could deadlock. */
#ifdef __SANITIZE_THREAD__
#define ONLY_THREADS true
#else
#define ONLY_THREADS false
#endif

static void add(TCase *t)
{
    tcase_add_test(t, a_concurrent_reader_sees_one_revision);
    if (ONLY_THREADS)
        return;
    tcase_add_loop_test(t, the_queue_is_invisible_through_restarts_rollbacks_and_snapshots, 0, 4);
    tcase_add_loop_test(t, each_format_queues_only_what_its_release_reads, FORMAT_USERS, KV_STORE_FORMAT + 1);
    tcase_add_test(t, a_deletion_in_the_table_does_not_revive_a_creation);
    tcase_add_test(t, scans_skip_few_deleted_keys);
    tcase_add_loop_test(t, a_deletion_between_two_deleted_runs_merges_them, 0, 2);
    tcase_add_test(t, a_reader_gets_the_index_of_its_own_transaction);
    tcase_add_test(t, a_full_disk_merges_no_creation_but_frees_deleted_ones);
    tcase_add_test(t, a_corrupt_key_does_not_let_a_creation_overtake_rows);
    tcase_add_test(t, a_restore_makes_the_queue_obsolete);
    tcase_add_test(t, a_tight_disk_drains_the_queue);
    tcase_add_loop_test(t, only_long_runs_of_adjacent_keys_bypass_the_queue, 0, (int)countof(batches));
    tcase_add_test(t, interleaved_runs_bypass_the_queue);
    tcase_add_test(t, the_merge_keeps_pace_with_a_transaction_that_would_overfill_the_queue);
    tcase_add_test(t, a_full_queue_is_bypassed_if_the_disk_has_no_space_for_the_merge);
    tcase_add_test(t, a_large_direct_change_merges_little_of_the_queue);
    tcase_add_test(t, a_few_hot_keys_keep_the_queue_short);
    tcase_add_test(t, long_keys_take_little_of_the_index);
    tcase_add_loop_test(t, a_corrupt_long_key_in_the_queue_is_reported, 0, 3);
    tcase_add_loop_test(t, a_reader_visits_few_deleted_keys_after_a_restart, 0, (int)countof(deleted_runs));
    tcase_add_loop_test(t, an_entry_visits_few_deleted_keys_after_a_restart, 0, (int)countof(deleted_runs));
    tcase_add_loop_test(t, scans_find_new_keys_among_obsolete_items, 0, (int)countof(deleted_runs));
    tcase_add_test(t, scattered_updates_take_few_writes);
    tcase_add_loop_test(t, free_pages_are_held_only_for_a_long_queue_on_a_spacious_disk, 0,
                        (int)countof(releasing_events));
    tcase_add_test(t, a_merge_writes_no_more_than_admission_keeps_free);
    tcase_add_test(t, no_flipped_bit_in_a_queued_record_brings_back_the_old_value);
    tcase_add_test(t, a_later_record_with_the_hash_of_the_base_is_not_superseded);
    tcase_add_test(t, the_merge_does_not_copy_a_corrupt_key_over_an_intact_one);
    tcase_add_loop_test(t, a_corrupt_hidden_row_causes_errors_but_no_abort, 7, 11);
    tcase_add_test(t, a_salvage_merges_the_queue);
    tcase_add_test(t, a_salvage_names_the_key_of_a_corrupt_queued_value);
    tcase_add_test(t, a_salvage_finds_the_key_of_a_lost_update_in_the_history);
}

int main(void)
{
    return run_tests("queue", setup, teardown, add);
}
