/* The feed of watches on a real store, in one thread: what watches that are behind cost, and what
 * the compact revision does to them. The simulator checks the changes that they get. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../store/store_test.h"
#include "api_common/feed.h"
#include "base/check.h"
#include "store/kv/history/kv_catch_up.h"

#define ENTRIES_MAX 1000u
#define STEPS_MAX   10000000u
#define KEY_SIZE    32

/* The member. Its memory has the lists and entries after `forgotten`. */
static const char *directory;
static struct kv_store *store;
static struct entry *entries[ENTRIES_MAX];
static struct changes *lists[ENTRIES_MAX];
static raft_index last, forgotten;
static struct feed feed;
static unsigned batches, entry_reads;
static bool log_is_on_disk; /* each read of an entry makes a copy */

struct client {
    struct watch watch;
    char prefix[KEY_SIZE];
    unsigned changes;
    enum feed_result step; /* the last */
    bool is_stalled;       /* it takes one change in a turn, and puts that back */
};

static struct changes *give_list(void *, raft_index index, raft_index *applied)
{
    *applied = last;
    return index >= forgotten && index < last ? changes_ref(lists[index + 1]) : NULL;
}

static struct entry *give_entry(void *, raft_index index)
{
    struct entry *copy = NULL;
    struct view bytes;

    entry_reads++;
    if (index <= forgotten)
        return NULL;
    if (!log_is_on_disk)
        return entry_ref(entries[index]);
    bytes = view_of(entries[index]->bytes, entries[index]->size);
    CHECK(entry_decode(&bytes, &copy) == 0);
    return copy;
}

static struct feed_reach give_reach(void *)
{
    const struct metadata metadata = kv_store_metadata(store);

    return (struct feed_reach){.first = metadata.first, .last = last, .metadata = metadata};
}

static raft_index apply(struct command c)
{
    struct command_result result;

    c.has_envelope = c.op != COMMAND_FORMAT;
    c.envelope.history_limit = UINT64_MAX;
    CHECK(++last < ENTRIES_MAX);
    entries[last] = command_at(last, 1, &c);
    CHECK(kv_store_apply(store, &entries[last], 1, &result, NULL, &lists[last]) == 0);
    return last;
}

static void setup(void)
{
    directory = temp_make();
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 30, 4, &store, NULL), 0);
    last = 0;
    forgotten = 0;
    batches = 0;
    entry_reads = 0;
    log_is_on_disk = false;
    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
    feed_init(&feed, (struct feed_source){NULL, give_list, give_entry, give_reach});
}

static void teardown(void)
{
    while (feed.count > 0)
        feed_remove(&feed, LIST_FIRST(&feed.watches));
    ck_assert_uint_eq(feed.held_bytes, 0);
    for (raft_index i = 1; i <= last; i++) {
        changes_unref(lists[i]);
        entry_unref(entries[i]);
    }
    ck_assert_int_eq(kv_store_commit(store), 0);
    kv_store_close(store);
    temp_remove(directory);
}

/* One revision that sets so many keys of the prefix. */
static raft_index set_keys(const char *prefix, unsigned count, size_t value_size)
{
    struct bytes part = {.limit = COMMAND_PART_MAX};
    uint8_t *value = xcalloc(1, value_size + 1);
    raft_index revision = 0;

    for (unsigned i = 0; i < count; i++) {
        char key[2 * KEY_SIZE];

        snprintf(key, sizeof key, "%s%u", prefix, i);
        command_part_append(&part, &(struct record){.key = view_of_text(key), .value = view_of(value, value_size)});
    }
    revision = apply((struct command){.op = COMMAND_SET_MANY, .value = bytes_view(&part)});
    bytes_clear(&part);
    free(value);
    return revision;
}

static void raise_compact_revision(raft_index compact_revision)
{
    apply((struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = compact_revision});
}

