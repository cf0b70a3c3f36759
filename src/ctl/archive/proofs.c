/* Without earlier results, the proofs begin at the newest base backup. */
#include "ctl/archive/proofs.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "ctl/archive_files/archive_open.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "ctl/rebuild/base_file.h"
#include "ctl/rebuild/change_check.h"
#include "ctl/rebuild/moment.h"
#include "ctl/rebuild/proof.h"
#include "store/disk/file.h"

enum proof_end {
    END_FAILED,     /* there is no result, as after an error of a temporary file */
    END_COMPARED,   /* the rebuild equals the base backup */
    END_INTACT,     /* the files are intact, and there is nothing to compare them with */
    END_DIFFERENT,  /* the rebuild differs from the base backup */
    END_UNREADABLE, /* a file is corrupt or missing */
    END_UNDECIDED   /* the changes up to `awaited_revision` will decide */
};

/* It lies in memory that the child shares with its parent. */
struct proof_report {
    enum proof_end end;
    bool has_lost_file; /* the directory lacks a file of the parent's catalogue */
    bool has_set_aside; /* the child has renamed a corrupt file */
    uint64_t awaited_revision;
    /* For a disproof: the file at which it was found, and its cause. */
    struct archive_name file;
    struct why cause;
    uint64_t previous_revision; /* for END_DIFFERENT, that of the previous base backup */
};

static bool has_series_ended(const struct catalogue *c, const struct archive_name *base)
{
    return !archive_name_shares_series(&c->entries[c->count - 1].name, base);
}

/* ---- the child ---- */

static void describe_disproof(const struct proofs *p, const struct archive_name *file, const char *cause)
{
    p->report->file = *file;
    why_printf(&p->report->cause, "%s", cause);
}

/* Under another name, a corrupt file is neither uploaded nor counted for a period. The archiver
 * takes a new base backup if the newest moments depend on it, as it would for a missing file. */
static void set_aside(const struct proofs *p, const struct archive_name *file)
{
    const struct path path = archive_name_path(p->catalogue->directory, file);
    const struct path aside = path_add(path.text, PROOF_CORRUPT_SUFFIX);

    if (rename(path.text, aside.text) != 0) {
        warn("cannot rename %s", path.text);
        return;
    }
    warnx("the corrupt file is now %s", aside.text);
    p->report->has_set_aside = true;
}

/* Returns whether it has found a corrupt file. One that has expired meanwhile disproves nothing. */
static bool handle_unreadable(const struct proofs *p, const struct catalogue *c)
{
    bool has_found = false;

    for (size_t i = 0; i < c->count; i++) {
        const struct archive_name *name = &c->entries[i].name;

        if (c->entries[i].health == FILE_PRESUMED_WHOLE)
            continue;
        if (proof_file_is_gone(c, i)) {
            p->report->has_lost_file = true;
            continue;
        }
        if (name->kind != ARCHIVE_OPEN)
            set_aside(p, name);
        describe_disproof(p, name, name->kind == ARCHIVE_BASE ? "its base is corrupt" : "a file of changes is corrupt");
        has_found = true;
    }
    return has_found;
}

static enum proof_end judge_unreadable(const struct proofs *p, const struct catalogue *c)
{
    return handle_unreadable(p, c) ? END_UNREADABLE : END_FAILED;
}

/* A lease that the watch could not describe had ended before the cluster's present revision. */
static enum proof_end ask_for_revision(const struct proofs *p)
{
    (void)client_reread_credentials(&p->client->options);
    if (client_request(p->client, &(struct request){.http.path = "/db/?limit=1"}) != OUTCOME_DONE) {
        warnx("the proof needs the cluster's revision: %s", p->client->response.why.text);
        return END_FAILED;
    }
    p->report->awaited_revision = MAX(p->client->response.index, 1);
    return END_UNDECIDED;
}

static enum proof_end compare(const struct proofs *p, struct catalogue *c, const struct period *period, size_t base)
{
    const struct proof proof = proof_compare(c, period, base);
    size_t previous = 0;

