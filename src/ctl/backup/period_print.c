#include "ctl/backup/period_print.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/timestamp.h"
#include "ctl/args/when.h"

const char *period_explain_gap(enum gap_cause cause)
{
    switch (cause) {
    case GAP_NONE:
        return "the archive begins later";
    case GAP_OF_FILE:
        return "a file is missing or corrupt";
    case GAP_OF_WATCH:
        return "the watch could not resume";
    case GAP_OTHER_CLUSTER:
        return "the cluster was replaced";
    }
    abort();
}

static const char *const gap_codes[] = {[GAP_NONE] = "null",
                                        [GAP_OF_FILE] = "\"missing_file\"",
                                        [GAP_OF_WATCH] = "\"watch_ended\"",
                                        [GAP_OTHER_CLUSTER] = "\"other_cluster\""};

void period_print_fields(const struct period *p)
{
    printf("\"cluster\":%" PRIu64 ",\"first_revision\":%" PRIu64 ",\"first_time\":\"%s\",\"last_revision\":%" PRIu64
           ",\"last_time\":\"%s\",\"gap_before\":%s",
           p->cluster, p->begin.revision, timestamp_of(p->begin.time_ms).text, p->end.revision,
           timestamp_of(p->end.time_ms).text, gap_codes[p->gap]);
}

void period_print_heading(int width)
{
    printf("%-19s  %-19s  %*s  %*s  CLUSTER\n", "FROM", "TO", width, "FIRST REVISION", width, "LAST REVISION");
}

void period_print_gap(const struct period *p)
{
    if (p->gap != GAP_NONE)
        printf("(gap: %s)\n", period_explain_gap(p->gap));
}

void period_print_row(const struct period *p, int width)
{
    printf("%-19s  %-19s  %*" PRIu64 "  %*" PRIu64 "  %" PRIu64 "\n",
           when_in_local_time(timestamp_of(p->begin.time_ms).text).text,
           when_in_local_time(timestamp_of(p->end.time_ms).text).text, width, p->begin.revision, width, p->end.revision,
           p->cluster);
}

void period_print_json(const struct period *p)
{
    putchar('{');
    period_print_fields(p);
    puts("}");
}

void period_print_table(const struct periods *periods)
{
    int width = (int)strlen("FIRST REVISION");

    for (size_t i = 0; i < periods->count; i++)
        width = MAX(width, snprintf(NULL, 0, "%" PRIu64, periods->all[i].end.revision));
    period_print_heading(width);
    for (const struct period *p = periods->all; p < periods->all + periods->count; p++) {
        period_print_gap(p);
        period_print_row(p, width);
    }
}
