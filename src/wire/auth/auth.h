/* auth.h -- the records that say who may do what: users, roles and rate limits, and their bytes.
 *
 * They are replicated state, but no keys: they have no history, nobody lists or watches them, and
 * a restore into a running cluster leaves them alone. The authentication setting and the auth
 * revision are in struct metadata. auth_change.h has the command that changes all of them. */
#ifndef WIRE_AUTH_H
#define WIRE_AUTH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/codec.h"
#include "base/err.h"
#include "wire/limits.h"
#include "wire/metadata.h"
#include "wire/record.h"

#define AUTH_ROOT            "root" /* the role of administrators, and etcd's chief user */
#define AUTH_TOKEN_HASH_SIZE 32u    /* SHA-256 */

/* 1 .. AUTH_NAME_MAX bytes, none of which is 0. So it is a C string, but need not be UTF-8. */
bool auth_name_is_valid(struct view name);
bool auth_is_root(struct view name);

/* ---- the credentials that a cluster requires. They depend on options, which are not in the store,
 * so a backup records them, and the members of a restored cluster compare their own ---- */

/* The numbers are part of the format of backups (dump_set_auth_mode). */
enum auth_mode {
    AUTH_MODE_NONE = 0,
    AUTH_MODE_CERTIFICATES = 1, /* -tls-client-ca alone */
    AUTH_MODE_USERS = 2,        /* -users, or the store's authentication setting */
    AUTH_MODE_UNKNOWN           /* the backup does not record it */
};
struct options;
enum auth_mode auth_mode_of_options(const struct options *o);
bool auth_mode_needs_credentials(enum auth_mode mode);
const char *auth_mode_name(enum auth_mode mode);
enum auth_mode auth_mode_of_name(struct view name);
/* The option that provides a mode which needs credentials. */
const char *auth_mode_option(enum auth_mode mode);
/* Whether a server with these options may be a member of a cluster that was restored from a backup
 * with that mode. ERR_REFUSED. */
int auth_mode_check(enum auth_mode of_backup, const struct options *o, struct why *why);

/* ---- permissions ---- */

/* The numbers are those of etcd. WRITE does not include READ. */
enum auth_access { AUTH_READ = 0, AUTH_WRITE = 1, AUTH_READWRITE = 2 };

/* As in etcd: `key` alone if `end` is empty, all keys from `key` on if `end` is one byte 0, else
 * key..end. */
struct auth_permission {
    enum auth_access access;
    struct view key, end;
};
/* The key is not empty, the range has a key, and neither bound is longer than RECORD_KEY_MAX. */
bool auth_permission_is_valid(const struct auth_permission *p);
/* For all keys with that prefix, which may be empty. The result has views of `prefix` and `end`. */
struct auth_permission auth_permission_of_prefix(enum auth_access access, struct view prefix,
                                                 uint8_t end[COMMAND_KEY_MAX]);
/* The reverse. False: its keys are not those of a prefix. */
bool auth_permission_is_prefix(const struct auth_permission *p, struct view *prefix);
/* By key, then by end, then by access. */
int auth_permission_compare(const struct auth_permission *a, const struct auth_permission *b);

/* ---- lists, whose items follow each other. `take` moves *rest on; false: it is empty ---- */

void auth_names_append(struct bytes *list, struct view name);
bool auth_names_take(struct view *rest, struct view *name);
bool auth_names_have(struct view list, struct view name);
void auth_permissions_append(struct bytes *list, const struct auth_permission *p);
bool auth_permissions_take(struct view *rest, struct auth_permission *out);

/* ---- records ---- */

enum auth_kind {
    AUTH_ROLE = 1,
    AUTH_USER = 2,
    /* Of a name, which may also be that of a user of -users or of a certificate. */
    AUTH_RATE_LIMITS = 3,
    /* The store's own index of the users of each role. The service shows none. */
    AUTH_HOLDER = 4
};

/* At each member; 0: no limit. */
struct rate_limits {
    uint64_t requests, write_bytes; /* a second */
    uint64_t watches;               /* that are open */
};
bool auth_has_rate_limits(const struct rate_limits *limits);

/* Fields that its kind does not have are 0. The lists are sorted, and have no item twice. */
struct auth_record {
    enum auth_kind kind;
    struct view name;
    struct view permissions; /* of a role, or a user's own */

    /* AUTH_USER */
    struct view roles;     /* AUTH_ROOT may be among them without being a record */
    struct view password;  /* its bcrypt hash, as text; empty: it has none */
    struct view token;     /* the hash of a random token; empty: it has none */
    struct view new_token; /* the same during a rotation, in which both count */
    uint64_t generation;   /* the auth revision at which it was added, or last got a password */
    bool bars_password;    /* etcd's no_password: AUTH_USER_SET_PASSWORD gives it none */

    struct rate_limits limits; /* AUTH_RATE_LIMITS; not all are 0 */
};

/* In the store and in dumps it is a struct record. The key is its kind and its name, so records are
 * sorted by those. The name of a holder is that of the role, a byte 0, and that of the user. */
#define AUTH_KEY_MAX (1 + AUTH_NAME_MAX + 1 + AUTH_NAME_MAX)
struct auth_key {
    uint8_t bytes[AUTH_KEY_MAX];
    size_t size;
};
/* The name is valid, or empty for the least key of that kind. */
struct auth_key auth_key_of(enum auth_kind kind, struct view name);
/* Likewise, an empty `user` gives the prefix of the role's holders. */
struct auth_key auth_key_of_holder(struct view role, struct view user);
static inline struct view auth_key_view(const struct auth_key *key)
{
    return view_of(key->bytes, key->size);
}
/* Appends the value. */
void auth_record_encode(const struct auth_record *r, struct bytes *value);
/* Fills *out with views of key and value. ERR_MALFORMED. */
int auth_record_decode(struct view key, struct view value, struct auth_record *out);
int auth_key_decode(struct view key, struct auth_record *out); /* only kind and name */

/* A record counts so much towards AUTH_STATE_MAX_BYTES. */
uint64_t auth_record_bytes(const struct record *r);
void auth_count_record(struct auth_totals *totals, const struct record *r);
void auth_discount_record(struct auth_totals *totals, const struct record *r);
bool auth_totals_equal(struct auth_totals a, struct auth_totals b);

/* How many there are, for messages. */
struct auth_census {
    uint64_t users, roles, limits;
};
void auth_census_add(struct auth_census *census, enum auth_kind kind);
struct auth_summary {
    char text[128];
};
/* "2 users, 1 role, limits for 1 name; checks are on" */
struct auth_summary auth_summarise(const struct auth_census *census, bool is_on);

/* The parts of a record that a change has, too. */
void auth_walk_password(struct codec *c, struct view *password);
void auth_walk_token(struct codec *c, struct view *token);
void auth_walk_rate_limits(struct codec *c, struct rate_limits *limits);

#endif
