/* skipped_entries.h -- for raftd recover -before: saves the keys and values of the entries that the
 * new cluster does not apply, as JSON Lines for raftctl import. */
#ifndef CMD_SKIPPED_ENTRIES_H
#define CMD_SKIPPED_ENTRIES_H

#include "base/err.h"
#include "store/log/log_store.h"

/* Writes those of entry `failed` to DIRECTORY/failed.jsonl, and those of the later entries up to
 * `last` to DIRECTORY/later.jsonl, durably. No entry is applied for that, so conditions count as
 * met. Prints a line for each effect that the files cannot have, and the command to import. */
int skipped_entries_save(struct log_store *log, raft_index failed, raft_index last, const char *directory,
                         struct why *why);

#endif
