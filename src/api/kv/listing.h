/* listing.h -- writes the keys with a prefix to a response body, for listings and for the start of
 * a watch. Call these functions only in a worker, because they may wait for the client. */
#ifndef API_KV_LISTING_H
#define API_KV_LISTING_H

#include <stdint.h>

#include "api/exchange/exchange.h"
#include "server/service/service_range.h"

#define LISTING_NO_LIMIT UINT64_MAX

enum listing_form { FORM_TEXT, FORM_JSON, FORM_JSON_LINES };

struct listing_query {
    enum listing_form form;
    /* The maximum number of items, counting both keys and folders (see `has_folders`). */
    uint64_t limit;
    struct view after; /* lists only the keys and folders after this one; empty lists all */
    /* Lists only the keys that contain this text after the prefix, ignoring ASCII case. */
    struct view contains;
    /* True if keys with a further slash after the prefix are listed only up to that slash, as one
     * "folder". */
    bool has_folders;
    /* For FORM_JSON, the number of bytes of each value that the listing shows, together with the
     * value's size. If it is 0, the listing shows neither values nor sizes. */
    uint64_t preview_bytes;
};

/* Opens a read of the keys that begin with x->key, as of the revision or time x->at. Returns NULL
 * if it has sent an error response. */
struct service_range *listing_open(struct exchange *x, const struct listing_query *query,
                                   enum service_consistency consistency);

/* Lists the keys, and closes the range. A long listing is sent in pieces as it is produced,
 * preceded by the headers if they have not been sent. The unsent remainder is left in
 * x->scratch->text. Returns false if the listing is incomplete; x->scratch->result then has the
 * error, unless the client has disconnected. */
bool listing_write(struct exchange *x, struct service_range *range, const struct listing_query *query);

#endif
