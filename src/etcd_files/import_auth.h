/* import_auth.h -- reads the users and roles of a snapshot of etcd, and its authentication setting,
 * as records of wire/auth/auth.h. The import keeps all these records in memory, as every member
 * does.
 *
 * etcd stores this data in three buckets. The table shows each bucket with its keys and values
 * (key -> value); the numbers are protobuf field numbers.
 *
 *     auth       authEnabled -> one byte; authRevision -> u64, big-endian
 *     authRoles  name -> protobuf with the fields 1 name and 2 permission (repeated).
 *                A permission has the fields 1 type, 2 key and 3 range end.
 *     authUsers  name -> protobuf with the fields 1 name, 2 bcrypt hash, 3 role (repeated) and
 *                4 options. The options have the field 1 no password.
 *
 * A user, role or permission that raftd cannot store is left out and counted. This is safe, because
 * an omission never gives anybody more access. */
#ifndef ETCD_FILES_IMPORT_AUTH_H
#define ETCD_FILES_IMPORT_AUTH_H

#include "etcd_files/bbolt.h"
#include "etcd_files/buckets.h"
#include "etcd_files/redo_auth.h"
#include "wire/auth/auth.h"
#include "wire/dump.h"

struct import_auth_info {
    struct auth_metadata metadata;
    struct auth_census taken;
    unsigned format;           /* the highest auth_record_format in the extra bucket, or 0 */
    uint64_t without_password; /* the imported users that have no password */
    /* The omitted items: users and roles that exceed the limits, and permissions whose key is
     * missing or too long. */
    struct auth_census too_large;
    uint64_t invalid_permissions;
};

struct import_auth;

/* Reads the users and roles, and never returns NULL. An error is stored in file->err. `newer` holds
 * the users and roles after etcd's WAL has been applied. If it is not NULL, it is read instead of
 * the file. */
struct import_auth *import_auth_read(struct bbolt *file, const struct redo_auth *newer, struct import_auth_info *info);
/* Returns the hash of the three auth buckets. It is part of the fingerprint that shows whether etcd
 * has changed a snapshot that raftd exported (buckets.h). `file` and `newer` are as for
 * import_auth_read. */
uint64_t import_auth_fingerprint(struct bbolt *file, const struct redo_auth *newer);
/* Works like import_auth_read, but reads raftd's own records from the bucket that raftd's export
 * has added (the "extra bucket" of buckets.h). */
struct import_auth *import_auth_read_extra(struct bbolt *file, const struct extra_header *header,
                                           struct import_auth_info *info);
void import_auth_free(struct import_auth *a); /* `a` may be NULL */
/* Encodes the next user or role record into a dump, through `encoder`. Returns false if none is
 * left. */
bool import_auth_encode_next(struct import_auth *a, struct dump_encoder *encoder);

#endif
