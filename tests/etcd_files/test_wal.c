/* The reader of etcd's WAL accepts what a crash can leave, and rejects other corruption.
 * tests/e2e/etcd/migration/takeover.sh checks the effects of the entries against a real etcd. */
#include "../store/store_test.h"
#include "etcd_files/redo.h"
#include "store/disk/file.h"
#include "wal_writer.h"

#define SECTOR 512u

static const char *directory;
static struct wal_writer writer;
static struct wal wal;
static struct why why;

static void setup(void)
{
    directory = temp_make();
    writer = wal_writer_begin(0);
}

static void teardown(void)
{
    wal_clear(&wal);
    bytes_clear(&writer.segment);
    temp_remove(directory);
}

static void write_entries(uint64_t first, uint64_t last)
{
    char data[3 * SECTOR + 1];

    memset(data, 'x', sizeof data);
    for (uint64_t index = first; index <= last; index++)
        wal_write_entry(&writer, index, view_of(data, sizeof data));
}

static void write_commit(uint8_t index)
{
    wal_write(&writer, WAL_HARD_STATE, view_of((uint8_t[]){0x18, index}, 2));
}

static void write_snapshot(uint8_t index)
{
    wal_write(&writer, WAL_SNAPSHOT, view_of((uint8_t[]){0x08, index}, 2));
}

static enum err read_first(size_t size)
{
    wal_clear(&wal);
    return wal_read_last_segment(&wal, view_of(writer.segment.data, size), &why);
}

static enum err read_all(void)
{
    return read_first(writer.segment.size);
}

START_TEST(the_checksum_is_crc32c)
{
    ck_assert_uint_eq(wal_crc(wal_crc(0, view_of_text("1234")), view_of_text("56789")), 0xe3069283);
}
END_TEST

START_TEST(an_entry_replaces_all_from_its_index)
{
    write_entries(1, 5);
    wal_write_entry(&writer, 3, view_of_text("new"));
    ck_assert_int_eq(read_all(), 0);
    ck_assert_uint_eq(wal.count, 3);
    ck_assert(view_equal(wal.entries[2].data, view_of_text("new")));
}
END_TEST

START_TEST(only_a_snapshot_covers_a_gap)
{
    write_entries(1, 2);
    write_entries(5, 7);
    ck_assert_int_eq(read_all(), ERR_CORRUPT);
    write_snapshot(3);
    ck_assert_int_eq(read_all(), ERR_CORRUPT);
    write_snapshot(5);
    ck_assert_int_eq(read_all(), 0);
    ck_assert_uint_eq(wal.entries[0].index, 6);
    write_commit(8);
    ck_assert_int_eq(read_all(), ERR_CORRUPT);
}
END_TEST

START_TEST(a_snapshot_replaces_entries_of_earlier_terms)
{
    for (uint8_t index = 1; index <= 3; index++)
        wal_write(&writer, WAL_ENTRY, view_of((uint8_t[]){0x10, 4, 0x18, index}, 4));
    wal_write(&writer, WAL_SNAPSHOT, view_of((uint8_t[]){0x08, 1, 0x10, 3}, 4));
    ck_assert_int_eq(read_all(), 0);
    ck_assert_uint_eq(wal_term_at(&wal, 1), 3);
    ck_assert_uint_eq(wal_term_at(&wal, 3), 4);
    wal_write(&writer, WAL_SNAPSHOT, view_of((uint8_t[]){0x08, 2, 0x10, 5}, 4));
    ck_assert_int_eq(read_all(), 0);
    ck_assert_uint_eq(wal_last_index(&wal), 2);
    ck_assert_uint_eq(wal_term_at(&wal, 2), 5);
}
END_TEST

