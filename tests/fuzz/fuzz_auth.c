/* The decoders of users, roles and rate limits and of their changes, and the rules of those
 * changes. The input is a sequence of changes, each after one byte with its size. They are applied
 * to a table in memory, which must be consistent after each. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "fuzz.h"
#include "store/kv/kv_auth.h"
#include "wire/auth/auth_change.h"

#define RECORDS_MAX 2048u
#define CHANGES_MAX 32u /* each adds fewer than 64 records */

struct table {
    struct record *records[RECORDS_MAX]; /* sorted */
    size_t count;
};

static size_t place_of(const struct table *t, struct view key)
{
    size_t i = 0;

    while (i < t->count && view_compare(t->records[i]->key, key) < 0)
        i++;
    return i;
}

static bool is_at(const struct table *t, size_t i, struct view key)
{
    return i < t->count && view_equal(t->records[i]->key, key);
}

static enum err find(void *context, struct view key, unsigned flags, struct record *out)
{
    const struct table *t = context;
    size_t i = place_of(t, key);

    if ((flags & KV_AUTH_AFTER) == 0 && !is_at(t, i, key))
        return ERR_NOT_FOUND;
    if ((flags & KV_AUTH_AFTER) != 0 && is_at(t, i, key))
        i++;
    if (i == t->count)
        return ERR_NOT_FOUND;
    *out = *t->records[i];
    return 0;
}

static enum err write_change(void *context, const struct record *r)
{
    struct table *t = context;
    const size_t i = place_of(t, r->key);

    CHECK(record_exists(r) || is_at(t, i, r->key));
    if (is_at(t, i, r->key)) {
        free(t->records[i]);
        t->count--;
        memmove(&t->records[i], &t->records[i + 1], (t->count - i) * sizeof(struct record *));
    }
    if (!record_exists(r))
        return 0;
    CHECK(t->count < RECORDS_MAX);
    memmove(&t->records[i + 1], &t->records[i], (t->count - i) * sizeof(struct record *));
    t->records[i] = record_copy(r);
    t->count++;
    return 0;
}

static bool has(const struct table *t, struct auth_key key)
{
    return is_at(t, place_of(t, auth_key_view(&key)), auth_key_view(&key));
}

/* Each role of each user exists and has its holder, and there is no other holder. */
static void check_table(const struct table *t, const struct auth_metadata *metadata)
{
    struct auth_totals totals = {0, 0};
    size_t holders = 0, roles_held = 0;

    for (size_t i = 0; i < t->count; i++) {
        struct auth_record r;
        struct view role;

        CHECK(auth_record_decode(t->records[i]->key, t->records[i]->value, &r) == 0);
        CHECK(r.generation <= metadata->revision);
        auth_count_record(&totals, t->records[i]);
        holders += r.kind == AUTH_HOLDER;
        for (; auth_names_take(&r.roles, &role); roles_held++) {
            CHECK(auth_is_root(role) || has(t, auth_key_of(AUTH_ROLE, role)));
            CHECK(has(t, auth_key_of_holder(role, r.name)));
        }
    }
    CHECK(holders == roles_held);
    CHECK(auth_totals_equal(totals, metadata->totals));
}

static void check_encoding(const struct auth_change *change, struct view encoded)
{
    struct bytes again = {.limit = BYTES_NO_LIMIT};

    auth_change_encode(change, &again);
    CHECK(view_equal(bytes_view(&again), encoded));
    bytes_clear(&again);
}

static void apply(struct table *t, struct metadata *metadata, raft_index index, struct view encoded)
{
    const struct kv_tables tables = {.auth = {t, find, write_change}};
    const struct auth_metadata before = metadata->auth;
    struct command_result result = {.outcome = COMMAND_DONE};
    struct kv_applying a = {
        .tables = &tables, .metadata = metadata, .result = &result, .index = index, .changes = changes_new(index)};

    CHECK(kv_auth_apply(&a, encoded) == 0);
    CHECK((result.auth == AUTH_DONE) == (result.outcome == COMMAND_DONE));
    if (!auth_totals_equal(before.totals, metadata->auth.totals))
        CHECK(result.auth == AUTH_DONE && metadata->auth.revision == before.revision + 1);
    check_table(t, &metadata->auth);
    changes_unref(a.changes);
}

/* A record that decodes has only one encoding. */
static void try_record(struct view key, struct view value)
{
    struct bytes again = {.limit = BYTES_NO_LIMIT};
    struct auth_record r;

    if (auth_record_decode(key, value, &r) != 0)
        return;
    auth_record_encode(&r, &again);
    CHECK(view_equal(bytes_view(&again), value));
    bytes_clear(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct metadata metadata = {.format = FORMAT_USERS, .auth.revision = AUTH_FIRST_REVISION};
    struct table *t = xcalloc(1, sizeof *t);

    for (raft_index index = 1; index <= CHANGES_MAX && size > 0 && data[0] < size; index++) {
        const struct view encoded = view_of(data + 1, data[0]);
        struct auth_change change;

        size -= 1 + encoded.size;
        data += 1 + encoded.size;
        try_record(encoded, view_of(data, size));
        if (auth_change_decode(encoded, &change) != 0)
            continue;
        check_encoding(&change, encoded);
        apply(t, &metadata, index, encoded);
    }
    for (size_t i = 0; i < t->count; i++)
        free(t->records[i]);
    free(t);
    return 0;
}
