/* request_families.h -- the families of requests of the HTTP API, by which /metrics counts them and
 * the log names them. A row of a table of routes says to which one its requests belong. */
#ifndef API_EXCHANGE_REQUEST_FAMILIES_H
#define API_EXCHANGE_REQUEST_FAMILIES_H

#include "api_common/counts.h"

enum request_family {
    FAMILY_OTHER, /* status, metrics, the page, and paths that do not exist */
    FAMILY_GET,
    FAMILY_LIST,
    FAMILY_HISTORY,
    FAMILY_BACKUP,
    FAMILY_SET,
    FAMILY_DELETE,
    FAMILY_DELETE_PREFIX,
    FAMILY_TXN,
    FAMILY_BULK,
    FAMILY_UNDO,
    FAMILY_RESTORE,
    FAMILY_RENEW,
    FAMILY_MEMBERS,  /* changes of the members or of the leader */
    FAMILY_USERS,    /* changes of users or of the authentication setting */
    FAMILY_ACTIVITY, /* a survey waits for a member that hangs, which is no slowness of this one */
    FAMILY_WAIT,
    FAMILY_WATCH
};
#define REQUEST_FAMILIES (FAMILY_WATCH + 1)

/* Finds the type of each in `counts`, or adds it. */
void request_families_define(struct counts *counts, const struct request_type *types[REQUEST_FAMILIES]);

#endif
