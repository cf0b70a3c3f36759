/* members.h -- a configuration with names and addresses: the payload of a RAFT_CONFIG entry.
 *
 * The core uses only ids and roles (struct raft_config); the other fields are attributes of the
 * members. */
#ifndef WIRE_MEMBERS_H
#define WIRE_MEMBERS_H

#include "base/address.h"
#include "base/codec.h"
#include "base/err.h"
#include "base/profile.h"
#include "base/text.h"
#include "raft/raft.h"
#include "wire/entry.h"
#include "wire/limits.h"
#include "wire/metadata.h"

/* Exclusive upper bound of member ids, so that a JSON number (a double) holds any id exactly. */
#define MEMBER_ID_LIMIT (UINT64_C(1) << 53)

struct member {
    raft_id id;
    enum raft_member_role role;
    bool stays_learner; /* true if it joined with -learner, so it is never promoted automatically */
    /* True if it is unstarted and was added by its peer address alone. `name` is then a unique
     * placeholder (member_name_of_id). */
    bool is_unnamed;
    raft_id replaces; /* the member that is removed once this one is a voter, or 0 */
    /* If this member was added before its server started, the provisional id with which that server
     * claimed it; otherwise 0. No member has this id. The older encoding, from which the hash is
     * computed, has space for only one of `replaces` and `claimed_by`. */
    raft_id claimed_by;
    char name[MEMBER_NAME_MAX];
    char client[ADDRESS_MAX]; /* HOST:PORT for clients; "": added, but not started yet */
    char peer[ADDRESS_MAX];   /* HOST:PORT for members */
    enum profile profile;     /* the client API that the member serves (base/profile.h) */
    uint64_t created_ns;      /* when it was added: ns since 1970, by the leader's clock */
};

/* A removed member. The last few are stored, so that a repeated removal succeeds. They also keep a
 * removed server that runs with -rejoin from joining again. */
struct removed_member {
    raft_id id;
    char name[MEMBER_NAME_MAX];
    char peer[ADDRESS_MAX]; /* its last address; "": removed by a version that did not store it */
    uint64_t removed_ns;    /* when it was removed: ns since 1970, by the leader's clock */
};

struct members {
    unsigned count, removed_count;
    struct member list[RAFT_MEMBERS_MAX];
    /* Removed members, oldest first; none of them is in `list`. */
    struct removed_member removed[MEMBERS_REMOVED_MAX];
};

/* Generates a default member name from the random number `random_bits`. It has seven hexadecimal
 * digits and begins with a letter, so that it looks neither like an id nor like a number in JSON
 * logs. */
void member_name_generate(uint64_t random_bits, char out[MEMBER_NAME_MAX]);
/* Returns whether the name is not empty, is not too long, and has only the allowed characters. */
bool member_name_valid(const char *name);
/* Derives a valid name from etcd's --name, which may have any length and characters. A valid name
 * is copied. Any other becomes its first bytes, with "_" for invalid ones, and its checksum. The
 * result is stored in configurations, so the derivation must never change. */
void member_name_shorten(struct view full, char out[MEMBER_NAME_MAX]);
/* Returns whether `text` is HOST:PORT, or "" for no address yet. */
bool member_address_valid(const char *text);
/* Encodes or decodes an id, which is not 0. */
void member_id_walk(struct codec *c, raft_id *id);

/* Appends the configuration to `out`, in the encoding of the store format `format`. */
void members_encode(const struct members *m, unsigned format, struct bytes *out);
/* Returns the oldest store format that has the encoding of `encoded`. */
unsigned members_format(struct view encoded);
/* Decodes a configuration of any format. Returns ERR_MALFORMED for an invalid encoding, duplicate
 * ids or names, an id that is 0 or not below 2^53, or an invalid name or address. */
enum err members_decode(struct view in, struct members *out);
/* Returns the configuration as a finished entry (entry_finish) of type RAFT_CONFIG. */
struct entry *members_entry(const struct members *m, unsigned format);
void members_config(const struct members *m, struct raft_config *out);

/* Moves the member `id`, which must exist, from `list` to `removed`. `now_ns` is a Unix time. */
void members_remove(struct members *m, raft_id id, uint64_t now_ns);
/* Records `member`, an element of m->list, as removed, and reuses the element for a learner whose
 * server has not started yet. The learner gets the new id `unused`. The learner inherits the
 * removed member's name and peer address, and is meant to become a voter unless the removed member
 * was a permanent learner (`stays_learner`). */
void members_vacate(struct members *m, struct member *member, raft_id unused, uint64_t now_ns);
/* Changes the id of `member`, an element of m->list, and updates any other member whose `replaces`
 * holds the old id. */
void members_set_id(struct members *m, struct member *member, raft_id id);
/* Returns the most recently removed member with this name or id, or NULL. A current member may have
 * the same name. This function does not check that, so search m->list first. */
const struct removed_member *members_find_removed(const struct members *m, const char *name, raft_id id);

/* These functions look up a current member, and return NULL if there is none. */
const struct member *member_find(const struct members *m, raft_id id);
struct member *members_by_id(struct members *m, raft_id id);
struct member *members_by_name(struct members *m, const char *name);
struct member *members_by_name_or_id(struct members *m, const char *name_or_id); /* id in decimal */

unsigned member_voters(const struct members *m);
/* Returns whether the member is unstarted: it has been added, but no server has joined as it
 * yet. */
bool member_is_expected(const struct member *m);
void member_name_of_id(raft_id id, char out[MEMBER_NAME_MAX]);

#endif
