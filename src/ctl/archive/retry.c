#include "ctl/archive/retry.h"

#include <err.h>
#include <string.h>

void archiver_report(struct why *last, const char *message)
{
    if (strcmp(last->text, message) == 0)
        return;
    warnx("%s", message);
    why_printf(last, "%s", message);
}
