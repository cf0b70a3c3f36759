/* init_probe.h -- asks the running members which CAs they use. No other part of raftctl init
 * contacts a server. The questions use certificates for the administrator's name, which exist only
 * in memory. */
#ifndef CTL_INIT_INIT_PROBE_H
#define CTL_INIT_INIT_PROBE_H

#include <stdint.h>

#include "ctl/init/init_ca.h"
#include "ctl/init/init_machines.h"

enum probe_goal {
    PROBE_TRUSTS_NEW,   /* the member accepts a client certificate of the new CA */
    PROBE_PRESENTS_NEW, /* and its own certificate is of that CA */
    PROBE_REFUSES_OLD   /* and it refuses a client certificate of the old CA */
};

struct probe {
    const struct ca *old_ca, *new_ca;
    enum probe_goal goal;
    uint64_t timeout_ms; /* for all members together, which need a moment to reload a file */
};

/* From the best to the worst. */
enum probe_result {
    PROBE_MET,
    PROBE_UNREACHABLE,
    PROBE_UNMET,
    PROBE_UNLISTED /* the cluster has a member without a directory, which nothing can check */
};

/* Returns the worst of the members' results. Prints a message for each one that is not met. */
enum probe_result probe_members(const struct probe *p, const struct machines *members);

#endif
