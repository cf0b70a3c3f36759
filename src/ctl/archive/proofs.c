/* The file archive.proven has one line: the name of the last checked base backup, and the numbers
 * of struct proof_results. If it is lost or invalid, the proofs resume at the newest one. */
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
#include "base/text.h"
#include "ctl/archive_files/archive_open.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "ctl/rebuild/base_file.h"
#include "ctl/rebuild/proof.h"
#include "store/disk/file.h"

enum proof_end {
    END_FAILED,    /* there is no result, as after an error of a temporary file */
    END_COMPARED,  /* the rebuild equals the base backup */
    END_INTACT,    /* the base backup is intact, and there is nothing to compare it with */
    END_DISPROVED, /* the rebuild differs, or a file is corrupt or missing */
    END_UNDECIDED  /* the changes up to `awaited_revision` will decide */
};

/* It lies in memory that the child shares with its parent. */
struct proof_report {
    enum proof_end end;
    bool has_lost_file; /* the directory lacks a file of the parent's catalogue */
    uint64_t awaited_revision;
    struct why cause; /* of a disproof */
};

static bool has_series_ended(const struct catalogue *c, const struct archive_name *base)
{
    return !archive_name_shares_series(&c->entries[c->count - 1].name, base);
}

/* ---- the results ---- */

enum { RESULT_NUMBERS = 6 };

struct result_numbers {
    uint64_t *all[RESULT_NUMBERS];
};

static struct result_numbers numbers_of(struct proof_results *r)
{
    return (struct result_numbers){{&r->checked_ms, &r->modified_ns, &r->proven.revision, &r->proven.time_ms,
                                    &r->proof_ms, &r->disproved_revision}};
}

static struct path path_of_results(const struct proofs *p)
{
    return path_add(p->catalogue->directory, "/archive.proven");
}

static void load_results(struct proofs *p)
{
    char text[sizeof(struct archive_file_name) + RESULT_NUMBERS * sizeof " 18446744073709551615"];
    const int size = file_load(path_of_results(p).text, text, sizeof text);
    struct view rest = text_trim(view_of(text, size > 0 ? (size_t)size : 0), "\r\n");
    struct proof_results loaded = {.checked_ms = 0};
    const struct result_numbers numbers = numbers_of(&loaded);
    struct archive_file_name word;

    if (text_copy(word.text, sizeof word.text, text_cut(&rest, ' ')) != 0)
        return;
    if (!archive_name_parse(word.text, &loaded.checked))
        return;
    for (unsigned i = 0; i < RESULT_NUMBERS; i++) {
        if (text_copy(word.text, sizeof word.text, text_cut(&rest, ' ')) != 0)
            return;
        if (text_u64(word.text, UINT64_MAX, numbers.all[i]) != 0)
            return;
    }
    p->results = loaded;
}

/* After a failure, the next archiver repeats the proof. */
static void save_results(struct proofs *p)
{
    const struct result_numbers numbers = numbers_of(&p->results);
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&text, archive_name_format(&p->results.checked).text);
    for (unsigned i = 0; i < RESULT_NUMBERS; i++)
        bytes_printf(&text, " %" PRIu64, *numbers.all[i]);
    bytes_append_char(&text, '\n');
    (void)file_replace(path_of_results(p).text, text.data, text.size);
    bytes_clear(&text);
}

/* ---- the child ---- */

static enum proof_end disprove(const struct proofs *p, const char *cause)
{
    why_set(&p->report->cause, 0, "%s", cause);
    return END_DISPROVED;
}

/* Under another name, a corrupt base backup is neither uploaded nor taken for a reason to remove
 * older ones, and the archiver replaces it as it would a missing one. */
static void set_aside(const struct proofs *p, const struct archive_name *base)
{
    const struct path path = archive_name_path(p->catalogue->directory, base);
    const struct path aside = path_add(path.text, ".corrupt");

    if (rename(path.text, aside.text) != 0) {
        warn("cannot rename %s", path.text);
        return;
    }
    warnx("the corrupt base is now %s", aside.text);
    p->report->has_lost_file = true;
}

/* A file that has expired meanwhile disproves nothing. The next attempt does without it. */
static enum proof_end judge_unreadable(const struct proofs *p, const struct catalogue *c)
{
    enum proof_end end = END_FAILED;

    for (size_t i = 0; i < c->count; i++) {
        if (c->entries[i].health == FILE_PRESUMED_WHOLE)
            continue;
        if (proof_file_is_gone(c, i)) {
            p->report->has_lost_file = true;
            continue;
        }
        if (c->entries[i].name.kind == ARCHIVE_BASE)
            set_aside(p, &c->entries[i].name);
        end = disprove(p, "a file is corrupt");
    }
    return end;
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
    return disprove(p, proof.difference.text);
}

