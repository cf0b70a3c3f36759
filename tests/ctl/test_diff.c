/* Values as raftctl history prints them: differences, and no character that a terminal obeys. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "../suite.h"
#include "base/bytes.h"
#include "ctl/io/diff.h"
#include "ctl/io/visible.h"

#define RANDOM_LINES_MAX 12

static FILE *real_stdout;
static char *printed;
static size_t printed_size;

static void begin_capture(void)
{
    free(printed);
    real_stdout = stdout;
    stdout = open_memstream(&printed, &printed_size);
}

static const char *end_capture(void)
{
    fclose(stdout);
    stdout = real_stdout;
    return printed;
}

static const char *diff_of_views(struct view before, struct view after)
{
    begin_capture();
    diff_print_as((struct diff_texts){before, after}, (struct diff_texts){before, after});
    return end_capture();
}

static const char *diff_of(const char *before, const char *after)
{
    return diff_of_views(view_of_text(before), view_of_text(after));
}

static unsigned count_lines(const char *diff, const char *beginning)
{
    unsigned count = 0;

    for (const char *line = diff; *line != '\0'; line = strchr(line, '\n') + 1)
        count += strncmp(line, beginning, strlen(beginning)) == 0;
    return count;
}

START_TEST(a_diff_has_the_changed_lines_and_two_around_them)
{
    ck_assert_str_eq(diff_of("a\nb\n", "a\nb\n"), "");
    ck_assert_str_eq(diff_of("", ""), "");
    ck_assert_str_eq(diff_of("", "a\nb"), "    +a\n    +b\n");
    ck_assert_str_eq(diff_of("blue", ""), "    -blue\n");
    ck_assert_str_eq(diff_of("blue", "red"), "    -blue\n    +red\n");
    ck_assert_str_eq(diff_of("a", "a\n"), "    -a\n    +a\n    \\ the newline at the end was added\n");
    ck_assert_str_eq(diff_of("a\nb\nc\nd\ne\nf\ng\nh\ni\nj\n", "b\nc\nd\ne\nf\ng\nG\nh\ni\nj\n"),
                     "    -a\n     b\n     c\n    @@ line 5\n     f\n     g\n    +G\n     h\n     i\n");
}
END_TEST

/* Each line is one of three letters. */
static unsigned make_text(unsigned *seed, char *text)
{
    const unsigned lines = (unsigned)rand_r(seed) % (RANDOM_LINES_MAX + 1);

    for (unsigned i = 0; i < lines; i++) {
        *text++ = (char)('a' + rand_r(seed) % 3);
        *text++ = '\n';
    }
    *text = '\0';
    return lines;
}

static unsigned count_common_lines(const char *a, const char *b)
{
    unsigned common[RANDOM_LINES_MAX + 1][RANDOM_LINES_MAX + 1] = {};
    const size_t a_lines = strlen(a) / 2, b_lines = strlen(b) / 2;

    for (size_t x = 0; x < a_lines; x++)
        for (size_t y = 0; y < b_lines; y++)
            common[x + 1][y + 1] = a[2 * x] == b[2 * y] ? common[x][y] + 1 : MAX(common[x][y + 1], common[x + 1][y]);
    return common[a_lines][b_lines];
}

START_TEST(a_diff_keeps_as_many_lines_as_can_be_kept)
{
    unsigned seed = 1;

    for (int round = 0; round < 300; round++) {
        char before[2 * RANDOM_LINES_MAX + 1], after[2 * RANDOM_LINES_MAX + 1];
        const unsigned before_lines = make_text(&seed, before);
        const unsigned after_lines = make_text(&seed, after);
        const unsigned common = count_common_lines(before, after);
        const char *diff = diff_of(before, after);

        ck_assert_uint_eq(count_lines(diff, "    -"), before_lines - common);
        ck_assert_uint_eq(count_lines(diff, "    +"), after_lines - common);
    }
}
END_TEST

/* Of 100 000 lines it changes each `step`th one, from line 100 up to line 90 100. */
static unsigned count_removed_in_long_text(unsigned step)
{
    struct bytes before = {.limit = BYTES_NO_LIMIT}, after = {.limit = BYTES_NO_LIMIT};

    for (unsigned i = 0; i < 100000; i++) {
        const bool changes = i >= 100 && i <= 90100 && (i - 100) % step == 0;

        bytes_printf(&before, "%u\n", i);
        bytes_printf(&after, "%u%s\n", i, changes ? " changed" : "");
    }
    const unsigned removed = count_lines(diff_of_views(bytes_view(&before), bytes_view(&after)), "    -");
    bytes_clear(&before);
    bytes_clear(&after);
    return removed;
}

START_TEST(beyond_its_limit_a_diff_replaces_all_but_the_equal_ends)
{
    ck_assert_uint_eq(count_removed_in_long_text(200), 451);
    ck_assert_uint_eq(count_removed_in_long_text(10), 90001);
}
END_TEST

START_TEST(control_characters_are_spelt_out)
{
    static const char text[] = "\033[2J\r\0\177\xc2\x9b\xe2\x80\xae\xff\tgr\xc3\xbcn";

    ck_assert_str_eq(diff_of_views(view_of_text(""), view_of(text, sizeof text - 1)),
                     "    +\\x1b[2J\\x0d\\x00\\x7f\\xc2\\x9b\\xe2\\x80\\xae\\xff\tgr\xc3\xbcn\n");
    begin_capture();
    visible_print_quoted(view_of_text("\"\\\n\t\033"), 5);
    visible_print_quoted(view_of_text("gr\xc3\xbcn"), 3);
    ck_assert_str_eq(end_capture(), "\"\\\"\\\\\\n\\t\\x1b\"\"gr\xc3\xbc\"... (5 bytes)");
}
END_TEST

TEST_MAIN("diff", a_diff_has_the_changed_lines_and_two_around_them, a_diff_keeps_as_many_lines_as_can_be_kept,
          beyond_its_limit_a_diff_replaces_all_but_the_equal_ends, control_characters_are_spelt_out)
