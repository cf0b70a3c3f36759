/* change_walk.h -- reads and verifies the changes that follow a base backup, in the order of their
 * revisions.
 *
 * A function that finds a corrupt file reports it, updates its entry in the catalogue, and sets
 * `is_corrupt`. The changes that it has delivered must then be discarded. */
#ifndef CTL_REBUILD_CHANGE_WALK_H
#define CTL_REBUILD_CHANGE_WALK_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/archive_files/change_file.h"
#include "ctl/archive_files/change_line.h"
#include "ctl/io/progress.h"
#include "ctl/rebuild/rebuild.h"

/* The location of a change's line. A deletion has the size 0, because only its key is needed. */
struct change_location {
    uint64_t offset, sum;
    uint32_t entry, size;
};

/* Returns false to end the walk. */
typedef bool change_taker(void *context, const struct change_line *change, const struct change_location *location);

struct change_walk {
    struct catalogue *catalogue;
    change_taker *take;
    void *context;
    bool is_corrupt;
    struct change_line change; /* the one that was read last */

    struct rebuild_plan plan;
    uint64_t position; /* changes up to this revision are delivered or not wanted */
    bool has_ended;
    struct progress progress;
    size_t open_entry; /* the file that was used last */
    int fd;
    struct bytes text;
};

void change_walk_init(struct change_walk *w, struct catalogue *c, change_taker *take, void *context);
/* Delivers the changes of the plan, except those up to the revision `since`. */
void change_walk_run(struct change_walk *w, struct rebuild_plan plan, uint64_t since);
/* Sets w->change to a write that the walk has delivered. Returns false if its file is corrupt. */
bool change_walk_read_again(struct change_walk *w, const struct change_location *location);
/* Returns the last valid checkpoint of any change file, or all zeros. It reports no corruption. */
struct checkpoint change_walk_read_end(struct change_walk *w, size_t entry);
void change_walk_clear(struct change_walk *w);

#endif
