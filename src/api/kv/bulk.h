/* bulk.h -- provides a hint for a client that writes a JSON Lines file to a single key by
 * mistake. */
#ifndef API_KV_BULK_H
#define API_KV_BULK_H

#include "base/bytes.h"

/* Returns the hint to append to an error message, or "" unless `path` ends like the name of a JSON
 * Lines file. */
const char *bulk_hint(struct view path);

#endif
