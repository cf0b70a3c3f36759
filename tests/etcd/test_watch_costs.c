/* The work for many watches grows with their number, and not with a square. These tests count the
 * work, so the speed of the machine does not matter. */
#include <stdatomic.h>
#include <stdio.h>

#include "../suite.h"
#include "api_common/feed.h"
#include "base/check.h"
#include "etcd_test.h"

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

TEST_MAIN("etcd watch costs", room_in_a_stream_wakes_one_watch_and_not_all)
