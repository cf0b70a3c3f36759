/* init_machines.h -- the hosts that raftctl init is given: checked, and in one spelling.
 *
 * A host consists of letters, digits and "-_.:", and begins with no dash or dot. So it needs no
 * quotes in a shell, in a file of options or in a certificate, and it can name a directory. */
#ifndef CTL_INIT_INIT_MACHINES_H
#define CTL_INIT_INIT_MACHINES_H

#include <stdbool.h>

#include "base/address.h"
#include "base/bytes.h"
#include "base/err.h"
#include "wire/members.h"

struct machine {
    struct address address;      /* of its client port */
    char directory[ADDRESS_MAX]; /* its host, which ssh takes; its name if it is local */
    char name[MEMBER_NAME_MAX];  /* of its member */
};

struct machines {
    struct machine all[RAFT_MEMBERS_MAX];
    unsigned count;
};

/* HOST or HOST:PORT, perhaps as a URL. An IPv6 address needs brackets only before a port. */
int machine_parse(struct view word, struct machine *out, struct why *why);
/* A further host in a certificate. A name may begin with "*.". */
int machine_parse_alias(struct view word, struct address *out, struct why *why);
bool machine_is_numeric(const char *host);

/* ERR_INVALID: it cannot be in one cluster with the others. */
int machines_add(struct machines *list, const struct machine *m, struct why *why);
/* The one with the directory of `m`; NULL: there is none. */
const struct machine *machines_find(const struct machines *list, const struct machine *m);
/* Removes that one. False: there is none. */
bool machines_remove(struct machines *list, const struct machine *m);
/* Local members have loopback addresses, and run in their directories without the package. Either
 * all of a list are local, or none. */
bool machines_are_local(const struct machines *list);
/* Appends "https://HOST:PORT,...". */
void machines_format(const struct machines *list, struct bytes *out);

#endif
