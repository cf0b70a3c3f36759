/* test_pages.c -- the history in pages: what they cost, and that bookmarks change no response. */
#include <stdio.h>

#include "base/checksum.h"
#include "store/kv/history/kv_pages.h"
#include "store/kv/kv_bookmarks.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"
#include "store_test.h"

#define T(text)   view_of_text(text)
#define ROWS      10000u
#define PAGE_ROWS 50u
#define WORK_MAX  ((uint64_t)ROWS * 24 * KV_ROW_WORK) /* a walk for each page takes 100 a row */
#define START_MS  UINT64_C(1000000000)

static struct kv_store *s;
static raft_index last;
static uint64_t now_ms;
static struct budget budget;

static void apply_entry(struct entry *e)
{
    struct command_result result;

    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, NULL), 0);
    entry_unref(e);
}

static raft_index apply(struct command c)
{
    c.has_envelope = true;
    c.envelope = (struct envelope){.origin = {.time_ms = ++now_ms, .user = T(last % 2 == 0 ? "ann" : "bob")},
                                   .history_limit = UINT64_MAX};
    apply_entry(command_at(++last, 1, &c));
    return last;
}

static void setup(void)
{
    temp_make();
    random_seed(1);
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 256u << 20, 4, &s, NULL), 0);
    last = 1;
    now_ms = START_MS;
    budget = budget_unlimited();
    apply_entry(config_at(1, 1, 1));
    apply((struct command){.op = COMMAND_FORMAT, .format = KV_STORE_FORMAT, .hash_key = {1, 2}});
}

static void teardown(void)
{
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    temp_remove(temp_path(""));
}

static struct kv_read_txn *read_txn(void)
{
    struct kv_read_txn *t = NULL;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_read_txn_open(s, &t), 0);
    return t;
}

/* In one revision, which is also their value. */
static raft_index set_keys(unsigned first, unsigned count)
{
    const raft_index revision = last + 1;
    struct bytes parts = {.limit = BYTES_NO_LIMIT};

    for (unsigned i = first; i < first + count; i++) {
        char key[16];

        snprintf(key, sizeof key, "k%05u", i);
        command_part_append(&parts, &(struct record){.key = T(key), .value = view_of(&revision, sizeof revision)});
    }
    apply((struct command){.op = COMMAND_SET_MANY, .value = bytes_view(&parts)});
    bytes_clear(&parts);
    return revision;
}

static void compact_some(void)
{
    const raft_index compact_revision = kv_store_metadata(s).compact_revision;

    apply((struct command){.op = COMMAND_AUTO_COMPACT,
                           .compact_revision =
                               compact_revision + random_below((uint32_t)(last - compact_revision) / 2 + 1)});
}

struct page {
    unsigned count;
    uint64_t hash;               /* of the places */
    struct page_start following; /* revision 0: none */
};

static struct page read_page(const struct page_query *q, unsigned limit)
{
    struct kv_read_txn *t = read_txn();
    struct page page = {};
    struct history_change c;
    struct kv_page *p = NULL;
    bool are_values_right = true;
    enum err err = kv_page_open(t, &budget, q, &p);

    ck_assert_int_eq(err, 0);
    for (; (err = kv_page_next(p, &c)) == 0 && page.count < limit; page.count++) {
        are_values_right &= view_equal(c.record.value, view_of(&c.position.revision, sizeof c.position.revision));
        page.hash = checksum((uint64_t[]){c.position.revision, c.position.number}, 2 * sizeof(uint64_t), page.hash);
    }
    ck_assert(are_values_right && (err == 0 || err == ERR_NOT_FOUND));
    if (err == 0)
        page.following = kv_page_following(p);
    kv_page_close(p);
    kv_read_txn_close(t);
    return page;
}

static struct page_query query_of_all(void)
{
    return (struct page_query){
        .rows = {KEY_SPAN_ALL, .end = HISTORY_END, .newest_first = true, .with_values = true, .with_previous = true}};
}

static bool has_parity(void *parity, struct view key)
{
    return key.data[key.size - 1] % 2 == *(const uint8_t *)parity;
}

static void show_half(struct page_query *q, unsigned parity)
{
    static uint8_t parities[] = {0, 1};

    q->selects = has_parity;
    q->context = &parities[parity];
    q->selects_id = view_of(&parities[parity], 1);
}

/* ---- cost ---- */

enum { ONE_REVISION, FILTERED, HALF_HIDDEN, OVERWRITTEN, SMALL_AND_OVERWRITTEN, LISTS };

START_TEST(the_pages_of_a_list_cost_a_few_steps_for_each_row)
{
    const unsigned at_once = _i == SMALL_AND_OVERWRITTEN ? 5 : ROWS;
    struct page_query q = query_of_all();
    struct history_filter filter;
    unsigned count = 0;

    for (unsigned i = 0; i < ROWS; i += at_once)
        set_keys(i, at_once);
    q.rows.end.revision = last + 1;
    history_filter_init(&filter, &(struct history_choice){.user = T("ann"), .kinds = 1u << CHANGE_CREATED});
    if (_i == FILTERED)
        q.rows.filter = &filter;
    if (_i == HALF_HIDDEN)
        show_half(&q, 0);
    if (_i >= OVERWRITTEN)
        set_keys(0, ROWS);
    do {
        const struct page page = read_page(&q, PAGE_ROWS);

        count += page.count;
        q.start = page.following;
        if (count % (20 * PAGE_ROWS) == 0)
            set_keys(ROWS, 1);
    } while (q.start.revision != 0);
    history_filter_clear(&filter);
    ck_assert_uint_eq(count, _i == HALF_HIDDEN ? ROWS / 2 : ROWS);
    ck_assert_uint_lt(budget.work, WORK_MAX);
}
END_TEST

