#include "cmd/offline/progress.h"

#include <stdio.h>
#include <unistd.h>

#include "cmd/limits.h"

void progress_line_update(struct progress_line *p, const char *step, unsigned percent)
{
    if (p->step == NULL)
        p->on_terminal = isatty(STDERR_FILENO) == 1;
    if (!p->on_terminal)
        percent -= percent % PROGRESS_PERCENT_PER_LINE;
    if (step == p->step && percent == p->percent)
        return;
    progress_line_erase(p);
    fprintf(stderr, "raftd: %s: %u%%%s", step, percent, p->on_terminal ? "" : "\n");
    p->is_open = p->on_terminal;
    p->step = step;
    p->percent = percent;
}

void progress_line_erase(struct progress_line *p)
{
    if (p->is_open)
        fputs("\r\033[K", stderr);
    p->is_open = false;
}
