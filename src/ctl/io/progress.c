/* The line of progress. It is rewritten with a carriage return and spaces, which every terminal
 * understands. */
#include "ctl/io/progress.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"

static struct output_text amount_of(const struct progress *p, uint64_t count)
{
    return p->unit == PROGRESS_BYTES ? output_size(count) : output_keys(count);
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
    p->width = fprintf(stderr, "\r%-*s", p->width, line) - 1;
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

void progress_end(struct progress *p)
{
    if (p->width == 0)
        return;
    show(p);
    fputc('\n', stderr);
    p->width = 0;
}
