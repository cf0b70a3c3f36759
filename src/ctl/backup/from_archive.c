#include "ctl/backup/from_archive.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "ctl/archive_files/archive_open.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"
#include "ctl/rebuild/draft.h"
#include "ctl/rebuild/moment.h"
#include "ctl/rebuild/moment_time.h"
#include "ctl/rebuild/rebuild.h"

/* ---- a backup ---- */

static struct when_words time_in_words(uint64_t ms)
{
    return when_with_zone(timestamp_of(ms).text);
}

static struct moment moment_of(const struct arguments *args)
{
    const char *before = args->before.when.text;
    uint64_t value = 0;

    if (before[0] != '\0' && args->revision != 0)
        errx(EXIT_USAGE, "-before and -revision cannot be combined");
    if (args->revision != 0)
        return (struct moment){MOMENT_REVISION, args->revision};
    if (before[0] == '\0')
        return (struct moment){.kind = MOMENT_NEWEST};
    if (text_u64(before, INT64_MAX, &value) == 0)
        return (struct moment){MOMENT_REVISION, value - 1};
    CHECK(timestamp_parse(view_of_text(before), &value, NULL) == 0);
    return (struct moment){MOMENT_TIME, MAX(value, 1) - 1};
}

/* Returns the end of the archive's last period, or 0. */
static uint64_t find_end_ms(const struct catalogue *c)
{
    const struct periods periods = catalogue_periods(c);
    uint64_t end_ms = 0;

    if (periods.count > 0)
        end_ms = periods.all[periods.count - 1].end.time_ms;
    free(periods.all);
    return end_ms;
}

static bool has_open_file(const struct catalogue *c)
{
    for (size_t i = 0; i < c->count; i++) {
        if (c->entries[i].name.kind == ARCHIVE_OPEN)
            return true;
    }
    return false;
}

/* An archiver learns only about once a second that nothing has changed. */
static void await_time(struct catalogue *c, const struct arguments *args, uint64_t time_ms)
{
    const uint64_t until_ms = clock_now_ms() + REBUILD_WAIT_MS;

    while (clock_now_ms() < until_ms && has_open_file(c)) {
        const uint64_t end_ms = find_end_ms(c);

        if (time_ms <= end_ms || time_ms > end_ms + REBUILD_WAIT_MS)
            return;
        usleep(REBUILD_POLL_MS * 1000);
        catalogue_clear(c);
        archive_open(c, args->archive, args->cluster);
    }
}

/* A future time stands for the present, as when_warn_if_future has said. The cluster's clock may be
 * ahead of this machine's, so a time that the archive has reached is not in the future. */
static struct moment open_for_moment(struct catalogue *c, const struct arguments *args)
{
    struct moment wanted = moment_of(args);

    archive_open(c, args->archive, args->cluster);
    if (wanted.kind != MOMENT_TIME)
        return wanted;

    const uint64_t end_ms = find_end_ms(c);
    const uint64_t present_ms = MAX(clock_wall_ms() - 1, end_ms);
    wanted.value = MIN(wanted.value, present_ms);
    await_time(c, args, wanted.value);
    return wanted;
}

static const char *words_for_gap(enum gap_cause cause)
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

static const char *explain_absence(const struct moment_choice *choice)
{
    if (choice->later != NULL && choice->earlier != NULL)
        return words_for_gap(choice->later->gap != GAP_NONE ? choice->later->gap : GAP_OTHER_CLUSTER);
    if (choice->later != NULL)
        return "its first usable base is later";
    if (choice->earlier == NULL)
        return "it has no usable base";
    return choice->has_stranded_files ? words_for_gap(GAP_OF_FILE) : "it ends earlier";
}

/* The suggestion has a time, because clusters can have the same revisions. */
static void suggest_moment(const char *side, struct archive_point point)
{
    warnx("the nearest %s moment is %s, revision %" PRIu64 ": use -before %s", side, time_in_words(point.time_ms).text,
          point.revision, timestamp_of(point.time_ms + 1).text);
}

static void report_refusal(const struct catalogue *c, struct moment wanted, const char *cause)
{
    struct why moment = {"its newest moment"};

    if (wanted.kind == MOMENT_REVISION)
        why_set(&moment, 0, "revision %" PRIu64, wanted.value);
    if (wanted.kind == MOMENT_TIME)
        why_set(&moment, 0, "%s", time_in_words(wanted.value + 1).text);
    warnx("the archive %s cannot provide %s: %s", c->directory, moment.text, cause);
}

static void report_rivals(const struct catalogue *c, const struct periods *periods, struct moment wanted)
{
    report_refusal(c, wanted, "it has several clusters that ran at the same time, so choose one");
    for (const struct period *p = periods->all; p < periods->all + periods->count; p++) {
        const struct cluster_span span = moment_span_of(periods, p->cluster);

        if (span.first == p)
            warnx("for the cluster from %s to %s, add -cluster %" PRIu64, time_in_words(p->begin.time_ms).text,
                  time_in_words(span.end_ms).text, p->cluster);
    }
}