    switch (proof.outcome) {
    case PROOF_EQUAL:
        return END_COMPARED;
    case PROOF_UNREADABLE:
        return judge_unreadable(p, c);
    case PROOF_LACKS_LEASES:
        if (p->awaited_revision == 0 && !has_series_ended(p->catalogue, &p->base))
            return ask_for_revision(p);
        break;
    case PROOF_DIFFERENT:
        break;
    }
    CHECK(proof_find_previous(c, base, &previous));
    p->report->previous_revision = c->entries[previous].name.last.revision;
    describe_disproof(p, &p->base, proof.difference.text);
    return END_DIFFERENT;
}

static enum proof_end check_first_of_period(const struct proofs *p, struct catalogue *c, size_t base)
{
    size_t previous = 0;

    if (!base_file_check(c, base))
        return judge_unreadable(p, c);
    if (!proof_find_previous(c, base, &previous) || !proof_changes_reach(p->catalogue, &p->base, p->base.first))
        return END_INTACT;
    describe_disproof(p, &p->base, "a file of changes since the previous base is missing or corrupt");
    return END_UNREADABLE;
}

static enum proof_end prove(const struct proofs *p, struct catalogue *c)
{
    const struct catalogue_entry *e = catalogue_find(c, &p->base);

    if (e == NULL) {
        p->report->has_lost_file = true;
        return END_FAILED;
    }

    const size_t base = (size_t)(e - c->entries);
    const struct periods periods = catalogue_periods(c);
    const struct period *period = periods.all;
    while (period->last_base < base)
        period++;

    const enum proof_end end =
        base == period->first_base ? check_first_of_period(p, c, base) : compare(p, c, period, base);
    free(periods.all);
    return end;
}

static enum proof_end run_proof(const struct proofs *p)
{
    struct catalogue c;

    archive_open(&c, p->catalogue->directory, 0);
    return prove(p, &c);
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
static enum proof_end run_check(const struct proofs *p)
{
    struct catalogue c = *p->catalogue;

