/* plain_types.h -- the families of requests of the plain API, by which /metrics counts them and the
 * log names them. A row of a table of routes says to which one its requests belong. */
#ifndef API_EXCHANGE_PLAIN_TYPES_H
#define API_EXCHANGE_PLAIN_TYPES_H

#include "api_common/counts.h"

enum plain_type {
    PLAIN_OTHER, /* status, metrics, the page, and paths that do not exist */
    PLAIN_GET,
    PLAIN_LIST,
    PLAIN_HISTORY,
    PLAIN_BACKUP,
    PLAIN_SET,
    PLAIN_DELETE,
    PLAIN_DELETE_PREFIX,
    PLAIN_TXN,
    PLAIN_BULK,
    PLAIN_UNDO,
    PLAIN_RESTORE,
    PLAIN_RENEW,
    PLAIN_MEMBERS,  /* changes of the members or of the leader */
    PLAIN_USERS,    /* changes of users or of the authentication setting */
    PLAIN_ACTIVITY, /* a survey waits for a member that hangs, which is no slowness of this one */
    PLAIN_WAIT,
    PLAIN_WATCH
};
#define PLAIN_TYPES (PLAIN_WATCH + 1)

/* Finds the type of each in `counts`, or adds it. */
void plain_types_define(struct counts *counts, const struct request_type *types[PLAIN_TYPES]);

#endif
