/* archives.h -- keeps the latest report about each archive (raftctl archive) in memory, and judges
 * whether the archive is missing, late or disproved.
 *
 * The judgement uses only revisions and this member's monotonic clock. The times in a report are
 * for display, so a wrong wall clock neither causes nor hides a condition. */
#ifndef SERVER_STATE_ARCHIVES_H
#define SERVER_STATE_ARCHIVES_H

#include <stdint.h>

#include "base/err.h"
#include "raft/raft.h"
#include "server/service/condition.h"
#include "server/service/service_types.h"

/* Bounds the time by which one rising revision lags behind another. The bound is at most twice a
 * constant lag. */
struct revision_lag {
    raft_index goal; /* the leading revision at `goal_at` */
    raft_time goal_at;
    raft_time reached_at; /* the lagging revision has reached what the leading one was then */
};

struct archive_entry {
    struct archive_report report;
    raft_time reported_at;
    struct revision_lag recording; /* of the archive behind this member's store */
    struct revision_lag uploading; /* of the uploads behind the archive */
};

struct archives {
    uint64_t cluster; /* 0 until this server has joined one */
    raft_time since;  /* when this server began to accept reports for that cluster */
    struct archive_entry list[ARCHIVES_MAX];
    unsigned count;
};

/* Forgets the reports about other clusters than this member's, and those of retired archives. Call
 * it before each of the other functions. */
void archives_expire(struct archives *all, uint64_t cluster, raft_time now);

/* Returns ERR_INVALID if the report is about another cluster, and ERR_NO_SPACE if ARCHIVES_MAX
 * other archives are being reported. */
enum err archives_record(struct archives *all, const struct archive_report *report, raft_time now,
                         raft_index store_revision);

/* Returns the number of archives in `out`. */
unsigned archives_status(const struct archives *all, raft_time now, struct service_archive out[ARCHIVES_MAX]);
/* For a member with -expect-archive. */
void archives_add_conditions(const struct archives *all, raft_time now, struct conditions *out);

#endif
