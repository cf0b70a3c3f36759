/* users.h -- the one table of users, which makes every decision for both APIs (raftd-security(7)).
 *
 * It has two sources: the file of -users, and the store. If both have a name, the file wins. Users
 * count if there is a file, or authentication is enabled. Otherwise every client has every right;
 * or, with -tls-client-ca, every client that has a valid certificate.
 *
 * Any thread may call these functions. They answer as of what this member has applied; inquiry.h
 * says how a request learns of a change that it has not. */
#ifndef AUTH_USERS_H
#define AUTH_USERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "net/certificate.h"
#include "wire/auth_change.h"
#include "wire/auth_update.h"
#include "wire/right.h"

#define USERS_HASH_SIZE AUTH_TOKEN_HASH_SIZE /* SHA-256 */

#define NO_KEY   view_of("", 0) /* for a right that needs none */
#define ALL_KEYS view_of("", 0) /* as a prefix */

/* A value that stays usable across changes: it has the rights that its token has at present, or
 * else the name in its certificate. A password stands here as the token of its login. */
struct user {
    uint8_t token[USERS_HASH_SIZE];   /* its hash; all zero: none */
    char name[CERTIFICATE_NAME_SIZE]; /* of a known token, or in the certificate; else "" */
    bool has_token;                   /* its client has sent one, known or not */
    bool may_have_password;           /* `token` is of Basic, and must not leave this member */
    bool is_certified;                /* it is known by a valid certificate, not by a token */
    const char *fault;                /* of a refused certificate, unless a token counts */
};

/* An empty table, which admits every client. */
struct users *users_new(void);
void users_free(struct users *users); /* NULL is fine */

/* ---- the sources ---- */

/* From now on certificates name users. Call it before users_load. Both set `hash`, by which members
 * see whether their options admit the same clients. */
void users_take_certificates(struct users *users, uint8_t hash[USERS_HASH_SIZE]);
/* Replaces the users of the file, unless it is invalid. `hash` ignores comments, blanks and
 * order. */
int users_load(struct users *users, const char *path, uint8_t hash[USERS_HASH_SIZE], struct why *why);
/* FILE:LINE, cause and remedy for a right in the file that is hardly what was meant; "": none. */
struct why users_doubt(struct users *users);
/* The imported users that cannot log in because they are inactive, and the remedy; "": none. */
struct why users_lockout(struct users *users);
/* For service_auth_follow; its context is the table. */
auth_follower users_follow_store;

/* Whether the users file or the store enables authentication, so that tokens are checked. */
bool users_auth_enabled(struct users *users);
/* Whether a client needs credentials of any kind: a token, a password or a certificate. */
bool users_need_credentials(struct users *users);
bool users_have_passwords(struct users *users);    /* some user has one */
bool users_have_file(struct users *users);         /* users_load has succeeded */
bool users_have_certificates(struct users *users); /* users_take_certificates was called */
/* Authentication is disabled, but clients need a certificate. A token cannot replace it. */
bool users_have_only_certificates(struct users *users);
/* For each change that this member proposes. */
struct auth_outside users_outside(struct users *users);
/* Whether the change takes the last administrator away, apart from users that the file hides. The
 * store would count those. */
bool users_leaves_only_hidden_administrators(struct users *users, const struct auth_change *change);
/* Rises with each change that the store makes. A decision that was made before may be outdated. */
uint64_t users_version(struct users *users);

/* ---- who a client is ---- */

void users_hash_token(struct view token, uint8_t hash[USERS_HASH_SIZE]);
/* `credentials`: "Bearer TOKEN", "Basic ..." or a bare token. False: *out is without any right. */
bool users_find(struct users *users, struct view credentials, struct user *out);
/* The same for a client that may have sent credentials, and may have shown a certificate (NULL: it
 * has not). Where tokens count, credentials win, also if they are wrong. */
bool users_identify(struct users *users, struct view credentials, const struct certificate *certificate,
                    struct user *out);
/* A request of the user begins. Gives it the name that its token has here, and notes the use.
 * False: it has no right at all. */
