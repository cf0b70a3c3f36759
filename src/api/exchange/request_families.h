/* request_families.h -- the request families of the HTTP API. A family is a group of similar
 * requests, which /metrics counts together and the log shows under one name. Each action in a route
 * table (api/routes.h) specifies the family of its requests. */
#ifndef API_EXCHANGE_REQUEST_FAMILIES_H
#define API_EXCHANGE_REQUEST_FAMILIES_H

#include "api_common/counts.h"

enum request_family {
    FAMILY_OTHER, /* status, metrics, the console, and paths that do not exist */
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
    FAMILY_MEMBERS, /* membership changes and leadership transfers */
    FAMILY_USERS,   /* changes to users or to the authentication setting */
    /* GET /activity. It has its own family because it queries all members, and may wait for one
     * that does not respond. Such a wait does not mean that this member is slow. */
    FAMILY_ACTIVITY,
    FAMILY_WAIT,
    FAMILY_WATCH
};
#define REQUEST_FAMILIES (FAMILY_WATCH + 1)

/* Registers each family in `counts` as a request type, which is the category by which requests are
 * counted (api_common/counts.h). A type that is already registered is reused. Sets types[family] to
 * the family's type. */
void request_families_define(struct counts *counts, const struct request_type *types[REQUEST_FAMILIES]);

#endif
