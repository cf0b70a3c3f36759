/* Ranges in pages: their records and counts against a model, and the work that they take. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "store/kv/kv_range.h"
#include "store_test.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

#define T(text) view_of_text(text)
#define CLUSTER 7u
#define KEYS    6000u
#define PAGE    100u
/* Above the work for a small record. The next key alone takes an eighth of that, a row a fourth. */
#define RECORD_WORK 600u

/* The revision of each key; 0: it is absent. */
struct state {
    raft_index revision;
    raft_index keys[KEYS];
};

static struct kv_store *s;
static raft_index last;
static struct state now;
static size_t key_size;
static uint64_t work;          /* of all reads */
static bool commits_rarely;    /* readers use overlays where they can */
static unsigned overlay_pages; /* that were read with one */

/* Valid until the next call. */
static struct view key_of(unsigned number)
{
    static char key[COMMAND_KEY_MAX];

    memset(key, 'k', key_size);
    snprintf(key + key_size - 6, 7, "%06u", number % 1000000);
    return view_of(key, key_size);
}

static void apply_entry(struct entry *e)
{
    struct command_result result;

    CHECK(kv_store_apply(s, &e, 1, &result, NULL, NULL) == 0);
    entry_unref(e);
}

static void apply(struct command c)
{
    c.has_envelope = true;
    c.envelope = (struct envelope){.origin.time_ms = 1, .history_limit = UINT64_MAX};
    apply_entry(command_at(++last, 1, &c));
}

static void begin_store(const char *name)
{
    ck_assert_int_eq(kv_store_open(temp_path(name), 1u << 30, 4, &s, NULL), 0);
    apply_entry(config_at(1, 1, 1));
    apply_entry(command_at(2, 1, &(struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY}));
    last = 2;
    memset(&now, 0, sizeof now);
}

static void setup(void)
{
    temp_make();
    key_size = 8;
    work = 0;
    commits_rarely = false;
    overlay_pages = 0;
    begin_store("kv");
}

static void teardown(void)
{
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    temp_remove(temp_path(""));
}

static void set_to(unsigned number, struct view value)
{
    apply((struct command){.op = COMMAND_SET, .key = key_of(number), .value = value});
    now.keys[number] = last;
    now.revision = last;
}

/* Its value is its revision. */
static void set(unsigned number)
{
    const raft_index revision = last + 1;

    set_to(number, view_of(&revision, sizeof revision));
}

static void erase(unsigned number)
{
    if (now.keys[number] == 0)
        return;
    apply((struct command){.op = COMMAND_DELETE, .key = key_of(number)});
    now.keys[number] = 0;
    now.revision = last;
}

static void fill(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        set(i);
}

static void change_some(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (random_below(4) == 0)
            erase(random_below(KEYS));
        else
            set(random_below(KEYS));
    }
}

static struct kv_read_txn *read_txn(void)
{
    struct kv_read_txn *t = NULL;

    CHECK(kv_store_commit(s) == 0);
    CHECK(kv_read_txn_open(s, &t) == 0);
    return t;
}

/* The transaction that follows an overlay. Any writes and commits may come between the two. */
static struct kv_read_txn *later_read_txn(void)
{
    struct kv_read_txn *t = NULL;

    if (!commits_rarely || random_below(8) == 0)
        return read_txn();
    CHECK(kv_read_txn_open(s, &t) == 0);
    return t;
}

/* NULL: the read needs a commit. */
static struct kv_overlay *overlay_for(struct key_span keys, raft_index revision)
{
    struct kv_overlay *o = commits_rarely ? kv_overlay_new(s, &keys, 1) : NULL;

    if (o != NULL && kv_overlay_as_of(o).applied == last && kv_overlay_last_change(o) <= revision)
        return o;
    kv_overlay_free(o);
    return NULL;
}

static void dump(void)
{
    static const atomic_bool never;
    struct dump_id id;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_dump(s, CLUSTER, temp_path("fresh"), temp_path("dump"), &never, &id), 0);
}

static void load(void)
{
    static const atomic_bool never;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_load(s, CLUSTER, temp_path("dump"), &never), 0);
}

/* ---- a client that lists ---- */

struct list {
    const struct state *state;
    bool descends;
    bool seeks;                  /* past some keys, so it is not counted */
    bool is_disturbed;           /* by writes and by budgets that run out, within a page */
    unsigned begin, end;         /* the numbers of the keys that are to come */
    struct bytes key, range_end; /* of its next page */

