/* Reads through a mapping give the results of file_read, even if the file fails. */
#include <sys/resource.h>
#include <unistd.h>

#include "store/disk/file.h"
#include "store/disk/limits.h"
#include "store/disk/mapped_file.h"
#include "store/lmdb/guard.h"
#include "store_test.h"

enum { FILE_BYTES = 256 << 10 }; /* several pages on any machine */

static uint8_t content[FILE_BYTES], found[FILE_BYTES];
static struct mapped_file file;
static int fd;

static void expect_content(uint64_t offset, size_t size)
{
    ck_assert_int_eq(mapped_file_read(&file, offset, found, size), 0);
    ck_assert_mem_eq(found, content + offset, size);
}

START_TEST(reads_of_any_size_end_at_the_end_of_the_file)
{
    mapped_file_open(&file, fd);
    ck_assert_ptr_nonnull(file.base);
    expect_content(0, 1);
    expect_content(4000, MAPPED_READ_MAX_BYTES);
    expect_content(1, MAPPED_READ_MAX_BYTES + 1);
    expect_content(FILE_BYTES - 10, 10);
    ck_assert_int_eq(mapped_file_read(&file, FILE_BYTES - 10, found, 11), ERR_CORRUPT);
    ck_assert_int_eq(mapped_file_read(&file, FILE_BYTES + 1, found, 1), ERR_CORRUPT);
}
END_TEST

/* A failing disk raises the same signal. A second fault would end the process if the first had left
 * that signal blocked. */
START_TEST(a_lost_page_gives_an_error_each_time)
{
    mapped_file_open(&file, fd);
    ck_assert_int_eq(ftruncate(fd, FILE_BYTES / 2), 0);
    ck_assert_int_eq(mapped_file_read(&file, FILE_BYTES - 10, found, 10), ERR_CORRUPT);
    ck_assert_int_eq(mapped_file_read(&file, FILE_BYTES / 2 - 5, found, 10), ERR_CORRUPT);
    expect_content(100, 10);
}
END_TEST

START_TEST(a_limited_address_space_is_not_used)
{
    const struct rlimit limited = {(rlim_t)1 << 60, RLIM_INFINITY}, unlimited = {RLIM_INFINITY, RLIM_INFINITY};

    ck_assert_int_eq(setrlimit(RLIMIT_AS, &limited), 0);
    mapped_file_open(&file, fd);
    ck_assert_int_eq(setrlimit(RLIMIT_AS, &unlimited), 0);
    ck_assert_ptr_null(file.base);
    expect_content(100, 10);
}
END_TEST

START_TEST(a_file_with_uncached_pages_is_not_mapped)
{
    ck_assert_int_eq(ftruncate(fd, 1 << 30), 0); /* a hole has no pages until it is read */
    mapped_file_open(&file, fd);
    ck_assert_ptr_null(file.base);
    expect_content(100, 10);
}
END_TEST

static void setup(void)
{
    guard_install();
    temp_make();
    for (size_t i = 0; i < sizeof content; i++)
        content[i] = (uint8_t)(i % 251);
    ck_assert_int_eq(file_create_nameless(temp_path("file"), &fd), 0);
    ck_assert_int_eq(file_write(fd, 0, content, sizeof content), 0);
}

static void teardown(void)
{
    mapped_file_close(&file);
    close(fd);
    temp_remove(temp_path(""));
}

static void add(TCase *tc)
{
    tcase_add_test(tc, reads_of_any_size_end_at_the_end_of_the_file);
    tcase_add_test(tc, a_lost_page_gives_an_error_each_time);
    tcase_add_test(tc, a_limited_address_space_is_not_used);
    tcase_add_test(tc, a_file_with_uncached_pages_is_not_mapped);
}

int main(void)
{
    return run_tests("mapped_file", setup, teardown, add);
}
