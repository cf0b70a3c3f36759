#include "base/clock.h"

#include "../suite.h"

START_TEST(the_clock_never_says_zero_and_never_goes_back)
{
    uint64_t before_us = clock_now_us(), before_ms = clock_now_ms();

    ck_assert_uint_gt(before_ms, 0);
    ck_assert_uint_gt(before_us, 0);
    for (int i = 0; i < 1000; i++) {
        uint64_t us = clock_now_us(), ms = clock_now_ms();

        ck_assert_uint_ge(us, before_us);
        ck_assert_uint_ge(ms, before_ms);
        before_us = us;
        before_ms = ms;
    }
}
END_TEST

START_TEST(both_units_are_of_one_clock)
{
    uint64_t before = clock_now_ms(), us = clock_now_us(), after = clock_now_ms();

    ck_assert_uint_ge(us / 1000, before);
    ck_assert_uint_le(us / 1000, after);
}
END_TEST

START_TEST(random_numbers_differ)
{
    uint64_t seen[64];

    for (int i = 0; i < 64; i++) {
        seen[i] = clock_random();
        for (int j = 0; j < i; j++)
            ck_assert(seen[j] != seen[i]);
    }
}
END_TEST

TEST_MAIN("clock", the_clock_never_says_zero_and_never_goes_back, both_units_are_of_one_clock, random_numbers_differ)
