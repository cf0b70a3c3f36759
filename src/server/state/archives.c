#include "server/state/archives.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "server/state/conditions.h"
#include "server/state/limits.h"

/* ---- lags ---- */

/* The lagging revision has caught up. */
static void lag_reset(struct revision_lag *lag, raft_time now, raft_index leading)
{
    *lag = (struct revision_lag){.goal = leading, .goal_at = now, .reached_at = now};
}

/* The lagging revision has reached its goal, but the leading one has moved on. */
static void lag_advance(struct revision_lag *lag, raft_time now, raft_index leading)
{
    *lag = (struct revision_lag){.goal = leading, .goal_at = now, .reached_at = lag->goal_at};
}

/* ---- one archive ---- */

static bool is_silent(const struct archive_entry *e, raft_time now)
{
    return now > e->reported_at + ARCHIVE_SILENT_MS;
}

static bool is_late(const struct archive_entry *e)
{
    return e->reported_at > e->recording.reached_at + ARCHIVE_LATE_MS;
}

static bool are_uploads_late(const struct archive_entry *e)
{
    const raft_time allowed_ms = e->report.uploads.is_failing ? ARCHIVE_LATE_MS : ARCHIVE_UPLOADS_LATE_MS;

    return e->reported_at > e->uploading.reached_at + allowed_ms;
}

/* An archive that does not follow the cluster may have the higher revisions of a history that was
 * rolled back, so its revision proves nothing. */
static void update_recording(struct archive_entry *e, raft_index store_revision)
{
    if (!e->report.is_following)
        return;
    if (e->report.newest.revision >= store_revision)
        lag_reset(&e->recording, e->reported_at, store_revision);
    else if (e->report.newest.revision >= e->recording.goal)
        lag_advance(&e->recording, e->reported_at, store_revision);
}

/* The open change file is not awaited, so a long -every makes no upload late. */
static void update_uploading(struct archive_entry *e)
{
    const struct archive_report *r = &e->report;

    if (r->uploads.waiting == 0)
        lag_reset(&e->uploading, e->reported_at, r->newest.revision);
    else if (r->uploads.waiting_revision > e->uploading.goal)
        lag_advance(&e->uploading, e->reported_at, r->newest.revision);
}

/* ---- the list ---- */

/* An archive is retired only by the reports about another one, so the last one stays visible. */
void archives_expire(struct archives *all, uint64_t cluster, raft_time now)
{
    raft_time latest = 0;
    unsigned kept = 0;

    if (cluster != all->cluster)
        *all = (struct archives){.cluster = cluster, .since = now};
    for (unsigned i = 0; i < all->count; i++)
        latest = MAX(latest, all->list[i].reported_at);
    for (unsigned i = 0; i < all->count; i++)
        if (latest <= all->list[i].reported_at + ARCHIVE_RETIRED_MS)
            all->list[kept++] = all->list[i];
    all->count = kept;
}

static struct archive_entry *find(struct archives *all, uint64_t id)
{
    for (struct archive_entry *e = all->list; e < all->list + all->count; e++)
        if (e->report.id == id)
            return e;
    return NULL;
}

/* Returns NULL if there is no room. A disproved archive displaces any that is not. */
static struct archive_entry *make_room(struct archives *all, const struct archive_report *report, raft_time now)
{
    struct archive_entry *oldest = NULL;

    if (all->count < ARCHIVES_MAX)
        return &all->list[all->count++];
    for (struct archive_entry *e = all->list; e < all->list + all->count; e++) {
        const bool matters_less = report->disproved_revision != 0 && e->report.disproved_revision == 0;

        if (!matters_less && !is_silent(e, now))
            continue;
        if (oldest == NULL || e->reported_at < oldest->reported_at)
            oldest = e;
    }
    return oldest;
}

enum err archives_record(struct archives *all, const struct archive_report *report, raft_time now,
                         raft_index store_revision)
{
    CHECK(report->cluster != 0);
    if (report->cluster != all->cluster)
        return ERR_INVALID;

    struct archive_entry *e = find(all, report->id);
    if (e == NULL) {
        e = make_room(all, report, now);
        if (e == NULL)
            return ERR_NO_SPACE;
        lag_reset(&e->recording, now, store_revision);
        lag_reset(&e->uploading, now, report->newest.revision);
    }
    e->report = *report;
    e->reported_at = now;
    update_recording(e, store_revision);
    update_uploading(e);
    return 0;
}

unsigned archives_status(const struct archives *all, raft_time now, struct service_archive out[ARCHIVES_MAX])
{
    for (unsigned i = 0; i < all->count; i++) {
        const struct archive_entry *e = &all->list[i];

        CHECK(now >= e->reported_at);
        out[i] = (struct service_archive){.report = e->report,
                                          .age_ms = now - e->reported_at,
                                          .is_silent = is_silent(e, now),
                                          .is_late = is_late(e),
                                          .are_uploads_late = are_uploads_late(e)};
    }
    return all->count;
}

/* ---- conditions: they quote no text of a report, so any user may see them ---- */

static void add_lateness(const struct archive_entry *e, struct conditions *out)
{
    if (is_late(e))
        conditions_raise(out, CONDITION_ARCHIVE_LATE,
                         "the archive is not keeping up with the cluster; see the log of raftctl archive, and check "
                         "its disk");
    else if (are_uploads_late(e))
        conditions_raise(out, CONDITION_ARCHIVE_LATE,
                         "the uploads of the archive fail or are too slow; see the log of raftctl archive");
}

void archives_add_conditions(const struct archives *all, raft_time now, struct conditions *out)
{
    bool has_reporter = false;

    if (all->cluster == 0)
        return;
    for (const struct archive_entry *e = all->list; e < all->list + all->count; e++) {
        if (e->report.disproved_revision != 0)
            conditions_raise(out, CONDITION_ARCHIVE_DISPROVED,
                             "the archive has failed its proof at revision %" PRIu64 ", so it may rebuild wrong data; "
                             "take a backup, and see raftd-recovery(7), Watching the archive",
                             e->report.disproved_revision);
        if (is_silent(e, now))
            continue;
        has_reporter = true;
        add_lateness(e, out);
    }
    if (!has_reporter && now > all->since + ARCHIVE_GRACE_MS)
        conditions_raise(out, CONDITION_ARCHIVE_MISSING,
                         "raftctl archive is not reporting to this member; start it, or check that it can reach "
                         "this member's client address");
}
