/* backup -archive -verify: checks every file of an archive, proves each base backup that has a
 * previous one, and prints the periods. An archiver may remove expired files meanwhile. */
#include <dirent.h>
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "ctl/archive_files/archive_open.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/backup/period_print.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/rebuild/base_file.h"
#include "ctl/rebuild/change_check.h"
#include "ctl/rebuild/proof.h"

/* ---- files that are missing ---- */

/* Returns the last period of the entry's series that begins before the entry, or NULL. */
static const struct period *find_period_before(const struct catalogue *c, const struct periods *periods, size_t entry)
{
    for (size_t i = periods->count; i-- > 0;) {
        const struct period *p = &periods->all[i];

        if (p->first_base < entry)
            return archive_name_shares_series(&c->entries[p->first_base].name, &c->entries[entry].name) ? p : NULL;
    }
    return NULL;
}

static bool series_has_base(const struct catalogue *c, const struct periods *periods, const struct archive_name *name)
{
    for (const struct period *p = periods->all; p < periods->all + periods->count; p++) {
        if (archive_name_shares_series(&c->entries[p->first_base].name, name))
            return true;
    }
    return false;
}

/* Changes before the first base backup of a series are normal, because the watch begins first. So
 * is a base backup that the changes have not reached. */
static bool lacks_predecessor(const struct catalogue *c, const struct periods *periods, size_t entry)
{
    const struct catalogue_entry *e = &c->entries[entry];
    const struct period *before = find_period_before(c, periods, entry);

    if (before == NULL)
        return e->has_data && !series_has_base(c, periods, &e->name);
    if (e->name.first <= before->end.revision)
        return false;
    return e->name.kind != ARCHIVE_BASE || proof_changes_reach(c, &e->name, e->name.first);
}

/* A gap can end a series before its first base backup is complete. No period claims such files. */
static bool is_of_abandoned_series(const struct catalogue *c, const struct periods *periods, size_t entry)
{
    const struct archive_name *name = &c->entries[entry].name;

    return !series_has_base(c, periods, name) && !archive_name_shares_series(&c->entries[c->count - 1].name, name);
}

/* Reports the first of each run of files that lack a predecessor, and returns the number of
 * runs. */
static uint64_t count_missing(const struct catalogue *c)
{
    const struct periods periods = catalogue_periods(c);
    uint64_t runs = 0;
    bool is_in_run = false;

    for (size_t i = 0; i < c->count; i++) {
        const bool was_in_run = is_in_run && archive_name_shares_series(&c->entries[i - 1].name, &c->entries[i].name);

        is_in_run = lacks_predecessor(c, &periods, i);
        if (!is_in_run || was_in_run)
            continue;

        const struct path path = archive_name_path(c->directory, &c->entries[i].name);
        if (is_of_abandoned_series(c, &periods, i)) {
            warnx("warning: the series of %s has no base, so its moments cannot be rebuilt", path.text);
            continue;
        }
        warnx("a base or a file of changes is missing before %s", path.text);
        runs++;
    }
    free(periods.all);
    return runs;
}

/* ---- files that are corrupt ---- */

static void check_files(struct catalogue *c)
{
    for (size_t i = 0; i < c->count; i++) {
        if (proof_file_is_gone(c, i))
            c->entries[i].health = FILE_UNUSABLE;
        else if (c->entries[i].name.kind == ARCHIVE_BASE)
            (void)base_file_check(c, i);
        else
            change_check_file(c, i);
    }
}

static uint64_t count_corrupt(const struct catalogue *c)
{
    uint64_t count = 0;

    for (size_t i = 0; i < c->count; i++) {
        if (c->entries[i].health != FILE_PRESUMED_WHOLE && !proof_file_is_gone(c, i))
            count++;
    }
    return count;
}

static bool parse_name_set_aside(const char *text, struct archive_name *out)
{
    const char *suffix = strrchr(text, '.');
    struct archive_file_name former;

    if (suffix == NULL || strcmp(suffix, PROOF_CORRUPT_SUFFIX) != 0)
        return false;
    if (text_copy(former.text, sizeof former.text, view_of(text, (size_t)(suffix - text))) != 0)
        return false;
    return archive_name_parse(former.text, out);
}

/* Reports the files that the archiver has renamed, and returns their number. Without them, the loss
 * of a series' oldest base backup would look like expiry. */
static uint64_t count_set_aside(const struct arguments *args)
{
    DIR *directory = opendir(args->archive);
    uint64_t count = 0;

    if (directory == NULL)
        err(EXIT_LOCAL_ERROR, "%s", args->archive);
    for (const struct dirent *file = readdir(directory); file != NULL; file = readdir(directory)) {
        struct archive_name name;

        if (!parse_name_set_aside(file->d_name, &name))
            continue;
        if (args->cluster != 0 && name.cluster != args->cluster)
            continue;
        warnx("the archiver has set %s/%s aside: restore the file from a copy if you can, and delete this one",
              args->archive, file->d_name);
        count++;
    }
    closedir(directory);
    return count;
}

