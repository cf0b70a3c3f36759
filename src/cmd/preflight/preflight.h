/* preflight.h -- the parts of raftd preflight, which reports what a takeover of a running etcd
 * would refuse, leave out or change.
 *
 * Each check continues after a finding, so that one run lists all findings. No check binds a port,
 * takes a lock or changes a file in etcd's directory. */
#ifndef CMD_PREFLIGHT_PREFLIGHT_H
#define CMD_PREFLIGHT_PREFLIGHT_H

#include "cmd/as_etcd/as_etcd.h"
#include "cmd/rehearsal/rehearsal.h"

struct preflight {
    struct as_etcd *etcd;
    struct options options;
    struct rehearsal rehearsal; /* it collects the findings of the other checks too */
};

/* Checks etcd's WAL and the members that it lists, and sets p->rehearsal.members. */
void preflight_check_members(struct preflight *p);

#endif
