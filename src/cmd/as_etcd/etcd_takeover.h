/* etcd_takeover.h -- takes over etcd's data directory at the first start, and verifies at later
 * starts that etcd has not used that directory since. The only member of a cluster imports its
 * directory at once. takeover_rules.h describes the takeover of a larger cluster. */
#ifndef CMD_AS_ETCD_ETCD_TAKEOVER_H
#define CMD_AS_ETCD_ETCD_TAKEOVER_H

#include "base/err.h"
#include "cmd/start/survey.h"

/* The file in raftd's data directory that holds a checksum of etcd's files as they were
 * imported. */
#define ETCD_TAKEOVER_FILE "/etcd-checksum"

/* Creates o->datadir at the first start, which may wait for other members until a signal ends it
 * with ERR_STOPPED. At later starts and with -check, verifies that etcd's files have not changed
 * since then. Does nothing if there are no such files, and never changes them. After success,
 * etcd's database stays locked until the process exits.
 *
 * Only a takeover changes options after parsing: etcd's log has the values of `peer` and `join`. */
enum err etcd_takeover(struct start_survey *s, struct options *o, struct why *why);

#endif