static void report_doubt(const struct catalogue *c, struct moment wanted, const struct period *p)
{
    report_refusal(c, wanted, "a clock was wrong, so the changes of that time may be missing");
    warnx("the period has the revisions %" PRIu64 " to %" PRIu64 ", and ends at %s: use -revision", p->begin.revision,
          p->end.revision, time_in_words(p->end.time_ms).text);
}

static void report_absence(const struct catalogue *c, struct moment wanted, const struct moment_choice *choice)
{
    report_refusal(c, wanted, explain_absence(choice));
    if (choice->earlier != NULL)
        suggest_moment("earlier", choice->earlier->end);
    if (choice->later != NULL)
        suggest_moment("later", choice->later->begin);
}

/* A time identifies its cluster, but a revision or "the newest" may not mean the one intended. */
static void warn_of_other_cluster(const struct periods *periods, const struct period *chosen)
{
    const struct period *other = NULL;

    for (const struct period *p = periods->all; p < chosen; p++) {
        if (p->cluster != chosen->cluster)
            other = p;
    }
    if (other != NULL)
        warnx("the archive also has the earlier cluster %" PRIu64 ", until %s: for that, use -before %s",
              other->cluster, time_in_words(other->end.time_ms).text, timestamp_of(other->end.time_ms + 1).text);
}

/* After a rollback of its disks, a cluster gives out the same revisions again. */
static void warn_of_rollback(const struct periods *periods, const struct period *chosen, uint64_t revision)
{
    for (const struct period *p = periods->all; p < chosen; p++) {
        const bool has_revision = p->begin.revision <= revision && revision <= p->end.revision;
        const bool precedes = p->end.time_ms < chosen->begin.time_ms && p->end.revision > chosen->begin.revision;

        if (p->cluster == chosen->cluster && has_revision && precedes)
            warnx("the cluster was rolled back after %s, and also had this revision before: for that, give a time",
                  time_in_words(p->end.time_ms).text);
    }
}

static void print_rebuilt(const struct arguments *args, const struct period *period, const struct rebuilt *result,
                          FILE *out)
{
    const struct archive_point point = result->point;

    if (result->guessed_leases > 0)
        warnx("the archive lacks the TTL of %" PRIu64 " lease%s, so %s is used", result->guessed_leases,
              text_plural(result->guessed_leases), output_time(REBUILD_GUESSED_TTL_MS / 1000).text);
    if (args->json)
        fprintf(out, "{\"cluster\":%" PRIu64 ",\"revision\":%" PRIu64 ",\"time\":\"%s\",\"keys\":%" PRIu64 "}\n",
                period->cluster, point.revision, timestamp_of(point.time_ms).text, result->keys);
    else
        fprintf(out, "saved the backup of %s: revision %" PRIu64 ", %s\n", time_in_words(point.time_ms).text,
                point.revision, output_keys(result->keys).text);
}

static void print_needed_files(const struct catalogue *c, struct rebuild_plan plan)
{
    for (size_t i = 0; i < c->count; i++) {
        if (i == plan.base || moment_needs_changes(c, plan, i))
            puts(archive_name_format(&c->entries[i].name).text);
    }
}

enum attempt { ATTEMPT_SAVED, ATTEMPT_FOUND_CORRUPTION, ATTEMPT_IMPOSSIBLE };

static enum attempt rebuild_moment(struct catalogue *c, const struct moment_choice *choice, struct moment wanted,
                                   const char *target, struct rebuilt *out)
{
    struct rebuild_plan plan = choice->plan;

    if (wanted.kind == MOMENT_TIME) {
        const struct time_query query = {.time_ms = wanted.value, .now_ms = clock_wall_ms()};
        struct archive_point limit = {.time_ms = wanted.value};

        switch (moment_time_find(c, choice, query, &limit.revision)) {
        case TIME_FOUND:
            break;
        case TIME_DOUBTFUL:
            report_doubt(c, wanted, choice->period);
            return ATTEMPT_IMPOSSIBLE;
        case TIME_CORRUPT:
            return ATTEMPT_FOUND_CORRUPTION;
        }
        plan = moment_plan(c, choice->period, limit);
    }
    return rebuild_backup(c, plan, target, out) ? ATTEMPT_SAVED : ATTEMPT_FOUND_CORRUPTION;
}

static enum attempt try_to_save(const struct arguments *args, struct catalogue *c, const struct periods *periods,
                                struct moment wanted)
{
    const char *target = args->operands[0];
    const struct moment_choice choice = moment_choose(c, periods, wanted);
    struct rebuilt result = {.keys = 0};

