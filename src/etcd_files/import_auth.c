#include "etcd_files/import_auth.h"

#include <endian.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "wire/auth/auth_lists.h"
#include "wire/protobuf.h"

#define RECORD_REVISION 1u /* no dump has a lower index */

struct import_auth {
    struct bbolt *file;
    const struct redo_auth *newer;
    struct import_auth_info *info;
    struct record **records; /* of record_copy */
    size_t count, capacity;
    size_t role_count; /* the first records are the roles, sorted */
    size_t encoded_count;
    struct bytes given, sorted, value; /* for the record in hand */
};

struct role {
    struct view permissions;
};

static const struct pb_field role_fields[] = {{.number = 2, .type = PB_BYTES, .repeated = true}, {}};

struct permission {
    int64_t type;
    struct view key, end;
};

static const struct pb_field permission_fields[] = {
    {.number = 1, .type = PB_INT}, {.number = 2, .type = PB_BYTES}, {.number = 3, .type = PB_BYTES}, {}};

struct user {
    struct view password, roles, options;
};

static const struct pb_field user_fields[] = {{.number = 2, .type = PB_BYTES},
                                              {.number = 3, .type = PB_BYTES, .repeated = true},
                                              {.number = 4, .type = PB_BYTES},
                                              {}};

struct user_options {
    int64_t no_password;
};

static const struct pb_field user_options_fields[] = {{.number = 1, .type = PB_BOOL}, {}};

/* ---- the records ---- */

static int compare_records(const void *a, const void *b)
{
    return view_compare((*(struct record *const *)a)->key, (*(struct record *const *)b)->key);
}

static bool sort_records(struct import_auth *a)
{
    if (a->count > 0)
        qsort(a->records, a->count, sizeof(struct record *), compare_records);
    for (size_t i = 1; i < a->count; i++) {
        if (compare_records(&a->records[i - 1], &a->records[i]) == 0)
            return bbolt_fail(a->file, ERR_CORRUPT, "it is corrupt: it contains a duplicate user or role");
    }
    return true;
}

static bool add(struct import_auth *a, struct auth_key key, struct view value)
{
    const struct record r = {.key = auth_key_view(&key), .value = value, .revision = RECORD_REVISION};

    auth_count_record(&a->info->metadata.totals, &r);
    if (a->info->metadata.totals.bytes > AUTH_STATE_MAX_BYTES)
        return bbolt_fail(
            a->file, ERR_TOO_LONG,
            "it has more users and roles than raftd supports: delete some in etcd, and save another snapshot");
    if (a->count == a->capacity) {
        a->capacity = 2 * a->capacity + 16;
        a->records = xrealloc(a->records, a->capacity * sizeof(struct record *));
    }
    a->records[a->count++] = record_copy(&r);
    return true;
}

static bool add_record(struct import_auth *a, const struct auth_record *r)
{
    bytes_reset(&a->value);
    auth_record_encode(r, &a->value);
    auth_census_add(&a->info->taken, r->kind);
    return add(a, auth_key_of(r->kind, r->name), bytes_view(&a->value));
}

/* Returns the list of a->given in its order. */
static struct view sort_given(struct import_auth *a, enum auth_list_kind kind)
{
    bytes_reset(&a->sorted);
    auth_lists_join(kind, view_of(NULL, 0), bytes_view(&a->given), &a->sorted);
    return bytes_view(&a->sorted);
}

/* ---- roles ---- */

/* Older releases of etcd have taken any range. One from the empty key on begins with the least. */
static bool take_permission(struct import_auth *a, struct view encoded)
{
    struct permission in;
    struct auth_permission p;

    if (!pb_decode(permission_fields, encoded, &in))
        return false;
    p = (struct auth_permission){.access = (enum auth_access)in.type, .key = in.key, .end = in.end};
    if (p.key.size == 0 && p.end.size > 0)
        p.key = view_of("", 1);
    if (in.type >= AUTH_READ && in.type <= AUTH_READWRITE && auth_permission_is_valid(&p))
        auth_permissions_append(&a->given, &p);
    else
        a->info->invalid_permissions++;
    return true;
}

