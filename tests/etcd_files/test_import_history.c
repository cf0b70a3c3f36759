/* An imported history has the newest complete revisions that fit, and the reader accepts it. */
#include <stdlib.h>

#include "../store/store_test.h"
#include "base/err.h"
#include "etcd_files/import_history.h"
#include "wire/reader.h"

#define LAST           100u /* the revisions are 2..LAST */
#define CHANGES_IN_ONE 3u

static const char *directory;
static struct import_history *history;
static struct dump_header *header;

static void setup(void)
{
    directory = temp_make();
    ck_assert_int_eq(import_history_new(temp_path("scratch"), 1000, &history), 0);
    header = calloc(1, sizeof *header);
    header->position = (struct raft_pos){.index = LAST, .term = 1};
    header->metadata.format = FORMAT_HISTORY;
    metadata_restart(&header->metadata, LAST, 0);
}

static void teardown(void)
{
    import_history_free(history);
    free(header);
    temp_remove(directory);
}

static struct view key_of(uint64_t number)
{
    return view_of(&"abc"[number], 1);
}

/* Adds the changes backwards and with gaps in their numbers. `unknown` lacks its old records. */
static void add_changes(uint64_t unknown)
{
    for (uint64_t revision = LAST; revision >= 2; revision--) {
        for (uint64_t number = CHANGES_IN_ONE; number-- > 0;) {
            struct import_change change = {.position = {revision, 1000 * number + 5},
                                           .old = {.revision = revision - 1, .value = view_of_text("old")}};

            if (revision == unknown)
                change.old = HISTORY_UNKNOWN_RECORD;
            change.old.key = key_of(number);
            import_history_add(history, &change);
        }
    }
}

/* The reader checks the order of the rows, and their size and hash against the header. */
static void expect_history(struct import_history_bounds bounds, uint64_t first, uint64_t compact_revision)
{
    struct bytes dump = {.limit = BYTES_NO_LIMIT};
    struct history_row row;
    struct record old;
    uint64_t rows = 0;

    ck_assert_int_eq(import_history_finish(history, bounds, &header->metadata), 0);
    struct dump_encoder encoder = dump_encode_header(header, &dump);
    while (import_history_encode_next(history, &encoder) == 0)
        continue;
    (void)dump_encode_end(&encoder);

    struct reader *r = reader_of_view(bytes_view(&dump));
    ck_assert(dump_read_header(r));
    for (; dump_read_row(r, &row, &old); rows++) {
        ck_assert_uint_eq(row.position.revision, first + rows / CHANGES_IN_ONE);
        ck_assert(view_equal(row.key, key_of(rows % CHANGES_IN_ONE)));
        ck_assert(history_record_is_unknown(&old) == (row.position.revision == bounds.compact_revision));
    }
    ck_assert(!dump_read_record(r, &old));
    ck_assert(r->ended);
    ck_assert_uint_eq(rows, (LAST + 1 - first) * CHANGES_IN_ONE);
    ck_assert_uint_eq(r->header.metadata.compact_revision, compact_revision);
    ck_assert_uint_eq(r->header.metadata.compacted, bounds.compact_revision);
    ck_assert_uint_le(r->header.metadata.kept.bytes, bounds.bytes);
    reader_free(r);
    bytes_clear(&dump);
}

static uint64_t bytes_of_a_revision(void)
{
    struct history_row row = {.key = key_of(0), .origin.client = view_of_text(IMPORT_HISTORY_CLIENT)};
    uint64_t bytes = 0;

    for (; row.position.number < CHANGES_IN_ONE; row.position.number++)
        bytes += history_row_bytes(&row, &(struct record){.revision = 1, .value = view_of_text("old")});
    return bytes;
}

START_TEST(all_revisions_fit)
{
    add_changes(0);
    expect_history((struct import_history_bounds){.bytes = UINT64_MAX}, 2, 1);
}
END_TEST

START_TEST(the_compact_revision_has_its_changes_without_old_records)
{
    add_changes(_i == 0 ? 0 : 40);
    expect_history((struct import_history_bounds){.compact_revision = 40, .bytes = UINT64_MAX}, 40, 40);
}
END_TEST

START_TEST(a_later_unknown_record_excludes_its_revision)
{
    add_changes(41);
    expect_history((struct import_history_bounds){.compact_revision = 40, .bytes = UINT64_MAX}, 42, 41);
}
END_TEST

START_TEST(only_whole_revisions_are_kept)
{
    const uint64_t sizes[] = {0, bytes_of_a_revision() - 1, bytes_of_a_revision(), 8 * bytes_of_a_revision() - 1};
    const uint64_t first = LAST + 1 - sizes[_i] / bytes_of_a_revision();

    add_changes(0);
    expect_history((struct import_history_bounds){.compact_revision = 40, .bytes = sizes[_i]}, first, first - 1);
}
END_TEST

static void tests(TCase *tc)
{
    tcase_add_test(tc, all_revisions_fit);
    tcase_add_loop_test(tc, the_compact_revision_has_its_changes_without_old_records, 0, 2);
    tcase_add_test(tc, a_later_unknown_record_excludes_its_revision);
    tcase_add_loop_test(tc, only_whole_revisions_are_kept, 0, 4);
}

int main(void)
{
    return run_tests("import_history", setup, teardown, tests);
}
