/* datadir_private.h -- what the files datadir*.c share. */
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
    int directory, lock;    /* both locked; -1: not open */
    /* The files of the log as datadir_check_files saw them first; st_ino 0: not yet. */
    struct stat log_data, log_journal;
    unsigned checks_without_lock; /* consecutive checks that found the lock file gone */
    struct identity identity;
    bool wipe;               /* log and store are to be removed */
    bool has_directory_lock; /* false if the file system cannot lock directories */
    bool made;               /* datadir_create made the directory itself */
};

/* Whether even a new file system has this name in its top directory. */
bool datadir_is_name_of_file_system(const char *name);

/* Sets d->identity and d->wipe from the file. ERR_NOT_FOUND: there is none, and *why is not set. */
int datadir_read_identity(struct datadir *d, struct why *why);

/* The file also says what becomes of log and store, so that a crash cannot stop a wipe halfway. */
enum data_fate { DATA_STAYS, DATA_IS_WIPED };
/* Replaces the file atomically and durably. */
int datadir_write_identity(struct datadir *d, const struct identity *identity, enum data_fate fate, struct why *why);

#endif
