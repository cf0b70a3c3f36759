/* member_dir.h -- makes raftd react like etcd when an installer changes the subdirectory `member`
 * of --data-dir.
 *
 * etcd keeps all its data in `member`. Installers test whether that directory exists, delete it to
 * reset a member, or replace it with a restored copy. raftd keeps its data elsewhere, so it puts a
 * file with a random ID, the "marker", into `member`, and stores the same ID with its data.
 * cmd/start/plan.h has what a start does if the marker disappears or changes.
 *
 *     member/snap/raftd-marker        the marker, which contains a random ID
 *     member/snap/.touch/             the guard, a directory that keeps etcd from starting
 *     raftd-data/                     raftd's data
 *     raftd-data/scratch.etcd-marker  a copy of the marker that this data belongs to
 *     raftd-data.old-ID/              data that was set aside because its marker was gone
 *
 * At startup, etcd tests whether member/snap is writable by writing a file named .touch. The guard
 * directory makes that write fail, so etcd exits before it changes anything.
 * After `raftd restore`, raftd's files may be in --data-dir itself instead of in raftd-data. */
#ifndef CMD_AS_ETCD_MEMBER_DIR_H
#define CMD_AS_ETCD_MEMBER_DIR_H

#include "base/err.h"
#include "cmd/as_etcd/marker.h"
#include "cmd/start/plan.h"
#include "store/disk/file.h"

#define MEMBER_DIR_DATA   "/raftd-data"
#define MEMBER_DIR_GUARD  "/member/snap/.touch"
#define MEMBER_DIR_MARKER "/member/snap/raftd-marker"
/* While this file exists in raftd's data directory, --force-new-cluster has no effect. */
#define MEMBER_DIR_FORCED "/etcd-forced"
/* Releases up to 0.9.0 create this file there if they start without raftd-data. While it exists,
 * the member reports CONDITION_DATA_WAS_MISSING. */
#define MEMBER_DIR_RESET "/etcd-reset"

/* The state of a --data-dir. */
struct member_dir {
    struct path top;     /* etcd's --data-dir */
    struct path current; /* the location of raftd's files before the start */
    struct path datadir; /* the location of raftd's files after the start */
    /* The directory that holds the data to be served, before the start moves anything. It is "" if
     * there is no such data. */
    struct path source;
    struct marker marker; /* the copy in `member` */
    struct marker data;   /* the copy with the data */
    struct start_directory facts;
    struct start_choice choice;
    enum err err; /* 0, or the error from reading an ID, which `why` explains */
    struct why why;
};

/* Describes the --data-dir `top` in *m, as far as step 1 of a plan needs it. Changes no files. */
void member_dir_inspect(struct member_dir *m, const char *top);
/* Explains a refusal of that step, and returns ERR_NOT_FOUND. */
enum err member_dir_refuse(const struct member_dir *m, enum start_action refusal, struct why *why);
/* Returns whether the data has been served without a marker, as by release 0.5.0. */
bool member_dir_predates_marker(const struct member_dir *m, const struct datadir *d);
/* Sets stale data aside, and moves `source` to `datadir`. Returns ERR_LOCKED if a member is running
 * on the stale data. If a crash interrupts the function, the next start completes its work. */
enum err member_dir_arrange(const struct member_dir *m, struct start_plan plan, struct why *why);
/* Ties raftd's data to the marker, by storing the marker's ID with the data. Data that already has
 * an ID keeps it, and gets its marker back. Other data gets a new marker only if no member has
 * served it yet. If the marker exists, the guard is created too.
 *
 * The function creates `datadir` if that is missing, so call it after any import of etcd's data. */
enum err member_dir_mark(const struct member_dir *m, struct why *why);
/* Creates the guard durably, unless it exists. */
enum err member_dir_guard(const char *top, struct why *why);

/* Returns raftd's data directory if `path` is a --data-dir that contains one, and otherwise `path`.
 * If that data is stale, sets *warning to a message that says how to restore the marker. `warning`
 * may be NULL. */
struct path member_dir_find_data(const char *path, struct why *warning);
/* Returns the path of the marker, which must not disappear while a member serves `datadir`. Returns
 * "" if deleting `member` would not reset the member. */
struct path member_dir_required_marker(const char *top, const char *datadir);
/* Describes the data that was set aside, for the operator. The text is empty if there is none. */
struct why member_dir_describe_old(const char *top);

#endif