    struct kv_read_txn *txn;
    struct kv_range *range;
    struct budget budget;
};

static void assign(struct bytes *to, struct view content)
{
    to->limit = BYTES_NO_LIMIT;
    bytes_reset(to);
    bytes_append(to, content.data, content.size);
}

static struct list list_of(const struct state *state, bool descends)
{
    struct list l = {.state = state, .descends = descends, .end = KEYS};

    assign(&l.key, T("k"));
    assign(&l.range_end, TXN_END_OF_KEYS);
    return l;
}

static void clear_list(struct list *l)
{
    bytes_clear(&l->key);
    bytes_clear(&l->range_end);
}

static uint64_t keys_left(const struct list *l)
{
    uint64_t count = 0;

    for (unsigned i = l->begin; i < l->end; i++)
        count += l->state->keys[i] != 0;
    return count;
}

/* The number of the next key in the model, which must have one. */
static unsigned take_number(struct list *l)
{
    for (;;) {
        const unsigned number = l->descends ? --l->end : l->begin++;

        CHECK(number < KEYS);
        if (l->state->keys[number] != 0)
            return number;
    }
}

static void move_on(struct list *l)
{
    kv_read_txn_close(l->txn);
    change_some(random_below(10));
    l->txn = later_read_txn();
    l->budget = budget_unlimited();
    l->budget.work_max = 20000 + random_below(200000);
    CHECK(kv_range_can_move(l->range, l->txn));
    kv_range_move(l->range, l->txn, &l->budget);
}

static void expect_next(struct list *l, enum err (*read)(struct kv_range *, struct record *), unsigned number)
{
    const raft_index revision = l->state->keys[number];
    struct record r;
    enum err err = read(l->range, &r);

    for (unsigned tries = 0; err == ERR_TIMEOUT && tries < 1000; tries++) {
        move_on(l);
        err = read(l->range, &r);
    }
    CHECK(err == 0);
    CHECK(view_equal(r.key, key_of(number)));
    CHECK(r.revision == revision);
    CHECK(r.value.size == sizeof revision);
    CHECK(read == kv_range_skim || view_equal(r.value, view_of(&revision, sizeof revision)));
}

static void look_ahead(struct list *l, uint64_t count)
{
    struct list ahead = *l;

    kv_range_mark(l->range);
    for (uint64_t i = 0; i < count; i++)
        expect_next(l, kv_range_skim, take_number(&ahead));
    kv_range_return(l->range);
}

/* Returns `count`. Another key must follow them. */
static uint64_t seek_past(struct list *l, uint64_t count)
{
    struct list ahead;

    for (uint64_t i = 0; i < count; i++)
        (void)take_number(l);
    ahead = *l;
    kv_range_seek(l->range, key_of(take_number(&ahead)));
    return count;
}

/* Returns whether keys are left. */
static bool read_page(struct list *l, uint64_t limit)
{
    const struct key_span keys = {bytes_view(&l->key), bytes_view(&l->range_end)};
    const struct kv_range_query query = {.keys = keys,
                                         .revision = l->state->revision,
                                         .overlay = overlay_for(keys, l->state->revision),
                                         .descends = l->descends,
                                         .is_counted = !l->seeks,
                                         .is_in_parts = true};
    uint64_t left = keys_left(l);

    if (query.overlay != NULL && l->is_disturbed)
        change_some(random_below(3));
    l->txn = query.overlay != NULL ? later_read_txn() : read_txn();
    overlay_pages += kv_read_txn_store_revision(l->txn) < query.revision;
    l->budget = budget_unlimited();
    CHECK(kv_range_open(l->txn, &l->budget, &query, &l->range) == 0);
    if (query.is_counted)
        ck_assert_uint_eq(kv_range_count(l->range), left);
    for (uint64_t i = 0; i < MIN(limit, left); i++) {
        unsigned number = 0;

        if (l->is_disturbed && random_below(500) == 0)
            move_on(l);
        if (l->is_disturbed && random_below(500) == 0)
            look_ahead(l, random_below((uint32_t)(left - i) + 1));
        if (l->seeks && random_below(100) == 0)
            left -= seek_past(l, random_below((uint32_t)MIN(left - i, 300)));
        number = take_number(l);
        expect_next(l, kv_range_next, number);
        assign(l->descends ? &l->range_end : &l->key, key_of(number));
        if (!l->descends)
            bytes_append_char(&l->key, '\0');
    }
    work += l->budget.work;
    kv_range_close(l->range);
    kv_read_txn_close(l->txn);
    kv_overlay_free(query.overlay);
    return left > limit;
}

