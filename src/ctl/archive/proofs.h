/* proofs.h -- proves each new base backup in a child process (proof_job.h), and remembers the
 * results (rebuild/proof_results.h).
 *
 * The newest base backup is proven again when its file changes, and daily, so the time of the last
 * proof also advances for an idle cluster. A base backup without a previous one in its period is
 * only checked, which is no proof. A disproof lasts until a comparison succeeds, and for at least
 * PROOF_HOLD_MS.
 *
 * Between the proofs, the child process checks the files: that none is empty or gone, and that the
 * changes since the newest base backup are intact. */
#ifndef CTL_ARCHIVE_PROOFS_H
#define CTL_ARCHIVE_PROOFS_H

#include <stdint.h>
#include <sys/types.h>

#include "ctl/archive/archiver.h"
#include "ctl/archive/proof_job.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/client/client.h"
#include "ctl/rebuild/proof_results.h"

struct proofs {
    struct proof_job job;
    struct proof_results results;
    uint64_t hold_ms;  /* until when the disproof is reported in any case, by clock_now_ms */
    uint64_t check_ms; /* when the next check of the files is due, by clock_now_ms */

    pid_t child;          /* 0: none */
    uint64_t modified_ns; /* of the file of job.base */
    struct backoff retry; /* delays proofs after one without a result */
    struct backoff pause; /* delays proofs and checks after a corrupt file */
    struct why problem;
};

void proofs_init(struct proofs *p, struct client *client, const struct catalogue *catalogue);
/* Returns whether a proof has just found that a file is gone, or has set a corrupt file aside.
 * The catalogue must then be read again. */
bool proofs_collect(struct proofs *p);
void proofs_tend(struct proofs *p);
/* Returns the time by which -keep is extended, so that a proof that is due finds its files. */
uint64_t proofs_grace_ms(const struct proofs *p);
/* Sets the metrics about proofs, for the cluster of the newest series. */
void proofs_describe(const struct proofs *p, struct archive_metrics *m);
void proofs_stop(struct proofs *p);

#endif
