/* auth.h -- the access control records (users, roles and rate limits) and their encoding.
 *
 * These records are replicated, but they are not keys: they have no history, do not appear in
 * listings or watches, and are not affected by a restore into a running cluster. Whether
 * authentication is enabled, and a counter of changes (the auth revision), are kept in struct
 * metadata. auth_change.h has the command that changes the records and that setting. */
#ifndef WIRE_AUTH_AUTH_H
#define WIRE_AUTH_AUTH_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/codec.h"
#include "base/err.h"
#include "wire/limits.h"
#include "wire/metadata.h"
#include "wire/record.h"

#define AUTH_ROOT            "root" /* the administrators' role, and etcd's root user */
#define AUTH_TOKEN_HASH_SIZE 32u    /* SHA-256 */

/* Returns whether the name has 1 .. AUTH_NAME_MAX bytes, none of which is 0. A valid name therefore
 * fits in a C string, but need not be UTF-8. */
bool auth_name_is_valid(struct view name);
bool auth_is_root(struct view name);

/* ---- the authentication mode: the credentials that a cluster requires of its clients ----
 *
 * The mode depends on options, which are not in the store, and which an operator can omit by
 * mistake. So each member records it in its data directory (the required mode), a backup records it
 * too, and the keys reach no server with a weaker mode unless -ignore-backup-auth is given. */

/* The values are part of the backup format (dump_set_auth_mode). */
enum auth_mode {
    AUTH_MODE_NONE = 0,
    AUTH_MODE_CERTIFICATES = 1, /* -tls-client-ca alone */
    AUTH_MODE_USERS = 2,        /* -users, or the store's authentication setting */
    AUTH_MODE_UNKNOWN           /* the backup does not record the mode */
};
struct options;
enum auth_mode auth_mode_of_options(const struct options *o);
bool auth_mode_needs_credentials(enum auth_mode mode);
/* Returns whether `given` admits clients that `required` refuses. An unknown mode does neither. */
bool auth_mode_is_weaker(enum auth_mode given, enum auth_mode required);
const char *auth_mode_name(enum auth_mode mode);
enum auth_mode auth_mode_of_name(struct view name);
/* Returns the name of the option that enables `mode`, which must be one that needs credentials. */
const char *auth_mode_option(enum auth_mode mode);
/* Checks whether a server with these options may be a member of a cluster that requires the mode.
 * Returns 0 or ERR_REFUSED. */
enum err auth_mode_check(enum auth_mode required, const struct options *o, struct why *why);
/* Returns the mode that a member requires of its later starts, if it has required `recorded` so far
 * and now runs with these options. It applies while the store's authentication is disabled. */
enum auth_mode auth_mode_to_record(enum auth_mode recorded, const struct options *o);

/* ---- permissions ---- */

/* The values are the same as in etcd. AUTH_WRITE does not include AUTH_READ. */
enum auth_access { AUTH_READ = 0, AUTH_WRITE = 1, AUTH_READWRITE = 2 };

/* Access to a key range, which is given as in etcd. If `end` is empty, the range is `key` alone. If
 * `end` is a single zero byte, the range is all keys from `key` on. Otherwise it is the keys from
 * `key` up to but excluding `end`. */
struct auth_permission {
    enum auth_access access;
    struct view key, end;
};
/* Returns whether `key` is not empty, the range is not empty, and neither bound is longer than
 * RECORD_KEY_MAX. */
bool auth_permission_is_valid(const struct auth_permission *p);
/* Returns a permission for all keys that begin with `prefix`, which may be empty. The result points
 * into `prefix` and the buffer `end`. */
struct auth_permission auth_permission_of_prefix(enum auth_access access, struct view prefix,
                                                 uint8_t end[COMMAND_KEY_MAX]);
/* Returns whether the permission covers exactly the keys with some prefix, and if so sets
 * *prefix. */
bool auth_permission_is_prefix(const struct auth_permission *p, struct view *prefix);
/* Orders permissions by key, then by end, then by access. */
int auth_permission_compare(const struct auth_permission *a, const struct auth_permission *b);

/* ---- encoded lists. A `take` function decodes the first item and advances *rest, or returns false
 * if the list is empty ---- */

void auth_names_append(struct bytes *list, struct view name);
bool auth_names_take(struct view *rest, struct view *name);
bool auth_names_have(struct view list, struct view name);
void auth_permissions_append(struct bytes *list, const struct auth_permission *p);
bool auth_permissions_take(struct view *rest, struct auth_permission *out);

/* ---- records ---- */

enum auth_kind {
    AUTH_ROLE = 1,
    AUTH_USER = 2,
    /* The rate limits for a user name, which may also come from -users or from a certificate. */
    AUTH_RATE_LIMITS = 3,
    /* A record which states that a user has a role. The store keeps these as an index, to find all
     * users of a role. The service never returns them. */
    AUTH_HOLDER = 4
};

/* A user's rate limits, which each member enforces separately. 0 means no limit. */
struct rate_limits {
    uint64_t requests, write_bytes; /* requests, and bytes written, per second */
    uint64_t watches;               /* watches that are open at the same time */
};
bool auth_has_rate_limits(const struct rate_limits *limits);

