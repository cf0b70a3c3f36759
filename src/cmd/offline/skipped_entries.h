/* skipped_entries.h -- for raftd recover: saves the keys and values of the entries that the new
 * cluster does not apply, or may apply differently, as JSON Lines for raftctl import. */
#ifndef CMD_SKIPPED_ENTRIES_H
#define CMD_SKIPPED_ENTRIES_H

#include "base/err.h"
#include "store/log/log_store.h"

/* Writes those of entry `failed` to DIRECTORY/failed.jsonl, and those of the later entries up to
 * `last` to DIRECTORY/later.jsonl, durably. No entry is applied for that, so conditions count as
 * met. Prints a line for each effect that the files cannot have, and the command to import. */
int skipped_entries_save(struct log_store *log, raft_index failed, raft_index last, const char *directory,
                         struct why *why);
/* Likewise writes those of the entries in a non-empty, ascending list to
 * DIRECTORY/uncertain.jsonl. */
int skipped_entries_save_uncertain(struct log_store *log, const raft_index *indexes, size_t count,
                                   const char *directory, struct why *why);

#endif
