/* Long keys in the store: commands, scans, the index of leases, snapshots, restores and
 * corruption. */
#include <stdio.h>
#include <string.h>

#include "store/verify.h"
#include "store_test.h"
#include "wire/old/old_lease.h"
#include "wire/txn.h"

#define CLUSTER 7u
#define KEYS    24u

static struct kv_store *s;
static raft_index last;
static bool has_envelopes;
static struct command_result result;

static struct kv_store *open_store(const char *name)
{
    struct kv_store *store = NULL;

    ck_assert_int_eq(kv_store_open(temp_path(name), 1u << 30, 4, &store, NULL), 0);
    return store;
}

static void apply(struct command c)
{
    struct entry *e = NULL;

    c.has_envelope = has_envelopes;
    c.envelope.history_limit = UINT64_MAX;
    e = command_at(++last, 1, &c);
    ck_assert_int_eq(command_verify(entry_payload(e)), 0);
    ck_assert_int_eq(apply_and_commit(s, &e, 1, &result), 0);
    entry_unref(e);
}

static void run(struct txn_step step)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    txn_append(&steps, &step);
    apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});
    bytes_clear(&steps);
}

static void setup(void)
{
    temp_make();
    s = open_store("kv");
    last = 0;
    has_envelopes = true;
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
}

static void teardown(void)
{
    kv_store_close(s);
    temp_remove(temp_path(""));
}

/* They ascend: each begins with the one before it. Most end next to the end of a segment. */
static struct view key_at(unsigned i)
{
    static const size_t sizes[KEYS] = {1,   472, 473, 479, 480,  481,  482,  488,  489,  511,  512,  528,
                                       581, 983, 984, 985, 1486, 1487, 1488, 4001, 4002, 4003, 4095, 4096};
    static uint8_t bytes[COMMAND_KEY_MAX];

    memset(bytes, 0xff, sizeof bytes); /* as a lease begins in format 4 */
    return view_of(bytes, sizes[i]);
}

/* In another order than theirs; `step` and KEYS have no common divisor. */
static void put_all(unsigned step, struct txn_step put)
{
    put.kind = TXN_PUT;
    for (unsigned i = 0; i < KEYS; i++) {
        put.key = key_at(i * step % KEYS);
        put.value = put.key;
        run(put);
    }
}

/* The store has just the keys first..end. */
static void expect_keys(unsigned first, unsigned end)
{
    struct kv_read_txn *t = NULL;
    struct kv_stats stats;
    struct record r, same;

    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    ck_assert_int_eq(kv_read_txn_seek(t, view_of(NULL, 0), false), 0);
    for (unsigned i = 0; i < KEYS; i++) {
        const bool exists = i >= first && i < end;

        if (exists)
            ck_assert_int_eq(kv_read_txn_next(t, &r), 0);
        /* Reads of other keys leave the scan and its key as they are. */
        ck_assert_int_eq(kv_read_txn_get(t, key_at(i), &same), exists ? 0 : ERR_NOT_FOUND);
        if (exists)
            ck_assert(view_equal(r.key, key_at(i)) && view_equal(r.value, key_at(i)));
    }
    ck_assert_int_eq(kv_read_txn_next(t, &r), ERR_NOT_FOUND);
    kv_read_txn_close(t);
    ck_assert_int_eq(kv_store_stats(s, &stats), 0);
    ck_assert_uint_eq(stats.keys, end - first);
}

static void print_fault(void *, const char *line)
{
    puts(line);
}

static unsigned faults(void)
{
    struct verify v = {.on_error = print_fault};
    struct verify_store verified;

    kv_store_close(s);
    verify_store(temp_path("kv"), &v, &verified);
    s = open_store("kv");
    return v.errors;
}

static uint64_t hash(void)
{
    struct kv_position p;

    ck_assert_int_eq(kv_store_position(s, &p), 0);
    return p.hash;
}

/* Replaces the store by one that has loaded its snapshot. */
static void transfer(void)
{
    const uint64_t before = hash();
    struct dump_id id;

    ck_assert_int_eq(kv_store_dump(s, CLUSTER, temp_path("fresh"), temp_path("dump"), NULL, &id), 0);
    kv_store_close(s);
    ck_assert_int_eq(kv_store_remove(temp_path("kv")), 0);
    s = open_store("kv");
    ck_assert_int_eq(kv_store_load(s, CLUSTER, temp_path("dump"), NULL), 0);
    ck_assert_uint_eq(hash(), before);
}

