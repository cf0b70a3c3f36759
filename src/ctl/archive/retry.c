#include "ctl/archive/retry.h"

#include <err.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "ctl/limits.h"

void archiver_report(struct why *last, const char *message)
{
    if (strcmp(last->text, message) == 0)
        return;
    warnx("%s", message);
    why_printf(last, "%s", message);
}

void backoff_extend(struct backoff *b, uint64_t max_ms)
{
    b->delay_ms = b->delay_ms == 0 ? ARCHIVE_BACKOFF_MIN_MS : MIN(2 * b->delay_ms, max_ms);
    b->due_ms = clock_now_ms() + b->delay_ms;
}
