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
#include "ctl/args/consent.h"
#include "ctl/backup/moment_report.h"
#include "ctl/backup/period_print.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"
#include "ctl/rebuild/draft.h"
#include "ctl/rebuild/moment.h"
#include "ctl/rebuild/moment_time.h"
#include "ctl/rebuild/proof_results.h"
#include "ctl/rebuild/rebuild.h"
#include "ctl/rebuild/users_gap.h"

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
    return (struct moment){MOMENT_TIME, value};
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

/* An archiver learns only every few seconds that nothing has changed. */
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
        fprintf(out, "saved the backup of %s: revision %" PRIu64 ", %s\n",
                when_with_zone(timestamp_of(point.time_ms).text).text, point.revision, output_keys(result->keys).text);
}

static void print_needed_files(const struct catalogue *c, const struct moment_choice *choice)
{
    for (size_t i = 0; i < c->count; i++) {
        if (moment_needs_file(c, choice, i))
            puts(archive_name_format(&c->entries[i].name).text);
    }
}

enum attempt { ATTEMPT_SAVED, ATTEMPT_FOUND_CORRUPTION, ATTEMPT_IMPOSSIBLE };

static void object_to_users(const struct archive_name *base)
{
    consent_object("the archive has not recorded the users of that moment, so a removed user or a former password "
                   "could return: add -keys-only, or choose its base with -revision %" PRIu64,
                   base->last.revision);
}

static void object_to_leases(const struct arguments *args, uint64_t count)
{
    consent_object_unless_forced(args, PROBLEM_INCOMPLETE,
                                 "the archive lacks the TTL of %" PRIu64 " lease%s that had ended before the archiver "
                                 "received the keys, and would use %s: choose another moment",
                                 count, text_plural(count), output_time(REBUILD_GUESSED_TTL_MS / 1000).text);
}

static enum attempt write_backup(struct catalogue *c, const struct period *period, struct rebuild_plan plan,
                                 const struct arguments *args, struct rebuilt *out)
{
    const struct rebuild_options options = {.scope = args->keys_only ? BACKUP_OF_KEYS : BACKUP_WITH_USERS,
                                            .may_guess_leases = consent_is_forced(args, PROBLEM_INCOMPLETE)};

    switch (rebuild_backup(c, period, plan, options, args->operands[0], out)) {
    case REBUILD_SAVED:
        return ATTEMPT_SAVED;
    case REBUILD_CORRUPT:
        return ATTEMPT_FOUND_CORRUPTION;
    case REBUILD_LACKS_USERS:
        object_to_users(&c->entries[plan.base].name);
        break;
    case REBUILD_LACKS_LEASES:
        object_to_leases(args, out->guessed_leases);
        break;
    }
    consent_exit_if_objected();
    abort();
}

static enum attempt rebuild_moment(struct catalogue *c, const struct moment_choice *choice, struct moment wanted,
                                   const struct arguments *args, struct rebuilt *out)
{
    struct rebuild_plan plan = choice->plan;

    if (wanted.kind == MOMENT_TIME) {
        const struct time_query query = {.time_ms = wanted.value, .now_ms = clock_wall_ms()};
        struct archive_point limit = {.time_ms = wanted.value};

        switch (moment_time_find(c, choice, query, &limit.revision)) {
        case TIME_FOUND:
            break;
        case TIME_DOUBTFUL:
            moment_report_doubt(c, wanted, choice->period);
            return ATTEMPT_IMPOSSIBLE;
        case TIME_CORRUPT:
            return ATTEMPT_FOUND_CORRUPTION;
        }
        plan = moment_plan(c, choice->period, limit);
        plan.time_ms = wanted.value;
    }
    if (wanted.kind == MOMENT_REVISION && !args->keys_only && !users_gap_choose_base(c, choice->period, &plan))
        object_to_users(&c->entries[plan.base].name);
    if (proof_results_warn(c, plan))
        consent_object_unless_forced(args, PROBLEM_UNVERIFIED, "choose a moment that -verify lists as proven");
    consent_exit_if_objected();
    return write_backup(c, choice->period, plan, args, out);
}

static enum attempt try_to_save(const struct arguments *args, struct catalogue *c, const struct periods *periods,
                                struct moment wanted)
{
    const char *target = args->operands[0];
    const struct moment_choice choice = moment_choose(c, periods, wanted);
    struct rebuilt result = {};

    if (choice.period == NULL) {
        moment_report_absence(c, wanted, &choice);
        return ATTEMPT_IMPOSSIBLE;
    }
    if (choice.has_rival) {
        moment_report_rivals(c, periods, wanted);
        return ATTEMPT_IMPOSSIBLE;
    }
    if (args->dry_run && wanted.kind == MOMENT_TIME && moment_time_may_be_doubtful(&choice, wanted.value)) {
        moment_report_doubt(c, wanted, choice.period);
        return ATTEMPT_IMPOSSIBLE;
    }
    if (args->dry_run) {
        print_needed_files(c, &choice);
    } else {
        const enum attempt attempt = rebuild_moment(c, &choice, wanted, args, &result);

        if (attempt != ATTEMPT_SAVED)
            return attempt;
    }
    if (wanted.kind == MOMENT_REVISION)
        moment_report_rollback(periods, choice.period, wanted.value);
    if (choice.skips_empty_series)
        warnx("the newest part of the archive has no keys, and is skipped");
    if (wanted.kind != MOMENT_TIME)
        moment_report_other_cluster(periods, choice.period);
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

int from_archive_list(const struct arguments *args)
{
    struct catalogue c;

    if (moment_of(args).kind != MOMENT_NEWEST)
        errx(EXIT_USAGE, "-archive with -list shows all periods, and takes no -before or -revision");
    archive_open(&c, args->archive, args->cluster);

    const struct periods periods = catalogue_periods(&c);
    if (!args->json)
        period_print_table(&periods);
    for (size_t i = 0; args->json && i < periods.count; i++)
        period_print_json(&periods.all[i]);
    output_flush();
    if (periods.count == 0)
        warnx("the archive has no base yet");
    else if (moment_choose(&c, &periods, moment_of(args)).has_stranded_files)
        warnx("the newest files cannot be used, because their base or a file before them is missing");
    free(periods.all);
    catalogue_clear(&c);
    return EXIT_DONE;
}
