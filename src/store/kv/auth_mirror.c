#include "store/kv/auth_mirror.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/err.h"
#include "base/search_tree.h"
#include "store/kv/kv_store.h"
#include "wire/auth/auth_step.h"

struct auth_mirror {
    pthread_mutex_t lock; /* guards all below; the applier reads `source` without it */
    struct auth_status status;
    /* For each kind a tree of tsearch(3). Its items are made by record_copy. */
    void *trees[AUTH_HOLDER];
    auth_follower *follow;
    void *context;
    struct bytes steps;   /* the recent ones, oldest first (auth_step.h) */
    raft_index last_step; /* the index of the newest of them */
    /* The metadata from which `status` was made. */
    struct {
        struct auth_metadata auth;
        unsigned format;
    } source;
};

struct auth_mirror *auth_mirror_new(void)
{
    struct auth_mirror *m = xcalloc(1, sizeof *m);

    pthread_mutex_init(&m->lock, NULL);
    bytes_init(&m->steps, BYTES_NO_LIMIT);
    m->status.revision = AUTH_FIRST_REVISION;
    return m;
}

static void forget_all(struct auth_mirror *m)
{
    for (unsigned kind = AUTH_ROLE; kind < AUTH_HOLDER; kind++) {
        tdestroy(m->trees[kind], free);
        m->trees[kind] = NULL;
    }
}

