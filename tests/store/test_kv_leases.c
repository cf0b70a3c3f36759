/* test_kv_leases.c -- the place of leases in store formats 4 and 5, their move at the format
 * upgrade, and what a restore keeps of a key. */
#include <stdio.h>
#include <string.h>

#include "base/codec.h"
#include "corrupt.h"
#include "store/disk/dump_file.h"
#include "store/kv/kv_private.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/content.h"
#include "wire/old/old_lease.h"
#include "wire/reader.h"
#include "wire/txn.h"

#define T(text) view_of_text(text)
#define CLUSTER 7

static const char *directory;
static struct kv_store *s;
static raft_index last;
static struct command_result result;
static bool with_envelope;  /* the next entries have one */
static size_t payload_size; /* of the last entry */

static void open_store(void)
{
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 30, 4, &s, NULL), 0);
}

static void fail_with(void *, const char *line)
{
    ck_abort_msg("verify: %s", line);
}

/* Returns the number of keys that `raftd verify` finds. */
static uint64_t close_and_verify(void)
{
    struct verify_store verified;

    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    verify_store(temp_path("kv"), &(struct verify){.on_error = fail_with}, &verified);
    return verified.keys;
}

static void start_over(void)
{
    close_and_verify();
    ck_assert_int_eq(kv_store_remove(temp_path("kv")), 0);
    open_store();
}

static void apply(struct command c)
{
    struct entry *e = NULL;

    c.has_envelope = with_envelope;
    c.envelope.history_limit = UINT64_MAX;
    e = command_at(++last, 1, &c);
    payload_size = entry_payload(e).size;
    ck_assert_int_eq(command_verify(entry_payload(e)), 0);
    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, NULL), 0);
    entry_unref(e);
}

static void begin_in_format_4(void)
{
    last = 0;
    with_envelope = false;
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_ATTRIBUTES});
}

static void upgrade_format(void)
{
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
    with_envelope = true;
}

static void setup(void)
{
    directory = temp_make();
    open_store();
    begin_in_format_4();
}

static void teardown(void)
{
    close_and_verify();
    temp_remove(directory);
}

/* ---- commands ---- */

static struct view key_of(uint64_t id)
{
    static uint8_t buffer[RECORD_LEASE_KEY_SIZE];

    return record_lease_key(id, buffer);
}

/* Without an envelope as release 0.2.0 wrote it: the old key, and no bit beside the kind. */
static void run(struct txn_step step)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};
    uint8_t buffer[OLD_LEASE_KEY_SIZE];

    if (!with_envelope) {
        step.key = old_lease_encode((struct record_name){step.key, step.is_lease}, buffer);
        step.is_lease = false;
    }
    txn_append(&steps, &step);
    if (!with_envelope)
        steps.data[0] = step.kind;
    apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});
    bytes_clear(&steps);
}

static void grant(uint64_t id)
{
    run((struct txn_step){.kind = TXN_PUT, .key = key_of(id), .is_lease = true, .value = T("ann"), .ttl_ms = 5000});
}

static void revoke_lease(uint64_t id)
{
    run((struct txn_step){.kind = TXN_DELETE, .key = key_of(id), .is_lease = true});
}

static void put(struct view key, uint64_t lease)
{
    run((struct txn_step){.kind = TXN_PUT, .key = key, .lease = lease});
    ck_assert_int_eq(result.outcome, COMMAND_DONE);
}

static struct record lease_record(uint64_t id)
{
    return (struct record){.key = key_of(id), .is_lease = true, .value = T("ann"), .ttl_ms = 5000};
}

static struct command restoring; /* has restore_begin and records */

static void begin_restore(void)
{
    apply((struct command){.op = COMMAND_RESTORE_BEGIN});
    restoring = (struct command){.restore_begin = last};
}

/* As release 0.2.0 wrote it. */
static void append_old_lease(struct bytes *part, struct record r)
{
    uint8_t buffer[OLD_LEASE_KEY_SIZE];
    struct view key = old_lease_encode(record_name_of(&r), buffer);
    struct codec c = codec_encoder(part);

    codec_u16(&c, &(uint16_t){0x8000 | OLD_LEASE_KEY_SIZE});
    codec_u32(&c, &(uint32_t){(uint32_t)r.value.size});
    codec_bytes(&c, &key, key.size);
    codec_bytes(&c, &r.value, r.value.size);
    codec_u64(&c, &r.lease);
    codec_u64(&c, &r.ttl_ms);
}

