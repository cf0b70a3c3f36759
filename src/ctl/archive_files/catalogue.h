/* catalogue.h -- the files of an archive, and the periods that they cover. The names alone
 * determine the periods, until a reader finds that a file has more or less than its name says. */
#ifndef CTL_ARCHIVE_FILES_CATALOGUE_H
#define CTL_ARCHIVE_FILES_CATALOGUE_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "ctl/archive_files/archive_name.h"

enum file_health {
    FILE_PRESUMED_WHOLE,
    FILE_CUT, /* a change file that is valid as far as `reach`, and no further */
    FILE_UNUSABLE
};

struct catalogue_entry {
    struct archive_name name;
    struct archive_point reach; /* how far the file leads; initially name.last */
    bool has_data;              /* true if it has a key or a change */
    bool hides_changes;         /* an open file has flushed changes behind a corrupt line */
    enum file_health health;
    int fd; /* keeps an open file readable when it is renamed; otherwise -1 */
};

struct catalogue {
    const char *directory;
    struct catalogue_entry *entries; /* in the order of their names */
    size_t count, capacity;
};

/* Replaces the entries by those of c->directory. Files with other names are ignored. */
enum err catalogue_read(struct catalogue *c, struct why *why);
void catalogue_add(struct catalogue *c, const struct archive_name *name);
/* Returns the entry of this name, or NULL. It is fast for the newest files. */
struct catalogue_entry *catalogue_find(struct catalogue *c, const struct archive_name *name);
void catalogue_remove(struct catalogue *c, const struct archive_name *name);
/* Returns whether a later series than that of `name` has begun. */
bool catalogue_series_has_ended(const struct catalogue *c, const struct archive_name *name);
/* Returns a new descriptor for reading the file, or -1 with errno set. */
int catalogue_open_file(const struct catalogue *c, const struct catalogue_entry *e);
void catalogue_clear(struct catalogue *c);

/* Why the moments before a period are missing. */
enum gap_cause {
    GAP_NONE,         /* it is the first period */
    GAP_OF_FILE,      /* a file of the series is missing or corrupt */
    GAP_OF_WATCH,     /* the watch could not resume, and a new series began */
    GAP_OTHER_CLUSTER /* the previous period is of another cluster */
};

/* A base backup, and all that follows it without a gap. Each moment from `begin` to `end`,
 * inclusive, can be rebuilt. */
struct period {
    uint64_t cluster;
    struct archive_point begin, end;
    uint64_t earliest_ms;         /* it precedes begin.time_ms only if a clock was set back */
    size_t first_base, last_base; /* indexes of entries */
    size_t last_file;             /* the entry that provides `end` */
    enum gap_cause gap;
};

struct periods {
    struct period *all; /* the oldest first; the caller frees the array */
    size_t count;
};
struct periods catalogue_periods(const struct catalogue *c);

#endif
