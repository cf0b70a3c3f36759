/* init_machines.h -- validates and normalizes the hosts that are passed to raftctl init.
 *
 * A host consists of letters, digits and "-_.:", and does not begin with a dash or a dot. It
 * therefore needs no quoting in a shell, an options file or a certificate, and can be a directory
 * name. */
#ifndef CTL_INIT_INIT_MACHINES_H
#define CTL_INIT_INIT_MACHINES_H

#include "base/address.h"
#include "base/bytes.h"
#include "base/err.h"
#include "wire/members.h"

struct machine {
    struct address address; /* the address of the client port */
    /* The name of the directory in which raftctl init writes this machine's files. It is the host
     * as ssh accepts it or, for a member on a loopback address, the member's name. */
    char directory[ADDRESS_MAX];
    char name[MEMBER_NAME_MAX]; /* the member's name */
};

struct machines {
    struct machine all[RAFT_MEMBERS_MAX];
    unsigned count;
};

/* Parses HOST or HOST:PORT, optionally as a URL. An IPv6 address needs brackets only before a
 * port. */
enum err machine_parse(struct view word, struct machine *out, struct why *why);
/* Parses an additional host for a certificate. A name may begin with "*.". */
enum err machine_parse_alias(struct view word, struct address *out, struct why *why);
bool machine_is_numeric(const char *host);

/* Adds a machine. Returns ERR_INVALID if it cannot be in the same cluster as the others. */
enum err machines_add(struct machines *list, const struct machine *m, struct why *why);
/* Returns the machine in the list that has the same `directory` as `m`, or NULL. */
const struct machine *machines_find(const struct machines *list, const struct machine *m);
/* Removes the machine that machines_find would return. Returns false if there is none. */
bool machines_remove(struct machines *list, const struct machine *m);
/* Returns whether the members are local, which means that they have loopback addresses. Local
 * members run in the directories that raftctl init writes, without the Debian package. A list never
 * mixes local and remote members. */
bool machines_are_local(const struct machines *list);
/* Appends the machines' client URLs to *out, as "https://HOST:PORT,...". */
void machines_format(const struct machines *list, struct bytes *out);

#endif