static enum proof_end check_first_of_period(const struct proofs *p, struct catalogue *c, size_t base)
{
    size_t previous = 0;

    if (!base_file_check(c, base))
        return judge_unreadable(p, c);
    if (proof_find_previous(c, base, &previous) && proof_changes_reach(p->catalogue, &p->base, p->base.first))
        return disprove(p, "a file of changes since the previous base is missing or corrupt");
    return END_INTACT;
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

/* The kernel derives the priority of disk access from that for the CPU. */
static _Noreturn void run_child(const struct proofs *p)
{
    struct catalogue c;

    if (setpriority(PRIO_PROCESS, 0, PROOF_NICENESS) != 0)
        warn("cannot lower the priority of the proof");
    archive_open(&c, p->catalogue->directory, 0);
    p->report->end = prove(p, &c);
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
    load_results(p);
}

static void note_failure(struct proofs *p, const char *cause)
{
    struct why message;

    why_set(&message, 0, "cannot prove the base of revision %" PRIu64 ", and will try again: %s", p->base.first, cause);
    archiver_report(&p->problem, message.text);
    backoff_extend(&p->retry, PROOF_RETRY_MAX_MS);
}

static void note_result(struct proofs *p)
{
    p->results.checked = p->base;
    p->results.checked_ms = clock_wall_ms();
    p->results.modified_ns = p->modified_ns;
    p->awaited_revision = 0;
    p->problem.text[0] = '\0';
    save_results(p);
}

static void note_success(struct proofs *p)
{
    p->results.proven = proof_point_of(&p->base);
    p->results.proof_ms = clock_wall_ms();
    p->retry = (struct backoff){.due_ms = 0};
    note_result(p);
}

/* The delay keeps a disk that corrupts every base backup from being filled with them. */
static void note_disproof(struct proofs *p)
{
    p->results.disproved_revision = MAX(p->base.first, 1);
    if (p->report->has_lost_file)
        backoff_extend(&p->retry, PROOF_RETRY_MAX_MS);
    note_result(p);
    warnx("error: the base of revision %" PRIu64 " is disproved, so some moments may not be recoverable: %s",
          p->base.first, p->report->cause.text);
    warnx("raftctl backup -archive %s -verify shows the periods that are affected", p->catalogue->directory);
}

bool proofs_collect(struct proofs *p)
{
    if (p->child == 0 || waitpid(p->child, NULL, WNOHANG) == 0)
        return false;
    p->child = 0;
    switch (p->report->end) {
    case END_FAILED:
        note_failure(p, p->report->has_lost_file ? "a file was removed" : "the proof has ended early");
        break;
    case END_COMPARED:
        p->results.disproved_revision = 0;
        note_success(p);
        warnx("proved the base of revision %" PRIu64 ": the previous base and the changes lead to it", p->base.first);
        break;
    case END_INTACT:
        note_success(p);
        warnx("the base of revision %" PRIu64 " is intact, and has no previous base to be compared with",
              p->base.first);
        break;
    case END_DISPROVED:
        note_disproof(p);
        break;
    case END_UNDECIDED:
        p->awaited_revision = p->report->awaited_revision;
        break;
    }
    return p->report->has_lost_file;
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
    why_set(&cause, 0, "%s has too little space for temporary files; free some, or set TMPDIR", temporary);
    note_failure(p, cause.text);
    return true;
}

static void start_child(struct proofs *p)
{
    *p->report = (struct proof_report){.end = END_FAILED};
    p->modified_ns = read_modified_ns(p, &p->base);

    const pid_t child = job_fork();
    if (child == 0)
        run_child(p);
    if (child > 0)
        p->child = child;
    else
        note_failure(p, "no process can be started");
}

void proofs_tend(struct proofs *p)
{
    if (p->child != 0) {
        (void)yield_if_space_is_low(p);
        return;
    }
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
    if (!yield_if_space_is_low(p))
        start_child(p);
}

uint64_t proofs_grace_ms(const struct proofs *p)
{
    return find_due(p) != NULL ? PROOF_GRACE_MS : 0;
}

void proofs_describe(const struct proofs *p, struct archive_metrics *m)
{
    m->proven = p->results.proven;
    m->proof_ms = p->results.proof_ms;
    m->disproved_revision = p->results.disproved_revision;
}

void proofs_stop(struct proofs *p)
{
    job_stop_child(p->child);
    p->child = 0;
    munmap(p->report, sizeof *p->report);
}
