/* bulk.h -- the hint for a file of JSON lines that is written to one key by mistake. */
#ifndef API_KV_BULK_H
#define API_KV_BULK_H

#include "base/bytes.h"

/* Text to append to a message; "" unless the path ends as the name of such a file does. */
const char *bulk_hint(struct view path);

#endif
