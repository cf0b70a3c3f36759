/* incoming.h -- manages the file of a snapshot that is being received from a leader.
 * state/snapshot_transfer.h covers the rest of the transfer. */
#ifndef SERVER_INCOMING_H
#define SERVER_INCOMING_H

struct shared;
struct chunk;

/* Keeps the file at `path` if it belongs to a snapshot that this member lacks, and otherwise
 * removes it. Call it at startup. */
void incoming_recover(struct shared *s, const char *path);
/* Writes a chunk to the file. Call it without the mutex, after snapshot_receive_chunk has returned
 * SNAPSHOT_WRITE. */
int incoming_write(const char *path, const struct chunk *c);

#endif
