/* recorder.h -- writes every input of the core to a file (raftd -record), from which
 * server/replay.h repeats them.
 *
 * Each input goes into a buffer under the lock, which takes some dozens of nanoseconds, whatever
 * the disk does. If the file fails, or is not written fast enough, inputs are left out, the log
 * says so, and the recording continues with the state at that time. An assertion that fails writes
 * the buffer first, so the input that caused it is the last one in the file. The file is never
 * synced: after a power cut the last half minute may be missing. */
#ifndef SERVER_TASKS_RECORDER_H
#define SERVER_TASKS_RECORDER_H

#include <stdint.h>

#include "base/err.h"

struct shared;

/* Records the inputs of s from this call on, which comes before s has threads; the task
 * recorder_ops appends them to the file. With the older file it takes about max_bytes. A full disk
 * is no error. ERR_LOCKED: another process writes to it; ERR_EXISTS: it is not a recording. */
int recorder_open(struct shared *s, const char *path, uint64_t max_bytes, struct why *why);
/* Writes the rest, after the threads of s have ended. No effect if nothing was recorded. */
void recorder_close(struct shared *s);

#endif
