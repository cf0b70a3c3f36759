#include "store/kv/kv_applying.h"

#include <string.h>

#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"
#include "store/kv/limits.h"
#include "wire/old/old_rules.h"

enum err kv_applying_lacks(struct kv_applying *a, enum command_absence what)
{
    a->result->outcome = COMMAND_ABSENT;
    a->result->absent = what;
    return 0;
}

enum err kv_applying_find(struct kv_applying *a, struct view key, unsigned flags, struct record *out)
{
    enum err err = a->tables->find(a->tables->context, key, flags, out);

    if (err != 0)
        *out = (struct record){};
    return err == ERR_NOT_FOUND ? 0 : err;
}

enum err kv_applying_note_lease(struct kv_applying *a, uint64_t id)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct lease_grant *grant = &a->lease.grant;
    struct record lease;
    const enum err err = kv_applying_find(a, record_lease_key(id, buffer), KV_FIND_LEASE | KV_FIND_TO_ATTACH, &lease);

    a->lease.id = id;
    *grant = lease_grant_of(&lease);
    if (grant->owner.size > 0)
        grant->owner.data = memcpy(a->lease.owner, grant->owner.data, grant->owner.size);
    return err;
}

static void note_previous(const struct kv_applying *a, const struct record *old, struct key_change *change)
{
    if (!record_exists(old) || old->is_lease)
        return;
    if (change->keeps_deadline || a->changes->list.size + old->value.size <= KV_PREVIOUS_BYTES_MAX)
        change->previous = *old;
    else
        change->lacks_previous = true;
}

static bool raises_revision(const struct kv_applying *a, const struct record *changed)
{
    if (a->metadata->format < FORMAT_HISTORY)
        return old_rules_raise_revision(a->metadata, changed);
    return !changed->is_lease;
}

static bool keeps_history(const struct kv_applying *a, const struct record *changed)
{
    if (!metadata_has_history(a->metadata) || a->tables->rows.append == NULL)
        return false;
    if (a->index < a->metadata->first)
        return false; /* an earlier change of this entry has found no room */
    return !changed->is_lease;
}

static enum err append_row(struct kv_applying *a, const struct key_change *change, const struct record *old)
{
    const struct kv_rows *rows = &a->tables->rows;
    struct history_row row = {.position = {a->index, change->number},
                              .kind = change->kind,
                              .key = change->record.key,
                              .old.revision = old->revision,
                              .origin = a->origin};

    if (a->metadata->kept.bytes + history_row_bytes(&row, old) > a->history_limit && !BROKEN(ROOM_IGNORED)) {
        metadata_restart(a->metadata, a->index, a->origin.time_ms);
        return 0;
    }
    a->metadata->changed_ms = a->origin.time_ms;
    history_count_row(a->metadata, &row, old);
    /* S6 in server/state/space.h. */
    CHECK(a->metadata->kept.bytes <= a->history_limit || BROKEN(ROOM_IGNORED));
    return rows->append(rows->context, &row, old);
}

static void tell_observer(struct kv_applying *a, enum key_event kind, const struct record *old,
                          const struct record *next)
{
    const struct kv_observer *observer = a->tables->observer;

    if (observer == NULL)
        return;
    const struct observed_change change = {
        .number = a->observed++, .origin = &a->origin, .kind = kind, .old = old, .next = next};
    observer->changed(observer->context, &change);
}

static enum err write_change(struct kv_applying *a, enum key_event kind, const struct record *old,
                             const struct record *next)
{
    struct key_change change = {.kind = kind, .had_ttl = old->ttl_ms != 0, .record = *next, .origin = a->origin};
    enum err err = 0;

    CHECK(a->entry != NULL); /* a transaction that only reads changes nothing */
    change.keeps_deadline = a->keeps_deadline;
    change.keeps_revision = !raises_revision(a, next);
    if (!change.keeps_revision)
        a->metadata->store_revision = a->index;

    if (!next->is_lease)
        change.number = a->changed_keys++;
    if (next->lease != 0 && next->lease == a->lease.id)
        change.grant = a->lease.grant;
    note_previous(a, old, &change);

    /* The change is listed first, because each write may overwrite or free the value of `old`. */
    changes_add(a->changes, &change, a->entry);
    tell_observer(a, kind, old, next);

    if (keeps_history(a, next))
        err = append_row(a, &change, old);
    if (err != 0)
        return err;
    if (a->tables->write == NULL)
        return 0;
    return a->tables->write(a->tables->context, &change);
}

/* Whether a set makes the next version of `old`, not the first version of a new key. */
static bool continues(const struct kv_applying *a, const struct record *old)
{
    if (old->created == 0)
        return false; /* there is no such key */
    /* A record that is older than the entry has smaller numbers, unless it is corrupt. */
    if (old->created > a->index)
        return false;
    return old->version < RECORD_VERSION_MAX; /* a restore may have brought it from elsewhere */
}

enum err kv_applying_set(struct kv_applying *a, const struct record *old, struct record next)
{
    next.revision = a->index;
    next.started_ms = next.ttl_ms != 0 && !BROKEN(SET_WITHOUT_START) ? a->metadata->elapsed_ms : 0;
    if (a->keeps_deadline)
        next.started_ms = old->started_ms;
    if (continues(a, old)) {
        next.created = old->created;
        next.version = old->version + 1;
    } else {
        next.created = a->index;
        next.version = 1;
    }
    if (a->metadata->format < FORMAT_HISTORY)
        old_rules_limit_record(a->metadata, &next);
    return write_change(a, KEY_SET, old, &next);
}

enum err kv_applying_renew(struct kv_applying *a, struct view key, const struct record *old)
{
    bytes_auto_t value = {.limit = ENTRY_PAYLOAD_MAX}; /* the write may move the original */
    struct record next = *old;

    CHECK(old->ttl_ms != 0);
    if (a->tables->renew == NULL || old->started_ms == a->metadata->elapsed_ms)
        return 0;
    bytes_append(&value, old->value.data, old->value.size);
    next.key = key;
    next.value = bytes_view(&value);
    if (!BROKEN(RENEWAL_WITHOUT_START))
        next.started_ms = a->metadata->elapsed_ms;
    return a->tables->renew(a->tables->context, &next);
}

enum err kv_applying_erase(struct kv_applying *a, struct view key, const struct record *old)
{
    uint8_t copy[RECORD_KEY_MAX]; /* the write may move the original */
    struct record gone = {.revision = a->index, .is_lease = old->is_lease};

    CHECK(key.size <= sizeof copy);
    gone.key = view_of(memcpy(copy, key.data, key.size), key.size);
    a->result->deleted++;
    return write_change(a, a->deletion, old, &gone);
}
