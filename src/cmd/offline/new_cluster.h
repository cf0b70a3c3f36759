/* new_cluster.h -- what raftd restore and raftd recover share: the first index and the empty log of
 * the cluster that they create. */
#ifndef CMD_NEW_CLUSTER_H
#define CMD_NEW_CLUSTER_H

#include <stdbool.h>

#include "base/err.h"
#include "raft/raft.h"

#define NEW_CLUSTER_ABOVE_HELP "bump the revision far above this value, if the data end below it"

/* Takes the argument of -above; NULL gives 0. False: a line on stderr has the error. */
bool new_cluster_parse_above(const char *text, raft_index *above);
/* The index of the first entry, for data that end at `last`. It depends on the machine's clock. */
raft_index new_cluster_first_index(raft_index last, raft_index above);
/* Creates a log without entries, for a store that is at `base`. */
int new_cluster_write_log(const char *path, struct raft_pos base, struct why *why);

#endif