/* Watches the prefix "NUMBER/". */
static void begin(struct client *c, unsigned number, raft_index after)
{
    *c = (struct client){.watch = {.owner = c, .index = after, .wants_previous = true}};
    snprintf(c->prefix, sizeof c->prefix, "%u/", number);
    c->watch.keys = (struct watched_keys){view_of_text(c->prefix), KEY_SPAN_ALL};
    feed_add(&feed, &c->watch);
}

static void serve(struct client *c)
{
    for (unsigned steps = 0; steps < STEPS_MAX; steps++) {
        struct key_change change;

        c->step = feed_next(&feed, &c->watch, &change);
        if (c->step == FEED_IDLE || c->step == FEED_WAITING || c->step == FEED_COMPACTED)
            return;
        if (c->step != FEED_CHANGE)
            continue;
        CHECK(!change.lacks_previous);
        if (c->is_stalled) {
            feed_put_back(&feed, &c->watch);
            return;
        }
        c->changes++;
    }
    ck_abort_msg("the watch never ends its turn");
}

static void serve_due(void)
{
    bool has_more = true;

    while (has_more)
        has_more = feed_advance(&feed);
    for (struct watch *w = feed_take_due(&feed); w != NULL; w = feed_take_due(&feed))
        serve(w->owner);
}

static void fill(struct catch_up_batch *e)
{
    struct budget budget = budget_unlimited();
    struct kv_read_txn *t = NULL;

    CHECK(kv_store_commit(store) == 0);
    CHECK(kv_read_txn_open(store, &t) == 0);
    CHECK(kv_catch_up_read(t, &budget, e) == 0);
    kv_read_txn_close(t);
    batches++;
}

static void run_one_batch(void)
{
    fill(feed_order_batch(&feed));
    feed_take_batch(&feed);
    serve_due();
    CHECK(feed.held_bytes <= feed.limits.held_bytes);
}

/* Until no watch can go on. */
static void run(void)
{
    serve_due();
    while (feed_wants_batch(&feed)) {
        CHECK(batches < 10000);
        run_one_batch();
    }
}

/* ---- costs ---- */

/* They come with the latest first, which is the worst order for a queue. */
START_TEST(quiet_watches_that_resume_share_two_walks)
{
    enum { WATCHES = 10000, REVISIONS = 200, KEYS = 100, ROWS_A_BATCH = 500 };
    static struct client clients[WATCHES];

    for (unsigned i = 0; i < REVISIONS; i++)
        set_keys("busy/", KEYS, 0);
    forgotten = set_keys("7/", 1, 0);
    feed.limits.batch_rows = ROWS_A_BATCH;
    for (unsigned i = 0; i < WATCHES; i++)
        begin(&clients[i], i, REVISIONS - i * REVISIONS / WATCHES);
    run();
    for (unsigned i = 0; i < WATCHES; i++)
        CHECK(clients[i].step == FEED_IDLE && clients[i].changes == (i == 7 ? 1 : 0));
    ck_assert_uint_le(batches, 2 * (REVISIONS * KEYS / ROWS_A_BATCH + 1));
}
END_TEST

/* Else each would go through all lists by itself, in the event loop. */
START_TEST(a_new_watch_that_is_far_behind_reads_the_store_although_memory_has_its_changes)
{
    static struct client near, far;

    for (unsigned i = 0; i <= feed.limits.entries_behind; i++)
        set_keys("busy/", 1, 0);
    begin(&near, 0, last - feed.limits.entries_behind);
    begin(&far, 0, last - feed.limits.entries_behind - 1);
    serve_due();
    ck_assert_int_eq(near.step, FEED_IDLE);
    ck_assert_int_eq(far.step, FEED_WAITING);
}
END_TEST

START_TEST(a_watch_near_the_present_does_not_wait_for_one_that_is_far_behind)
{
    static struct client near, far;

    for (unsigned i = 0; i < 100; i++)
        set_keys("busy/", 10, 0);
    forgotten = set_keys("1/", 1, 0);
    feed.limits.batch_rows = 10;
    begin(&far, 0, 1);
    begin(&near, 1, last - 1);
    serve_due();
    run_one_batch();
    run_one_batch();
    ck_assert_uint_eq(near.changes, 1);
    ck_assert_int_eq(far.step, FEED_WAITING);
}
END_TEST

