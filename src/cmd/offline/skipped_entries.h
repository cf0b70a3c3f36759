/* skipped_entries.h -- for raftd recover: saves the keys and values of the entries that the new
 * cluster does not apply, or may apply differently, as JSON Lines for raftctl import. */
#ifndef CMD_OFFLINE_SKIPPED_ENTRIES_H
#define CMD_OFFLINE_SKIPPED_ENTRIES_H

#include "base/err.h"
#include "store/log/log_store.h"

/* Durably writes the keys and values of the entry `failed` to DIRECTORY/failed.jsonl, and those of
 * the later entries up to `last` to DIRECTORY/later.jsonl. The entries are not applied, so the
 * outcome of a conditional write is unknown. Such a write is saved as if its condition held. Prints
 * a line for each effect that the files cannot represent, and the command that imports the
 * files. */
enum err skipped_entries_save(struct log_store *log, raft_index failed, raft_index last, const char *directory,
                              struct why *why);
/* Like skipped_entries_save, but writes the entries in `indexes` to DIRECTORY/uncertain.jsonl. The
 * list must be non-empty and ascending. */
enum err skipped_entries_save_uncertain(struct log_store *log, const raft_index *indexes, size_t count,
                                        const char *directory, struct why *why);

#endif