/* As a leader does, in the form that goes with the envelope. */
static void stage(struct record r)
{
    struct bytes part = {.limit = BYTES_NO_LIMIT};
    struct command c = restoring;

    if (with_envelope)
        command_part_append_whole(&part, &r);
    else if (r.is_lease)
        append_old_lease(&part, r);
    else
        command_part_append(&part, &r);
    c.op = COMMAND_RESTORE_PART;
    c.value = bytes_view(&part);
    apply(c);
    restoring.records++;
    bytes_clear(&part);
}

static void end_restore(void)
{
    restoring.op = COMMAND_RESTORE_END;
    apply(restoring);
    ck_assert_int_eq(result.outcome, COMMAND_RESTORED);
}

/* ---- looks at the store ---- */

static const struct kv_position *position(void)
{
    static struct kv_position p;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_position(s, &p), 0);
    return &p;
}

static struct kv_read_txn *begin_read(void)
{
    struct kv_read_txn *t = NULL;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    return t;
}

static uint64_t records_hash(void)
{
    struct kv_read_txn *t = begin_read();
    const uint64_t hash = kv_read_txn_records_hash(t);

    kv_read_txn_close(t);
    return hash;
}

static struct kv_stats stats(void)
{
    struct kv_stats out;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_stats(s, &out), 0);
    return out;
}

/* The first byte of each key, then the ids of the leases: "a b | 7 -1 ". */
static const char *content(void)
{
    static char text[200];
    struct kv_read_txn *t = begin_read();
    FILE *out = fmemopen(text, sizeof text, "w");
    struct record r;

    ck_assert_int_eq(kv_read_txn_seek(t, T(""), false), 0);
    while (kv_read_txn_next(t, &r) == 0)
        fprintf(out, "%c ", r.key.data[0]);
    fputs("| ", out);
    for (r.key = T(""); kv_read_txn_next_lease(t, r.key, &r) == 0;)
        fprintf(out, "%lld ", (long long)record_lease_id(r.key));
    fclose(out);
    kv_read_txn_close(t);
    return text;
}

/* Without key and value. */
static struct record numbers_of(const char *key)
{
    struct kv_read_txn *t = begin_read();
    struct record r;

    ck_assert_int_eq(kv_read_txn_get(t, T(key), &r), 0);
    kv_read_txn_close(t);
    return (struct record){.revision = r.revision, .created = r.created, .version = r.version};
}

/* Returns its size. */
static uint64_t write_dump(void)
{
    struct dump_id id;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_dump(s, CLUSTER, temp_path("fresh"), temp_path("dump"), NULL, &id), 0);
    return id.size;
}

/* Replaces the store by one that has loaded its snapshot. */
static void transfer(void)
{
    const uint64_t hash = position()->hash;

    write_dump();
    start_over();
    ck_assert_int_eq(kv_store_load(s, CLUSTER, temp_path("dump"), NULL), 0);
    ck_assert_uint_eq(position()->hash, hash);
}

/* The key under which release 0.2.0 has the lease 7. */
static struct view old_key_of_7(void)
{
    static uint8_t bytes[488];

    memset(bytes, 0xff, 480);
    bytes[480] = 7;
    return view_of(bytes, sizeof bytes);
}

static bool dump_contains(struct view part)
{
    static uint8_t bytes[1 << 16];
    FILE *f = fopen(temp_path("dump"), "re");
    const size_t size = fread(bytes, 1, sizeof bytes, f);

    fclose(f);
    return memmem(bytes, size, part.data, part.size) != NULL;
}

/* ---- the two places ---- */

START_TEST(before_the_format_upgrade_a_lease_has_the_bytes_and_the_hash_of_a_long_key)
{
    const struct record as_key = {.key = old_key_of_7(), .value = T("ann"), .revision = 2, .ttl_ms = 5000};

    grant(7);
    ck_assert_uint_gt(payload_size, as_key.key.size);
    ck_assert_uint_eq(records_hash(), content_record_hash(&as_key));
    write_dump();
    ck_assert(dump_contains(as_key.key));
    ck_assert_str_eq(content(), "| 7 ");
}
END_TEST