/* Its socket is full after each change. With _i == 1 the history loses the revision meanwhile. */
START_TEST(a_slow_watch_does_not_read_a_large_entry_after_each_pause)
{
    enum { KEYS = 200 };
    static struct client c;
    struct key_change change;

    log_is_on_disk = true;
    feed.limits.batch_bytes = 50000;
    begin(&c, 0, last);
    set_keys("0/", KEYS, 4000);
    (void)feed_advance(&feed);
    while (c.step != FEED_REVISION) {
        c.step = feed_next(&feed, &c.watch, &change);
        CHECK(c.step != FEED_COMPACTED && c.step != FEED_IDLE);
        if (c.step == FEED_CHANGE)
            ck_assert_uint_eq(change.number, c.changes++);
        if (c.step == FEED_WAITING) {
            if (_i == 1 && batches == 1)
                raise_compact_revision(last + 1);
            fill(feed_order_batch(&feed));
            feed_take_batch(&feed);
        }
        (void)feed_take_due(&feed);
        CHECK(feed_take_due(&feed) == NULL);
    }
    ck_assert_uint_eq(c.changes, KEYS);
    if (_i == 0)
        ck_assert_uint_eq(entry_reads, 1);
}
END_TEST

/* Ranges without a common prefix are all compared with each key. */
START_TEST(many_ranges_end_a_batch_early_and_lose_nothing)
{
    enum { WATCHES = 100 };
    static struct client clients[WATCHES];

    set_keys("busy/", 100, 0);
    forgotten = set_keys("x/", 3, 0);
    feed.limits.batch_rows = 200;
    for (unsigned i = 0; i < WATCHES; i++) {
        clients[i] = (struct client){.watch = {.owner = &clients[i], .index = 1}};
        clients[i].watch.keys.span = (struct key_span){view_of_text("c"), view_of_text("z")};
        feed_add(&feed, &clients[i].watch);
    }
    run();
    ck_assert_uint_gt(batches, 1);
    for (unsigned i = 0; i < WATCHES; i++)
        ck_assert_uint_eq(clients[i].changes, 3);
}
END_TEST

/* run_one_batch checks the limit. With _i == 1 the values are in the log. */
START_TEST(stalled_watches_hold_little_together_and_lose_nothing)
{
    enum { WATCHES = 40, VALUE_SIZE = 50000 };
    static struct client clients[WATCHES];

    for (unsigned i = 0; i < WATCHES; i++) {
        char prefix[KEY_SIZE];

        snprintf(prefix, sizeof prefix, "%u/", i);
        set_keys(prefix, 2, VALUE_SIZE);
    }
    forgotten = _i == 0 ? last : 0;
    feed.limits.batch_bytes = VALUE_SIZE;
    feed.limits.held_bytes = UINT64_C(5) * VALUE_SIZE;
    for (unsigned i = 0; i < WATCHES; i++) {
        begin(&clients[i], i, 1);
        clients[i].is_stalled = true;
    }
    run();
    ck_assert_uint_gt(feed.held_bytes, 0);
    ck_assert_uint_le(feed.held_bytes, feed.limits.held_bytes);

    forgotten = last;
    for (unsigned i = 0; i < WATCHES; i++) {
        ck_assert_int_eq(clients[i].step, FEED_CHANGE);
        clients[i].is_stalled = false;
        feed_make_due(&feed, &clients[i].watch);
    }
    run();
    for (unsigned i = 0; i < WATCHES; i++)
        ck_assert_uint_eq(clients[i].changes, 2);
}
END_TEST

START_TEST(no_batch_is_ordered_in_the_place_of_one_that_is_not_yet_used)
{
    static struct client first, second;

    set_keys("0/", 1, 1000);
    forgotten = set_keys("1/", 1, 1000);
    feed.limits.batch_bytes = 1000;
    feed.limits.held_bytes = 2000;
    begin(&first, 0, 1);
    begin(&second, 1, 2);
    serve_due();
    fill(feed_order_batch(&feed));
    feed_take_batch(&feed);
    ck_assert(feed_wants_batch(&feed));
    ck_assert_ptr_null(feed_order_batch(&feed));
    run();
    ck_assert_uint_eq(first.changes + second.changes, 2);
}
END_TEST

