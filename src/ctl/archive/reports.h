/* reports.h -- tells each member how far the archive reaches, for raftctl status and the members'
 * conditions (server/state/archives.h).
 *
 * One child process lists the members, and each report has a child of its own, so a member that
 * hangs delays neither the archiver nor the reports to the others. */
#ifndef CTL_ARCHIVE_REPORTS_H
#define CTL_ARCHIVE_REPORTS_H

#include <stdint.h>
#include <sys/types.h>

#include "base/address.h"
#include "ctl/archive/archiver.h"
#include "ctl/limits.h"

enum { REPORT_RECIPIENTS = CLIENT_SERVERS_MAX + RAFT_MEMBERS_MAX };

struct report_recipient {
    char address[ADDRESS_MAX]; /* "": the place is unused */
    bool tls;
    pid_t child;     /* sends a report; 0: none */
    bool has_failed; /* the last report has failed, and the log says so */
};

struct member_list;

struct reports {
    const struct change_stream *stream;
    const struct uploads *uploads;
    uint64_t id;
    char location[ARCHIVE_LOCATION_MAX];
    /* The servers of -servers, and then the other members. */
    struct report_recipient recipients[REPORT_RECIPIENTS];
    uint64_t report_ms, list_ms; /* when each is due, by clock_now_ms */
    bool was_following;          /* at the last report */

    pid_t lister; /* asks for the members; 0: none */
    unsigned listings;
    struct member_list *listed;
};

/* The archive's directory must exist. */
void reports_init(struct reports *r, const struct change_stream *stream, const struct uploads *uploads);
/* `newest` is the newest period of the archive, or NULL. */
void reports_tend(struct reports *r, const struct archive_metrics *metrics, const struct period *newest);
void reports_stop(struct reports *r);

#endif
