/* The line of progress. It is rewritten with a carriage return and spaces, which every terminal
 * understands. */
#include "ctl/io/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"

static struct output_text amount_of(const struct progress *p, uint64_t count)
{
    return p->unit == PROGRESS_BYTES ? output_size(count) : output_keys(count);
}

static void rewrite(struct progress *p, const char *line)
{
    p->width = fprintf(stderr, "\r%-*.*s", p->width, (int)PROGRESS_COLUMNS_MAX, line) - 1;
}

static void show(struct progress *p)
{
    const struct progress_count count = p->count;
    char line[200];

    if (count.total == 0)
        snprintf(line, sizeof line, "%s: %s", p->label, amount_of(p, count.done).text);
    else
        snprintf(line, sizeof line, "%s: %" PRIu64 "%% of %s", p->label, 100 * count.done / count.total,
                 amount_of(p, count.total).text);
    rewrite(p, line);
}

void progress_update(struct progress *p, struct progress_count count)
{
    const uint64_t now_ms = clock_now_ms();
    const bool has_just_ended = count.done == count.total && count.done != p->count.done;

    p->count = count;
    if (now_ms < p->printed_at_ms + PROGRESS_REFRESH_MS && !has_just_ended)
        return;
    p->printed_at_ms = now_ms;
    if (isatty(STDERR_FILENO))
        show(p);
}

void progress_show_wait(struct progress *p, const char *text)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    if (!isatty(STDERR_FILENO))
        return;
    if (p->waits_from_ms == 0)
        p->waits_from_ms = clock_now_ms();
    bytes_printf(&line, "[%s] ", output_time(1 + (clock_now_ms() - p->waits_from_ms) / 1000).text);
    visible_append(&line, view_of_text(text));
    bytes_append_char(&line, '\0');
    rewrite(p, (const char *)line.data);
}

void progress_erase(struct progress *p)
{
    if (p->width > 0)
        fprintf(stderr, "\r%*s\r", p->width, "");
    p->width = 0;
}

void progress_end(struct progress *p)
{
    if (p->width == 0)
        return;
    show(p);
    fputc('\n', stderr);
    p->width = 0;
}
