/* proof_job.h -- what the archiver's child process does for a proof, or for a check of the files
 * between proofs. It judges the files, and sets corrupt ones aside. proofs.h decides when. */
#ifndef CTL_ARCHIVE_PROOF_JOB_H
#define CTL_ARCHIVE_PROOF_JOB_H

#include <stdint.h>

#include "base/err.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/client/client.h"

enum proof_task { TASK_PROOF, TASK_CHECK };

enum proof_end {
    END_FAILED,     /* there is no result, as after an error of a temporary file */
    END_COMPARED,   /* the rebuild equals the base backup */
    END_INTACT,     /* the files are intact, and there is nothing to compare them with */
    END_DIFFERENT,  /* the rebuild differs from the base backup */
    END_UNREADABLE, /* a file is corrupt or missing */
    END_UNDECIDED   /* the changes up to `awaited_revision` will decide */
};

/* It lies in memory that the child shares with its parent. */
struct proof_report {
    enum proof_end end;
    bool has_lost_file; /* the directory lacks a file of the parent's catalogue */
    bool has_set_aside; /* the child has renamed a corrupt file */
    uint64_t awaited_revision;
    /* For a disproof: the file at which it was found, and its cause. */
    struct archive_name file;
    struct why cause;
    uint64_t previous_revision; /* for END_DIFFERENT, that of the previous base backup */
};

struct proof_job {
    struct client *client;
    const struct catalogue *catalogue; /* the parent's */
    struct proof_report *report;
    enum proof_task task;
    struct archive_name base; /* of the running or the last proof */
    /* If that proof has missed leases, a revision that the cluster had afterwards; or 0. */
    uint64_t awaited_revision;
};

/* Call it in the child process. It fills j->report, and exits. */
[[noreturn]]
void proof_job_run(const struct proof_job *j);

#endif