/* ---- results ---- */

/* The keys are so long that the former ones need several walks. */
START_TEST(pages_agree_with_the_model)
{
    static struct state earlier, later;
    struct list lists[4];
    bool goes_on[4] = {true, true, true, true};

    random_seed(1 + (uint32_t)_i);
    key_size = _i == 0 ? 470 : 600;
    fill(KEYS);
    change_some(500);
    earlier = now;
    change_some(2 * KEYS);
    later = now;
    lists[0] = list_of(&earlier, _i == 1);
    lists[1] = list_of(&later, _i == 1);
    lists[2] = list_of(&earlier, _i != 1);
    lists[3] = list_of(&earlier, false);
    lists[3].seeks = true;
    for (unsigned round = 0; goes_on[0] || goes_on[1] || goes_on[2] || goes_on[3]; round++) {
        struct list *l = &lists[round % 4];

        l->is_disturbed = true;
        if (goes_on[round % 4])
            goes_on[round % 4] = read_page(l, 1 + random_below(1000));
        change_some(random_below(50));
        if (round == 10) { /* the old records move to other places */
            apply((struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = earlier.revision});
            dump();
            load();
        }
    }
    for (unsigned i = 0; i < 4; i++)
        clear_list(&lists[i]);
}
END_TEST

/* Changes adjacent keys, so that an overlay has runs of deletions and creations. */
static void change_run(void)
{
    const unsigned first = random_below(KEYS - 20);
    const bool erases = random_below(2) == 0;

    for (unsigned i = first; i < first + 20; i++) {
        if (erases)
            erase(i);
        else
            set(i);
    }
}

/* Half of the lists read each page at the current revision, and the others at that of their first
 * page. All of them share the bookmarks. */
START_TEST(unpublished_pages_agree_with_the_model)
{
    static struct state listed;

    random_seed(10 + (uint32_t)_i);
    fill(KEYS / 2);
    ck_assert_int_eq(kv_store_commit(s), 0);
    commits_rarely = true;
    for (unsigned round = 0; round < 40; round++) {
        const bool reads_present = random_below(2) == 0;
        struct list l = list_of(&listed, random_below(2) == 0);

        l.is_disturbed = true;
        l.seeks = !l.descends && random_below(4) == 0;
        change_run();
        listed = now;
        while (read_page(&l, 1 + random_below(600))) {
            change_some(random_below(reads_present ? 30 : 2));
            if (reads_present)
                listed = now;
        }
        clear_list(&l);
    }
    ck_assert_uint_gt(overlay_pages, 100);
}
END_TEST

/* ---- transactions that only read ---- */

#define STEPS 4u

/* The numbers begin..end of the keys of a READ. */
struct numbers {
    unsigned begin, end;
    uint64_t limit;
};

static struct numbers append_read(struct bytes *steps)
{
    const unsigned begin = random_below(100);
    const bool is_single = random_below(3) == 0;
    const struct numbers n = {begin, begin + (is_single ? 1 : random_below(40)), random_below(20)};
    struct bytes key = {.limit = BYTES_NO_LIMIT};

    assign(&key, key_of(n.begin));
    txn_append(steps, &(struct txn_step){.kind = TXN_READ,
                                         .key = bytes_view(&key),
                                         .end = is_single ? T("") : key_of(n.end),
                                         .limit = n.limit,
                                         .with_values = true});
    bytes_clear(&key);
    return n;
}

static void expect_read(struct view *output, struct numbers n)
{
    struct txn_item item;
    uint64_t count = 0;

    for (unsigned i = n.begin; i < n.end; i++) {
        if (now.keys[i] == 0 || count++ >= n.limit)
            continue;
        ck_assert(txn_output_take(output, &item));
        ck_assert(view_equal(item.record.key, key_of(i)));
        ck_assert(view_equal(item.record.value, view_of(&now.keys[i], sizeof now.keys[i])));
    }
    ck_assert(txn_output_take(output, &item));
    ck_assert_int_eq(item.kind, TXN_ITEM_RANGE_END);
    ck_assert_uint_eq(item.count, count);
    ck_assert_uint_eq(item.store_revision, now.revision);
}

