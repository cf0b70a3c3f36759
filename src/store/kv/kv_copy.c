#include "store/kv/kv_copy.h"

#include "base/check.h"
#include "store/disk/dump_file.h"
#include "store/kv/kv_private.h"
#include "wire/reader.h"

#define ANY_CLUSTER 0 /* the snapshot never leaves this process */

static enum err fill_shadow(struct kv_store *s, const char *scratch, const atomic_bool *cancel, struct env **shadow)
{
    struct dump_file *file = dump_file_new(scratch);
    struct dump_id id;
    enum err err = dump_file_create_nameless(file);

    if (err == 0)
        err = kv_dump_snapshot(s, ANY_CLUSTER, file, cancel, &id);
    if (err == 0) {
        struct reader *r = dump_file_reader(file);

        err = kv_dump_load_shadow(s, r, cancel, shadow);
        reader_free(r);
    }
    dump_file_free(file);
    return err;
}

enum err kv_copy_open(struct kv_store *s, const char *scratch, const atomic_bool *cancel, struct kv_store **copy)
{
    struct env *shadow = NULL;
    enum err err = fill_shadow(s, scratch, cancel, &shadow);

    if (err == 0)
        err = kv_store_open_in(shadow, s->max_size, copy);
    if (err != 0)
        env_discard_shadow(s->env, shadow, NULL);
    return err;
}

/* Readers of the new file would have no index for its queue, so the queue must be empty. */
enum err kv_copy_settle(struct kv_store *copy)
{
    while (kv_queue_can_shrink(copy)) {
        const enum err err = kv_store_commit(copy);

        if (err != 0 && err != ERR_AGAIN)
            return err;
    }
    if (copy->state.queue.count > 0)
        return ERR_NO_SPACE;
    return env_sync(copy->env);
}

/* The table of recent changes stays valid, because both files have the same content. */
enum err kv_copy_swap(struct kv_store *s, struct kv_store *copy)
{
    const struct kv_usage usage = {copy->committed, copy->history_committed, copy->queue_committed};

    CHECK(s->open.txn == NULL);
    CHECK(copy->open.txn == NULL);
    CHECK(copy->state.applied.index == s->state.applied.index);
    if (kv_state_hash(&copy->state) != kv_state_hash(&s->state))
        return ERR_CORRUPT;

    const enum err err = env_swap(s->env, copy->env);
    if (err != 0)
        return err;
    kv_adopt_state(s, &copy->state, usage);
    s->needs_trim = copy->needs_trim;
    return 0;
}

void kv_copy_close(struct kv_store *s, struct kv_store *copy)
{
    env_discard_shadow(s->env, copy->env, NULL);
    copy->env = NULL;
    kv_store_close(copy);
}
