/* The check of a backup's checksum while it arrives in pieces. */
#include <stdcountof.h>
#include <sys/param.h>

#include "../suite.h"
#include "ctl/backup/trailer.h"
#include "wire/jsonl/jsonl.h"

static const size_t piece_sizes[] = {
    1, 7, BACKUP_TRAILER_MAX_BYTES - 1, BACKUP_TRAILER_MAX_BYTES, BACKUP_TRAILER_MAX_BYTES + 1, 100000};

static bool passes(bool (*ends)(struct trailer_check *), struct view all, size_t piece_size)
{
    struct trailer_check c;

    trailer_check_init(&c);
    for (size_t at = 0; at < all.size; at += piece_size)
        trailer_check_add(&c, view_of(all.data + at, MIN(piece_size, all.size - at)));
    const bool is_whole = ends(&c);
    trailer_check_clear(&c);
    return is_whole;
}

static struct bytes some_lines(void)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    for (unsigned i = 0; i < 60; i++)
        bytes_printf(&text, "{\"key\":\"%u\",\"value\":\"v\"}\n", i);
    return text;
}

/* The checksum covers the first `summed` bytes. */
static void expect_only_whole_passes(bool (*ends)(struct trailer_check *), struct bytes *all, size_t summed,
                                     size_t piece_size)
{
    ck_assert(passes(ends, bytes_view(all), piece_size));
    for (size_t size = 0; size < all->size; size++)
        ck_assert(!passes(ends, view_of(all->data, size), piece_size));
    for (size_t at = 0; at < summed; at += 13) {
        all->data[at] ^= 1;
        ck_assert(!passes(ends, bytes_view(all), piece_size));
        all->data[at] ^= 1;
    }
    bytes_clear(all);
}

START_TEST(only_a_whole_dump_passes)
{
    struct bytes all = some_lines();
    const size_t summed = all.size;
    const uint64_t sum = checksum(all.data, all.size, 0);

    for (unsigned shift = 0; shift < 64; shift += 8)
        bytes_append_char(&all, (char)(sum >> shift));
    expect_only_whole_passes(trailer_check_ends_dump, &all, summed, piece_sizes[_i]);
}

START_TEST(only_whole_lines_pass)
{
    struct bytes all = some_lines();
    const size_t summed = all.size;

    jsonl_append_trailer(&all, 59, checksum(all.data, all.size, 0));
    expect_only_whole_passes(trailer_check_ends_lines, &all, summed, piece_sizes[_i]);
}

int main(void)
{
    const int count = (int)countof(piece_sizes);
    TCase *all = new_cases("trailer");

    tcase_add_loop_test(all, only_a_whole_dump_passes, 0, count);
    tcase_add_loop_test(all, only_whole_lines_pass, 0, count);
    return run_cases("trailer", all);
}