static void expect_reads(void)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT}, output = {.limit = BYTES_NO_LIMIT};
    struct key_span spans[STEPS];
    struct numbers numbers[STEPS];
    struct command_result result;
    struct txn_step step;
    struct view rest;

    for (unsigned i = 0; i < STEPS; i++)
        numbers[i] = append_read(&steps);
    rest = bytes_view(&steps);
    for (unsigned i = 0; txn_take(&rest, &step); i++)
        spans[i] = (struct key_span){step.key, step.end};

    struct kv_overlay *overlay = kv_overlay_new(s, spans, STEPS);
    struct kv_read_txn *t = later_read_txn();
    ck_assert_int_eq(kv_overlay_run(overlay, t, bytes_view(&steps), NULL, &output, &result), 0);
    kv_read_txn_close(t);
    kv_overlay_free(overlay);

    rest = bytes_view(&output);
    for (unsigned i = 0; i < STEPS; i++)
        expect_read(&rest, numbers[i]);
    bytes_clear(&steps);
    bytes_clear(&output);
}

/* The ranges of the steps overlap, and some are empty. */
START_TEST(unpublished_reads_of_a_transaction_agree_with_the_model)
{
    random_seed(20);
    fill(70);
    ck_assert_int_eq(kv_store_commit(s), 0);
    commits_rarely = true;
    for (unsigned round = 0; round < 1000; round++) {
        for (unsigned i = random_below(10); i > 0; i--) {
            if (random_below(2) == 0)
                erase(random_below(140));
            else
                set(random_below(140));
        }
        expect_reads();
    }
}
END_TEST

START_TEST(an_overlay_is_refused_only_for_many_changes_of_its_own_keys)
{
    const struct key_span all = {T("k"), T("l")}, few = {T("kk00000"), T("kk00001")};
    struct kv_overlay *overlay = NULL;

    fill(KEYS);
    ck_assert_ptr_null(kv_overlay_new(s, &all, 1));
    overlay = kv_overlay_new(s, &few, 1);
    ck_assert_uint_eq(kv_overlay_last_change(overlay), now.keys[9]);
    kv_overlay_free(overlay);
}
END_TEST

static void apply_step(struct txn_step step)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    txn_append(&steps, &step);
    apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});
    bytes_clear(&steps);
}

/* Grants a lease, and attaches the key to it. */
static void set_with_lease(unsigned number, uint64_t lease, uint64_t ttl_ms)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    const struct view name = record_lease_key(lease, buffer);

    apply_step((struct txn_step){.kind = TXN_PUT, .key = name, .is_lease = true, .ttl_ms = ttl_ms});
    apply_step((struct txn_step){.kind = TXN_PUT, .key = key_of(number), .lease = lease});
}

static struct record record_in(struct kv_read_txn *t, unsigned number)
{
    struct record r;

    ck_assert_int_eq(kv_read_txn_get(t, key_of(number), &r), 0);
    return r;
}

/* A transaction that is newer than the overlay can show the key with another lease. The TTL in the
 * overlay is not that of this lease (kv_overlay_lease_ttl). */
START_TEST(an_overlay_has_the_lease_of_only_its_own_revision_of_a_key)
{
    const struct key_span all = {T("k"), T("l")};
    struct kv_read_txn *same = NULL, *newer = NULL;
    struct kv_overlay *overlay = NULL;
    struct record r;

    set_with_lease(1, 11, 5000);
    overlay = kv_overlay_new(s, &all, 1);
    same = read_txn();
    r = record_in(same, 1);
    ck_assert_uint_eq(kv_overlay_lease_ttl(overlay, &r), 5000);
    kv_read_txn_close(same);

    set_with_lease(1, 12, 9000);
    newer = read_txn();
    r = record_in(newer, 1);
    ck_assert_uint_eq(r.lease, 12);
    ck_assert_uint_eq(kv_overlay_lease_ttl(overlay, &r), 0);
    kv_read_txn_close(newer);
    kv_overlay_free(overlay);
}
END_TEST

/* ---- counts ---- */

static void expect_first_page(const struct state *state)
{
    struct list l = list_of(state, false);

    (void)read_page(&l, 1);
    clear_list(&l);
}

START_TEST(a_count_serves_earlier_and_later_revisions)
{
    static struct state states[4];

    random_seed(3);
    fill(KEYS);
    for (unsigned i = 0; i < 4; i++) {
        change_some(20);
        states[i] = now;
    }
    expect_first_page(&states[2]);
    work = 0;
    for (unsigned i = 0; i < 20; i++)
        expect_first_page(&states[random_below(4)]);
    ck_assert_uint_lt(work, 20 * 50 * RECORD_WORK);
}
END_TEST

