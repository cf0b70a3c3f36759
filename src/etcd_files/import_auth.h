/* import_auth.h -- reads the users and roles of a snapshot of etcd, and its authentication setting,
 * as records of wire/auth/auth.h. They are held in memory, as every member will hold them.
 *
 *     auth       authEnabled -> one byte; authRevision -> u64, big-endian
 *     authRoles  name -> protobuf: 1 name, each 2 a permission: 1 type, 2 key, 3 end
 *     authUsers  name -> protobuf: 1 name, 2 bcrypt hash, each 3 a role, 4 options: 1 no password
 *
 * An item that raftd cannot hold is left out and counted, since that gives nobody a right. */
#ifndef STORE_IMPORT_IMPORT_AUTH_H
#define STORE_IMPORT_IMPORT_AUTH_H

#include "etcd_files/bbolt.h"
#include "etcd_files/redo_auth.h"
#include "wire/auth/auth.h"
#include "wire/dump.h"

struct import_auth_facts {
    struct auth_metadata metadata;
    struct auth_census taken;
    uint64_t without_password; /* of the users that are taken */
    /* Left out: users and roles beyond the limits, and permissions that have no key or too long a
     * one. */
    struct auth_census too_large;
    uint64_t invalid_permissions;
};

struct import_auth;

/* Errors are those of the file. The result is never NULL. Unless `newer` is NULL, it replaces the
 * file's buckets. */
struct import_auth *import_auth_read(struct bbolt *file, const struct redo_auth *newer,
                                     struct import_auth_facts *facts);
void import_auth_free(struct import_auth *a); /* NULL is fine */
/* Encodes the next record. False: none is left. */
bool import_auth_encode_next(struct import_auth *a, struct dump_encoder *encoder);

#endif
