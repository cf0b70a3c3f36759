/* unicode.h -- converts characters and UTF-16 [RFC 2781] to UTF-8. iconv(3) needs modules that the
 * container image lacks. */
#ifndef BASE_UNICODE_H
#define BASE_UNICODE_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

void unicode_append_character(struct bytes *out, uint32_t character);
/* Appends the first character of two UTF-16 code units, and returns the number of units that it
 * has. An unpaired surrogate results in invalid UTF-8. */
size_t unicode_append_units(struct bytes *out, const uint32_t units[2]);

/* Returns `text` itself, unless it begins with a byte-order mark of UTF-16. It is then converted
 * into `space`, with the mark. Invalid UTF-16 results in invalid UTF-8 or a NUL. */
struct view unicode_as_utf8(struct view text, struct bytes *space);

#endif