START_TEST(a_bookmark_without_a_count_gives_none)
{
    static struct state listed;
    struct list l = list_of(&listed, false);

    fill(1000);
    listed = now;
    erase(500);
    for (unsigned page = 0; page < 4; page++) {
        l.seeks = page % 2 == 0;
        ck_assert(read_page(&l, 1));
    }
    clear_list(&l);
}
END_TEST

START_TEST(no_count_outlasts_its_history)
{
    fill(1000);
    expect_first_page(&now);
    erase(500);
    set(1);
    apply((struct command){.op = COMMAND_AUTO_COMPACT, .compact_revision = last});
    expect_first_page(&now);
}
END_TEST

START_TEST(no_count_outlasts_a_restore)
{
    fill(1000);
    expect_first_page(&now);
    apply((struct command){.op = COMMAND_RESTORE_BEGIN});
    apply((struct command){.op = COMMAND_RESTORE_END, .restore_begin = last});
    memset(&now, 0, sizeof now);
    now.revision = last;
    expect_first_page(&now);
}
END_TEST

/* As for a member whose store has diverged. */
START_TEST(no_count_outlasts_a_snapshot_with_the_same_revisions)
{
    static struct state right;

    fill(1000);
    right = now;
    dump();
    kv_store_close(s);
    begin_store("diverged");
    fill(999);
    set(0);
    ck_assert_uint_eq(now.revision, right.revision);
    expect_first_page(&now);
    load();
    expect_first_page(&right);
}
END_TEST

/* Changes the first byte of the key wherever the closed store has it. */
static void corrupt_data(struct view key, uint8_t byte)
{
    const int fd = open(temp_path("kv/data.mdb"), O_RDWR | O_CLOEXEC);
    struct stat status;
    uint8_t *file = NULL, *at = NULL;

    ck_assert_int_eq(fstat(fd, &status), 0);
    file = mmap(NULL, (size_t)status.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    ck_assert(file != MAP_FAILED);
    while ((at = memmem(file, (size_t)status.st_size, key.data, key.size)) != NULL)
        *at = byte;
    munmap(file, (size_t)status.st_size);
    close(fd);
}

START_TEST(a_corrupt_key_does_not_end_a_count)
{
    const struct kv_range_query query = {.keys = {T("k"), T("l")}, .revision = 2 + 1000, .is_counted = true};
    struct kv_range *range = NULL;
    struct kv_read_txn *t = NULL;

    fill(1000);
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    corrupt_data(key_of(301), 'o');
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 30, 4, &s, NULL), 0);
    t = read_txn();
    ck_assert_int_eq(kv_range_open(t, NULL, &query, &range), ERR_CORRUPT);
    kv_read_txn_close(t);
}
END_TEST

/* A search for the key after a corrupt one would leave out others, or go back and never end. */
START_TEST(nor_does_it_mislead_the_count_of_an_entry)
{
    const struct txn_step read = {.kind = TXN_READ, .key = T("k"), .end = TXN_END_OF_KEYS, .limit = 0};
    struct bytes steps = {.limit = BYTES_NO_LIMIT};
    struct changes *changes = NULL;
    struct command_result result;
    struct entry *e = NULL;
    struct txn_item end;
    struct view output;

    fill(1000);
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    corrupt_data(key_of(301), 'o');
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 30, 4, &s, NULL), 0);
    txn_append(&steps, &read);
    e = command_at(++last, 1, &(struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});
    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, &changes), 0);
    output = view_of(changes->outputs.data + result.output_at, result.output_size);
    ck_assert(txn_output_take(&output, &end));
    ck_assert_uint_eq(end.count, 1000);
    changes_unref(changes);
    entry_unref(e);
    bytes_clear(&steps);
}
END_TEST

static bool names_corrupt_key(struct view end)
{
    const struct kv_range_query query = {.keys = {T("k"), end}, .revision = last};
    struct kv_read_txn *t = read_txn();
    struct kv_range *range = NULL;
    struct record r = {};
    enum err err = kv_range_open(t, NULL, &query, &range);

    while (err == 0)
        err = kv_range_next(range, &r);
    ck_assert_int_eq(err, ERR_CORRUPT);
    kv_range_close(range);
    kv_read_txn_close(t);
    return r.key.size > 0;
}

START_TEST(an_error_names_no_key_beyond_the_range)
{
    fill(1000);
    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    corrupt_data(key_of(301), 'o');
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 30, 4, &s, NULL), 0);
    ck_assert(names_corrupt_key(T("p")));
    ck_assert(!names_corrupt_key(T("l")));
}
END_TEST