START_TEST(after_it_a_lease_is_small_and_has_no_history)
{
    upgrade_format();
    grant(7);
    ck_assert_uint_lt(payload_size, 120);
    ck_assert_uint_eq(position()->metadata.kept.bytes, 0);
    ck_assert_uint_eq(stats().keys, 0);
    ck_assert(kv_store_has_client_data(s));
    ck_assert_uint_lt(write_dump(), 300);
    transfer();
    ck_assert_str_eq(content(), "| 7 ");
    ck_assert_uint_eq(close_and_verify(), 0);
    open_store();
}
END_TEST

/* In format 4 for _i 0, else in format 5. */
START_TEST(a_key_with_the_bytes_of_an_id_is_no_lease)
{
    const uint64_t id = codec_get_u64("abcdefgh");
    struct bytes value = {.limit = 100};
    struct kv_as_of as_of;
    struct record r;

    if (_i == 1)
        upgrade_format();
    grant(id);
    ck_assert_int_eq(kv_store_get(s, T("abcdefgh"), &value, &r, &as_of), ERR_NOT_FOUND);
    put(T("abcdefgh"), 0);
    revoke_lease(id);
    ck_assert_int_eq(kv_store_get(s, T("abcdefgh"), &value, &r, &as_of), 0);
    ck_assert_int_eq(kv_store_get_lease(s, T("abcdefgh"), &value, &r, &as_of), ERR_NOT_FOUND);
    ck_assert_str_eq(content(), "a | ");
    bytes_clear(&value);
}
END_TEST

/* In a step, in a dump and in a part of a restore. */
START_TEST(after_the_format_upgrade_the_old_key_of_a_lease_is_a_key_like_any_other)
{
    grant(7);
    upgrade_format();
    put(old_key_of_7(), 7);
    ck_assert_str_eq(content(), "\xff | 7 ");
    transfer();
    ck_assert_str_eq(content(), "\xff | 7 ");
    run((struct txn_step){.kind = TXN_DELETE, .key = old_key_of_7(), .end = TXN_END_OF_KEYS});
    ck_assert_str_eq(content(), "| 7 ");
    begin_restore();
    stage((struct record){.key = old_key_of_7()});
    end_restore();
    ck_assert_str_eq(content(), "\xff | ");
}
END_TEST

static void ignore_line(void *, const char *)
{
}

START_TEST(a_corrupt_lease_is_found_by_a_read_the_scrub_and_verify)
{
    static const char *const ids[] = {"lease-01", "lease-02", "lease-03"};
    struct bytes after = {.limit = RECORD_KEY_MAX}, value = {.limit = 100};
    struct verify faults = {.on_error = ignore_line};
    struct verify_store verified;
    struct kv_as_of as_of;
    struct record r;
    unsigned looked = 0;

    upgrade_format();
    for (unsigned i = 0; i < 3; i++)
        grant(codec_get_u64(ids[i]));
    close_and_verify();
    ck_assert_int_eq(corrupt_lease(temp_path("kv"), ids[1], 1000), 0);
    verify_store(temp_path("kv"), &faults, &verified);
    ck_assert_uint_gt(faults.errors, 0);
    open_store();
    ck_assert_int_eq(kv_store_get_lease(s, T(ids[1]), &value, &r, &as_of), ERR_CORRUPT);
    ck_assert_int_eq(kv_store_scrub_leases(s, &after, 10, &looked), ERR_CORRUPT);
    ck_assert(view_equal(bytes_view(&after), T(ids[1])));
    ck_assert_int_eq(kv_store_scrub_leases(s, &after, 10, &looked), ERR_NOT_FOUND);
    ck_assert_uint_eq(looked, 1);
    revoke_lease(codec_get_u64(ids[1])); /* without a comparison that mends the store */
    bytes_clear(&after);
    bytes_clear(&value);
}
END_TEST

/* ---- the format upgrade ---- */

START_TEST(the_format_upgrade_moves_the_leases_and_keeps_their_hashes)
{
    const unsigned count = 2000;
    uint64_t hash = 0, used = 0;

    for (uint64_t id = 1; id <= count; id++)
        grant(id);
    put(T("a"), 7);
    put(T("b"), 8);
    hash = records_hash();
    used = stats().bytes_used;
    upgrade_format();
    ck_assert_uint_eq(records_hash(), hash);
    ck_assert_uint_eq(stats().keys, 2);
    ck_assert_uint_eq(stats().leases, count);
    ck_assert_uint_lt(stats().bytes_used, used / 10);
    revoke_lease(7);
    ck_assert_uint_eq(stats().keys, 1);
    ck_assert_uint_eq(stats().leases, count - 1);
}
END_TEST

