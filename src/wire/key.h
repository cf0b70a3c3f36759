/* key.h -- keys as text: in paths and queries, in listings and backups. */
#ifndef WIRE_KEY_H
#define WIRE_KEY_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "wire/command.h"
#include "wire/limits.h"

/* Percent-decodes a key into `out`, and makes *key point to it. Returns 0, ERR_MALFORMED or
 * ERR_TOO_LONG. */
enum err key_decode(struct view raw, uint8_t out[COMMAND_KEY_MAX], struct view *key);
/* Appends a key, encoded for use in a URL, after "/db/" or "after=". Clients remove the segments
 * "." and ".." from a path before they send it, so a slash next to such a segment is written as
 * %2F. The keys "." and ".." themselves cannot be written in a path. */
void key_encode(struct bytes *out, struct view key);

#endif