/* ---- the proofs ---- */

enum verdict { VERDICT_PROVEN, VERDICT_INTACT, VERDICT_DISPROVED };
static const char *const verdict_names[] = {
    [VERDICT_PROVEN] = "proven", [VERDICT_INTACT] = "intact", [VERDICT_DISPROVED] = "disproved"};

/* A part of a period that has one verdict. */
struct span {
    struct period part;
    enum verdict verdict;
};

struct findings {
    struct span *spans;
    size_t count;
    uint64_t disproofs, ended_leases;
};

/* Continues the spans of the period `p` up to `end`. */
static void add_span(struct findings *f, const struct period *p, struct archive_point end, enum verdict verdict)
{
    struct span *last = f->count > 0 ? &f->spans[f->count - 1] : NULL;
    struct span next = {.part = *p, .verdict = verdict};

    if (last != NULL && last->part.first_base == p->first_base) {
        if (last->verdict == verdict) {
            last->part.end = end;
            return;
        }
        next.part.begin = last->part.end;
        next.part.gap = GAP_NONE;
    }
    next.part.end = end;
    f->spans = xrealloc(f->spans, (f->count + 1) * sizeof next);
    f->spans[f->count++] = next;
}

/* Returns false if a file has turned out to be unreadable, so that the periods have changed. */
static bool prove_period(struct catalogue *c, const struct period *p, struct findings *f)
{
    for (size_t i = p->first_base + 1; i <= p->last_base; i++) {
        const struct catalogue_entry *e = &c->entries[i];

        if (e->name.kind != ARCHIVE_BASE || e->health == FILE_UNUSABLE)
            continue;

        const struct proof proof = proof_compare(c, p, i);
        if (proof.outcome == PROOF_UNREADABLE)
            return false;
        if (proof.outcome != PROOF_EQUAL) {
            warnx("%s", proof.difference.text);
            f->disproofs++;
        }
        f->ended_leases += proof.ended_leases;
        add_span(f, p, proof_point_of(&e->name), proof.outcome == PROOF_EQUAL ? VERDICT_PROVEN : VERDICT_DISPROVED);
    }

    const struct archive_point last = c->entries[p->last_base].name.last;
    const bool has_tail = p->end.revision > last.revision || p->end.time_ms > last.time_ms;
    if (has_tail || p->first_base == p->last_base)
        add_span(f, p, p->end, VERDICT_INTACT);
    return true;
}

/* Each attempt that fails lowers the health of a file, so the attempts end. */
static struct findings prove_all(struct catalogue *c)
{
    for (;;) {
        const struct periods periods = catalogue_periods(c);
        struct findings f = {};
        size_t done = 0;

        while (done < periods.count && prove_period(c, &periods.all[done], &f))
            done++;
        free(periods.all);
        if (done == periods.count)
            return f;
        free(f.spans);
    }
}

/* ---- the report ---- */

static void print_as_json(const struct findings *f)
{
    for (const struct span *s = f->spans; s < f->spans + f->count; s++) {
        putchar('{');
        period_print_fields(&s->part);
        printf(",\"result\":\"%s\"}\n", verdict_names[s->verdict]);
    }
}

static void print_as_table(const struct findings *f)
{
    int width = (int)strlen("FIRST REVISION");

    for (size_t i = 0; i < f->count; i++)
        width = MAX(width, snprintf(NULL, 0, "%" PRIu64, f->spans[i].part.end.revision));
    printf("%-9s  ", "RESULT");
    period_print_heading(width);
    for (const struct span *s = f->spans; s < f->spans + f->count; s++) {
        period_print_gap(&s->part);
        printf("%-9s  ", verdict_names[s->verdict]);
        period_print_row(&s->part, width);
    }
}

int run_backup_verify(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    struct catalogue c;

    if (args->archive == NULL)
        errx(EXIT_USAGE, "backup takes -verify only with -archive; raftd verify checks a single backup");
    archive_open(&c, args->archive, args->cluster);

    const uint64_t missing = count_missing(&c);
    check_files(&c);

    const struct findings f = prove_all(&c);
    const uint64_t corrupt = count_corrupt(&c) + count_set_aside(args);
    if (args->json)
        print_as_json(&f);
    else
        print_as_table(&f);
    output_flush();
    free(f.spans);
    catalogue_clear(&c);

    if (f.ended_leases > 0)
        warnx("the changes lack the TTL of %" PRIu64 " lease%s that keys no longer use, as is normal after a lag",
              f.ended_leases, text_plural(f.ended_leases));
    if (corrupt + missing + f.disproofs > 0) {
        warnx("the verification has failed: %" PRIu64 " corrupt file%s, %" PRIu64 " missing part%s, %" PRIu64
              " disproved base%s",
              corrupt, text_plural(corrupt), missing, text_plural(missing), f.disproofs, text_plural(f.disproofs));
        return EXIT_UNMET;
    }
    if (f.count == 0) {
        warnx("the archive has no base yet");
        return EXIT_UNMET;
    }
    return EXIT_DONE;
}
