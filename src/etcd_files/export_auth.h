/* export_auth.h -- writes the users, roles and authentication setting of a backup in the form that
 * etcd stores them (import_auth.h). Except for "root" (see below), nobody gets access that raftd
 * would have denied:
 *
 * - Authentication is enabled if the cluster required clients to log in as users. This includes a
 *   cluster whose users were all defined in the -users file. A backup does not contain the users of
 *   that file, so they are exported only if the caller supplies them.
 * - etcd has no permanent tokens, so a user who has only a token needs a password to log in.
 * - etcd grants permissions only to roles, so a user's direct permissions become a generated role.
 * - etcd has no rate limits.
 *
 * With authentication enabled, etcd expires leases and checks its health as
 * the administrator "root". If there is no such administrator, the export adds one without a
 * password, and a client certificate with that name can then use it.
 *
 * The original records are also copied to the "extra bucket", which etcd ignores, and from which
 * raftd's import can restore them (buckets.h). */
#ifndef ETCD_FILES_EXPORT_AUTH_H
#define ETCD_FILES_EXPORT_AUTH_H

#include "wire/reader.h"

struct export_auth_options {
    /* The users of the -users file (wire/auth/file_users.h), in ascending order. Each takes
     * precedence over a stored user of the same name. If the list has any user, authentication is
     * enabled in the snapshot. */
    struct view file_users;
    /* The bcrypt hash of a password for etcd's administrator "root", or empty. If it is set, the
     * snapshot has that administrator and has authentication enabled. An import then ignores the
     * extra bucket. */
    struct view root_password;
    /* Called for each user who has a token but no password; may be NULL. */
    void (*on_token_user)(void *context, struct view name);
    void *context;
};

struct export_auth_info {
    /* True if "root" was not an administrator, and now is one without a password. */
    bool has_added_root;
    /* The number of inactive users (auth_user_is_inactive) that were omitted. They cannot log in to
     * raftd, and exporting them to a snapshot with authentication enabled would let them log in to
     * etcd. */
    uint64_t inactive_users;
    enum auth_mode mode;    /* the credentials that raftd required */
    bool is_enabled;        /* etcd will require users to log in */
    bool has_administrator; /* a user with the role root has a password */
    uint64_t users, roles;  /* `roles` includes those generated for direct permissions */
};

struct export_pairs;

/* Reads the users and roles of `backup`, and adds the key-value pairs of etcd's auth buckets to
 * `pairs`. Errors are stored in `backup` and `pairs`. */
void export_auth(struct reader *backup, const struct export_auth_options *options, struct export_pairs *pairs,
                 struct export_auth_info *info);

#endif
