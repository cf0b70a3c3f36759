/* start.h -- recovers the shared state from the log and the store at startup. */
#ifndef SERVER_START_H
#define SERVER_START_H

#include "base/err.h"
#include "base/options.h"
#include "store/datadir.h"

struct shared;
struct log_store;
struct log_state;
struct kv_store;

/* Completes the installation of a snapshot at `pos`, and updates *state. */
enum err start_reset_log(struct log_store *log, struct kv_store *kv, struct raft_pos pos, struct log_state *state);

/* Recovers the Raft core, the membership and the in-memory end of the log from disk, and starts the
 * core at `now`. It reads only a few records, whatever the size of the data, and completes a
 * snapshot installation that a crash has interrupted. Returns ERR_CORRUPT if the log and the store
 * do not belong together, with the reason in *why, or any error from reading them. shared_close
 * frees what this function has allocated. */
enum err shared_recover(struct shared *s, const struct options *o, const struct identity *self, uint64_t seed,
                        struct log_store *log, struct kv_store *kv, raft_time now, struct why *why);

#endif