static bool visit_role(void *context, const struct bbolt_pair *pair)
{
    struct import_auth *a = context;
    struct auth_record r = {.kind = AUTH_ROLE, .name = pair->key};
    struct view encoded;
    struct role role;

    if (!pb_decode(role_fields, pair->value, &role))
        return bbolt_corrupt(a->file, pair->value_offset, "a role cannot be decoded");
    bytes_reset(&a->given);
    while (pb_take(&role.permissions, &encoded)) {
        if (!take_permission(a, encoded))
            return bbolt_corrupt(a->file, pair->value_offset, "a permission cannot be decoded");
    }
    r.permissions = sort_given(a, AUTH_LIST_OF_PERMISSIONS);
    if (auth_name_is_valid(r.name) && r.permissions.size <= AUTH_LIST_MAX_BYTES)
        return add_record(a, &r);
    a->info->too_large.roles++;
    return true;
}

static bool has_role(const struct import_auth *a, struct view name)
{
    struct record role = {};
    const struct record *wanted = &role;
    struct auth_key key;

    if (auth_is_root(name))
        return true;
    if (!auth_name_is_valid(name) || a->role_count == 0)
        return false;
    key = auth_key_of(AUTH_ROLE, name);
    role.key = auth_key_view(&key);
    return bsearch(&wanted, a->records, a->role_count, sizeof(struct record *), compare_records) != NULL;
}

/* ---- users ---- */

static bool add_user(struct import_auth *a, const struct auth_record *user)
{
    struct view role;

    if (user->password.size == 0)
        a->info->without_password++;
    for (struct view rest = user->roles; auth_names_take(&rest, &role);) {
        if (!add(a, auth_key_of_holder(role, user->name), view_of(NULL, 0)))
            return false;
    }
    return add_record(a, user);
}

static bool visit_user(void *context, const struct bbolt_pair *pair)
{
    struct import_auth *a = context;
    struct auth_record r = {.kind = AUTH_USER, .name = pair->key, .generation = AUTH_FIRST_REVISION};
    struct user_options options;
    struct view role;
    struct user user;

    if (!pb_decode(user_fields, pair->value, &user) || !pb_decode(user_options_fields, user.options, &options))
        return bbolt_corrupt(a->file, pair->value_offset, "a user cannot be decoded");
    bytes_reset(&a->given);
    while (pb_take(&user.roles, &role)) {
        if (has_role(a, role))
            auth_names_append(&a->given, role);
    }
    r.roles = sort_given(a, AUTH_LIST_OF_NAMES);
    r.no_password = options.no_password != 0;
    if (!r.no_password && user.password.size <= AUTH_PASSWORD_HASH_MAX) /* else it is no bcrypt */
        r.password = user.password;
    if (auth_name_is_valid(r.name) && r.roles.size <= AUTH_LIST_MAX_BYTES)
        return add_user(a, &r);
    a->info->too_large.users++;
    return true;
}

/* ---- the buckets; one that is missing counts as empty ---- */

static void walk_newest(struct bbolt *file, const struct redo_auth *newer, const char *name, bbolt_visitor *visit,
                        void *context)
{
    if (newer != NULL)
        (void)redo_auth_walk(newer, name, visit, context);
    else
        bbolt_walk_named(file, name, visit, context);
}

static bool walk_bucket(struct import_auth *a, const char *name, bbolt_visitor *visit)
{
    walk_newest(a->file, a->newer, name, visit, a);
    return a->file->err == 0 && sort_records(a);
}

static bool visit_setting(void *context, const struct bbolt_pair *pair)
{
    struct import_auth *a = context;
    struct auth_metadata *metadata = &a->info->metadata;
    uint64_t number = 0;

    if (view_equal(pair->key, view_of_text("authEnabled")))
        metadata->is_on = view_equal(pair->value, view_of_text("\1"));
    if (!view_equal(pair->key, view_of_text("authRevision")))
        return true;
    if (pair->value.size == sizeof number)
        memcpy(&number, pair->value.data, sizeof number);
    if (pair->value.size != sizeof number || be64toh(number) >= RESTORED_POSITION_LIMIT)
        return bbolt_corrupt(a->file, pair->value_offset, "the auth revision is invalid");
    metadata->revision = MAX(be64toh(number), AUTH_FIRST_REVISION);
    return true;
}