/* A leader may have made them before it applied the format upgrade. */
START_TEST(entries_without_an_envelope_find_the_leases_that_were_moved)
{
    grant(7);
    put(T("a"), 7);
    upgrade_format();
    with_envelope = false;
    grant(8);
    put(T("b"), 8);
    revoke_lease(7);
    ck_assert_str_eq(content(), "b | 8 ");
}
END_TEST

/* The format upgrade falls into a restore. The member gets a snapshot after step `transfer_at`, if
 * there is one. Returns its hash at the end. */
static uint64_t restore_across_format_upgrade(unsigned transfer_at)
{
    grant(1);
    put(T("z"), 1);
    begin_restore();
    stage((struct record){.key = T("a"), .lease = 7});
    stage(lease_record(7));
    if (transfer_at == 1)
        transfer();
    upgrade_format();
    if (transfer_at == 2)
        transfer();
    ck_assert_str_eq(content(), "z | 1 ");
    stage(lease_record(8));
    end_restore();
    ck_assert_str_eq(content(), "a | 7 8 ");
    revoke_lease(7);
    ck_assert_str_eq(content(), "| 8 ");
    return position()->hash;
}

START_TEST(a_restore_goes_on_through_the_format_upgrade_whatever_the_snapshots_were)
{
    const uint64_t hash = restore_across_format_upgrade(0);

    for (unsigned transfer_at = 1; transfer_at <= 2; transfer_at++) {
        start_over();
        begin_in_format_4();
        ck_assert_uint_eq(restore_across_format_upgrade(transfer_at), hash);
    }
}
END_TEST

START_TEST(an_abandoned_restore_leaves_no_leases)
{
    upgrade_format();
    begin_restore();
    stage(lease_record(8));
    stage(lease_record(7));
    ck_assert_int_eq(result.outcome, COMMAND_ABANDONED); /* they do not ascend */
    begin_restore();
    end_restore();
    ck_assert_str_eq(content(), "| ");
}
END_TEST

static uint64_t committed_rows_of_index(void)
{
    struct kv_read_txn *t = NULL;
    uint64_t rows = 0;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    ck_assert_int_eq(key_table_count(&t->cursors.index.table, &rows), 0);
    kv_read_txn_close(t);
    return rows;
}

static void lock_and_unlock(void)
{
    put(T("lock"), 7);
    run((struct txn_step){.kind = TXN_DELETE, .key = T("lock")});
}

START_TEST(the_only_lock_does_not_take_a_page_each_time)
{
    struct kv_stats stats;

    upgrade_format();
    put(T("other"), 0);
    grant(7);
    for (unsigned i = 0; i < 1000; i++)
        lock_and_unlock();
    ck_assert_uint_eq(committed_rows_of_index(), 0);
    ck_assert_int_eq(kv_store_stats(s, &stats), 0);
    ck_assert_uint_lt(stats.bytes_file, 1000 * 1024);
}
END_TEST

START_TEST(the_placeholder_of_the_index_is_neither_found_nor_committed)
{
    upgrade_format();
    grant(7);
    lock_and_unlock();
    put(T("revoked"), 7);
    revoke_lease(7);
    ck_assert_uint_eq(result.deleted, 2);
    grant(7);
    put(T("kept"), 7);
    ck_assert_uint_eq(committed_rows_of_index(), 1);

    run((struct txn_step){.kind = TXN_DELETE, .key = T("kept")});
    begin_restore();
    end_restore();
    ck_assert_uint_eq(committed_rows_of_index(), 0);
}
END_TEST

START_TEST(an_old_dump_is_loaded_into_the_table_of_leases)
{
    struct kv_position as = {.applied = {100, 2}};
    struct reader *backup = NULL;
    FILE *file = NULL;

    grant(7);
    put(T("a"), 7);
    write_dump();
    start_over();
    file = fopen(temp_path("dump"), "re");
    backup = dump_stream_reader(file);
    ck_assert(reader_begin_backup(backup));
    as.metadata.format = FORMAT_HISTORY;
    metadata_restart(&as.metadata, as.applied.index, 0);
    ck_assert_int_eq(kv_store_restore(s, backup, &as), 0);
    reader_free(backup);
    fclose(file);
    ck_assert_str_eq(content(), "a | 7 ");
    ck_assert_uint_eq(stats().keys, 1);
    ck_assert_uint_eq(stats().leases, 1);
}
END_TEST

/* ---- the lease that raised the revision ---- */

