#include "ctl/archive/proof_job.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "ctl/archive_files/archive_open.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/rebuild/base_file.h"
#include "ctl/rebuild/change_check.h"
#include "ctl/rebuild/moment.h"
#include "ctl/rebuild/proof.h"
#include "store/disk/file.h"

static void describe_disproof(const struct proof_job *j, const struct archive_name *file, const char *cause)
{
    j->report->file = *file;
    why_printf(&j->report->cause, "%s", cause);
}

/* Under another name, a corrupt file is neither uploaded nor counted for a period. The archiver
 * takes a new base backup if the newest moments depend on it, as it would for a missing file. */
static void set_aside(const struct proof_job *j, const struct archive_name *file)
{
    const struct path path = archive_name_path(j->catalogue->directory, file);
    const struct path aside = path_add(path.text, PROOF_CORRUPT_SUFFIX);

    if (rename(path.text, aside.text) != 0) {
        warn("cannot rename %s", path.text);
        return;
    }
    warnx("the corrupt file is now %s", aside.text);
    j->report->has_set_aside = true;
}

/* Returns whether it has found a corrupt file. One that has expired meanwhile disproves nothing. */
static bool handle_unreadable(const struct proof_job *j, const struct catalogue *c)
{
    bool has_found = false;

    for (size_t i = 0; i < c->count; i++) {
        const struct archive_name *name = &c->entries[i].name;

        if (c->entries[i].health == FILE_PRESUMED_WHOLE)
            continue;
        if (proof_file_is_gone(c, i)) {
            j->report->has_lost_file = true;
            continue;
        }
        if (name->kind != ARCHIVE_OPEN)
            set_aside(j, name);
        describe_disproof(j, name, name->kind == ARCHIVE_BASE ? "its base is corrupt" : "a file of changes is corrupt");
        has_found = true;
    }
    return has_found;
}

static enum proof_end judge_unreadable(const struct proof_job *j, const struct catalogue *c)
{
    return handle_unreadable(j, c) ? END_UNREADABLE : END_FAILED;
}

/* A lease that the watch could not describe had ended before the cluster's present revision. */
static enum proof_end ask_for_revision(const struct proof_job *j)
{
    (void)client_reread_credentials(&j->client->options);
    if (client_request(j->client, &(struct request){.http.path = "/db/?limit=1"}) != OUTCOME_DONE) {
        warnx("the proof needs the cluster's revision: %s", j->client->response.why.text);
        return END_FAILED;
    }
    j->report->awaited_revision = MAX(j->client->response.index, 1);
    return END_UNDECIDED;
}

static enum proof_end compare(const struct proof_job *j, struct catalogue *c, const struct period *period, size_t base)
{
    const struct proof proof = proof_compare(c, period, base);
    size_t previous = 0;

    switch (proof.outcome) {
    case PROOF_EQUAL:
        return END_COMPARED;
    case PROOF_UNREADABLE:
        return judge_unreadable(j, c);
    case PROOF_LACKS_LEASES:
        if (j->awaited_revision == 0 && !catalogue_series_has_ended(j->catalogue, &j->base))
            return ask_for_revision(j);
        break;
    case PROOF_DIFFERENT:
        break;
    }
    CHECK(proof_find_previous(c, base, &previous));
    j->report->previous_revision = c->entries[previous].name.last.revision;
    describe_disproof(j, &j->base, proof.difference.text);
    return END_DIFFERENT;
}

static enum proof_end check_first_of_period(const struct proof_job *j, struct catalogue *c, size_t base)
{
    size_t previous = 0;

    if (!base_file_check(c, base))
        return judge_unreadable(j, c);
    if (!proof_find_previous(c, base, &previous) || !proof_changes_reach(j->catalogue, &j->base, j->base.first))
        return END_INTACT;
    describe_disproof(j, &j->base, "a file of changes since the previous base is missing or corrupt");
    return END_UNREADABLE;
}

static enum proof_end prove(const struct proof_job *j, struct catalogue *c)
{
    const struct catalogue_entry *e = catalogue_find(c, &j->base);

    if (e == NULL) {
        j->report->has_lost_file = true;
        return END_FAILED;
    }

    const size_t base = (size_t)(e - c->entries);
    const struct periods periods = catalogue_periods(c);
    const struct period *period = periods.all;
    while (period->last_base < base)
        period++;

    const enum proof_end end =
        base == period->first_base ? check_first_of_period(j, c, base) : compare(j, c, period, base);
    free(periods.all);
    return end;
}

static enum proof_end run_proof(const struct proof_job *j)
{
    struct catalogue c;

    archive_open(&c, j->catalogue->directory, 0);
    return prove(j, &c);
}

static void check_size(struct catalogue *c, size_t entry)
{
    struct catalogue_entry *e = &c->entries[entry];
    const struct path path = archive_name_path(c->directory, &e->name);
    struct stat status;

    if (stat(path.text, &status) != 0) {
        if (proof_file_is_gone(c, entry))
            e->health = FILE_UNUSABLE;
    } else if (status.st_size == 0) {
        warnx("%s is empty", path.text);
        e->health = FILE_UNUSABLE;
    }
}

static void check_newest_changes(struct catalogue *c)
{
    const struct periods periods = catalogue_periods(c);

    if (periods.count == 0)
        return;

    const struct rebuild_plan newest = {.base = periods.all[periods.count - 1].last_base, .revision = UINT64_MAX};
    for (size_t i = 0; i < c->count; i++) {
        if (c->entries[i].name.kind == ARCHIVE_CLOSED && moment_needs_changes(c, newest, i))
            change_check_file(c, i);
    }
    free(periods.all);
}

/* It works on the child's copy of the parent's catalogue, from which the reports are made. */
static enum proof_end run_check(const struct proof_job *j)
{
    struct catalogue c = *j->catalogue;

    for (size_t i = 0; i < c.count; i++) {
        if (c.entries[i].name.kind != ARCHIVE_OPEN)
            check_size(&c, i);
    }
    check_newest_changes(&c);
    return handle_unreadable(j, &c) ? END_UNREADABLE : END_INTACT;
}

/* The kernel derives the priority of disk access from that for the CPU. */
void proof_job_run(const struct proof_job *j)
{
    if (setpriority(PRIO_PROCESS, 0, PROOF_NICENESS) != 0)
        warn("cannot lower the priority of the proof");
    j->report->end = j->task == TASK_PROOF ? run_proof(j) : run_check(j);
    _exit(EXIT_DONE);
}
