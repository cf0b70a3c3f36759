/* log_state.h -- keeps a struct log_state (log_store.h) up to date with the writes to a log.
 * Startup and raftd verify both use this module to replay a journal, so they follow the same rules.
 * The module does no I/O. Private to store/. */
#ifndef STORE_LOG_LOG_STATE_H
#define STORE_LOG_LOG_STATE_H

#include "base/err.h"
#include "store/log/log_store.h"

void log_state_clear(struct log_state *s); /* frees the arrays */
/* Records the entry at `pos`: in s->runs if it is the first entry of a term, and in s->configs if
 * it is a configuration. */
void log_state_add(struct log_state *s, struct raft_pos pos, enum raft_entry_type type);
/* Keeps only the entries after `base`, up to and including `last`. */
void log_state_keep(struct log_state *s, struct raft_pos base, raft_index last);
/* Updates *s for the write *w, and for the deletion of all entries up to `base`. */
void log_state_write(struct log_state *s, const struct log_write *w, struct raft_pos base);
/* Checks that a write read from the journal fits the log *s, so that log_state_write can apply it.
 * Returns 0 or ERR_CORRUPT. */
enum err log_state_check(const struct log_state *s, const struct log_write *w, struct raft_pos base, struct why *why);

#endif