/* A client may have asked for that id, so the lease does not end before its time. */
START_TEST(the_raising_lease_is_like_any_other_after_the_format_upgrade)
{
    raft_index revision = 0;

    grant(OLD_LEASE_RAISING_ID);
    ck_assert_uint_eq(result.store_revision, last);
    upgrade_format();
    ck_assert_str_eq(content(), "| -1 ");
    revision = position()->metadata.store_revision;
    with_envelope = _i == 1;
    grant(OLD_LEASE_RAISING_ID);
    ck_assert_uint_eq(position()->metadata.store_revision, revision);
}
END_TEST

/* ---- what a restore keeps ---- */

START_TEST(a_restore_keeps_creation_and_version)
{
    upgrade_format();
    begin_restore();
    stage((struct record){.key = T("a"), .created = 2, .version = 5000});
    stage((struct record){.key = T("b"), .created = 1, .version = 1});
    stage((struct record){.key = T("c"), .created = 1000, .version = 1}); /* no leader sends this */
    end_restore();
    transfer();
    ck_assert_uint_eq(numbers_of("a").revision, restoring.restore_begin + 1);
    ck_assert_uint_eq(numbers_of("a").version, 5000);
    ck_assert_uint_eq(numbers_of("b").created, 1);
    ck_assert_uint_eq(numbers_of("b").version, 1);
    ck_assert_uint_eq(numbers_of("c").created, numbers_of("c").revision);

    put(T("a"), 0);
    put(T("b"), 0);
    transfer(); /* the history has the old records */
    ck_assert_uint_eq(numbers_of("a").created, 2);
    ck_assert_uint_eq(numbers_of("a").version, 5001);
    ck_assert_uint_eq(numbers_of("b").created, 1);
    ck_assert_uint_eq(numbers_of("b").version, 2);
}
END_TEST

START_TEST(a_part_without_an_envelope_creates_its_keys)
{
    begin_restore();
    stage((struct record){.key = T("a"), .created = 1, .version = 5});
    end_restore();
    ck_assert_uint_eq(numbers_of("a").created, restoring.restore_begin + 1);
    ck_assert_uint_eq(numbers_of("a").version, 1);
}
END_TEST

/* An old store could not keep it. */
START_TEST(an_entry_without_an_envelope_has_no_whole_record)
{
    struct bytes part = {.limit = BYTES_NO_LIMIT};
    struct entry *e = NULL;

    command_part_append_whole(&part, &(struct record){.key = T("a"), .created = 1, .version = 2});
    e = command_at(2, 1, &(struct command){.op = COMMAND_RESTORE_PART, .value = bytes_view(&part)});
    ck_assert_int_eq(command_verify(entry_payload(e)), ERR_MALFORMED);
    entry_unref(e);
    bytes_clear(&part);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, before_the_format_upgrade_a_lease_has_the_bytes_and_the_hash_of_a_long_key);
    tcase_add_test(t, after_it_a_lease_is_small_and_has_no_history);
    tcase_add_loop_test(t, a_key_with_the_bytes_of_an_id_is_no_lease, 0, 2);
    tcase_add_test(t, after_the_format_upgrade_the_old_key_of_a_lease_is_a_key_like_any_other);
    tcase_add_test(t, a_corrupt_lease_is_found_by_a_read_the_scrub_and_verify);
    tcase_add_test(t, the_format_upgrade_moves_the_leases_and_keeps_their_hashes);
    tcase_add_test(t, entries_without_an_envelope_find_the_leases_that_were_moved);
    tcase_add_test(t, a_restore_goes_on_through_the_format_upgrade_whatever_the_snapshots_were);
    tcase_add_test(t, an_abandoned_restore_leaves_no_leases);
    tcase_add_test(t, the_only_lock_does_not_take_a_page_each_time);
    tcase_add_test(t, the_placeholder_of_the_index_is_neither_found_nor_committed);
    tcase_add_test(t, an_old_dump_is_loaded_into_the_table_of_leases);
    tcase_add_loop_test(t, the_raising_lease_is_like_any_other_after_the_format_upgrade, 0, 2);
    tcase_add_test(t, a_restore_keeps_creation_and_version);
    tcase_add_test(t, a_part_without_an_envelope_creates_its_keys);
    tcase_add_test(t, an_entry_without_an_envelope_has_no_whole_record);
}

int main(void)
{
    return run_tests("kv_leases", setup, teardown, add);
}
