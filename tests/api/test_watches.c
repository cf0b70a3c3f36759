/* When a member counts as cut off for its watches (api_common/watches.h), on virtual time. */
#include "../suite.h"
#include "api_common/watches.h"
#include "fake_service.h"

#define LEADERLESS_MS 5000

static struct http http = {.limits.leaderless_ms = LEADERLESS_MS};
static struct loop loop = {.http = &http};
static struct watches watches;

static bool is_cut_off_after(uint64_t ms)
{
    loop.now_ms += ms;
    loop.parts[0].hooks->tick(&watches);
    return watches_are_cut_off(&watches);
}

/* After a pause the election timer may expire before the leader's next heartbeat is read. */
START_TEST(a_pause_does_not_count_as_time_without_a_leader)
{
    struct node *node = fake_new();

    watches_init(&watches, node, &loop);
    watches.feed.count = 1;
    ck_assert(!is_cut_off_after(1));
    fake_of(node)->no_leader = true;
    ck_assert(!is_cut_off_after(60000));
    ck_assert(!is_cut_off_after(LEADERLESS_MS - 1));
    ck_assert(is_cut_off_after(1));
    fake_of(node)->no_leader = false;
    ck_assert(!is_cut_off_after(1));
    fake_free(node);
}
END_TEST

TEST_MAIN("watches", a_pause_does_not_count_as_time_without_a_leader)
