/* listing.h -- the keys with a prefix as the body of an answer, for listings and for the beginning
 * of a watch. Only in a worker, which may wait for the client. */
#ifndef API_KV_LISTING_H
#define API_KV_LISTING_H

#include <stdbool.h>
#include <stdint.h>

#include "api/exchange/exchange.h"
#include "server/service/service_range.h"

#define LISTING_NO_LIMIT UINT64_MAX

enum listing_form { FORM_TEXT, FORM_JSON, FORM_PAIRS };

struct listing_query {
    enum listing_form form;
    uint64_t limit;         /* of keys and folders together */
    struct view after;      /* only keys and folders that are greater; empty: all */
    struct view contains;   /* only keys with this after their prefix, in either case of ASCII */
    bool has_folders;       /* a folder stands for the keys with a slash after their prefix */
    uint64_t preview_bytes; /* FORM_JSON has so much of each value, and its size; 0: neither */
};

/* Opens the range of the keys that begin with x->key, as of x->at. NULL: an error is answered. */
struct service_range *listing_open(struct exchange *x, const struct listing_query *query,
                                   enum service_consistency consistency);

/* Lists the keys, and closes the range. A long listing is sent in pieces as it is made, and begins
 * the answer unless that has begun. The rest is left in x->scratch->text. False: the listing is
 * incomplete; x->scratch->result has the error, unless the client has gone. */
bool listing_write(struct exchange *x, struct service_range *range, const struct listing_query *query);

#endif
