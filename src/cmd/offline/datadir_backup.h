/* datadir_backup.h -- makes a backup from the data directory of a stopped member, without changing
 * its keys or its log. */
#ifndef CMD_OFFLINE_DATADIR_BACKUP_H
#define CMD_OFFLINE_DATADIR_BACKUP_H

#include "base/err.h"
#include "cmd/offline/progress.h"
#include "store/disk/dump_file.h"

/* Writes a backup of the data directory `path`, including its users, to `file`, which must be empty
 * and open for writing. The member cannot know which of its last log entries were committed. To
 * lose none that were, the backup includes every entry of the log, as raftd recover does. The
 * entries that the store lacks are applied to a temporary copy of the store, in a directory whose
 * path is `scratch` followed by ".store". */
enum err datadir_backup(const char *path, const char *scratch, struct dump_file *file, struct progress_line *progress,
                        struct why *why);

#endif
