/* When the leader measures the prefixes of -max-prefix-size, and what it then rejects.
 * tests/e2e/store/prefix-quotas.sh has the requests. */
#include "server/state/quotas.h"

#include <string.h>

#include "../store/store_test.h"
#include "../suite.h"
#include "server/state/limits.h"
#include "server_test.h"

enum { OUTER = 1, INNER = 2, OTHER = 4, ALL = 7 };

static const struct options options = {
    .quotas = {.count = 3, .items = {{1000, 2, "a/"}, {100, 4, "a/b/"}, {1000, 2, "c/"}}}};
static struct test_member m;
static void *meter;

static void commit(void)
{
    run_all(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
}

/* The key and its value have `bytes` in all. */
static void set(const char *key, size_t bytes)
{
    char value[2000] = "";

    memset(value, 'v', bytes - strlen(key));
    const struct command c = {.op = COMMAND_SET, .key = view_of_text(key), .value = view_of_text(value)};
    ck_assert_uint_ne(shared_propose(&m.s, m.now, envelopes_entry(&m.s.envelopes, &c), NULL), 0);
    commit();
}

static bool measures(void)
{
    return run_task(&m, &meter_ops, 0, meter);
}

static void open_leader(void)
{
    static const atomic_bool never;
    const struct command upgrade = {.op = COMMAND_FORMAT, .format = KV_STORE_FORMAT, .hash_key = {3, 4}};

    lead_with_entries(&m, 0);
    m.s.quotas.list = options.quotas;
    meter = task_job_new(&meter_ops, &(struct task_context){.kv = m.kv, .options = &options, .cancel = &never});
    ck_assert(!measures()); /* a store of the oldest format cannot be scanned */
    ck_assert_uint_ne(shared_propose(&m.s, m.now, command_entry(&upgrade), NULL), 0);
    commit();
    ck_assert(measures());
}

static void close_leader(void)
{
    task_job_free(&meter_ops, meter);
    member_destroy(&m);
}

static struct why condition(void)
{
    static struct conditions all;

    conditions_now(&m.s, &all);
    return all.messages[CONDITION_PREFIX_NEARLY_FULL];
}

START_TEST(only_a_changed_prefix_is_scanned)
{
    open_leader();
    set("b/1", 1500);
    ck_assert_uint_eq(quotas_due(&m.s), RAFT_NEVER);
    for (unsigned i = 0; i < 5; i++)
        set("c/1", 700); /* a replaced value adds nothing to the bound */
    ck_assert(!measures());
    m.now = quotas_due(&m.s);
    ck_assert(measures());
    ck_assert_uint_eq(quotas_status(&m.s, 2).bytes, 700);
    ck_assert_uint_eq(quotas_status(&m.s, 2).scans, 2);
    ck_assert_uint_eq(quotas_status(&m.s, 0).scans, 1);
    ck_assert_uint_eq(quotas_due(&m.s), RAFT_NEVER);
    close_leader();
}
END_TEST

START_TEST(only_a_measurement_makes_a_prefix_full)
{
    open_leader();
    set("a/b/1", 79);
    ck_assert(!measures());
    set("a/b/1", 80);
    ck_assert(measures());
    ck_assert_ptr_nonnull(strstr(condition().text, "a/b/ uses 80% of its quota; "));
    set("a/b/2", 20);
    ck_assert_uint_eq(quotas_reject(&m.s, ALL), 0);
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject(&m.s, ALL), INNER);
    ck_assert_uint_eq(quotas_reject(&m.s, OUTER | OTHER), 0);

    set("a/1", 1000); /* the inner prefix counts towards the outer one */
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject(&m.s, ALL), OUTER | INNER);
    ck_assert_ptr_nonnull(strstr(condition().text, "a/ uses 110% of its quota (the fullest of 2"));

    set("a/b/1", 5);
    set("a/1", 5);
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject(&m.s, ALL), 0);
    auto raised = condition();
    ck_assert_str_eq(raised.text, "");
    close_leader();
}
END_TEST

