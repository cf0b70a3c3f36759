/* new_cluster.h -- code that raftd restore and raftd recover share: the first index and the empty
 * log of the cluster that they create. */
#ifndef CMD_OFFLINE_NEW_CLUSTER_H
#define CMD_OFFLINE_NEW_CLUSTER_H

#include "base/err.h"
#include "raft/raft.h"

#define NEW_CLUSTER_ABOVE_HELP "bump the revision far above this value, if the data end below it"

/* Parses the argument of -above, a revision that the new cluster's revisions must exceed. NULL
 * counts as 0. On error, prints a line to stderr and returns false. */
bool new_cluster_parse_above(const char *text, raft_index *above);
/* Returns the index of the new cluster's first entry, which is far above both `above` and `last`,
 * the last index of the old data. The result depends on the machine's clock. */
raft_index new_cluster_first_index(raft_index last, raft_index above);
/* Creates an empty log for a store whose last applied entry is `base`. */
enum err new_cluster_write_log(const char *path, struct raft_pos base, struct why *why);

#endif
