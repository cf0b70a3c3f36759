/* proofs.h -- proves each new base backup in a child process (rebuild/proof.h), and remembers the
 * results in the file archive.proven.
 *
 * The newest base backup is proven again when its file changes, and daily, so the time of the last
 * proof also advances for an idle cluster. A base backup without a previous one in its period is
 * confirmed by its checksums. A disproof lasts until a comparison succeeds. */
#ifndef CTL_ARCHIVE_PROOFS_H
#define CTL_ARCHIVE_PROOFS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "ctl/archive/archiver.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/client/client.h"

struct proof_report;

struct proof_results {
    /* The base backup of the last proof that came to a result, the wall-clock time of that result,
     * and the modification time of the file. All zeros: there is none. */
    struct archive_name checked;
    uint64_t checked_ms, modified_ns;
    /* These are described in struct archive_metrics. */
    struct archive_point proven;
    uint64_t proof_ms, disproved_revision;
};

struct proofs {
    struct client *client;
    const struct catalogue *catalogue;
    struct proof_results results;

    pid_t child; /* 0: none */
    struct proof_report *report;
    struct archive_name base; /* of the running or the last attempt */
    uint64_t modified_ns;     /* of its file */
    /* If that attempt has missed leases, a revision that the cluster had afterwards; or 0. */
    uint64_t awaited_revision;
    struct backoff retry;
    struct why problem;
};

void proofs_init(struct proofs *p, struct client *client, const struct catalogue *catalogue);
/* Returns whether a proof has just found that a file is gone, or has set a corrupt base backup
 * aside. The catalogue must then be read again. */
bool proofs_collect(struct proofs *p);
void proofs_tend(struct proofs *p);
/* Returns the time by which -keep is extended, so that a proof that is due finds its files. */
uint64_t proofs_grace_ms(const struct proofs *p);
/* Sets the metrics about proofs. */
void proofs_describe(const struct proofs *p, struct archive_metrics *m);
void proofs_stop(struct proofs *p);

#endif