    for (size_t i = 0; i < c.count; i++) {
        if (c.entries[i].name.kind != ARCHIVE_OPEN)
            check_size(&c, i);
    }
    check_newest_changes(&c);
    return handle_unreadable(p, &c) ? END_UNREADABLE : END_INTACT;
}

/* The kernel derives the priority of disk access from that for the CPU. */
[[noreturn]]
static void run_child(const struct proofs *p)
{
    if (setpriority(PRIO_PROCESS, 0, PROOF_NICENESS) != 0)
        warn("cannot lower the priority of the proof");
    p->report->end = p->task == TASK_PROOF ? run_proof(p) : run_check(p);
    _exit(EXIT_DONE);
}

/* ---- when a proof is due ---- */

/* Returns 0 if the file is gone. */
static uint64_t read_modified_ns(const struct proofs *p, const struct archive_name *base)
{
    struct stat status;

    if (stat(archive_name_path(p->catalogue->directory, base).text, &status) != 0)
        return 0;
    return (uint64_t)status.st_mtim.tv_sec * 1000000000 + (uint64_t)status.st_mtim.tv_nsec;
}

/* A clock that was set back must not postpone the proof. */
static bool is_due_again(const struct proofs *p, const struct archive_name *newest)
{
    const struct proof_results *r = &p->results;
    const uint64_t now_ms = clock_wall_ms();

    if (MAX(now_ms, r->checked_ms) - MIN(now_ms, r->checked_ms) >= PROOF_REPEAT_MS)
        return true;
    return archive_name_compare(newest, &r->checked) == 0 && read_modified_ns(p, newest) != r->modified_ns;
}

/* Returns the entry of the base backup to prove next, or NULL. */
static const struct catalogue_entry *find_due(const struct proofs *p)
{
    const struct catalogue *c = p->catalogue;
    const struct catalogue_entry *newest = NULL;
    const bool has_results = p->results.checked.series_ms != 0;

    for (const struct catalogue_entry *e = c->entries; e < c->entries + c->count; e++) {
        if (e->name.kind != ARCHIVE_BASE)
            continue;
        if (has_results && archive_name_compare(&e->name, &p->results.checked) > 0)
            return e;
        newest = e;
    }
    return newest != NULL && is_due_again(p, &newest->name) ? newest : NULL;
}

/* A base backup can be ahead of the watch. */
static bool must_wait_for_changes(const struct proofs *p, const struct catalogue_entry *base)
{
    const struct catalogue *c = p->catalogue;
    size_t previous = 0;

    if (!proof_find_previous(c, (size_t)(base - c->entries), &previous))
        return false;
    if (has_series_ended(c, &base->name))
        return false;
    return !proof_changes_reach(c, &base->name, MAX(base->name.first, p->awaited_revision));
}

/* ---- the parent ---- */

void proofs_init(struct proofs *p, struct client *client, const struct catalogue *catalogue)
{
    void *shared = mmap(NULL, sizeof *p->report, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    CHECK_ALLOC(shared != MAP_FAILED);
    *p = (struct proofs){.client = client, .catalogue = catalogue, .report = shared};
    proof_results_load(&p->results, catalogue->directory);
    p->hold_ms = clock_now_ms() + PROOF_HOLD_MS;
}

/* After a failure, the next archiver repeats the proof. */
static void save_results(const struct proofs *p)
{
    (void)proof_results_save(&p->results, p->catalogue);
}

static bool is_of_present_cluster(const struct proofs *p, const struct archive_name *file)
{
    const struct catalogue *c = p->catalogue;

    return c->count > 0 && c->entries[c->count - 1].name.cluster == file->cluster;
}

static uint64_t revision_of_disproof(const struct archive_name *file)
{
    return MAX(file->kind == ARCHIVE_BASE ? file->first : file->last.revision, 1);
}

static void note_failure(struct proofs *p, const char *cause)
{
    struct why message;

    why_printf(&message, "cannot prove the base of revision %" PRIu64 ", and will try again: %s", p->base.first, cause);
    archiver_report(&p->problem, message.text);
    backoff_extend(&p->retry, PROOF_RETRY_MAX_MS);
}

static void note_checked(struct proofs *p)
{
    p->results.checked = p->base;
    p->results.checked_ms = clock_wall_ms();
    p->results.modified_ns = p->modified_ns;
    p->awaited_revision = 0;
    p->retry = (struct backoff){};
    p->problem.text[0] = '\0';
}

static void note_compared(struct proofs *p)
{
    note_checked(p);
    p->results.proven = p->base;
    p->results.proof_ms = clock_wall_ms();
    p->results.is_disproof_superseded = true;
    proof_results_remove_range(&p->results, &p->base);
    p->pause = (struct backoff){};
    warnx("proved the base of revision %" PRIu64 ": the previous base and the changes lead to it", p->base.first);
}

/* The previous base backup of a proven one may have expired since. */
static void note_intact(struct proofs *p)
{
    note_checked(p);
    if (archive_name_compare(&p->base, &p->results.proven) == 0)
        p->results.proof_ms = clock_wall_ms();
    warnx("the base of revision %" PRIu64 " is intact, and has no previous base to be compared with", p->base.first);
}

static void note_disproof(struct proofs *p)
{
    const struct archive_name *file = &p->report->file;

    warnx("error: the archive of cluster %" PRIu64 " is disproved at revision %" PRIu64
          ", so some moments may not be recoverable: %s",
          file->cluster, revision_of_disproof(file), p->report->cause.text);
    warnx("raftctl backup -archive %s -verify shows what is affected", p->catalogue->directory);
    if (!is_of_present_cluster(p, file))
        return;
    p->results.disproved = *file;
    p->results.is_disproof_superseded = false;
    p->hold_ms = clock_now_ms() + PROOF_HOLD_MS;
}

/* The pause keeps a disk that corrupts every file from being filled with base backups. */
static void note_corruption(struct proofs *p)
{
    note_disproof(p);
    backoff_extend(&p->pause, PROOF_RETRY_MAX_MS);
}

static void collect_proof(struct proofs *p)
{
    switch (p->report->end) {
    case END_FAILED:
        note_failure(p, p->report->has_lost_file ? "a file was removed" : "the proof has ended early");
        return;
    case END_UNDECIDED:
        p->awaited_revision = p->report->awaited_revision;
        return;
    case END_COMPARED:
        note_compared(p);
        break;
    case END_INTACT:
        note_intact(p);
        break;
    case END_DIFFERENT:
        note_checked(p);
        note_disproof(p);
        proof_results_add_range(&p->results, (struct disproved_range){p->base, p->report->previous_revision});
        break;
    case END_UNREADABLE:
        if (p->report->has_set_aside) { /* the next attempt does without that file */
            note_corruption(p);
            break;
        }
        note_checked(p);
        note_disproof(p);
        break;
    }
    save_results(p);
}

static void collect_check(struct proofs *p)
{
    const uint64_t pause_ms = (clock_now_ms() - p->start_ms) * PROOF_CHECK_PAUSE_FACTOR;

    p->check_ms = clock_now_ms() + MIN(MAX(pause_ms, PROOF_CHECK_PAUSE_MIN_MS), PROOF_CHECK_PAUSE_MAX_MS);
    if (p->report->end == END_FAILED)
        archiver_report(&p->problem, "cannot check the files, and will try again");
    if (p->report->end == END_UNREADABLE) {
        note_corruption(p);
        save_results(p);
    }
}

bool proofs_collect(struct proofs *p)
{
    if (p->child == 0 || waitpid(p->child, NULL, WNOHANG) == 0)
        return false;
    p->child = 0;
    if (p->task == TASK_PROOF)
        collect_proof(p);
    else
        collect_check(p);
    return p->report->has_lost_file || p->report->has_set_aside;
}

/* The temporary files may be on the archive's disk, so they leave the same reserve as a base
 * backup. They disappear with the child. */
static bool yield_if_space_is_low(struct proofs *p)
{
    const char *temporary = dir_temporary();
    struct why cause;

    if (dir_free(temporary) >= MIN(ARCHIVE_RESERVE_BYTES, dir_disk_size(temporary) / ARCHIVE_RESERVE_SHARE))
        return false;
    job_stop_child(p->child);
    p->child = 0;
    why_printf(&cause, "%s has too little space for temporary files; free some, or set TMPDIR", temporary);
    note_failure(p, cause.text);
    return true;
}

static void start_child(struct proofs *p, enum proof_task task)
{
    *p->report = (struct proof_report){.end = END_FAILED};
    p->task = task;
    p->start_ms = clock_now_ms();

    const pid_t child = job_fork();
    if (child == 0)
        run_child(p);
    if (child > 0)
        p->child = child;
    else if (task == TASK_PROOF)
        note_failure(p, "no process can be started");
    else
        collect_check(p);
}

static void start_proof_if_due(struct proofs *p)
{
    if (clock_now_ms() < p->retry.due_ms)
        return;

    const struct catalogue_entry *due = find_due(p);
    if (due == NULL)
        return;
    if (archive_name_compare(&due->name, &p->base) != 0)
        p->awaited_revision = 0;
    p->base = due->name;
    if (must_wait_for_changes(p, due))
        return;
    p->modified_ns = read_modified_ns(p, &p->base);
    if (!yield_if_space_is_low(p))
        start_child(p, TASK_PROOF);
}

static void end_disproof_if_due(struct proofs *p)
{
    struct proof_results *r = &p->results;

    if (r->disproved.series_ms == 0 || !r->is_disproof_superseded || clock_now_ms() < p->hold_ms)
        return;
    r->disproved = (struct archive_name){};
    save_results(p);
}

void proofs_tend(struct proofs *p)
{
    end_disproof_if_due(p);
    if (p->child != 0) {
        if (p->task == TASK_PROOF)
            (void)yield_if_space_is_low(p);
        return;
    }
    if (clock_now_ms() < p->pause.due_ms)
        return;
    start_proof_if_due(p);
    if (p->child == 0 && clock_now_ms() >= p->check_ms)
        start_child(p, TASK_CHECK);
}

uint64_t proofs_grace_ms(const struct proofs *p)
{
    return find_due(p) != NULL ? PROOF_GRACE_MS : 0;
}

void proofs_describe(const struct proofs *p, struct archive_metrics *m)
{
    const struct proof_results *r = &p->results;

    if (is_of_present_cluster(p, &r->proven)) {
        m->proven = proof_point_of(&r->proven);
        m->proof_ms = r->proof_ms;
    }
    if (is_of_present_cluster(p, &r->disproved))
        m->disproved_revision = revision_of_disproof(&r->disproved);
}

void proofs_stop(struct proofs *p)
{
    job_stop_child(p->child);
    p->child = 0;
    proof_results_clear(&p->results);
    munmap(p->report, sizeof *p->report);
}
