/* Without earlier results, the proofs begin at the newest base backup. */
#include "ctl/archive/proofs.h"

#include <err.h>
#include <inttypes.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>

#include "base/check.h"
#include "base/clock.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "ctl/rebuild/proof.h"
#include "store/disk/file.h"

/* ---- when a proof is due ---- */

/* Returns 0 if the file is gone. */
static uint64_t read_modified_ns(const struct proofs *p, const struct archive_name *base)
{
    struct stat status;

    if (stat(archive_name_path(p->job.catalogue->directory, base).text, &status) != 0)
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
    const struct catalogue *c = p->job.catalogue;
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
    const struct catalogue *c = p->job.catalogue;
    size_t previous = 0;

    if (!proof_find_previous(c, (size_t)(base - c->entries), &previous))
        return false;
    if (catalogue_series_has_ended(c, &base->name))
        return false;
    return !proof_changes_reach(c, &base->name, MAX(base->name.first, p->job.awaited_revision));
}

/* ---- results ---- */

void proofs_init(struct proofs *p, struct client *client, const struct catalogue *catalogue)
{
    void *shared = mmap(NULL, sizeof *p->job.report, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    CHECK_ALLOC(shared != MAP_FAILED);
    *p = (struct proofs){.job = {.client = client, .catalogue = catalogue, .report = shared}};
    proof_results_load(&p->results, catalogue->directory);
    p->hold_ms = clock_now_ms() + PROOF_HOLD_MS;
}

/* After a failure, the next archiver repeats the proof. */
static void save_results(const struct proofs *p)
{
    (void)proof_results_save(&p->results, p->job.catalogue);
}

static bool is_of_present_cluster(const struct proofs *p, const struct archive_name *file)
{
    const struct catalogue *c = p->job.catalogue;

    return c->count > 0 && c->entries[c->count - 1].name.cluster == file->cluster;
}

static uint64_t revision_of_disproof(const struct archive_name *file)
{
    return MAX(file->kind == ARCHIVE_BASE ? file->first : file->last.revision, 1);
}

static void note_failure(struct proofs *p, const char *cause)
{
    struct why message;

    why_printf(&message, "cannot prove the base of revision %" PRIu64 ", and will try again: %s", p->job.base.first,
               cause);
    archiver_report(&p->problem, message.text);
    backoff_extend(&p->retry, PROOF_RETRY_MAX_MS);
}

static void note_checked(struct proofs *p)
{
    p->results.checked = p->job.base;
    p->results.checked_ms = clock_wall_ms();
    p->results.modified_ns = p->modified_ns;
    p->job.awaited_revision = 0;
    p->retry = (struct backoff){};
    p->problem.text[0] = '\0';
}

static void note_compared(struct proofs *p)
{
    note_checked(p);
    p->results.proven = p->job.base;
    p->results.proof_ms = clock_wall_ms();
    p->results.is_disproof_superseded = true;
    proof_results_remove_range(&p->results, &p->job.base);
    p->pause = (struct backoff){};
    warnx("proved the base of revision %" PRIu64 ": the previous base and the changes lead to it", p->job.base.first);
}

/* The previous base backup of a proven one may have expired since. */
static void note_intact(struct proofs *p)
{
    note_checked(p);
    if (archive_name_compare(&p->job.base, &p->results.proven) == 0)
        p->results.proof_ms = clock_wall_ms();
    warnx("the base of revision %" PRIu64 " is intact, and has no previous base to be compared with",
          p->job.base.first);
}

static void note_disproof(struct proofs *p)
{
    const struct archive_name *file = &p->job.report->file;

    warnx("error: the archive of cluster %" PRIu64 " is disproved at revision %" PRIu64
          ", so some moments may not be recoverable: %s",
          file->cluster, revision_of_disproof(file), p->job.report->cause.text);
    warnx("raftctl backup -archive %s -verify shows what is affected", p->job.catalogue->directory);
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
    switch (p->job.report->end) {
    case END_FAILED:
        note_failure(p, p->job.report->has_lost_file ? "a file was removed" : "the proof has ended early");
        return;
    case END_UNDECIDED:
        p->job.awaited_revision = p->job.report->awaited_revision;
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
        proof_results_add_range(&p->results, (struct disproved_range){p->job.base, p->job.report->previous_revision});
        break;
    case END_UNREADABLE:
        if (p->job.report->has_set_aside) { /* the next attempt does without that file */
            note_corruption(p);
            break;
        }
        note_checked(p);
        note_disproof(p);
        break;
    }
    save_results(p);
}

static uint64_t cpu_ms_of(const struct rusage *usage)
{
    struct timeval sum;

    timeradd(&usage->ru_utime, &usage->ru_stime, &sum);
    return (uint64_t)sum.tv_sec * 1000 + (uint64_t)sum.tv_usec / 1000;
}

static void collect_check(struct proofs *p, uint64_t cpu_ms)
{
    const uint64_t pause_ms = cpu_ms * PROOF_CHECK_PAUSE_FACTOR;

    p->check_ms = clock_now_ms() + MIN(MAX(pause_ms, PROOF_CHECK_PAUSE_MIN_MS), PROOF_CHECK_PAUSE_MAX_MS);
    if (p->job.report->end == END_FAILED)
        archiver_report(&p->problem, "cannot check the files, and will try again");
    if (p->job.report->end == END_UNREADABLE) {
        note_corruption(p);
        save_results(p);
    }
}

bool proofs_collect(struct proofs *p)
{
    struct rusage usage = {};

    if (p->child == 0 || wait4(p->child, NULL, WNOHANG, &usage) == 0)
        return false;
    p->child = 0;
    if (p->job.task == TASK_PROOF)
        collect_proof(p);
    else
        collect_check(p, cpu_ms_of(&usage));
    return p->job.report->has_lost_file || p->job.report->has_set_aside;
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
    *p->job.report = (struct proof_report){.end = END_FAILED};
    p->job.task = task;

    const pid_t child = job_fork();
    if (child == 0)
        proof_job_run(&p->job);
    if (child > 0)
        p->child = child;
    else if (task == TASK_PROOF)
        note_failure(p, "no process can be started");
    else
        collect_check(p, 0);
}

static void start_proof_if_due(struct proofs *p)
{
    if (clock_now_ms() < p->retry.due_ms)
        return;

    const struct catalogue_entry *due = find_due(p);
    if (due == NULL)
        return;
    if (archive_name_compare(&due->name, &p->job.base) != 0)
        p->job.awaited_revision = 0;
    p->job.base = due->name;
    if (must_wait_for_changes(p, due))
        return;
    p->modified_ns = read_modified_ns(p, &p->job.base);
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
        if (p->job.task == TASK_PROOF)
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
    munmap(p->job.report, sizeof *p->job.report);
}