    if (choice.period == NULL) {
        report_absence(c, wanted, &choice);
        return ATTEMPT_IMPOSSIBLE;
    }
    if (choice.has_rival) {
        report_rivals(c, periods, wanted);
        return ATTEMPT_IMPOSSIBLE;
    }
    if (args->dry_run) {
        print_needed_files(c, choice.plan);
    } else {
        const enum attempt attempt = rebuild_moment(c, &choice, wanted, target, &result);

        if (attempt != ATTEMPT_SAVED)
            return attempt;
    }
    if (wanted.kind == MOMENT_REVISION)
        warn_of_rollback(periods, choice.period, wanted.value);
    if (choice.skips_empty_series)
        warnx("the newest part of the archive has no keys, and is skipped");
    if (wanted.kind != MOMENT_TIME)
        warn_of_other_cluster(periods, choice.period);
    if (!args->dry_run)
        print_rebuilt(args, choice.period, &result, backup_report_stream(target));
    return ATTEMPT_SAVED;
}

/* After a corrupt file, an earlier base backup may still lead to the moment. Each attempt that
 * finds corruption lowers the health of a file, so the attempts end. */
int from_archive_save(const struct arguments *args)
{
    const char *target = args->operands[0];
    enum attempt attempt = ATTEMPT_FOUND_CORRUPTION;
    struct archive_name name;
    struct catalogue c;

    if (archive_name_parse(basename(target), &name))
        errx(EXIT_USAGE, "%s has the name of a file of an archive: choose another name", target);
    if (args->lines || args->stale)
        errx(EXIT_USAGE, "-archive cannot be combined with -lines or -stale");

    const struct moment wanted = open_for_moment(&c, args);
    while (attempt == ATTEMPT_FOUND_CORRUPTION) {
        const struct periods periods = catalogue_periods(&c);

        attempt = try_to_save(args, &c, &periods, wanted);
        free(periods.all);
    }
    catalogue_clear(&c);
    return attempt == ATTEMPT_SAVED ? EXIT_DONE : EXIT_UNMET;
}

/* ---- the periods ---- */

static const char *const gap_codes[] = {[GAP_NONE] = "null",
                                        [GAP_OF_FILE] = "\"missing_file\"",
                                        [GAP_OF_WATCH] = "\"watch_ended\"",
                                        [GAP_OTHER_CLUSTER] = "\"other_cluster\""};

void from_archive_print_fields(const struct period *p)
{
    printf("\"cluster\":%" PRIu64 ",\"first_revision\":%" PRIu64 ",\"first_time\":\"%s\",\"last_revision\":%" PRIu64
           ",\"last_time\":\"%s\",\"gap_before\":%s",
           p->cluster, p->begin.revision, timestamp_of(p->begin.time_ms).text, p->end.revision,
           timestamp_of(p->end.time_ms).text, gap_codes[p->gap]);
}

void from_archive_print_heading(int width)
{
    printf("%-19s  %-19s  %*s  %*s  CLUSTER\n", "FROM", "TO", width, "FIRST REVISION", width, "LAST REVISION");
}

void from_archive_print_gap(const struct period *p)
{
    if (p->gap != GAP_NONE)
        printf("(gap: %s)\n", words_for_gap(p->gap));
}

void from_archive_print_row(const struct period *p, int width)
{
    printf("%-19s  %-19s  %*" PRIu64 "  %*" PRIu64 "  %" PRIu64 "\n",
           when_in_local_time(timestamp_of(p->begin.time_ms).text).text,
           when_in_local_time(timestamp_of(p->end.time_ms).text).text, width, p->begin.revision, width, p->end.revision,
           p->cluster);
}

static void print_period_as_json(const struct period *p)
{
    putchar('{');
    from_archive_print_fields(p);
    puts("}");
}

static void print_periods_as_table(const struct periods *periods)
{
    int width = (int)strlen("FIRST REVISION");

    for (size_t i = 0; i < periods->count; i++)
        width = MAX(width, snprintf(NULL, 0, "%" PRIu64, periods->all[i].end.revision));
    from_archive_print_heading(width);
    for (const struct period *p = periods->all; p < periods->all + periods->count; p++) {
        from_archive_print_gap(p);
        from_archive_print_row(p, width);
    }
}

int from_archive_list(const struct arguments *args)
{
    struct catalogue c;

    if (moment_of(args).kind != MOMENT_NEWEST)
        errx(EXIT_USAGE, "-archive with -list shows all periods, and takes no -before or -revision");
    archive_open(&c, args->archive, args->cluster);

    const struct periods periods = catalogue_periods(&c);
    if (!args->json)
        print_periods_as_table(&periods);
    for (size_t i = 0; args->json && i < periods.count; i++)
        print_period_as_json(&periods.all[i]);
    output_flush();
    if (periods.count == 0)
        warnx("the archive has no base yet");
    else if (moment_choose(&c, &periods, moment_of(args)).has_stranded_files)
        warnx("the newest files cannot be used, because their base or a file before them is missing");
    free(periods.all);
    catalogue_clear(&c);
    return EXIT_DONE;
}
