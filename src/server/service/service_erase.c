/* service_erase.c -- checks an erasure, and finds out what it discards. */
#include <inttypes.h>
#include <stdio.h>

#include "server/service/long_read.h"
#include "server/service/service_history.h"
#include "server/service/service_private.h"
#include "store/kv/history/kv_history.h"

static bool is_possible(uint64_t revision, struct service_result *r)
{
    if (r->metadata.format < FORMAT_COMPRESSED) {
        r->code = SERVICE_CONFLICT;
        snprintf(r->text, sizeof r->text,
                 "erasure needs store format %u: upgrade all members, and wait for the format upgrade that "
                 "raftctl status announces",
                 FORMAT_COMPRESSED);
        return false;
    }
    if (revision > r->metadata.store_revision) {
        r->code = SERVICE_INVALID;
        snprintf(r->text, sizeof r->text, "%" PRIu64 " is a future revision: the cluster is at revision %" PRIu64,
                 revision, r->metadata.store_revision);
        return false;
    }
    return true;
}

void service_erase_plan(struct node *n, uint64_t revision, struct history_extent *lost, struct service_result *r)
{
    struct long_read read = {};

    if (!service_await_leadership(n, r))
        return;
    if (long_read_await(&read, n, SERVICE_CAUGHT_UP, 0, r) && is_possible(revision, r))
        (void)long_read_check(&read, kv_history_measure(read.txn, read.budget, revision, lost), view_of(NULL, 0), r);
    long_read_close(&read);
}
