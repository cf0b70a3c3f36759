/* datadir_private.h -- declarations shared by the files datadir*.c. */
#ifndef STORE_DATADIR_PRIVATE_H
#define STORE_DATADIR_PRIVATE_H

#include <limits.h>
#include <sys/stat.h>

#include "store/datadir.h"

#define IDENTITY_FILE "raftd"
#define OWNER_SIZE    200

struct datadir {
    char path[PATH_MAX], paths[DATADIR_PATHS][PATH_MAX];
    char owner[OWNER_SIZE]; /* the line in the lock file */
    int directory, lock;    /* file descriptors, both locked; -1: not open */
    /* The log's files as datadir_check_files first saw them. st_ino is 0 until then. */
    struct stat log_data, log_journal;
    char marker[PATH_MAX]; /* from datadir_require_marker; "": none */
    struct stat marker_status;
    unsigned checks_without_lock; /* consecutive checks that found the lock file missing */
    struct identity identity;
    bool wipe;               /* log and store are to be removed */
    bool has_directory_lock; /* false if the file system cannot lock directories */
    bool made;               /* datadir_create created the directory itself */
};

/* Returns whether `name` is ".", ".." or "lost+found", which even a new file system has. */
bool datadir_is_name_of_file_system(const char *name);

/* Sets d->identity and d->wipe from the identity file. Returns ERR_NOT_FOUND, without setting *why,
 * if there is no such file. */
int datadir_read_identity(struct datadir *d, struct why *why);

/* The identity file also records whether the log and the store are to be removed, so that a crash
 * cannot stop a wipe halfway. */
enum data_fate { DATA_STAYS, DATA_IS_WIPED };
/* Replaces the identity file atomically and durably. */
int datadir_write_identity(struct datadir *d, const struct identity *identity, enum data_fate fate, struct why *why);

#endif