START_TEST(ranges_have_long_keys_in_their_order)
{
    put_all(7, (struct txn_step){});
    expect_keys(0, KEYS);
    run((struct txn_step){.kind = TXN_DELETE, .key = key_at(17), .end = TXN_END_OF_KEYS});
    run((struct txn_step){.kind = TXN_DELETE, .key = key_at(0), .end = key_at(6)});
    expect_keys(6, 17);
    ck_assert_uint_eq(faults(), 0);
    apply((struct command){.op = COMMAND_UNDO,
                           .undo = {.scope = UNDO_PREFIX, .revision = last - 2, .bytes_max = UINT64_MAX}});
    expect_keys(0, KEYS);
}
END_TEST

START_TEST(a_key_may_have_any_size)
{
    static uint8_t key[COMMAND_KEY_MAX + 1];
    struct bytes part = {.limit = BYTES_NO_LIMIT};
    struct kv_read_txn *t = NULL;
    struct record r;

    for (size_t i = 0; i < sizeof key; i++)
        key[i] = (uint8_t)i;
    for (size_t size = 1; size <= COMMAND_KEY_MAX; size++)
        command_part_append(&part, &(struct record){.key = view_of(key, size)});
    apply((struct command){.op = COMMAND_SET_MANY, .value = bytes_view(&part)});
    bytes_clear(&part);
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    for (size_t size = 1; size <= COMMAND_KEY_MAX; size++) {
        ck_assert_int_eq(kv_read_txn_get(t, view_of(key, size), &r), 0);
        ck_assert_int_eq(kv_read_txn_seek(t, view_of(key, size - 1), size > 1), 0);
        ck_assert_int_eq(kv_read_txn_next(t, &r), 0);
        ck_assert(view_equal(r.key, view_of(key, size)));
    }
    ck_assert_int_eq(kv_read_txn_get(t, view_of(key, sizeof key), &r), ERR_NOT_FOUND);
    kv_read_txn_close(t);
}
END_TEST

/* In format 4 the tables of tails do not exist, and a lease has the bytes of a long key. */
START_TEST(before_the_format_upgrade_no_long_key_is_found)
{
    uint8_t id[RECORD_LEASE_KEY_SIZE], buffer[OLD_LEASE_KEY_SIZE];
    const struct record_name lease = {record_lease_key(7, id), true};
    struct kv_read_txn *t = NULL;
    struct record r;

    kv_store_close(s);
    s = open_store("old");
    last = 0;
    has_envelopes = false;
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_ATTRIBUTES});
    run((struct txn_step){.kind = TXN_PUT, .key = lease.key, .is_lease = true, .ttl_ms = 5000});
    run((struct txn_step){.kind = TXN_PUT, .key = key_at(4), .value = key_at(4)});
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    ck_assert_int_eq(kv_read_txn_get(t, old_lease_encode(lease, buffer), &r), ERR_NOT_FOUND);
    for (unsigned i = 5; i < KEYS; i++) {
        ck_assert_int_eq(kv_read_txn_get(t, key_at(i), &r), ERR_NOT_FOUND);
        ck_assert_int_eq(kv_read_txn_seek(t, key_at(i), false), 0);
        ck_assert_int_eq(kv_read_txn_next(t, &r), ERR_NOT_FOUND);
    }
    kv_read_txn_close(t);

    has_envelopes = true;
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
    put_all(7, (struct txn_step){.lease = 7});
    expect_keys(0, KEYS);
}
END_TEST

START_TEST(a_long_key_with_a_time_to_live_is_in_the_index)
{
    struct kv_read_txn *t = NULL;
    struct record r;

    put_all(5, (struct txn_step){.ttl_ms = 1000});
    put_all(7, (struct txn_step){.ttl_ms = 2000});
    run((struct txn_step){.kind = TXN_PUT, .key = key_at(KEYS - 1)});
    transfer();
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    for (unsigned i = 0; i < KEYS - 1; i++) {
        ck_assert_int_eq(kv_read_txn_find_ttl(t, key_at(i), &r), 0);
        ck_assert(view_equal(r.key, key_at(i)));
    }
    ck_assert_int_eq(kv_read_txn_find_ttl(t, key_at(KEYS - 1), &r), ERR_NOT_FOUND);
    kv_read_txn_close(t);
    ck_assert_uint_eq(faults(), 0);
}
END_TEST

START_TEST(long_keys_are_deleted_with_their_lease)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    const struct view lease = record_lease_key(UINT64_MAX - 1, buffer);

    run((struct txn_step){.kind = TXN_PUT, .key = lease, .is_lease = true, .ttl_ms = 5000});
    put_all(11, (struct txn_step){.lease = UINT64_MAX - 1});
    transfer();
    run((struct txn_step){.kind = TXN_DELETE, .key = lease, .is_lease = true});
    expect_keys(0, 0);
    ck_assert_uint_eq(faults(), 0);
}
END_TEST

