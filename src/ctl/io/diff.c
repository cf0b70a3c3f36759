/* The fewest lines to remove and to add, by the greedy search of Myers, "An O(ND) Difference
 * Algorithm and Its Variations", 1986.
 *
 * A path through both texts is at (x, y) when it has passed x lines of the text before and y of the
 * text after, and is then on the diagonal x - y. */
#include "ctl/io/diff.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/text.h"
#include "base/unicode.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"

#define INDENT "    "

struct line {
    struct view text;  /* with its newline, if it has one */
    struct view shown; /* what is printed in its place */
    bool differs;      /* it was removed, or added */
};

struct lines {
    struct line *items;
    long count;
};

struct search {
    struct lines before, after;
    long *furthest; /* for each number of edits and each diagonal, the greatest x that is reached */
};

static struct view take_line(struct view *rest)
{
    const struct view all = *rest;

    (void)text_cut(rest, '\n');
    return view_of(all.data, all.size - rest->size);
}

static struct lines lines_new(struct view text, struct view shown)
{
    struct lines lines = {};
    struct view rest = text;

    while (rest.size > 0) {
        (void)take_line(&rest);
        lines.count++;
    }
    lines.items = xcalloc((size_t)lines.count + 1, sizeof *lines.items);
    for (long i = 0; i < lines.count; i++) {
        lines.items[i].text = take_line(&text);
        lines.items[i].shown = take_line(&shown);
    }
    CHECK(shown.size == 0);
    return lines;
}

/* ---- the search ---- */

/* With d edits a path ends on one of the diagonals -d, -d + 2 ... d. */
static long *furthest_on(const struct search *s, long edits, long diagonal)
{
    return &s->furthest[edits * (edits + 1) / 2 + (diagonal + edits) / 2];
}

/* Whether the last edit of the best path adds a line; if not, it removes one. */
static bool arrives_by_adding(const struct search *s, long edits, long diagonal)
{
    if (diagonal == -edits)
        return true;
    if (diagonal == edits)
        return false;
    return *furthest_on(s, edits - 1, diagonal - 1) < *furthest_on(s, edits - 1, diagonal + 1);
}

static long x_after_edit(const struct search *s, long edits, long diagonal)
{
    if (edits == 0)
        return 0;
    if (arrives_by_adding(s, edits, diagonal))
        return *furthest_on(s, edits - 1, diagonal + 1);
    return *furthest_on(s, edits - 1, diagonal - 1) + 1;
}

static bool are_equal_at(const struct search *s, long x, long y)
{
    if (x >= s->before.count || y >= s->after.count)
        return false;
    return view_equal(s->before.items[x].text, s->after.items[y].text);
}

static long x_after_equal_lines(const struct search *s, long x, long diagonal)
{
    while (are_equal_at(s, x, x - diagonal))
        x++;
    return x;
}

/* False: it takes more than DIFF_EDITS_MAX. */
static bool count_edits(const struct search *s, long *out)
{
    for (long edits = 0; edits <= DIFF_EDITS_MAX; edits++) {
        for (long diagonal = -edits; diagonal <= edits; diagonal += 2) {
            const long x = x_after_equal_lines(s, x_after_edit(s, edits, diagonal), diagonal);

            *furthest_on(s, edits, diagonal) = x;
            if (x == s->before.count && x - diagonal == s->after.count) {
                *out = edits;
                return true;
            }
        }
    }
    return false;
}

/* Follows the path back from the ends of both texts. */
static void mark_edits(const struct search *s, long count)
{
    long diagonal = s->before.count - s->after.count;

    for (long edits = count; edits > 0; edits--) {
        const long x = x_after_edit(s, edits, diagonal);

        if (arrives_by_adding(s, edits, diagonal)) {
            s->after.items[x - diagonal - 1].differs = true;
            diagonal++;
        } else {
            s->before.items[x - 1].differs = true;
            diagonal--;
        }
    }
}

