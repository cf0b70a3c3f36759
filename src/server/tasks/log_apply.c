#include "server/tasks/log_apply.h"

#include "server/limits.h"
#include "store/kv/kv_copy.h"
#include "wire/entry.h"

/* Returns ERR_AGAIN if the store has rolled the batch back, and it must be repeated. */
static enum err apply_batch(const struct log_apply *a, struct kv_position *position, struct why *why)
{
    struct command_result results[RECOVER_BATCH_ENTRIES];
    struct entry *entries[RECOVER_BATCH_ENTRIES];
    unsigned count = 0;
    enum err err = log_store_read(a->log, position->applied.index + 1, a->last, RECOVER_BATCH_BYTES,
                                  RECOVER_BATCH_ENTRIES, entries, &count);

    if (err != 0)
        return why_set(why, err, "the log cannot be read: %s", err_text(err));
    err = kv_store_apply(a->kv, entries, count, results, NULL, NULL);
    if (err == 0)
        err = kv_store_commit(a->kv);
    if (err != 0)
        err = kv_store_explain(a->kv, err, why);
    if (err == 0 && a->report != NULL) {
        for (unsigned i = 0; i < count; i++)
            a->report(a->context, entries[i], &results[i]);
    }
    for (unsigned i = 0; i < count; i++)
        entry_unref(entries[i]);
    if (err != 0)
        return err;
    err = kv_store_position(a->kv, position);
    if (err != 0)
        return why_set(why, err, "the store cannot be read: %s", err_text(err));
    return 0;
}

enum err log_apply(const struct log_apply *a, struct kv_position *position, struct why *why)
{
    while (position->applied.index < a->last) {
        if (a->cancel != NULL && atomic_load(a->cancel))
            return ERR_STOPPED;

        const enum err err = apply_batch(a, position, why);
        if (err != 0 && err != ERR_AGAIN)
            return err;
    }
    return 0;
}

enum err log_apply_to_copy(const struct log_apply *a, struct why *why)
{
    struct kv_position position;
    enum err err = kv_store_position(a->kv, &position);

    if (err != 0)
        return why_set(why, err, "the copy of the store cannot be read: %s", err_text(err));
    err = log_apply(a, &position, why);
    if (err != 0)
        return err;
    err = kv_copy_settle(a->kv);
    return err == 0 ? 0 : why_set(why, err, "the copy of the store cannot be written: %s", err_text(err));
}