START_TEST(moves_end_while_they_have_made_a_full_prefix_grow)
{
    open_leader();
    set("a/b/1", 120);
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject_move(&m.s, ALL), 0);
    set("a/b/2", 20);
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject_move(&m.s, ALL), INNER);
    set("a/b/1", 100);
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject_move(&m.s, ALL), 0);

    set("a/b/1", 5); /* the ceiling ends with the full state */
    ck_assert(measures());
    set("a/b/1", 500);
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject_move(&m.s, ALL), 0);
    close_leader();
}
END_TEST

START_TEST(a_round_waits_for_the_commit_and_keeps_later_growth)
{
    open_leader();
    set("c/1", 900);
    m.s.store.published--;
    ck_assert_uint_eq(quotas_advance(&m.s, m.now), 0);
    ck_assert_uint_eq(m.s.store.wanted, m.s.store.applied);
    ck_assert_uint_eq(quotas_due(&m.s), RAFT_NEVER);
    m.s.store.published++;
    ck_assert_uint_eq(quotas_advance(&m.s, m.now), OTHER);
    set("c/2", 100); /* the scan misses it */
    quotas_end_round(&m.s, m.now, &(struct quota_round){.measured = OTHER, .bytes = {[2] = 900}});
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject(&m.s, ALL), OTHER);
    close_leader();
}
END_TEST

START_TEST(failed_scans_are_repeated_at_a_pace)
{
    const raft_time scan_ms = 100, pause_ms = QUOTA_PAUSE_MS + QUOTA_PAUSE_FACTOR * scan_ms;

    open_leader();
    m.s.quotas.routine_at = RAFT_NEVER;
    set("c/1", 1000);
    const raft_time began = m.now;
    for (unsigned i = 0; i < 20; i++) {
        m.now = MAX(m.now, quotas_due(&m.s));
        ck_assert_uint_eq(quotas_advance(&m.s, m.now), OTHER);
        quotas_end_round(&m.s, m.now, &(struct quota_round){.scan_ms = scan_ms});
    }
    ck_assert_uint_ge(quotas_due(&m.s), began + 20 * pause_ms - QUOTA_CREDIT_MS);
    ck_assert_uint_le(quotas_due(&m.s), m.now + pause_ms);
    ck_assert_uint_eq(quotas_reject(&m.s, ALL), 0);
    close_leader();
}
END_TEST

START_TEST(a_long_routine_scan_is_rare_and_delays_no_urgent_one)
{
    const raft_time scan_ms = 500;

    open_leader();
    set("a/1", 10);
    m.s.quotas.routine_at = m.now;
    ck_assert_uint_eq(quotas_advance(&m.s, m.now), OUTER);
    quotas_end_round(&m.s, m.now, &(struct quota_round){.measured = OUTER, .bytes = {10}, .scan_ms = scan_ms});
    const raft_time ended = m.now;
    set("a/1", 11);
    ck_assert_uint_eq(quotas_due(&m.s), ended + QUOTA_ROUTINE_FACTOR * scan_ms);
    set("c/1", 1000);
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject(&m.s, ALL), OTHER);
    close_leader();
}
END_TEST

START_TEST(a_measurement_ends_with_its_term)
{
    open_leader();
    set("c/1", 1000);
    ck_assert(measures());
    const struct raft_status old = status_of(&m);
    deliver_append(&m, 2, old.term + 1, (struct raft_pos){old.last, old.term}, old.last, NULL, 0);
    ck_assert(!quotas_status(&m.s, 2).is_measured);
    ck_assert_uint_eq(quotas_due(&m.s), RAFT_NEVER);

    make_leader(&m);
    commit();
    ck_assert_uint_eq(quotas_reject(&m.s, ALL), 0);
    ck_assert(measures());
    ck_assert_uint_eq(quotas_reject(&m.s, ALL), OTHER);
    close_leader();
}
END_TEST

TEST_MAIN("quotas", only_a_changed_prefix_is_scanned, only_a_measurement_makes_a_prefix_full,
          moves_end_while_they_have_made_a_full_prefix_grow, a_round_waits_for_the_commit_and_keeps_later_growth,
          failed_scans_are_repeated_at_a_pace, a_long_routine_scan_is_rare_and_delays_no_urgent_one,
          a_measurement_ends_with_its_term)
