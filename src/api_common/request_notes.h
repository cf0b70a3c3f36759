/* request_notes.h -- what the permission checks and the handler of a request note for the log and
 * the audit log. The request's API passes the notes to request_ended, which writes all lines. */
#ifndef API_COMMON_REQUEST_NOTES_H
#define API_COMMON_REQUEST_NOTES_H

#include "auth/users.h"
#include "base/bytes.h"
#include "wire/history.h"

/* The privilege by which a request may administer the cluster. */
enum privilege {
    PRIVILEGE_NONE,
    PRIVILEGE_ADMIN, /* the admin permission, which every client has without authentication */
    PRIVILEGE_SECRET /* the cluster secret or a peer certificate */
};

struct request_notes {
    enum privilege privilege;
    bool is_backup; /* true if the request downloads a backup */
    bool is_dry_run;
    struct bytes denial; /* the reason why access was denied; empty: it was not */
    /* The user, role or member that the request is about, or the user of a failed login. */
    struct bytes name;
    struct bytes reads; /* the ranges under -audit-reads that the request may read */
};

void request_notes_init(struct request_notes *notes);
void request_notes_clear(struct request_notes *notes); /* the notes can be used again */

/* These functions replace the earlier value. */
void request_notes_deny(struct request_notes *notes, struct view reason);
void request_notes_name(struct request_notes *notes, struct view name);
/* Notes the denial of a login with a password. `name` is noted only if such a user exists, because
 * it may otherwise be a password that was typed into the wrong field. */
void request_notes_deny_login(struct request_notes *notes, struct users *users, struct view name);
/* Notes the denial of a client that has not identified itself, and has not sent a password. */
void request_notes_deny_unauthenticated(struct request_notes *notes, const struct user *user);
/* Notes the denial of a client that users_turn_away refuses. */
void request_notes_deny_untrusted(struct request_notes *notes);

/* Notes a range that the request may read, if it has a key that begins with `audited`. That is the
 * value of -audit-reads, or NULL. */
void request_notes_read(struct request_notes *notes, const char *audited, struct key_span range);
void request_notes_read_prefix(struct request_notes *notes, const char *audited, struct view prefix);
/* Takes the first range from a view of `reads`. Returns false if none is left. */
bool request_notes_take_read(struct view *rest, struct key_span *range);

#endif
