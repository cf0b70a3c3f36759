/* service_archives.c -- the reports about archives (server/state/archives.h). */
#include "base/clock.h"
#include "server/service/service_private.h"

enum err service_report_archive(struct node *n, const struct archive_report *report)
{
    struct shared *s = node_lock(n);
    const raft_time now = clock_now_ms();

    archives_expire(&s->archives, s->self.cluster, now);
    const enum err err = archives_record(&s->archives, report, now, s->store.metadata.store_revision);
    node_unlock(n, &s);
    return err;
}

void service_archives(struct node *n, struct service_archives *out)
{
    struct shared *s = node_lock(n);
    const raft_time now = clock_now_ms();

    archives_expire(&s->archives, s->self.cluster, now);
    out->count = archives_status(&s->archives, now, out->list);
    node_unlock(n, &s);
    out->is_expected = n->options.expects_archive;
}
