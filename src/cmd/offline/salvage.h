/* salvage.h -- for raftd recover -salvage: reports what a salvaged store has lost, and which of the
 * log's remaining entries may therefore have a different result than their clients saw. */
#ifndef CMD_OFFLINE_SALVAGE_H
#define CMD_OFFLINE_SALVAGE_H

#include "base/bytes.h"
#include "store/kv/kv_salvage.h"
#include "store/log/log_store.h"

struct salvage_report {
    struct bytes text;
    /* Records in the format of record_append. Each is a lost key, or a lost range with its end as
     * the value. */
    struct bytes lost_keys;
    struct bytes uncertain; /* the entries whose result may differ, as an array of raft_index */
    unsigned kinds;         /* one bit for each enum kv_loss_kind that has occurred */
    bool must_enable_auth;  /* an entry that enabled authentication may have failed */
};
void salvage_report_init(struct salvage_report *r);
void salvage_report_clear(struct salvage_report *r);

/* Copies the store `from` into the new store `to`, and records what is lost. */
int salvage_copy(struct salvage_report *r, struct kv_salvage *from, struct kv_store *to, struct why *why);
/* Records an entry's result. Call it in order for each entry that is applied to the new store. */
void salvage_record_entry(struct salvage_report *r, const struct entry *e, const struct command_result *result);
/* Completes the new store. Prints the report, and saves it durably in `directory`. */
int salvage_finish(struct salvage_report *r, struct kv_store *to, struct log_store *log, const char *directory,
                   struct why *why);

#endif
