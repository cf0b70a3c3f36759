/* A note has the lease's key. A use has no value, and a grant has its revision, TTL and owner. */
#include "ctl/rebuild/lease_index.h"

#include <string.h>

#include "base/check.h"
#include "base/codec.h"
#include "base/err.h"
#include "ctl/limits.h"

enum { REVISION_AT = 0, TTL_AT = 8, OWNER_AT = 16 };

enum err lease_index_open(struct lease_index *x, const char *scratch)
{
    *x = (struct lease_index){};
    return sorter_new(scratch, REBUILD_SORT_BYTES, &x->notes);
}

void lease_index_close(struct lease_index *x)
{
    sorter_free(x->notes);
}

enum err lease_index_add_grant(struct lease_index *x, uint64_t id, const struct lease_grant *grant)
{
    uint8_t key[RECORD_LEASE_KEY_SIZE];
    uint8_t value[OWNER_AT + ORIGIN_TEXT_MAX];

    if (id == 0 || grant->revision == 0)
        return 0;
    if (id == x->granted_id && grant->revision == x->granted_revision)
        return 0;
    x->granted_id = id;
    x->granted_revision = grant->revision;

    CHECK(grant->owner.size <= ORIGIN_TEXT_MAX);
    codec_put_u64(value + REVISION_AT, grant->revision);
    codec_put_u64(value + TTL_AT, grant->ttl_ms);
    if (grant->owner.size > 0)
        memcpy(value + OWNER_AT, grant->owner.data, grant->owner.size);
    return sorter_add(x->notes,
                      (struct sorter_pair){record_lease_key(id, key), view_of(value, OWNER_AT + grant->owner.size)});
}

enum err lease_index_add_use(struct lease_index *x, uint64_t id)
{
    uint8_t key[RECORD_LEASE_KEY_SIZE];

    if (id == 0 || id == x->used_id)
        return 0;
    x->used_id = id;
    return sorter_add(x->notes, (struct sorter_pair){.key = record_lease_key(id, key)});
}

enum err lease_index_rewind(struct lease_index *x)
{
    return sorter_rewind(x->notes);
}

static void take_grant(struct lease_index *x, struct view note)
{
    struct record *lease = &x->lease;

    lease->revision = codec_get_u64(note.data + REVISION_AT);
    lease->ttl_ms = codec_get_u64(note.data + TTL_AT);
    lease->value = view_of(x->owner, note.size - OWNER_AT);
    memcpy(x->owner, note.data + OWNER_AT, lease->value.size);
}

/* The uses were added after all grants, so the sorter yields them first. */
enum err lease_index_next(struct lease_index *x)
{
    struct sorter_pair note;
    enum err err = sorter_next(x->notes, &note);

    while (err == 0 && note.value.size > 0)
        err = sorter_next(x->notes, &note);
    if (err != 0)
        return err;
    x->lease = (struct record){.key = record_lease_key(record_lease_id(note.key), x->key), .is_lease = true};

    while (err == 0 && note.value.size == 0)
        err = sorter_next_older(x->notes, &note);
    if (err == 0)
        take_grant(x, note.value);
    return err == ERR_NOT_FOUND ? 0 : err;
}
