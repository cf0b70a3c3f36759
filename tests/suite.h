/* suite.h -- the main() of a unit test program: TEST_MAIN("bytes", one_test, another_test) */
#ifndef TESTS_SUITE_H
#define TESTS_SUITE_H

#include <stdlib.h>

#include "cases.h"

/* The directory for temporary files; tests/timed.sh removes it. */
static inline const char *scratch_directory(void)
{
    const char *directory = getenv("TMPDIR");

    return directory != NULL ? directory : "/tmp";
}

static inline int run_suite(const char *name, const TTest *const *tests, size_t count)
{
    Suite *suite = suite_create(name);
    TCase *all = NULL;
    SRunner *runner;
    int failed;

    setenv("CK_DEFAULT_TIMEOUT", "600", 0); /* seconds; only a hang takes as long */
    all = tcase_create(name);
    for (size_t i = 0; i < count; i++)
        tcase_add_test(all, tests[i]);
    suite_add_tcase(suite, all);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

#define TEST_MAIN(name, ...)                                                                                           \
    int main(void)                                                                                                     \
    {                                                                                                                  \
        const TTest *const tests[] = {__VA_ARGS__};                                                                    \
                                                                                                                       \
        return run_suite(name, tests, sizeof tests / sizeof *tests);                                                   \
    }

#endif
