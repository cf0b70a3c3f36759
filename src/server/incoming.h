/* incoming.h -- manages the file of a snapshot that is being received from a leader.
 * state/snapshot_transfer.h covers the rest of the transfer. */
#ifndef SERVER_INCOMING_H
#define SERVER_INCOMING_H

#include "base/err.h"
#include "store/disk/dump_file.h"

struct shared;
struct chunk;

/* Checks the partly received snapshot file at `path`, which is left from before a restart. Keeps
 * the file if this member still lacks that snapshot, and otherwise removes the file. Call it at
 * startup. */
void incoming_recover(struct shared *s, const char *path);
/* Returns the pace for incoming_write. */
enum dump_file_pace incoming_pace(const struct shared *s);
/* Writes one received chunk of the snapshot to the file at `path`. Call it without the mutex, after
 * snapshot_receive_chunk has accepted the chunk by returning SNAPSHOT_WRITE.
 *
 * The file is never synced. Raft counts a snapshot only once the store has loaded and synced it,
 * and after a power failure the leader sends the lost part of the file again. */
enum err incoming_write(const char *path, const struct chunk *c, enum dump_file_pace pace);

#endif
