/* moment.h -- finds the period and the base backup for the moment that a user asks for. It performs
 * no I/O. */
#ifndef CTL_REBUILD_MOMENT_H
#define CTL_REBUILD_MOMENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ctl/archive_files/catalogue.h"
#include "ctl/rebuild/rebuild.h"

enum moment_kind {
    MOMENT_NEWEST,
    MOMENT_REVISION, /* all changes up to this revision */
    MOMENT_TIME      /* all changes up to this Unix time, in milliseconds */
};

struct moment {
    enum moment_kind kind;
    uint64_t value;
};

struct moment_choice {
    const struct period *period; /* NULL: the archive does not have the moment */
    struct rebuild_plan plan;
    /* True if the newest moment is not that of the newest series, because that series is empty. */
    bool skips_empty_series;

    /* Without a period: the nearest periods, each of which may be NULL, and whether the newest
     * series has files beyond the last period. */
    const struct period *earlier, *later;
    bool has_stranded_files;
};

/* If several periods have the moment, as a revision of different clusters, the newest is chosen. */
struct moment_choice moment_choose(const struct catalogue *c, const struct periods *periods, struct moment wanted);
/* Returns whether a rebuild may have to read this entry, besides its base backup. */
bool moment_needs_changes(const struct catalogue *c, struct rebuild_plan plan, size_t entry);

#endif
