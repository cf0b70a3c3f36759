/* suite.h -- the main() of a unit test program: TEST_MAIN("bytes", one_test, another_test)
 *
 * With ONLY_CASE=NAME a program runs just that START_TEST; libcheck itself can only choose among
 * groups of tests. */
#ifndef TESTS_SUITE_H
#define TESTS_SUITE_H

#include <check.h>
#include <stdcountof.h>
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

/* The directory for temporary files; tests/timed.sh removes it. */
static inline const char *scratch_directory(void)
{
    const char *directory = getenv("TMPDIR");

    return directory != NULL ? directory : "/tmp";
}

/* For a program whose tests need loops or fixtures: it adds them, and then calls run_cases. */
static inline TCase *new_cases(const char *name)
{
    setenv("CK_DEFAULT_TIMEOUT", "600", 0); /* seconds; only a hang takes as long */
    return tcase_create(name);
}

/* Runs and frees the tests, and returns the program's exit status. */
static inline int run_cases(const char *name, TCase *all)
{
    Suite *suite = suite_create(name);
    SRunner *runner;
    int failed;

    suite_add_tcase(suite, all);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

static inline int run_suite(const char *name, const TTest *const *tests, size_t count)
{
    TCase *all = new_cases(name);

    for (size_t i = 0; i < count; i++)
        tcase_add_test(all, tests[i]);
    return run_cases(name, all);
}

#define TEST_MAIN(name, ...)                                                                                           \
    int main(void)                                                                                                     \
    {                                                                                                                  \
        const TTest *const tests[] = {__VA_ARGS__};                                                                    \
                                                                                                                       \
        return run_suite(name, tests, countof(tests));                                                                 \
    }

#endif
