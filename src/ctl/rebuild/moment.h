/* moment.h -- finds the period and the base backup for the moment that a user asks for. It performs
 * no I/O. */
#ifndef CTL_REBUILD_MOMENT_H
#define CTL_REBUILD_MOMENT_H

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

/* The changes among which the revision of a time lies, as far as the names of the files tell. */
struct time_window {
    struct archive_point start; /* no earlier change matters */
    uint64_t last_revision;     /* no later change has been made by the time */
    uint64_t next_ms;           /* the first time of a file after the time, or the period's end */
    /* The highest time that the cluster can really have reached by the end of the period, according
     * to its next period. It is 0 if there is none. */
    uint64_t ceiling_ms;
    /* A later time than that of the period's first base backup, which had been reached before that
     * backup was taken; or 0. */
    uint64_t floor_ms;
    /* The base backup that the result is expected to have. After a wrong clock, the window begins
     * at an earlier one. */
    size_t likely_base;
    bool needs_last_file; /* the window reaches the period's end */
};

struct moment_choice {
    const struct period *period; /* NULL: the archive does not have the moment */
    /* For a time, the plan covers all files that moment_time.h needs to find the revision. */
    struct rebuild_plan plan;
    struct time_window window;
    /* True if another cluster may be meant, because it ran at the same time as that of `period`. */
    bool has_rival;
    /* True if the newest moment is not that of the newest series, because that series is empty. */
    bool skips_empty_series;

    /* Without a period: the nearest periods, each of which may be NULL, and whether the newest
     * series has files beyond the last period. */
    const struct period *earlier, *later;
    bool has_stranded_files;
};

/* The times from the first period of a cluster to the end of its last. */
struct cluster_span {
    const struct period *first;
    uint64_t end_ms;
};
struct cluster_span moment_span_of(const struct periods *periods, uint64_t cluster);

/* If several periods have the moment, as a revision of different clusters, the newest is chosen. */
struct moment_choice moment_choose(const struct catalogue *c, const struct periods *periods, struct moment wanted);
/* Returns the plan for a revision in `p`. Its base backup, which provides the users, is the last
 * one that was taken by limit.time_ms. */
struct rebuild_plan moment_plan(const struct catalogue *c, const struct period *p, struct archive_point limit);
/* Sets the plan and the window of a choice whose period has the time (moment_window.c). */
void moment_plan_time(const struct catalogue *c, const struct periods *periods, uint64_t time_ms,
                      struct moment_choice *choice);
/* Returns whether a rebuild may have to read this entry, besides its base backup. */
bool moment_needs_changes(const struct catalogue *c, struct rebuild_plan plan, size_t entry);
/* Returns whether the choice, which has a period, needs this entry of any kind. */
bool moment_needs_file(const struct catalogue *c, const struct moment_choice *choice, size_t entry);

#endif
