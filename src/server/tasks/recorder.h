/* recorder.h -- writes every input of the Raft core to a file (raftd -record), from which
 * server/replay.h replays them.
 *
 * Each input is copied to a buffer under the mutex. The copy takes a few dozen nanoseconds, and
 * never waits for the disk. If writing the file fails or is too slow, inputs are omitted, a log
 * line reports that, and the recording resumes from the core's current state.
 *
 * If an assertion fails, the buffer is written out before the process ends. The input that caused
 * the failure is therefore the last one in the file. The file is never synced, so the last half
 * minute may be missing after a power failure. */
#ifndef SERVER_TASKS_RECORDER_H
#define SERVER_TASKS_RECORDER_H

#include <stdint.h>

#include "base/err.h"

struct shared;

/* Starts recording the inputs of `s`. Call it before any thread uses `s`. The task recorder_ops
 * appends the inputs to the file. The file is rotated, and the current and the previous file
 * together take about `max_bytes`. A full disk is not an error. Returns ERR_LOCKED if another
 * process is writing to the file, and ERR_EXISTS if the file is not a recording. */
enum err recorder_open(struct shared *s, const char *path, uint64_t max_bytes, struct why *why);
/* Writes the remaining inputs. Call it after the threads of `s` have ended. It has no effect if
 * nothing was recorded. */
void recorder_close(struct shared *s);

#endif