/* ---- work ---- */

START_TEST(a_read_counts_without_the_values)
{
    static const uint8_t value[100000];
    struct bytes steps = {.limit = BYTES_NO_LIMIT}, output = {.limit = BYTES_NO_LIMIT};
    struct txn_step read = {.kind = TXN_READ, .key = T("k"), .end = T("l"), .limit = 1};
    struct budget budget = budget_unlimited();
    struct command_result result;
    struct kv_read_txn *t = NULL;
    struct txn_item item;
    struct view rest;

    for (unsigned i = 0; i < 50; i++)
        set_to(i, view_of(value, sizeof value));
    read.store_revision = _i == 0 ? 0 : last;
    erase(7);
    txn_append(&steps, &read);
    t = read_txn();
    ck_assert_int_eq(kv_read_txn_run(t, bytes_view(&steps), &budget, &output, &result), 0);
    kv_read_txn_close(t);
    rest = bytes_view(&output);
    ck_assert(txn_output_take(&rest, &item) && txn_output_take(&rest, &item));
    ck_assert_uint_eq(item.count, _i == 0 ? 49 : 50);
    ck_assert_uint_lt(budget.work, 3 * sizeof value);
    bytes_clear(&steps);
    bytes_clear(&output);
}
END_TEST

/* Each key is counted once and read once, and each later row is walked twice. */
START_TEST(a_list_at_one_revision_takes_linear_work_beside_writes)
{
    static struct state listed;
    struct list l = list_of(&listed, _i == 1);

    random_seed(4);
    fill(KEYS);
    listed = now;
    change_some(KEYS / 2);
    while (read_page(&l, PAGE))
        change_some(20);
    ck_assert_uint_lt(work, 2 * KEYS * RECORD_WORK);
    clear_list(&l);
}
END_TEST

START_TEST(so_does_a_list_whose_pages_read_the_present)
{
    struct list l = list_of(&now, false);

    random_seed(5);
    commits_rarely = _i == 1;
    fill(KEYS);
    while (read_page(&l, PAGE))
        change_some(20);
    ck_assert_uint_lt(work, 2 * KEYS * RECORD_WORK);
    clear_list(&l);
}
END_TEST

/* Only the first read counts the keys. */
START_TEST(the_last_key_of_a_range_is_a_search)
{
    commits_rarely = _i == 1;
    fill(KEYS - 5);
    for (unsigned i = 0; i < 5; i++) {
        struct list l = list_of(&now, true);

        set(KEYS - 5 + i);
        work = 0;
        ck_assert(read_page(&l, 1));
        ck_assert_uint_lt(work, i == 0 ? KEYS * RECORD_WORK / 8 : 3 * RECORD_WORK);
        clear_list(&l);
    }
}
END_TEST

static void add(TCase *c)
{
    tcase_add_loop_test(c, pages_agree_with_the_model, 0, 2);
    tcase_add_loop_test(c, unpublished_pages_agree_with_the_model, 0, 3);
    tcase_add_test(c, unpublished_reads_of_a_transaction_agree_with_the_model);
    tcase_add_test(c, an_overlay_is_refused_only_for_many_changes_of_its_own_keys);
    tcase_add_test(c, an_overlay_has_the_lease_of_only_its_own_revision_of_a_key);
    tcase_add_test(c, a_count_serves_earlier_and_later_revisions);
    tcase_add_test(c, a_bookmark_without_a_count_gives_none);
    tcase_add_test(c, no_count_outlasts_its_history);
    tcase_add_test(c, no_count_outlasts_a_restore);
    tcase_add_test(c, no_count_outlasts_a_snapshot_with_the_same_revisions);
    tcase_add_test(c, a_corrupt_key_does_not_end_a_count);
    tcase_add_test(c, nor_does_it_mislead_the_count_of_an_entry);
    tcase_add_test(c, an_error_names_no_key_beyond_the_range);
    tcase_add_loop_test(c, a_read_counts_without_the_values, 0, 2);
    tcase_add_loop_test(c, a_list_at_one_revision_takes_linear_work_beside_writes, 0, 2);
    tcase_add_loop_test(c, so_does_a_list_whose_pages_read_the_present, 0, 2);
    tcase_add_loop_test(c, the_last_key_of_a_range_is_a_search, 0, 2);
}

int main(void)
{
    return run_tests("range", setup, teardown, add);
}
