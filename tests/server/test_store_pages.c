/* A corrupt page number leaves all checksums valid, but hides keys or revives an obsolete value.
 * The member finds it at startup or in the scrub, and quarantines its store [CATALOGUE A12]. */
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../store/corrupt.h"
#include "../store/store_test.h"
#include "../suite.h"
#include "server_test.h"
#include "store/kv/limits.h"
#include "store/lmdb/library.h"

#define SKIPPED    77
#define LONG_VALUE 100000u
#define STORE_FILE temp_path("kv/data.mdb")

static struct test_member m;

static void commit(void)
{
    run_all(&m);
    m.now += 1000000;
    run_all(&m);
}

static void open_member(void)
{
    member_open(&m, 1, 1, CLOSED_PORT);
    run_all(&m);
    for (unsigned i = 0; i < 3000; i++) {
        char key[16];

        snprintf(key, sizeof key, "key-%u", i);
        propose_set(&m, key, "value");
    }
    commit();
}

static void scrub_once(void)
{
    const uint64_t passes = m.s.integrity.passes;

    for (unsigned steps = 0; m.s.integrity.passes == passes && !m.s.integrity.quarantined; steps++) {
        ck_assert_uint_lt(steps, 1000);
        m.now += 1000000;
        ck_assert(run_task(&m, &scrubber_ops, 0, m.scrubber));
    }
}

static void expect_quarantine(void)
{
    const struct why reason = integrity_public_reason(&m.s);

    ck_assert(m.s.integrity.quarantined);
    ck_assert_str_eq(reason.text, "a page is corrupt");
}

START_TEST(a_wrong_child_is_found_at_startup)
{
    open_member();
    ck_assert_int_gt(corrupt_branches(STORE_FILE), 0);
    member_reopen(&m);
    expect_quarantine();
    member_destroy(&m);
}
END_TEST

START_TEST(the_scrub_finds_a_wrong_child)
{
    open_member();
    scrub_once();
    ck_assert(!m.s.integrity.quarantined);
    ck_assert_int_gt(corrupt_branches(STORE_FILE), 0);
    scrub_once();
    expect_quarantine();
    member_destroy(&m);
}
END_TEST

static void set_long_value(struct kv_store *kv, raft_index index, const char *key)
{
    static char value[LONG_VALUE];
    struct entry *e = set_at(index, 1, key, value, sizeof value);
    struct command_result result;

    ck_assert_int_eq(kv_store_apply(kv, &e, 1, &result, NULL, NULL), 0);
    entry_unref(e);
}

static enum err scrub_pages(struct kv_store *kv, unsigned *steps)
{
    struct kv_page_pass pass = {};
    enum err err = 0;

    for (*steps = 0; err == 0 && *steps < 100; (*steps)++)
        err = kv_store_scrub_pages(kv, &pass, NULL);
    return err;
}

START_TEST(a_large_store_is_checked_in_steps)
{
    struct kv_store *kv = NULL;
    unsigned steps = 0;
    uint64_t page = 0;

    temp_make();
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 30, 1, &kv, NULL), 0);
    for (unsigned i = 1; i <= KV_STARTUP_CHECK_BYTES / LONG_VALUE + 1; i++) {
        char key[256];

        snprintf(key, sizeof key, "%0200u", i);
        set_long_value(kv, i, key);
    }
    ck_assert_int_eq(kv_store_commit(kv), 0);
    ck_assert_int_eq(scrub_pages(kv, &steps), ERR_NOT_FOUND);
    ck_assert_uint_gt(steps, KV_STARTUP_CHECK_BYTES / KV_PAGE_STEP_BYTES);
    ck_assert_int_gt(corrupt_branches(STORE_FILE), 0);
    ck_assert(!kv_store_find_corrupt_page(kv, KV_STARTUP_CHECK_BYTES, &page));
    ck_assert(kv_store_find_corrupt_page(kv, UINT64_MAX, &page));
    ck_assert_int_eq(scrub_pages(kv, &steps), ERR_CORRUPT);
    ck_assert_uint_eq(steps, 1);
    kv_store_close(kv);
    temp_remove(temp_path(""));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_wrong_child_is_found_at_startup, the_scrub_finds_a_wrong_child,
                                  a_large_store_is_checked_in_steps};

    if (library_page_header() != LMDB_0_9_PAGE_HEADER) {
        puts("skipped: pages are checked only with LMDB 0.9");
        return SKIPPED;
    }
    return run_suite("store_pages", tests, countof(tests));
}
