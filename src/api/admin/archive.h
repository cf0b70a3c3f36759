/* archive.h -- describes the archives that are reported to this member, for GET /status. */
#ifndef API_ADMIN_ARCHIVE_H
#define API_ADMIN_ARCHIVE_H

#include <jansson.h>

#include "api/exchange/exchange.h"

/* Returns the field "archive", which the caller owns. */
json_t *archive_status_of(struct exchange *x);

#endif
