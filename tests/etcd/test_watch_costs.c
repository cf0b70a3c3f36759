/* The work for many watches grows with their number, and not with a square. These tests count the
 * work, so the speed of the machine does not matter. */
#include <stdatomic.h>
#include <stdio.h>

#include "../suite.h"
#include "api_common/feed.h"
#include "base/check.h"
#include "etcd_test.h"

/* ---- many watches, and one long list of changes ---- */

#define KEYS          40000u /* more than two runs of the index */
#define KEYS_AN_ENTRY 15000u
#define ENTRIES       3u
#define WATCHES       400u
#define KEY_SIZE      sizeof "p/00000"
#define SCATTER       7919u /* a prime, so its multiples give each key once */

static struct changes *list;
static atomic_ullong keys_looked_at;

struct counted_watch {
    struct watch watch;
    unsigned begin, end; /* the numbers of its keys */
    char begin_key[KEY_SIZE], end_key[KEY_SIZE];
};

static struct view key_of(unsigned number, char key[KEY_SIZE])
{
    snprintf(key, KEY_SIZE, "p/%05u", number % 100000);
    return view_of_text(key);
}

/* The linker sends the feed's calls of key_span_has here (Makefile.inc). */
bool real_span_has(struct key_span span, struct view key) __asm__("__real_key_span_has");
bool counted_span_has(struct key_span span, struct view key) __asm__("__wrap_key_span_has");

bool counted_span_has(struct key_span span, struct view key)
{
    keys_looked_at++;
    return real_span_has(span, key);
}

static struct changes *give_list(void *, raft_index index, raft_index *last)
{
    *last = ENTRIES;
    return index < ENTRIES ? changes_ref(list) : NULL;
}

static void make_list(unsigned stride)
{
    list = changes_new(1);
    for (unsigned place = 0; place < KEYS; place++) {
        char key[KEY_SIZE];
        const struct record r = {.key = key_of(place * stride % KEYS, key), .revision = 1 + place / KEYS_AN_ENTRY};

        changes_add(list, &(struct key_change){.kind = KEY_DELETED, .record = r, .number = place % KEYS_AN_ENTRY},
                    NULL);
    }
    list->last = ENTRIES;
}

/* The first place of the list from `place` on that has a key of the watch; KEYS: none. */
static unsigned next_place(const struct counted_watch *w, unsigned stride, unsigned place)
{
    while (place < KEYS && (place * stride % KEYS < w->begin || place * stride % KEYS >= w->end))
        place++;
    return place;
}

/* The watch gets just its changes, in their order, and the end of each revision after them. */
static void check_changes(struct feed *feed, struct counted_watch *w, unsigned stride)
{
    unsigned place = next_place(w, stride, 0);
    enum feed_result step = FEED_SKIPPED;
    raft_index open = 0;

    feed_add(feed, &w->watch);
    while (step != FEED_IDLE) {
        struct key_change change;
        char key[KEY_SIZE];

        step = feed_next(feed, &w->watch, &change);
        CHECK(step != FEED_COMPACTED);
        if (step == FEED_CHANGE) {
            CHECK(place < KEYS);
            CHECK(view_equal(change.record.key, key_of(place * stride % KEYS, key)));
            CHECK(open == 0 || open == change.record.revision);
            open = change.record.revision;
            place = next_place(w, stride, place + 1);
        } else if (step == FEED_REVISION) {
            CHECK(w->watch.index == open);
            open = 0;
        }
    }
    ck_assert_uint_eq(place, KEYS);
    ck_assert_uint_eq(open, 0);
    feed_remove(feed, &w->watch);
}

/* Each watch has a range of 0 to 6 keys, or a prefix of 10. */
static void check_watches(unsigned stride)
{
    static struct feed feed;

    make_list(stride);
    feed_init(&feed, (struct feed_source){.changes = give_list});
    keys_looked_at = 0;
    for (unsigned i = 0; i < WATCHES; i++) {
        const bool is_of_prefix = i % 8 == 7;
        struct counted_watch w = {.begin = KEYS - (i + 1) * (KEYS / WATCHES)};
        const struct view first = key_of(w.begin, w.begin_key);

        w.end = w.begin + (is_of_prefix ? 10 : i % 8);
        (void)key_of(w.end, w.end_key);
        w.watch.keys = (struct watched_keys){view_of(first.data, is_of_prefix ? first.size - 1 : 0), KEY_SPAN_ALL};
        if (!is_of_prefix)
            w.watch.keys.span = (struct key_span){first, view_of_text(w.end_key)};
        check_changes(&feed, &w, stride);
    }
    ck_assert_uint_lt(keys_looked_at, WATCHES * KEYS / 20);
    changes_unref(list);
}

START_TEST(watches_pass_over_the_other_keys_of_a_deleted_range)
{
    check_watches(1);
}
END_TEST

START_TEST(watches_pass_over_other_keys_that_change_in_any_order)
{
    check_watches(SCATTER);
}
END_TEST

/* ---- the watches of one stream ---- */

#define STREAM_WATCHES 500

static atomic_uint wakes;

/* The linker sends the calls of feed_make_due from src/etcd here (Makefile.inc). */
void real_make_due(struct feed *f, struct watch *w) __asm__("__real_feed_make_due");
void counted_make_due(struct feed *f, struct watch *w) __asm__("__wrap_feed_make_due");

void counted_make_due(struct feed *f, struct watch *w)
{
    if (!w->is_due)
        wakes++;
    real_make_due(f, w);
}

/* Each response fills the output of the stream, so all other watches have to wait for it. */
START_TEST(room_in_a_stream_wakes_one_watch_and_not_all)
{
    bool has_event[STREAM_WATCHES] = {false};

    start_member();
    open_stream("/etcdserverpb.Watch/Watch");
    for (int i = 0; i < STREAM_WATCHES; i++)
        send_message("{'create_request':{'key':<k>}}");
    for (int i = 0; i < STREAM_WATCHES; i++)
        receive_message();
    put("k", letters(20000));
    for (int i = 0; i < STREAM_WATCHES; i++) {
        receive_message();
        ck_assert_ptr_nonnull(field_at("events.0"));
        ck_assert(!has_event[number_at("watch_id")]);
        has_event[number_at("watch_id")] = true;
    }
    /* Each tick wakes one more, so the bound is generous. Waking all would take 125 000. */
    ck_assert_uint_lt(wakes, 40 * STREAM_WATCHES);
    stop_member();
}
END_TEST

TEST_MAIN("etcd watch costs", watches_pass_over_the_other_keys_of_a_deleted_range,
          watches_pass_over_other_keys_that_change_in_any_order, room_in_a_stream_wakes_one_watch_and_not_all)
