/* users.h -- the users of this process and their rights: the file of -users (raftd-security(7)),
 * and the certificates of -tls-client-ca.
 *
 * Any thread may call these functions. Without either option every client has every right. With
 * certificates alone, a client with a valid one has every right, and any other has none. */
#ifndef API_COMMON_USERS_H
#define API_COMMON_USERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "net/certificate.h"
#include "wire/right.h"

#define USERS_HASH_SIZE 32 /* SHA-256 */

#define NO_KEY   view_of("", 0) /* for a right that needs none */
#define ALL_KEYS view_of("", 0) /* as a prefix */

/* A value that stays usable across reloads: it has the rights that its token has at present, or
 * else the name in its certificate. */
struct user {
    uint8_t token[USERS_HASH_SIZE];   /* its hash; all zero: none */
    char name[CERTIFICATE_NAME_SIZE]; /* of a known token, or in the certificate; else "" */
    bool has_token;                   /* its client has sent one, known or not */
    bool is_certified;                /* it is known by a valid certificate, not by a token */
    const char *fault;                /* of a refused certificate, unless a token counts */
};

/* From now on certificates name users. Call it before users_load. Both set `hash`, by which members
 * see whether they admit the same clients. */
void users_take_certificates(uint8_t hash[USERS_HASH_SIZE]);
/* Replaces all users, unless the file is invalid. `hash` ignores comments, blanks and order. */
int users_load(const char *path, uint8_t hash[USERS_HASH_SIZE], struct why *why);
/* FILE:LINE, cause and remedy for a right in use that is hardly what was meant; "": none is. */
struct why users_doubt(void);
/* Takes users and certificates back, for tests that share a process. */
void users_forget(void);
bool users_in_use(void);            /* a file is loaded, so tokens count */
bool users_have_certificates(void); /* users_take_certificates was called */
bool users_are_checked(void);       /* by tokens, by certificates, or by both */

/* `credentials`: "Bearer TOKEN", "Basic ..." or a bare token. False: *out is without any right. */
bool users_find(struct view credentials, struct user *out);
/* The same for a client that may have sent credentials, and may have shown a certificate (NULL: it
 * has not). Where tokens count, credentials win, also if they are wrong. */
bool users_identify(struct view credentials, const struct certificate *certificate, struct user *out);
/* Whether the user has the right to this key, and so to all that begin with it. RIGHT_STATUS and
 * RIGHT_ADMIN do not depend on the key. */
bool users_may(const struct user *u, enum right right, struct view key);
/* The same for the keys begin..end. An `end` that is empty, or one byte 0, is no bound. */
bool users_may_range(const struct user *u, enum right right, struct view begin, struct view end);
/* Calls `visit` with each prefix to which the user has at least that right, in ascending order. It
 * runs under a lock, so it must call no function of this file. */
typedef void users_prefix_visitor(void *context, struct view prefix);
void users_visit_prefixes(const struct user *u, enum right right, users_prefix_visitor *visit, void *context);
/* "" for NULL, an unknown user, and a refused certificate, in which anybody can have any name. */
const char *users_proven_name(const struct user *u);
/* That name as log lines have it, and "-" for none. */
struct shown_name users_log_name(const struct user *u);
/* For a client without any right. False: it needs a token, and certificates have no part in that.
 * Else *why has the cause and the next step, in at most 230 bytes of ASCII without quotes. */
bool users_explain_certificate(const struct user *u, struct why *why);
/* Appends the reason for a refusal: web may not write "orders/7", only "session/" */
void users_explain(const struct user *u, enum right right, struct view key, struct bytes *out);
/* The same with the words `keys` in the place of a key. */
void users_explain_unnamed(const struct user *u, enum right right, const char *keys, struct bytes *out);

#endif
