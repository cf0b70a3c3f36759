/* takeover_draft.h -- builds raftd's data directory for a takeover of etcd's directory.
 *
 * The directory is built as DATADIR.import, the "draft", and is then renamed to DATADIR. An
 * interrupted takeover therefore leaves no DATADIR, and is simply repeated. `etcd` must have been
 * read with etcd_dir_read. */
#ifndef CMD_AS_ETCD_TAKEOVER_DRAFT_H
#define CMD_AS_ETCD_TAKEOVER_DRAFT_H

#include "base/err.h"
#include "cmd/as_etcd/etcd_takeover.h"
#include "etcd_files/etcd_dir.h"
#include "raft/raft.h"

/* Returns raftd's ID for etcd's member `id`. All members of etcd's cluster compute the same ID. */
raft_id takeover_draft_member_id(const struct etcd_dir *etcd, uint64_t id);
/* Returns a value that identifies etcd's cluster, is not 0, and fits into a JSON number. */
uint64_t takeover_draft_cluster_id(const struct etcd_dir *etcd);

/* Makes a draft with etcd's data, as a new cluster in which this member is the only voter. Unless
 * o->has_force_flag is set, etcd's other members are listed as unstarted. */
enum err takeover_draft_import(const struct options *o, const struct etcd_dir *etcd, struct why *why);
/* Makes a draft without data, for a member that will join a cluster. */
enum err takeover_draft_empty(const struct options *o, struct why *why);
/* Adds the checksum of etcd's files to the draft, and renames it to DATADIR. */
enum err takeover_draft_publish(const struct options *o, const struct etcd_dir *etcd, struct why *why);
void takeover_draft_remove(const struct options *o); /* harmless if there is no draft */

/* The content of ETCD_TAKEOVER_FILE: a line with the checksum of etcd's files, and one with that of
 * their data. Releases before 0.7.0 read and write only the first. */
#define TAKEOVER_CHECKSUM_LINE (sizeof "0123456789abcdef")
struct takeover_checksum {
    char text[2 * TAKEOVER_CHECKSUM_LINE + 1];
};
struct takeover_checksum takeover_draft_checksum(const struct etcd_dir *etcd);

#endif
