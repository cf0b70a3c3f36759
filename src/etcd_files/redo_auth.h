/* redo_auth.h -- etcd's users and roles while redo.c applies WAL entries: an in-memory copy of the
 * three buckets that import_auth.h describes, with etcd's rules for changes and permissions. */
#ifndef ETCD_FILES_REDO_AUTH_H
#define ETCD_FILES_REDO_AUTH_H

#include "etcd_files/bbolt.h"
#include "wire/auth/auth.h"
#include "wire/protobuf.h"

/* Whether etcd accepts a request. To combine the verdicts of several checks, take the highest
 * value. REDO_UNKNOWN means that the result depends on something that the files do not record, such
 * as etcd's exact version. */
enum redo_verdict { REDO_ACCEPTED, REDO_UNKNOWN, REDO_REJECTED };

/* The client that sent a request, and the auth revision at that time. */
struct redo_caller {
    struct view user;
    uint64_t revision;
};

/* A callback that appends the bcrypt hash of `password` to *hash, or returns false on failure. It
 * is needed because the WAL of etcd 3.4 contains passwords in plain text. */
typedef bool redo_hasher(struct view password, struct bytes *hash);

struct redo_auth;

struct redo_auth *redo_auth_new(redo_hasher *hash);
void redo_auth_free(struct redo_auth *a);
void redo_auth_load(struct redo_auth *a, struct bbolt *file); /* on failure, sets file->err */

/* Returns whether the caller is an administrator. While authentication is disabled, every caller
 * counts as one. */
bool redo_auth_is_admin(const struct redo_auth *a, struct redo_caller caller);
enum redo_verdict redo_auth_check(const struct redo_auth *a, struct redo_caller caller, struct auth_permission wanted);

/* Returns whether `request` changes users, roles or the authentication setting. `request` is a
 * field of etcd's InternalRaftRequest. */
bool redo_auth_is_change(struct pb_item request);
/* Applies a request for which redo_auth_is_change returns true. The caller's permissions are not
 * checked, either here or in redo_auth_is_change. */
enum redo_verdict redo_auth_apply(struct redo_auth *a, struct pb_item request);

/* Visits the pairs of the named bucket like bbolt_walk, but in any order. */
bool redo_auth_walk(const struct redo_auth *a, const char *bucket, bbolt_visitor *visit, void *context);

#endif