static void mark_all_but_equal_ends(const struct search *s)
{
    const long begin = x_after_equal_lines(s, 0, 0);
    long before_end = s->before.count;
    long after_end = s->after.count;

    while (before_end > begin && after_end > begin && are_equal_at(s, before_end - 1, after_end - 1)) {
        before_end--;
        after_end--;
    }
    for (long x = begin; x < before_end; x++)
        s->before.items[x].differs = true;
    for (long y = begin; y < after_end; y++)
        s->after.items[y].differs = true;
}

/* ---- printing ---- */

static bool differs_near(const struct lines *lines, long position)
{
    for (long i = position - DIFF_CONTEXT_LINES; i <= position + DIFF_CONTEXT_LINES; i++)
        if (i >= 0 && i < lines->count && lines->items[i].differs)
            return true;
    return false;
}

static bool lacks_last_newline(struct view text)
{
    return text.size > 0 && text.data[text.size - 1] != '\n';
}

static void print_line(char sign, const struct line *line)
{
    struct view rest = line->shown;

    printf(INDENT "%c", sign);
    visible_print(text_cut(&rest, '\n'));
    putchar('\n');
}

/* An unchanged line may be a secret in only one of the texts, because of the lines before it. */
static void print_context(const struct line *before, const struct line *after)
{
    print_line(' ', view_equal(after->shown, after->text) ? before : after);
}

static void print_lines(const struct search *s)
{
    long x = 0, y = 0;
    bool follows_gap = false;

    while (x < s->before.count || y < s->after.count) {
        const bool is_shown = differs_near(&s->before, x) || differs_near(&s->after, y);

        if (is_shown && follows_gap)
            printf(INDENT "@@ line %ld\n", y + 1);
        follows_gap = !is_shown;
        if (x < s->before.count && s->before.items[x].differs) {
            print_line('-', &s->before.items[x++]);
        } else if (y < s->after.count && s->after.items[y].differs) {
            print_line('+', &s->after.items[y++]);
        } else {
            if (is_shown)
                print_context(&s->before.items[x], &s->after.items[y]);
            x++;
            y++;
        }
    }
}

/* Most values end without a newline, so only a difference in that is worth a line. */
static void print_difference_of_ends(struct diff_texts texts)
{
    if (texts.before.size == 0 || texts.after.size == 0)
        return;
    if (lacks_last_newline(texts.before) == lacks_last_newline(texts.after))
        return;
    printf(INDENT "\\ the newline at the end was %s\n", lacks_last_newline(texts.after) ? "removed" : "added");
}

static bool has_crlf(struct view text)
{
    return text.size > 0 && memmem(text.data, text.size, "\r\n", 2) != NULL;
}

static bool has_byte_order_mark(struct view text)
{
    return unicode_take_mark(&text) != UNICODE_UNMARKED;
}

void diff_print_encoding(struct diff_texts texts)
{
    const bool has_mark = has_byte_order_mark(texts.after);

    if (texts.after.size == 0)
        return;
    if (has_byte_order_mark(texts.before) != has_mark)
        printf(INDENT "\\ a byte-order mark at the beginning was %s\n", has_mark ? "added" : "removed");
    if (has_crlf(texts.after) && !has_crlf(texts.before) && text_is_utf8(texts.after))
        puts(INDENT "\\ Windows line endings (CR LF) were added");
}

void diff_print_as(struct diff_texts texts, struct diff_texts shown)
{
    struct search s = {.before = lines_new(texts.before, shown.before), .after = lines_new(texts.after, shown.after)};
    const size_t most_edits = (size_t)MIN(s.before.count + s.after.count, DIFF_EDITS_MAX);
    long edits = 0;

    s.furthest = xcalloc((most_edits + 1) * (most_edits + 2) / 2, sizeof(long));
    if (count_edits(&s, &edits))
        mark_edits(&s, edits);
    else
        mark_all_but_equal_ends(&s);
    print_lines(&s);
    print_difference_of_ends(texts);
    diff_print_encoding(texts);
    free(s.furthest);
    free(s.after.items);
    free(s.before.items);
}
