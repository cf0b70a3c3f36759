/* The sorter gives the last pair of each key in order, however many runs and merges that takes. */
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../store/store_test.h"
#include "base/codec.h"
#include "base/err.h"
#include "etcd_files/limits.h"
#include "etcd_files/sorter.h"

#define KEYS 3000u

static const char *directory;

static void setup(void)
{
    directory = temp_make();
}

static void teardown(void)
{
    temp_remove(directory);
}

/* Keys ascend with their numbers. Some have the largest size. */
static struct view key_of(unsigned number)
{
    static char key[SORTER_PAIR_MAX - sizeof(uint32_t)];

    snprintf(key, sizeof key, "%05u", number);
    return view_of(key, number % 100 == 0 ? sizeof key : 5 + number % 7);
}

/* One run; a few; more than one merge takes; and so many that merged ones are merged again. */
static const size_t memories[] = {1u << 30, 100000, 3000, 1};

START_TEST(the_last_pair_of_each_key_comes_in_order)
{
    static uint32_t last[KEYS];
    struct sorter *s = NULL;
    struct sorter_pair pair;

    memset(last, 0, sizeof last);
    random_seed(1);
    ck_assert_int_eq(sorter_new(temp_path("scratch"), memories[_i], &s), 0);
    for (uint32_t n = 1; n <= 3 * KEYS; n++) {
        const unsigned number = random_below(KEYS);
        uint8_t value[sizeof n];

        last[number] = n;
        codec_put_u32(value, n);
        ck_assert_int_eq(sorter_add(s, (struct sorter_pair){key_of(number), view_of(value, sizeof value)}), 0);
    }
    /* The reading starts again, both after a part and after all of the pairs. */
    for (unsigned wanted = 10; wanted <= 10 * KEYS; wanted *= KEYS) {
        unsigned taken = 0;

        ck_assert_int_eq(sorter_rewind(s), 0);
        while (taken < wanted && sorter_next(s, &pair) == 0)
            taken++;
    }
    ck_assert_int_eq(sorter_rewind(s), 0);
    ck_assert_uint_eq(sorter_percent_taken(s), 0);
    for (unsigned number = 0; number < KEYS; number++) {
        if (last[number] == 0)
            continue;
        ck_assert_int_eq(sorter_next(s, &pair), 0);
        ck_assert(view_equal(pair.key, key_of(number)));
        ck_assert_uint_eq(codec_get_u32(pair.value.data), last[number]);
    }
    ck_assert_int_eq(sorter_next(s, &pair), ERR_NOT_FOUND);
    ck_assert_uint_eq(sorter_percent_taken(s), 100);
    sorter_free(s);
}
END_TEST

START_TEST(older_pairs_follow_the_last_one)
{
    struct sorter *s = NULL;
    struct sorter_pair pair;

    ck_assert_int_eq(sorter_new(temp_path("scratch"), memories[_i], &s), 0);
    for (uint32_t n = 0; n < 3 * KEYS; n++)
        ck_assert_int_eq(sorter_add(s, (struct sorter_pair){key_of(n % KEYS), view_of(&n, sizeof n)}), 0);
    ck_assert_int_eq(sorter_rewind(s), 0);
    ck_assert_int_eq(sorter_next_older(s, &pair), ERR_NOT_FOUND);
    for (uint32_t number = 0; number < KEYS; number++) {
        const uint32_t wanted = number % 3; /* of the two older pairs */

        ck_assert_int_eq(sorter_next(s, &pair), 0);
        for (uint32_t age = 0; age <= wanted; age++) {
            const uint32_t n = number + (2 - age) * KEYS;

            if (age > 0)
                ck_assert_int_eq(sorter_next_older(s, &pair), 0);
            ck_assert(view_equal(pair.value, view_of(&n, sizeof n)));
        }
        if (wanted == 2)
            ck_assert_int_eq(sorter_next_older(s, &pair), ERR_NOT_FOUND);
    }
    sorter_free(s);
}
END_TEST

START_TEST(no_pairs_give_none)
{
    struct sorter *s = NULL;
    struct sorter_pair pair;

    ck_assert_int_eq(sorter_new(temp_path("scratch"), 100, &s), 0);
    ck_assert_int_eq(sorter_rewind(s), 0);
    ck_assert_int_eq(sorter_next(s, &pair), ERR_NOT_FOUND);
    sorter_free(s);
}
END_TEST

static void tests(TCase *tc)
{
    tcase_add_loop_test(tc, the_last_pair_of_each_key_comes_in_order, 0, countof(memories));
    tcase_add_loop_test(tc, older_pairs_follow_the_last_one, 0, countof(memories));
    tcase_add_test(tc, no_pairs_give_none);
}

int main(void)
{
    return run_tests("sorter", setup, teardown, tests);
}