/* The lifetime of a token. Both fields are 0 if the token does not expire. */
struct token_life {
    uint64_t ttl_ms;
    uint64_t expires_ms; /* a Unix time, by the cluster's clock (server/state/clocks.h) */
};
static inline bool auth_token_has_expired(struct token_life life, uint64_t time_ms)
{
    return life.expires_ms != 0 && time_ms >= life.expires_ms;
}

/* Each login has an ID, which is neither of these two. */
#define AUTH_NO_LOGIN      UINT64_C(0)
#define AUTH_ALL_LOGINS    UINT64_MAX
#define AUTH_LOGIN_ID_SIZE 8u

/* A decoded record. Fields that do not apply to its kind are 0. The lists are sorted and have no
 * duplicates. */
struct auth_record {
    enum auth_kind kind;
    struct view name;
    struct view permissions; /* a role's permissions, or those granted directly to a user */

    /* AUTH_USER */
    struct view roles;     /* may include AUTH_ROOT, even if that role has no record */
    struct view password;  /* the bcrypt hash, as a string; empty: no password */
    struct view token;     /* the hash of a random token; empty: no token */
    struct view new_token; /* the new token's hash during a rotation, while both tokens are valid */
    /* The auth revision (a counter of changes, see struct auth_status) at which the user was added
     * or last given a password, or at which all of its logins were last ended. */
    uint64_t generation;
    /* True if the user was added with etcd's no_password option. AUTH_USER_SET_PASSWORD does not
     * give such a user a password. */
    bool no_password;
    /* A record in which any of these three is set needs FORMAT_COMPRESSED. */
    struct token_life token_life, new_token_life;
    struct view ended_logins; /* the IDs of this generation's logins that have signed out */

    struct rate_limits limits; /* AUTH_RATE_LIMITS; at least one limit is not 0 */
};

/* Returns whether the user was imported from an etcd that had authentication disabled, and cannot
 * log in yet. `inactive_revision` is the field of struct auth_metadata. */
static inline bool auth_user_is_inactive(const struct auth_record *user, uint64_t inactive_revision)
{
    return inactive_revision != 0 && user->generation == inactive_revision;
}

bool auth_login_has_ended(const struct auth_record *user, uint64_t login_id);
/* Returns the time from which the user has only expired tokens. The result is 0 if the user has a
 * password, a token without a lifetime, or no token. Certificates do not count, because nothing
 * shows whether the user has one. */
uint64_t auth_user_expires_ms(const struct auth_record *user);

/* In the store and in dumps, an auth_record is a struct record. Its key consists of the kind and
 * the name, so records sort in that order. The name of an AUTH_HOLDER record, which states that a
 * user has a role, is the role's name, a zero byte, and the user's name. */
#define AUTH_KEY_MAX (1 + AUTH_NAME_MAX + 1 + AUTH_NAME_MAX)
struct auth_key {
    uint8_t bytes[AUTH_KEY_MAX];
    size_t size;
};
/* Returns the key of a record. `name` must be valid, or empty for the lowest key of that kind. */
struct auth_key auth_key_of(enum auth_kind kind, struct view name);
/* Returns the key of the AUTH_HOLDER record which states that `user` has `role`. An empty `user`
 * gives the prefix of all such keys for the role. */
struct auth_key auth_key_of_holder(struct view role, struct view user);
static inline struct view auth_key_view(const struct auth_key *key)
{
    return view_of(key->bytes, key->size);
}
/* Appends the encoded value of the record, without its key. */
void auth_record_encode(const struct auth_record *r, struct bytes *value);
/* Decodes a record. *out points into `key` and `value`. Returns 0 or ERR_MALFORMED. */
enum err auth_record_decode(struct view key, struct view value, struct auth_record *out);
enum err auth_key_decode(struct view key, struct auth_record *out); /* sets only kind and name */
/* Returns the oldest format of a store or dump that may contain the record. */
unsigned auth_record_format(const struct record *r);
/* Returns the record as backups and the archive have it, and as the totals count it: without its
 * ended logins, unless it needs their format anyway. A restored cluster accepts no earlier login,
 * and a sign-out must not make backups unreadable for other programs. */
struct record auth_record_for_backup(const struct record *r);

/* Returns the number of bytes that a record counts towards AUTH_STATE_MAX_BYTES. */
uint64_t auth_record_bytes(const struct record *r);
void auth_count_record(struct auth_totals *totals, const struct record *r);
void auth_discount_record(struct auth_totals *totals, const struct record *r);
bool auth_totals_equal(struct auth_totals a, struct auth_totals b);

/* The number of records of each kind, for messages. */
struct auth_census {
    uint64_t users, roles, limits;
};
void auth_census_add(struct auth_census *census, enum auth_kind kind);
struct auth_summary {
    char text[160];
};
/* Formats a summary such as "2 users, 1 role, rate limits for 1 name". auth_summarise adds
 * "; authentication is enabled", or "disabled". */
struct auth_summary auth_census_in_words(const struct auth_census *census);
struct auth_summary auth_summarise(const struct auth_census *census, bool is_on);

/* These functions encode or decode the fields that records and changes (auth_change.h) share. */
void auth_walk_password(struct codec *c, struct view *password);
void auth_walk_token(struct codec *c, struct view *token);
void auth_walk_rate_limits(struct codec *c, struct rate_limits *limits);

#endif
