#include "cmd/offline/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "cmd/limits.h"

static bool is_on_terminal(struct progress_line *p)
{
    if (!p->knows_output)
        p->on_terminal = isatty(STDERR_FILENO) == 1;
    p->knows_output = true;
    return p->on_terminal;
}

/* `unit` is NULL for a step without a figure. */
static void show(struct progress_line *p, const char *step, uint64_t figure, const char *unit)
{
    if (step == p->step && figure == p->figure)
        return;
    progress_line_erase(p);
    if (unit == NULL)
        fprintf(stderr, "raftd: %s", step);
    else
        fprintf(stderr, "raftd: %s: %" PRIu64 "%s%s", step, figure, unit, p->on_terminal ? "" : "\n");
    p->is_open = p->on_terminal;
    p->step = step;
    p->figure = figure;
}

void progress_line_update(struct progress_line *p, const char *step, unsigned percent)
{
    if (!is_on_terminal(p))
        percent -= percent % PROGRESS_PERCENT_PER_LINE;
    show(p, step, percent, "%");
}

void progress_line_count(struct progress_line *p, const char *step, uint64_t done, uint64_t total)
{
    if (!is_on_terminal(p))
        return;
    if (total > 0)
        show(p, step, 100 * MIN(done, total) / total, "%");
    else
        show(p, step, done >> 20, done > 0 ? " MiB" : NULL);
}

static void note_input(void *line, const struct reader *r)
{
    struct progress_line *p = line;

    if (MAX(r->size, r->received) >= PROGRESS_QUIET_BYTES)
        progress_line_count(p, p->step_of_reader, r->received, r->size);
}

void progress_line_follow(struct progress_line *p, const char *step, struct reader *r)
{
    p->step_of_reader = step;
    r->on_receive = note_input;
    r->observer = p;
}

void progress_line_erase(struct progress_line *p)
{
    if (p->is_open)
        fputs("\r\033[K", stderr);
    p->is_open = false;
}