/* 0: it is before the history. */
static raft_index revision_at(uint64_t time_ms)
{
    struct kv_read_txn *t = read_txn();
    raft_index revision = 0;
    const enum err err = kv_history_revision_at(t, &budget, time_ms, &revision);

    kv_read_txn_close(t);
    ck_assert(err == 0 || err == ERR_NOT_FOUND);
    return revision;
}

START_TEST(the_times_of_a_search_are_walked_to_once_despite_writes_and_compactions)
{
    for (unsigned i = 0; i < ROWS; i++)
        set_keys(i, 1);
    for (unsigned page = 0; page < 20; page++) {
        apply((struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = 10 + page});
        set_keys(0, 1);
        ck_assert_uint_eq(revision_at(START_MS), 0);
        ck_assert_uint_eq(revision_at(START_MS + 100), 101);
    }
    ck_assert_uint_lt(budget.work, (uint64_t)ROWS * 3 * KV_ROW_WORK);
}
END_TEST

/* ---- the same responses ---- */

static void change_something(void)
{
    if (random_below(10) == 0)
        compact_some();
    else
        set_keys(random_below(50), 1 + random_below(80));
}

static struct page read_without_bookmarks(const struct page_query *q, unsigned limit)
{
    struct kv_bookmarks *kept = s->history_bookmarks;
    struct page page;

    s->history_bookmarks = kv_bookmarks_new();
    page = read_page(q, limit);
    kv_bookmarks_free(s->history_bookmarks);
    s->history_bookmarks = kept;
    return page;
}

/* Changes one part of the query, but not its start. */
static void vary(struct page_query *q, const struct history_filter *filter)
{
    const struct key_span spans[] = {
        KEY_SPAN_ALL, {T("k00040"), T("l")}, {T("k00040"), T("k00060")}, {.key = T("k00040")}};
    const unsigned part = random_below(6);

    if (part == 0)
        q->rows.keys = spans[random_below(4)];
    else if (part == 1)
        q->rows.filter = filter;
    else if (part == 2)
        show_half(q, random_below(2));
    else if (part == 3)
        q->rows.begin.revision = last - random_below(20);
    else if (part == 4)
        q->rows.end.revision = last - random_below(10);
    else
        q->rows = query_of_all().rows;
}

START_TEST(a_page_is_the_same_with_and_without_a_bookmark)
{
    const struct history_choice choices[] = {
        {.user = T("ann")}, {.user = T("bob")}, {.prefix = T("k0004")}, {.kinds = 1u << CHANGE_CREATED}};
    struct history_filter filters[4];
    struct page_query q = query_of_all();

    for (unsigned i = 0; i < 4; i++)
        history_filter_init(&filters[i], &choices[i]);
    while (last < 20)
        change_something();
    for (unsigned round = 0; round < 3000; round++) {
        const unsigned limit = 1 + random_below(20);
        const struct page right = read_without_bookmarks(&q, limit), page = read_page(&q, limit);

        ck_assert_uint_eq(page.hash, right.hash);
        ck_assert_mem_eq(&page.following, &right.following, sizeof page.following);
        q.start = page.following;
        if (q.start.revision == 0)
            q = query_of_all();
        if (random_below(3) == 0)
            vary(&q, &filters[random_below(4)]);
        if (random_below(15) == 0)
            change_something();
    }
    for (unsigned i = 0; i < 4; i++)
        history_filter_clear(&filters[i]);
}
END_TEST

START_TEST(a_time_has_the_same_revision_with_and_without_a_bookmark_although_clocks_jump)
{
    const uint64_t step_ms = 60000;

    for (unsigned round = 0; round < 200; round++) {
        now_ms = START_MS + (random_below(8) == 0 ? random_below(50) : round / 4) * step_ms;
        change_something();
        for (uint64_t time_ms = START_MS; time_ms < START_MS + 50 * step_ms; time_ms += step_ms) {
            struct kv_read_txn *t = read_txn();
            raft_index right = 0;

            (void)kv_history_search_time(t, NULL, time_ms, &(struct time_search){}, &right);
            kv_read_txn_close(t);
            ck_assert_uint_eq(revision_at(time_ms), right);
        }
    }
}
END_TEST

static void add(TCase *c)
{
    tcase_add_loop_test(c, the_pages_of_a_list_cost_a_few_steps_for_each_row, 0, LISTS);
    tcase_add_test(c, the_times_of_a_search_are_walked_to_once_despite_writes_and_compactions);
    tcase_add_test(c, a_page_is_the_same_with_and_without_a_bookmark);
    tcase_add_test(c, a_time_has_the_same_revision_with_and_without_a_bookmark_although_clocks_jump);
}

int main(void)
{
    return run_tests("pages", setup, teardown, add);
}
