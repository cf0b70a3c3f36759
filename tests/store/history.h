/* history.h -- what the crash tests write. Each step depends only on its number, so the number of
 * completed steps tells what must be on the disk. */
#ifndef STORE_HISTORY_H
#define STORE_HISTORY_H

#include <stdint.h>

#include "store/datadir.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"

#define HISTORY_MAX       60000u /* indexes */
#define HISTORY_BATCH_MAX 16u

/* ---- the log: appends, truncations, votes and deleted prefixes ---- */

struct log_history {
    uint32_t step;
    struct raft_hard_state hard;
    raft_index last;
    raft_index keep_from; /* the highest value so far */
    uint32_t terms[HISTORY_MAX + 1];
};

/* Returns the next write. *w points into `entries`; release them with log_history_drop. */
void log_history_next(struct log_history *h, struct log_write *w, struct entry *entries[HISTORY_BATCH_MAX]);
void log_history_drop(const struct log_write *w);
/* Whether the log has exactly the entries of `h`; if not, *why has the difference. */
bool log_history_holds(const struct log_history *h, struct log_store *s, struct why *why);

/* ---- the store: batches of sets, deletes and configurations ---- */

/* Returns the batch after `applied`: its entries and their number. */
unsigned kv_history_next(raft_index applied, struct entry *entries[HISTORY_BATCH_MAX]);
/* Whether the store is at a position between two batches and has the right content for it. */
bool kv_history_holds(struct kv_store *s, raft_index *applied, struct why *why);

/* ---- the identity ---- */

struct identity identity_history(uint32_t step);
bool identity_history_holds(uint32_t step, const struct identity *got);

#endif