bool users_note_use(struct users *users, struct user *u);
/* Whether authentication is enabled and the credentials are valid. After a failed check, use this
 * to choose the error: every client has RIGHT_STATUS if authentication has just been disabled. */
bool users_is_authenticated(struct users *users, const struct user *u);
/* Whether such a client would be an administrator if authentication were enabled, as far as tokens
 * and certificates tell. */
bool users_would_administer(struct users *users, struct view credentials, const struct certificate *certificate);
/* For a forwarded request: appends the hash of the user's token, but never that of a password. */
void users_append_token_hash(struct users *users, const struct user *u, struct bytes *out);
/* "" for NULL, an unknown user, and a refused certificate, in which anybody can have any name. */
const char *users_proven_name(const struct user *u);
/* That name as log lines have it, and "-" for none. */
struct shown_name users_log_name(const struct user *u);
struct shown_name users_show_name(const char *name); /* any name in that form */

/* Of a user with a password, for passwords.h. */
struct user_password {
    char hash[AUTH_PASSWORD_HASH_MAX + 1];     /* bcrypt */
    char login_token[2 * USERS_HASH_SIZE + 1]; /* for a client that knows the password */
};
/* False: no user has that name, or it has no password. */
bool users_password_of(struct users *users, struct view name, struct user_password *out);

/* ---- what a user may do. RIGHT_WRITE does not include RIGHT_READ ---- */

/* Whether the user has the right to all keys with that prefix. RIGHT_STATUS and RIGHT_ADMIN do not
 * depend on it. */
bool users_may(struct users *users, const struct user *u, enum right right, struct view prefix);
/* The same for one key. An empty one, which no key is, stands for all. */
bool users_may_key(struct users *users, const struct user *u, enum right right, struct view key);
/* The same for the keys begin..end. An `end` that is empty, or one byte 0, is no bound. */
bool users_may_range(struct users *users, const struct user *u, enum right right, struct view begin, struct view end);
/* Appends the ranges that the user may read, or write, itself or by its roles: a sorted list for
 * auth_permissions_take. */
void users_list_ranges(struct users *users, const struct user *u, enum right right, struct bytes *list);
/* Those of its name; all 0 if it has none. It takes no lock while no name has limits. */
struct rate_limits users_rate_limits(struct users *users, const struct user *u);

/* For a client without any right. False: it needs a token, and certificates have no part in that.
 * Else *why has the cause and the next step, in at most 230 bytes of ASCII without quotes. */
bool users_explain_certificate(struct users *users, const struct user *u, struct why *why);
/* Appends the reason for a refusal: web may not write "orders/7", only "session/" */
void users_explain(struct users *users, const struct user *u, enum right right, struct view key, struct bytes *out);
/* The same with the words `keys` in the place of a key. */
void users_explain_unnamed(struct users *users, const struct user *u, enum right right, const char *keys,
                           struct bytes *out);

/* ---- for administrators ---- */

enum user_source {
    USER_OF_NOWHERE, /* the name has only limits */
    USER_OF_FILE,
    USER_OF_STORE
};

struct user_facts {
    struct view name;
    enum user_source source;
    bool hides_stored; /* it is of the file, and the store has a user of that name, too */
    /* Sorted lists (wire/auth.h). In the file `admin` is the role root, and `write` is
     * AUTH_READWRITE. */
    struct view roles, permissions;
    unsigned token_count; /* of the store: 2 during a rotation */
    bool has_password;
    bool is_inactive; /* accounts_is_inactive */
    struct rate_limits limits;
    int64_t last_use_s;      /* at this member, since 1970; 0: not since its start */
    bool is_rotating;        /* it is a user of the store with an old and a new token */
    int64_t old_token_use_s; /* during a rotation: as last_use_s, but open watches count too */
};
/* It runs under a lock, so it must call no function of this file. The views end with the call. */
typedef void users_visitor(void *context, const struct user_facts *facts);
/* Visits all names in ascending order. */
void users_visit(struct users *users, users_visitor *visit, void *context);
/* Visits that name. False: it is neither a user, nor has it limits. */
bool users_visit_one(struct users *users, struct view name, users_visitor *visit, void *context);
enum user_source users_source_of(struct users *users, struct view name);

#endif
