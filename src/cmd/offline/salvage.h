/* salvage.h -- reports the losses of raftd recover -salvage, which copies the readable records of a
 * corrupt store to a new store, and then applies the rest of the log. An entry that depends on a
 * lost record may now have a different result than its client saw, and is also reported. */
#ifndef CMD_OFFLINE_SALVAGE_H
#define CMD_OFFLINE_SALVAGE_H

#include "base/bytes.h"
#include "base/err.h"
#include "store/kv/kv_salvage.h"
#include "store/log/log_store.h"

struct salvage_report {
    struct bytes text;
    /* The lost keys, as encoded records (record_append). For a lost range of keys, the record's key
     * is the start of the range, and its value is the end. */
    struct bytes lost_keys;
    struct bytes uncertain; /* the entries whose result may differ, as an array of raft_index */
    unsigned kinds;         /* the kinds of data that were lost, one bit per enum kv_loss_kind */
    /* True if an entry that enabled authentication may have failed because of lost users. The new
     * store then gets authentication enabled anyway. */
    bool must_enable_auth;
};
void salvage_report_init(struct salvage_report *r);
void salvage_report_clear(struct salvage_report *r);

/* Copies the store `from` into the new store `to`, and records what is lost. */
enum err salvage_copy(struct salvage_report *r, struct kv_salvage *from, struct kv_store *to, struct why *why);
/* Records an entry's result. Call it in order for each entry that is applied to the new store. */
void salvage_record_entry(void *report, const struct entry *e, const struct command_result *result);
/* Completes the new store. Prints the report, and saves it durably in `directory`. */
enum err salvage_finish(struct salvage_report *r, struct kv_store *to, struct log_store *log, const char *directory,
                        struct why *why);

#endif
