#include "ctl/backup/moment_report.h"

#include <err.h>
#include <inttypes.h>

#include "base/err.h"
#include "base/timestamp.h"
#include "ctl/args/when.h"
#include "ctl/backup/period_print.h"

static struct when_words time_in_words(uint64_t ms)
{
    return when_with_zone(timestamp_of(ms).text);
}

static const char *explain_absence(const struct moment_choice *choice)
{
    if (choice->later != NULL && choice->earlier != NULL)
        return period_explain_gap(choice->later->gap != GAP_NONE ? choice->later->gap : GAP_OTHER_CLUSTER);
    if (choice->later != NULL)
        return "its first usable base is later";
    if (choice->earlier == NULL)
        return "it has no usable base";
    return choice->has_stranded_files ? period_explain_gap(GAP_OF_FILE) : "it ends earlier";
}

/* The suggestion has a time, because clusters can have the same revisions. */
static void suggest_moment(const char *side, struct archive_point point)
{
    warnx("the nearest %s moment is %s, revision %" PRIu64 ": use -before %s", side, time_in_words(point.time_ms).text,
          point.revision, timestamp_of(point.time_ms).text);
}

static void report_refusal(const struct catalogue *c, struct moment wanted, const char *cause)
{
    struct why moment = {"its newest moment"};

    if (wanted.kind == MOMENT_REVISION)
        why_printf(&moment, "revision %" PRIu64, wanted.value);
    if (wanted.kind == MOMENT_TIME)
        why_printf(&moment, "%s", time_in_words(wanted.value).text);
    warnx("the archive %s cannot provide %s: %s", c->directory, moment.text, cause);
}

void moment_report_rivals(const struct catalogue *c, const struct periods *periods, struct moment wanted)
{
    report_refusal(c, wanted, "it has several clusters that ran at the same time, so choose one");
    for (const struct period *p = periods->all; p < periods->all + periods->count; p++) {
        const struct cluster_span span = moment_span_of(periods, p->cluster);

        if (span.first == p)
            warnx("for the cluster from %s to %s, add -cluster %" PRIu64, time_in_words(p->begin.time_ms).text,
                  time_in_words(span.end_ms).text, p->cluster);
    }
}

void moment_report_doubt(const struct catalogue *c, struct moment wanted, const struct period *p)
{
    report_refusal(c, wanted, "a clock was wrong, so the changes of that time may be missing");
    warnx("the period has the revisions %" PRIu64 " to %" PRIu64 ", and ends at %s: use -revision", p->begin.revision,
          p->end.revision, time_in_words(p->end.time_ms).text);
}

void moment_report_absence(const struct catalogue *c, struct moment wanted, const struct moment_choice *choice)
{
    report_refusal(c, wanted, explain_absence(choice));
    if (choice->earlier != NULL)
        suggest_moment("earlier", choice->earlier->end);
    if (choice->later != NULL)
        suggest_moment("later", choice->later->begin);
}

/* A time identifies its cluster, but a revision or "the newest" may not mean the one intended. */
void moment_report_other_cluster(const struct periods *periods, const struct period *chosen)
{
    const struct period *other = NULL;

    for (const struct period *p = periods->all; p < chosen; p++) {
        if (p->cluster != chosen->cluster)
            other = p;
    }
    if (other != NULL)
        warnx("the archive also has the earlier cluster %" PRIu64 ", until %s: for that, use -before %s",
              other->cluster, time_in_words(other->end.time_ms).text, timestamp_of(other->end.time_ms).text);
}

/* After a rollback of its disks, a cluster gives out the same revisions again. */
void moment_report_rollback(const struct periods *periods, const struct period *chosen, uint64_t revision)
{
    for (const struct period *p = periods->all; p < chosen; p++) {
        const bool has_revision = p->begin.revision <= revision && revision <= p->end.revision;
        const bool precedes = p->end.time_ms < chosen->begin.time_ms && p->end.revision > chosen->begin.revision;

        if (p->cluster == chosen->cluster && has_revision && precedes)
            warnx("the cluster was rolled back after %s, and also had this revision before: for that, give a time",
                  time_in_words(p->end.time_ms).text);
    }
}
