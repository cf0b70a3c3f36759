/* The sizes of directories. tests/e2e/ctl/du.sh runs the command. */
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "wire/limits.h"
#include "wire/sizes.h"

/* The JSON, without its quotes and the names that all objects have. */
static char *summary_of(struct sizes *s)
{
    static const char *const noise[] = {"\"prefix\":", "\"keys\":", "\"bytes\":", "\"partial\":false,", "\"", "\n"};
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    sizes_append_json(s, SIZES_OF_ALL_KEYS, &text);
    sizes_free(s);
    bytes_append_char(&text, '\0');
    for (int i = 0; i < (int)countof(noise); i++) {
        for (char *at = strstr((char *)text.data, noise[i]); at != NULL; at = strstr(at, noise[i]))
            memmove(at, at + strlen(noise[i]), strlen(at + strlen(noise[i])) + 1);
    }
    char *summary = strdup((char *)text.data);
    bytes_clear(&text);
    return summary;
}

static const struct {
    const char *prefix;
    unsigned depth, limit;
    const char *keys; /* each has a value of 10 bytes */
    const char *summary;
} cases[] = {
    {"", 1, 9, "", "{,0,0,direct:{0,0},directories:[],omitted:0}"},
    {"", 1, 9, "a/1 b/1 b/2", "{,3,39,direct:{0,0},directories:[{b/,2,26},{a/,1,13}],omitted:0}"},
    {"", 1, 1, "a/1 b/1 b/2 c/1", "{,4,52,direct:{0,0},directories:[{b/,2,26}],omitted:2}"},
    /* Keys that sort around a directory's keys are not in it. */
    {"", 1, 9, "a a- a/ a/1 a0",
     "{,5,60,direct:{3,35,largest_key:a-,largest_bytes:12},directories:[{a/,2,25}],omitted:0}"},
    {"", 2, 9, "a/b/c/1 a/b/d a/e", "{,3,45,direct:{0,0},directories:[{a/,3,45},{a/b/,2,32}],omitted:0}"},
    /* Of equal sizes, the outer directory is kept, although it is closed last. */
    {"", 4, 1, "a/b/c/d/1", "{,1,19,direct:{0,0},directories:[{a/,1,19}],omitted:3}"},
    {"", 2, 9, "//x /r/1", "{,2,27,direct:{0,0},directories:[{/,2,27},{/r/,1,14},{//,1,13}],omitted:0}"},
    {"a/", 1, 9, "a/ a/b/1",
     "{a/,2,27,direct:{1,12,largest_key:a/,largest_bytes:12},directories:[{a/b/,1,15}],omitted:0}"},
    {"ap", 1, 9, "app/1 apt/1", "{ap,2,30,direct:{0,0},directories:[{app/,1,15},{apt/,1,15}],omitted:0}"},
    {"", 1, 9, "\"\xff/1", "{,1,14,direct:{0,0},directories:[{%22%FF/,1,14}],omitted:0}"},
};

START_TEST(directories_are_summed_and_sorted)
{
    struct sizes *s = sizes_new((struct sizes_query){view_of_text(cases[_i].prefix), cases[_i].depth, cases[_i].limit});

    for (const char *key = cases[_i].keys; *key != '\0'; key += strspn(key, " ")) {
        const size_t size = strcspn(key, " ");

        sizes_add(s, view_of(key, size), 10);
        key += size;
    }
    char *summary = summary_of(s);
    ck_assert_str_eq(summary, cases[_i].summary);
    free(summary);
}

/* The sizes are a permutation of 0 to 10006, so that the largest arrive at scattered places. */
START_TEST(the_largest_of_many_directories_are_kept)
{
    struct sizes *s = sizes_new((struct sizes_query){.prefix = view_of_text(""), .depth = 1, .limit = 2});
    char key[16];

    for (unsigned i = 0; i < 10007; i++) {
        snprintf(key, sizeof key, "%05u/k", i);
        sizes_add(s, view_of_text(key), i * 5004 % 10007);
    }
    char *summary = summary_of(s);
    ck_assert_str_eq(strstr(summary, "directories"), "directories:[{10005/,1,10013},{10003/,1,10012}],omitted:10005}");
    free(summary);
}

int main(void)
{
    TCase *all = new_cases("sizes");

    tcase_add_loop_test(all, directories_are_summed_and_sorted, 0, (int)countof(cases));
    tcase_add_test(all, the_largest_of_many_directories_are_kept);
    return run_cases("sizes", all);
}
