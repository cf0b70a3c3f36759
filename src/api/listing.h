/* listing.h -- the keys with a prefix as the body of an answer, for listings and for the beginning
 * of a watch. Only in a worker, which may wait for the client. */
#ifndef API_LISTING_H
#define API_LISTING_H

#include <stdbool.h>
#include <stdint.h>

#include "api/exchange.h"
#include "server/service/service.h"

#define LISTING_NO_LIMIT UINT64_MAX

enum listing_form { FORM_TEXT, FORM_JSON, FORM_PAIRS };

/* Scans the keys that begin with x->key, as of x->at. NULL: an error is answered. */
struct service_scan *listing_open(struct exchange *x, struct view after, enum service_consistency consistency);

/* Lists at most `limit` keys, and closes the scan. A long listing is sent in pieces as it is made,
 * and begins the answer unless that has begun. The rest is left in x->scratch->text. False: the
 * listing is incomplete. */
bool listing_write(struct exchange *x, struct service_scan *scan, enum listing_form form, uint64_t limit);

#endif
