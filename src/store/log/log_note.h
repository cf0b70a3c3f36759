/* log_note.h -- records how far the log was applied while the store's commit is deferred. Private
 * to store/log and verify.c.
 *
 * A note costs no flush. The file LOG.applied keeps it through kill -9, and the next record of the
 * journal keeps it through a power failure. Either copy may be old, torn or missing. */
#ifndef STORE_LOG_LOG_NOTE_H
#define STORE_LOG_LOG_NOTE_H

#include "store/log/log_store.h"

/* Four u64: the applied index and term, the store's published index, and their checksum. The
 * journal's salt seeds the checksum, which ties the note to one log. */
struct log_note {
    uint8_t bytes[32];
};

struct log_note log_note_of(uint64_t salt, struct log_applied applied);
/* `path` is the log's directory. Both functions ignore errors. */
void log_note_save(const char *path, struct log_note note);
/* Returns the higher index of the two copies, as log_store_applied describes it. */
raft_index log_note_index(const char *path, uint64_t salt, struct log_note journaled, const struct log_state *log,
                          raft_index published);

#endif
