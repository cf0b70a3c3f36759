/* scrubber.c -- the task that verifies the pages, records and history of the store, slowly and
 * repeatedly, to find corruption by the disk. It also writes the marker of a quarantined store
 * (integrity.h).
 *
 * It verifies SCRUB_RECORDS records every scrub_ms: a store of ten million keys takes some three
 * hours, at no noticeable load. */
#include <string.h>
#include <sys/param.h>

#include "base/err.h"
#include "base/logger.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/limits.h"
#include "store/kv/kv_store.h"

enum scrubber_step {
    SCRUBBER_MARK, /* writes the quarantine marker */
    SCRUBBER_SCRUB /* verifies a few records */
};

/* The parts of a pass, in their order. */
enum scrubber_part { PART_PAGES, PART_KEYS, PART_LEASES, PART_USERS, PART_VALUES, PART_HISTORY };

struct scrubber_job {
    struct task_context c;
    enum scrubber_step step;
    raft_time began;
    char reason[KV_REASON_MAX];
    enum scrubber_part part;
    struct bytes after;  /* the last key or lease that was verified */
    uint64_t last_value; /* the number of the last large value that was verified */
    struct kv_page_pass pages;
    struct kv_history_pass history;
    unsigned looked;
    enum err err;
};

static void scrubber_init(void *job)
{
    struct scrubber_job *j = job;

    bytes_init(&j->after, RECORD_KEY_MAX);
}

static void scrubber_clear(void *job)
{
    struct scrubber_job *j = job;

    bytes_clear(&j->after);
}

static raft_time scrubber_due(const struct shared *s, unsigned)
{
    const struct integrity *g = &s->integrity;

    if (g->quarantined) /* also during a shutdown, so that the quarantine outlasts it */
        return g->is_recorded ? RAFT_NEVER : 0;
    return shared_is_ending(s) ? RAFT_NEVER : g->scrub_at;
}

static void scrubber_take(struct shared *s, raft_time now, void *job)
{
    struct integrity *g = &s->integrity;
    struct scrubber_job *j = job;

    memcpy(j->reason, g->reason, sizeof j->reason);
    j->began = now;
    j->step = g->quarantined ? SCRUBBER_MARK : SCRUBBER_SCRUB;
}

static enum err scrub_part(struct scrubber_job *j, unsigned *looked)
{
    switch (j->part) {
    case PART_PAGES:
        return kv_store_scrub_pages(j->c.kv, &j->pages, j->c.cancel);
    case PART_KEYS:
        return kv_store_scrub(j->c.kv, &j->after, SCRUB_RECORDS, SCRUB_BYTES, looked);
    case PART_LEASES:
        return kv_store_scrub_leases(j->c.kv, &j->after, SCRUB_RECORDS, looked);
    case PART_USERS:
        return kv_store_scrub_auth(j->c.kv, looked);
    case PART_VALUES:
        return kv_store_scrub_values(j->c.kv, &j->last_value, SCRUB_RECORDS);
    case PART_HISTORY:
        break;
    }
    return kv_store_scrub_history(j->c.kv, &j->history, SCRUB_RECORDS, SCRUB_BYTES, looked);
}

/* At the end of a part it goes on with the next. ERR_NOT_FOUND: the pass is over. */
static enum err scrub(struct scrubber_job *j)
{
    j->looked = 0;
    for (;;) {
        unsigned looked = 0;
        const enum err err = scrub_part(j, &looked);

        j->looked += looked;
        if (err != ERR_NOT_FOUND || j->part == PART_HISTORY)
            return err;
        j->part++;
        bytes_reset(&j->after);
    }
}

static void scrubber_work(void *job)
{
    struct scrubber_job *j = job;

    switch (j->step) {
    case SCRUBBER_MARK:
        j->err = kv_store_quarantine(j->c.kv, j->reason);
        break;
    case SCRUBBER_SCRUB:
        j->err = scrub(j);
        break;
    }
}

static void report_corruption(struct shared *s, const struct scrubber_job *j)
{
    char reason[KV_REASON_MAX];

    switch (j->part) {
    case PART_PAGES:
        integrity_found_corrupt_page(s, j->pages.page);
        break;
    case PART_KEYS:
        integrity_found_corruption(s, bytes_view(&j->after), reason, sizeof reason);
        break;
    case PART_LEASES:
        integrity_quarantine(s, "a lease record is corrupt");
        break;
    case PART_USERS:
        integrity_found_user_corruption(s);
        break;
    case PART_VALUES:
        integrity_quarantine(s, "the table of large values does not match the keys and the history");
        break;
    case PART_HISTORY:
        integrity_found_history_corruption(s, j->history.corrupt);
        break;
    }
}

static void begin_pass(struct scrubber_job *j)
{
    bytes_reset(&j->after);
    j->part = PART_PAGES;
    j->last_value = 0;
    j->pages = (struct kv_page_pass){};
    j->history = (struct kv_history_pass){};
}

static raft_time pause_after(const struct shared *s, raft_time took_ms)
{
    return MIN(MAX(SCRUB_PAUSE_FACTOR * took_ms, s->scrub_ms), SCRUB_LONGEST_PAUSE_FACTOR * s->scrub_ms);
}

static void scrubber_looked(struct shared *s, raft_time now, struct scrubber_job *j)
{
    struct integrity *g = &s->integrity;

    g->scrub_at = now + pause_after(s, now - MIN(j->began, now));
    g->scrubbed += j->looked;
    if (j->err == ERR_CORRUPT) {
        g->corrupt++;
        report_corruption(s, j);
    }
    if (j->err != ERR_NOT_FOUND)
        return;
    g->passes++;
    g->scrub_at = now + SCRUB_PASS_FACTOR * s->scrub_ms;
    begin_pass(j);
}

static void scrubber_done(struct shared *s, raft_time now, void *job)
{
    struct integrity *g = &s->integrity;
    struct scrubber_job *j = job;

    switch (j->step) {
    case SCRUBBER_MARK:
        g->is_recorded = true;
        begin_pass(j); /* for the store that replaces this one */
        if (j->err != 0)
            log_warn("the quarantine of the store cannot be noted on the disk, so a restart would end it: error=\"%s\"",
                     err_text(j->err));
        break;
    case SCRUBBER_SCRUB:
        scrubber_looked(s, now, j);
        break;
    }
}

const struct task_ops scrubber_ops = {
    .name = "scrubber",
    .job_size = sizeof(struct scrubber_job),
    .init = scrubber_init,
    .clear = scrubber_clear,
    .due = scrubber_due,
    .take = scrubber_take,
    .work = scrubber_work,
    .done = scrubber_done,
};