void auth_mirror_free(struct auth_mirror *m)
{
    if (m == NULL)
        return;
    forget_all(m);
    bytes_clear(&m->steps);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

/* ---- the trees ---- */

static int compare_keys(const void *a, const void *b)
{
    return view_compare(((const struct record *)a)->key, ((const struct record *)b)->key);
}

static void **tree_of(struct auth_mirror *m, enum auth_kind kind)
{
    CHECK(kind >= AUTH_ROLE && kind < AUTH_HOLDER);
    return &m->trees[kind];
}

/* NULL: there is none with the key of `probe`. */
static struct record *find(void *const *tree, const struct record *probe)
{
    struct record *const *node = tfind(probe, tree, compare_keys);

    return node != NULL ? *node : NULL;
}

static void take_record(struct auth_mirror *m, const struct record *r)
{
    void **tree = tree_of(m, (enum auth_kind)r->key.data[0]);
    struct record *old = find(tree, r);

    if (old != NULL) {
        tdelete(old, tree, compare_keys);
        free(old);
    }
    if (record_exists(r) && tsearch(record_copy(r), tree, compare_keys) == NULL)
        DIE("out of memory: raise the limits (ulimit -v, ulimit -d)");
}

static void list_node(const void *node, VISIT visit, void *records)
{
    if (visit == postorder || visit == leaf) /* between its two children */
        record_append(records, *(const struct record *const *)node);
}

/* ---- writing ---- */

static void take_update(struct auth_mirror *m, const struct metadata *metadata, struct auth_update update)
{
    struct record r;

    update.status = auth_status_of(metadata);
    pthread_mutex_lock(&m->lock);
    if (update.is_whole)
        forget_all(m);
    for (struct view rest = update.records; record_take(&rest, &r);)
        take_record(m, &r);
    m->status = update.status;
    m->source.auth = metadata->auth;
    m->source.format = metadata->format;
    if (m->follow != NULL)
        m->follow(m->context, &update);
    pthread_mutex_unlock(&m->lock);
}

enum err auth_mirror_load(struct auth_mirror *m, struct kv_store *kv)
{
    const struct metadata metadata = kv_store_metadata(kv);
    bytes_auto_t records = {.limit = BYTES_NO_LIMIT};
    const enum err err = kv_store_read_auth(kv, &records);

    /* Also after an error: a record that is missing gives no permission, but an outdated one
     * may. */
    take_update(m, &metadata, (struct auth_update){.is_whole = true, .records = bytes_view(&records)});
    return err;
}

/* The older half of the steps goes at once, so that the rest is seldom moved. */
static void forget_old_steps(struct auth_mirror *m)
{
    struct view rest = bytes_view(&m->steps);
    struct auth_step step;

    while (rest.size > AUTH_STEPS_KEPT_BYTES / 2)
        CHECK(auth_step_take(&rest, &step));
    bytes_consume(&m->steps, m->steps.size - rest.size);
}

static void keep_steps(struct auth_mirror *m, struct view steps)
{
    struct auth_step step;

    pthread_mutex_lock(&m->lock);
    while (auth_step_take(&steps, &step)) {
        auth_step_append(&m->steps, &step);
        m->last_step = step.index;
    }
    if (m->steps.size > AUTH_STEPS_KEPT_BYTES)
        forget_old_steps(m);
    pthread_mutex_unlock(&m->lock);
}

static bool is_outdated(const struct auth_mirror *m, const struct metadata *metadata)
{
    if (metadata->format != m->source.format) /* a format upgrade may bring the key for logins */
        return true;
    return metadata->auth.revision != m->source.auth.revision || metadata->auth.is_on != m->source.auth.is_on;
}

enum err auth_mirror_apply(struct auth_mirror *m, struct kv_store *kv, struct changes *changes)
{
    const struct metadata metadata = kv_store_metadata(kv);
    enum err err = 0;

    if (changes->auth_steps.size > 0) /* before the state that they lead to */
        keep_steps(m, bytes_view(&changes->auth_steps));
    if (changes->auth.overflow)
        err = auth_mirror_load(m, kv);
    else if (is_outdated(m, &metadata))
        take_update(m, &metadata, (struct auth_update){.records = bytes_view(&changes->auth)});
    bytes_clear(&changes->auth);
    bytes_clear(&changes->auth_steps);
    return err;
}

/* ---- reading ---- */

struct auth_status auth_mirror_status(struct auth_mirror *m)
{
    struct auth_status status;

    pthread_mutex_lock(&m->lock);
    status = m->status;
    pthread_mutex_unlock(&m->lock);
    return status;
}

bool auth_mirror_get(struct auth_mirror *m, enum auth_kind kind, struct view name, struct bytes *buffer,
                     struct auth_record *out)
{
    const struct record *found = NULL;
    struct auth_item item;
    struct auth_key key;
    struct view rest;

    bytes_reset(buffer);
    if (!auth_name_is_valid(name))
        return false;
    key = auth_key_of(kind, name);
    pthread_mutex_lock(&m->lock);
    found = find(tree_of(m, kind), &(struct record){.key = auth_key_view(&key)});
    if (found != NULL)
        record_append(buffer, found);
    pthread_mutex_unlock(&m->lock);
    CHECK(!buffer->overflow);
    rest = bytes_view(buffer);
    if (!auth_update_take(&rest, &item))
        return false;
    *out = item.record;
    return true;
}

void auth_mirror_list(struct auth_mirror *m, enum auth_kind kind, struct bytes *records)
{
    pthread_mutex_lock(&m->lock);
    twalk_r(*tree_of(m, kind), list_node, records);
    pthread_mutex_unlock(&m->lock);
    CHECK(!records->overflow);
}

uint64_t auth_mirror_steps(struct auth_mirror *m, raft_index after, struct bytes *steps)
{
    struct auth_step step;

    pthread_mutex_lock(&m->lock);
    for (struct view rest = bytes_view(&m->steps); m->last_step > after && auth_step_take(&rest, &step);) {
        if (step.index > after)
            auth_step_append(steps, &step);
    }

    const uint64_t state = auth_state_of(&m->source.auth);
    pthread_mutex_unlock(&m->lock);
    return state;
}

void auth_mirror_follow(struct auth_mirror *m, auth_follower *follow, void *context)
{
    bytes_auto_t records = {.limit = BYTES_NO_LIMIT};

    pthread_mutex_lock(&m->lock);
    m->follow = follow;
    m->context = context;
    if (follow != NULL) {
        for (unsigned kind = AUTH_ROLE; kind < AUTH_HOLDER; kind++)
            twalk_r(m->trees[kind], list_node, &records);
        follow(context, &(struct auth_update){.status = m->status, .is_whole = true, .records = bytes_view(&records)});
    }
    pthread_mutex_unlock(&m->lock);
}