/* Stages the keys first..end, after `staged` others. */
static void stage(raft_index begin, unsigned staged, unsigned first, unsigned end)
{
    struct bytes part = {.limit = BYTES_NO_LIMIT};

    for (unsigned i = first; i < end; i++)
        command_part_append(&part, &(struct record){.key = key_at(i), .value = key_at(i), .ttl_ms = 1000});
    apply((struct command){
        .op = COMMAND_RESTORE_PART, .restore_begin = begin, .records = staged, .value = bytes_view(&part)});
    bytes_clear(&part);
}

START_TEST(a_restore_of_long_keys_goes_on_after_a_snapshot)
{
    put_all(1, (struct txn_step){.ttl_ms = 1000});
    for (unsigned first = 1; first <= 3; first++) { /* each table is used again */
        const raft_index begin = last + 1;

        apply((struct command){.op = COMMAND_RESTORE_BEGIN});
        stage(begin, 0, first, 15);
        if (first == 1)
            transfer();
        stage(begin, 15 - first, 15, KEYS - first);
        apply((struct command){.op = COMMAND_RESTORE_END, .restore_begin = begin, .records = KEYS - 2 * first});
        ck_assert_int_eq(result.outcome, COMMAND_RESTORED);
        expect_keys(first, KEYS - first);
        ck_assert_uint_eq(faults(), 0);
    }
}
END_TEST

START_TEST(a_restore_of_long_keys_that_descend_is_abandoned)
{
    for (unsigned again = 0; again <= 20; again++) {
        const raft_index begin = last + 1;

        apply((struct command){.op = COMMAND_RESTORE_BEGIN});
        stage(begin, 0, 20, 21);
        stage(begin, 1, again, again + 1);
        ck_assert_int_eq(result.outcome, COMMAND_ABANDONED);
    }
    ck_assert_uint_eq(faults(), 0);
}
END_TEST

/* Flips a bit wherever the closed store has these bytes. */
static void corrupt_text(const char *text)
{
    static char data[4u << 20];
    FILE *f = fopen(temp_path("kv/data.mdb"), "r+e");
    size_t size = 0;

    ck_assert_ptr_nonnull(f);
    size = fread(data, 1, sizeof data, f);
    ck_assert_uint_lt(size, sizeof data);
    for (char *at = data; (at = memmem(at, size - (size_t)(at - data), text, strlen(text))) != NULL; at++)
        *at ^= 1;
    ck_assert_int_eq(fseek(f, 0, SEEK_SET), 0);
    ck_assert_uint_eq(fwrite(data, 1, size, f), size);
    fclose(f);
}

/* In the first segment, one in the middle, the last one, and the value. */
START_TEST(corruption_of_a_long_key_is_found_by_reads_scrub_and_verify)
{
    static const char *const places[] = {"FIRST", "MIDDLE", "LAST", "VALUE"};
    struct bytes after = {.limit = RECORD_KEY_MAX};
    struct kv_read_txn *t = NULL;
    struct record r;
    unsigned looked = 0;
    char key[2000];

    snprintf(key, sizeof key, "FIRST%0700dMIDDLE%0700dLAST", 0, 0);
    run((struct txn_step){.kind = TXN_PUT, .key = view_of_text(key), .value = view_of_text("VALUE")});
    apply((struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = last + 1});
    transfer(); /* so that the history does not have the key */
    ck_assert_uint_eq(faults(), 0);
    kv_store_close(s);
    corrupt_text(places[_i]);
    s = open_store("kv");

    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    ck_assert_int_eq(kv_read_txn_get(t, view_of_text(key), &r), ERR_CORRUPT);
    kv_read_txn_close(t);
    ck_assert_int_eq(kv_store_scrub(s, &after, 10, UINT64_MAX, &looked), ERR_CORRUPT);
    bytes_clear(&after);
    ck_assert_uint_gt(faults(), 0);
}
END_TEST

static void tests(TCase *c)
{
    tcase_add_test(c, ranges_have_long_keys_in_their_order);
    tcase_add_test(c, a_key_may_have_any_size);
    tcase_add_test(c, before_the_format_upgrade_no_long_key_is_found);
    tcase_add_test(c, a_long_key_with_a_time_to_live_is_in_the_index);
    tcase_add_test(c, long_keys_are_deleted_with_their_lease);
    tcase_add_test(c, a_restore_of_long_keys_goes_on_after_a_snapshot);
    tcase_add_test(c, a_restore_of_long_keys_that_descend_is_abandoned);
    tcase_add_loop_test(c, corruption_of_a_long_key_is_found_by_reads_scrub_and_verify, 0, 4);
}

int main(void)
{
    return run_tests("long_keys", setup, teardown, tests);
}
