/* cases.h -- libcheck for the unit tests. With ONLY_CASE=NAME a program runs just that START_TEST;
 * libcheck itself can only choose among groups of them. */
#ifndef TESTS_CASES_H
#define TESTS_CASES_H

#include <check.h>
#include <stdlib.h>
#include <string.h>

static inline void add_if_wanted(TCase *group, const TTest *test, int signal_number, int begin, int end)
{
    const char *only = getenv("ONLY_CASE");

    if (only == NULL || strcmp(only, test->name) == 0)
        tcase_add_loop_test_raise_signal(group, test, signal_number, begin, end);
}

#undef tcase_add_test
#undef tcase_add_loop_test
#undef tcase_add_loop_test_raise_signal
#define tcase_add_test(group, test)                  add_if_wanted(group, test, 0, 0, 1)
#define tcase_add_loop_test(group, test, begin, end) add_if_wanted(group, test, 0, begin, end)
#define tcase_add_loop_test_raise_signal             add_if_wanted

#endif
