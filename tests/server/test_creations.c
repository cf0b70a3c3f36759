/* The revisions at which the keys of a backup count as created after a restore. */
#include "../suite.h"
#include "server/service/creations.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const raft_index in_backup[] = {900, 2, 900, 5000, 7, 901, 2};

static void expect_places(raft_index last, const raft_index expected[COUNT(in_backup)])
{
    struct creations c;

    creations_init(&c);
    for (size_t i = 0; i < COUNT(in_backup); i++)
        creations_add(&c, in_backup[i]);
    ck_assert_uint_eq(creations_sort(&c), 5);
    for (size_t i = 0; i < COUNT(in_backup); i++)
        ck_assert_uint_eq(creations_place(&c, in_backup[i], last), expected[i]);
    creations_clear(&c);
}

/* A client that holds a lock compares the revision that it remembers. */
START_TEST(revisions_of_the_past_stay)
{
    expect_places(5000, in_backup);
}
END_TEST

START_TEST(later_ones_move_down_as_little_as_their_order_allows)
{
    expect_places(901, (raft_index[]){899, 2, 899, 901, 7, 900, 2});
    expect_places(20, (raft_index[]){18, 2, 18, 20, 7, 19, 2});
    expect_places(5, (raft_index[]){3, 1, 3, 5, 2, 4, 1});
}
END_TEST

START_TEST(without_a_list_all_stay)
{
    struct creations c;

    creations_init(&c);
    ck_assert_uint_eq(creations_sort(&c), 0);
    ck_assert_uint_eq(creations_place(&c, 7, 10), 7);
    creations_clear(&c);
}
END_TEST

TEST_MAIN("creations", revisions_of_the_past_stay, later_ones_move_down_as_little_as_their_order_allows,
          without_a_list_all_stay)