static struct import_auth *auth_new(struct bbolt *file, const struct redo_auth *newer, struct import_auth_info *info)
{
    struct import_auth *a = xmalloc(sizeof *a);

    *a = (struct import_auth){.file = file,
                              .newer = newer,
                              .info = info,
                              .given.limit = BYTES_NO_LIMIT,
                              .sorted.limit = BYTES_NO_LIMIT,
                              .value.limit = BYTES_NO_LIMIT};
    *info = (struct import_auth_info){.metadata.revision = AUTH_FIRST_REVISION};
    return a;
}

struct import_auth *import_auth_read(struct bbolt *file, const struct redo_auth *newer, struct import_auth_info *info)
{
    struct import_auth *a = auth_new(file, newer, info);

    if (!walk_bucket(a, "auth", visit_setting) || !walk_bucket(a, "authRoles", visit_role))
        return a;
    a->role_count = a->count;
    (void)walk_bucket(a, "authUsers", visit_user);
    return a;
}

/* ---- the extra bucket ---- */

struct fingerprint {
    const char *bucket;
    uint64_t sum;
};

static bool add_to_fingerprint(void *context, const struct bbolt_pair *pair)
{
    struct fingerprint *f = context;

    f->sum += extra_fingerprint(f->bucket, pair->key, pair->value);
    return true;
}

uint64_t import_auth_fingerprint(struct bbolt *file, const struct redo_auth *newer)
{
    static const char *const buckets[] = {"auth", "authRoles", "authUsers"};
    struct fingerprint f = {};

    for (size_t i = 0; i < countof(buckets); i++) {
        f.bucket = buckets[i];
        walk_newest(file, newer, f.bucket, add_to_fingerprint, &f);
    }
    return f.sum;
}

static bool visit_extra(void *context, const struct bbolt_pair *pair)
{
    struct import_auth *a = context;
    struct auth_record decoded;
    struct auth_key key;

    if (!view_starts_with(pair->key, view_of_text(EXTRA_AUTH)))
        return true;
    key.size = pair->key.size - 1;
    if (key.size > sizeof key.bytes ||
        auth_record_decode(view_of(pair->key.data + 1, key.size), pair->value, &decoded) != 0)
        return bbolt_corrupt(a->file, pair->value_offset, "a user, role or rate limit in raftd's bucket is invalid");
    if (decoded.generation > a->info->metadata.revision)
        return bbolt_corrupt(a->file, pair->value_offset, "a user in raftd's bucket is newer than the auth revision");
    memcpy(key.bytes, pair->key.data + 1, key.size);
    auth_census_add(&a->info->taken, decoded.kind);
    a->info->format =
        MAX(a->info->format, auth_record_format(&(struct record){.key = auth_key_view(&key), .value = pair->value}));
    return add(a, key, pair->value);
}

struct import_auth *import_auth_read_extra(struct bbolt *file, const struct extra_header *header,
                                           struct import_auth_info *info)
{
    struct import_auth *a = auth_new(file, NULL, info);

    info->metadata.is_on = header->is_auth_on != 0;
    info->metadata.revision = MAX((uint64_t)header->auth_revision, AUTH_FIRST_REVISION);
    info->metadata.disabled_revision = (uint64_t)header->disabled_revision;
    if (info->metadata.revision >= RESTORED_POSITION_LIMIT ||
        info->metadata.disabled_revision > info->metadata.revision)
        (void)bbolt_fail(file, ERR_CORRUPT, "it is corrupt: the auth revision in raftd's bucket is invalid");
    (void)walk_bucket(a, EXTRA_BUCKET, visit_extra);
    return a;
}

void import_auth_free(struct import_auth *a)
{
    if (a == NULL)
        return;
    for (size_t i = 0; i < a->count; i++)
        free(a->records[i]);
    free(a->records);
    bytes_clear(&a->given);
    bytes_clear(&a->sorted);
    bytes_clear(&a->value);
    free(a);
}

bool import_auth_encode_next(struct import_auth *a, struct dump_encoder *encoder)
{
    if (a->encoded_count == a->count)
        return false;
    dump_encode_auth(encoder, a->records[a->encoded_count++]);
    return true;
}