START_TEST(a_segment_continues_the_previous_checksum)
{
    struct wal_writer next;

    write_entries(1, 2);
    next = wal_writer_begin(writer.crc + (uint32_t)_i);
    wal_write_entry(&next, 3, view_of_text("next"));
    ck_assert_int_eq(wal_read_segment(&wal, bytes_view(&writer.segment), &why), 0);
    ck_assert_int_eq(wal_read_last_segment(&wal, bytes_view(&next.segment), &why), _i == 0 ? 0 : ERR_CORRUPT);
    bytes_clear(&next.segment);
}
END_TEST

START_TEST(only_the_last_segment_may_be_truncated)
{
    size_t complete = 0;

    write_entries(1, 1);
    complete = writer.segment.size;
    write_entries(2, 2);
    for (size_t size = complete + 2; size < writer.segment.size; size++) {
        ck_assert_int_eq(read_first(size), 0);
        ck_assert(wal.has_torn_tail && wal.count == 1);
        wal_clear(&wal);
        ck_assert_int_eq(wal_read_segment(&wal, view_of(writer.segment.data, size), &why), ERR_CORRUPT);
    }
}
END_TEST

START_TEST(only_the_last_write_may_lack_a_sector)
{
    write_entries(1, 3);
    write_commit(3);
    memset(writer.segment.data + 4 * SECTOR, 0, SECTOR);
    ck_assert_int_eq(read_all(), 0);
    ck_assert(wal.has_torn_tail && wal.count == 1);
    write_entries(4, 4);
    write_commit(4);
    ck_assert_int_eq(read_all(), ERR_CORRUPT);
}
END_TEST

/* Only the padding is unprotected. */
START_TEST(a_flipped_bit_never_loses_an_entry_silently)
{
    size_t end = 0;

    wal_write_entry(&writer, 1, view_of_text("first"));
    end = writer.segment.size;
    write_commit(1);
    write_entries(2, 2);
    write_commit(2);
    for (size_t bit = 0; bit < 8 * end; bit++) {
        writer.segment.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        if (read_all() == 0)
            ck_assert(wal.count == 2 && view_equal(wal.entries[0].data, view_of_text("first")));
        writer.segment.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
}
END_TEST

/* Returns the revision after the entries that follow `applied`, or an error. */
static int redo_after(uint64_t applied)
{
    const struct redo_source source = {.wal = &wal, .applied = applied};
    struct redo *r = NULL;
    int result = 0;

    ck_assert_int_eq(read_all(), 0);
    r = redo_new(&source, path_add(directory, "/scratch").text);
    result = redo_run(r, &why);
    if (result == 0)
        result = (int)r->revision;
    redo_free(r);
    return result;
}

START_TEST(uncommitted_requests_are_applied_and_unknown_ones_refused)
{
    const struct view put = view_of_text("\x22\x03\x0a\x01k"), field_15 = view_of_text("\x7a\x01x");

    wal_write_entry(&writer, 1, field_15);
    wal_write_entry(&writer, 2, put);
    write_commit(2);
    wal_write_entry(&writer, 3, put);
    ck_assert_int_eq(redo_after(0), ERR_FORMAT);
    ck_assert_int_eq(redo_after(1), 3);
    ck_assert_int_eq(redo_after(3), 1);
}
END_TEST

static void tests(TCase *tc)
{
    tcase_add_test(tc, the_checksum_is_crc32c);
    tcase_add_test(tc, an_entry_replaces_all_from_its_index);
    tcase_add_test(tc, only_a_snapshot_covers_a_gap);
    tcase_add_test(tc, a_snapshot_replaces_entries_of_earlier_terms);
    tcase_add_loop_test(tc, a_segment_continues_the_previous_checksum, 0, 2);
    tcase_add_test(tc, only_the_last_segment_may_be_truncated);
    tcase_add_test(tc, only_the_last_write_may_lack_a_sector);
    tcase_add_test(tc, a_flipped_bit_never_loses_an_entry_silently);
    tcase_add_test(tc, uncommitted_requests_are_applied_and_unknown_ones_refused);
}

int main(void)
{
    return run_tests("wal", setup, teardown, tests);
}