/* ---- the compact revision ---- */

START_TEST(a_watch_that_is_up_to_date_loses_nothing_to_the_compact_revision)
{
    static struct client c;

    begin(&c, 0, last);
    run();
    set_keys("0/", 2, 10);
    raise_compact_revision(set_keys("0/", 2, 10) + 1);
    run();
    ck_assert_uint_eq(c.changes, 4);
    ck_assert_int_eq(c.step, FEED_IDLE);
    ck_assert_uint_eq(feed.store_revision, kv_store_metadata(store).store_revision); /* empty */
    ck_assert(!feed_admits(&feed, 1));
}
END_TEST

START_TEST(a_watch_that_is_behind_ends_only_when_the_compact_revision_passes_it)
{
    static struct client passed, at_compact_revision;
    struct catch_up_batch *e = NULL;
    const raft_index old = set_keys("0/", 1, 0), compact_revision = set_keys("0/", 1, 0);

    begin(&passed, 0, old - 1);
    begin(&at_compact_revision, 0, compact_revision - 1);
    forgotten = last;
    serve_due();
    e = feed_order_batch(&feed);
    raise_compact_revision(compact_revision);
    fill(e);
    feed_take_batch(&feed);
    run();
    ck_assert_int_eq(passed.step, FEED_COMPACTED);
    ck_assert_uint_eq(passed.changes, 0);
    ck_assert_int_eq(at_compact_revision.step, FEED_IDLE);
    ck_assert_uint_eq(at_compact_revision.changes, 1);
}
END_TEST

/* ---- faults ---- */

START_TEST(a_watch_may_end_while_its_batch_is_read)
{
    struct client *leaving = xmalloc(sizeof *leaving);
    static struct client staying;
    struct catch_up_batch *e = NULL;

    forgotten = set_keys("0/", 1, 0);
    begin(leaving, 0, 1);
    begin(&staying, 0, 1);
    serve_due();
    e = feed_order_batch(&feed);
    feed_remove(&feed, &leaving->watch);
    free(leaving);
    fill(e);
    feed_take_batch(&feed);
    run();
    ck_assert_uint_eq(staying.changes, 1);
}
END_TEST

START_TEST(a_failed_read_is_tried_again)
{
    static struct client c;

    forgotten = set_keys("0/", 1, 0);
    begin(&c, 0, 1);
    serve_due();
    ck_assert_ptr_nonnull(feed_order_batch(&feed));
    feed_take_batch(&feed);
    serve_due();
    ck_assert_int_eq(c.step, FEED_WAITING);
    ck_assert_ptr_nonnull(feed_order_batch(&feed));
    feed_take_batch(&feed);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, quiet_watches_that_resume_share_two_walks);
    tcase_add_test(t, a_new_watch_that_is_far_behind_reads_the_store_although_memory_has_its_changes);
    tcase_add_test(t, a_watch_near_the_present_does_not_wait_for_one_that_is_far_behind);
    tcase_add_loop_test(t, a_slow_watch_does_not_read_a_large_entry_after_each_pause, 0, 2);
    tcase_add_test(t, many_ranges_end_a_batch_early_and_lose_nothing);
    tcase_add_loop_test(t, stalled_watches_hold_little_together_and_lose_nothing, 0, 2);
    tcase_add_test(t, no_batch_is_ordered_in_the_place_of_one_that_is_not_yet_used);
    tcase_add_test(t, a_watch_that_is_up_to_date_loses_nothing_to_the_compact_revision);
    tcase_add_test(t, a_watch_that_is_behind_ends_only_when_the_compact_revision_passes_it);
    tcase_add_test(t, a_watch_may_end_while_its_batch_is_read);
    tcase_add_test(t, a_failed_read_is_tried_again);
}

int main(void)
{
    return run_tests("feed", setup, teardown, add);
}
