/* unicode.h -- byte-order marks, and the conversion of characters and of UTF-16 [RFC 2781] to
 * UTF-8. To read a whole file, use text_file.h. */
#ifndef BASE_UNICODE_H
#define BASE_UNICODE_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* ---- texts ---- */

/* The message for any input that is not text. */
#define UNICODE_NOT_TEXT "it is not UTF-8 text, or UTF-16 with a byte-order mark: save the file as UTF-8"

enum unicode_mark { UNICODE_UNMARKED, UNICODE_UTF8, UNICODE_UTF16LE, UNICODE_UTF16BE };

/* Removes a byte-order mark from the front of *bytes, and returns the encoding that it names. */
enum unicode_mark unicode_take_mark(struct view *bytes);
bool unicode_is_utf16(enum unicode_mark mark);
/* Returns a line of UTF-8 without leading marks. Concatenated files have them in later lines. */
struct view unicode_without_mark(struct view line);

/* Appends *rest, which has followed `mark`, to `out` as UTF-8, and advances *rest. Anything but
 * UTF-16 is copied as it is. A character that is incomplete at the end remains in *rest.
 *
 * Returns ERR_MALFORMED after the last valid character, or ERR_NOT_FOUND if the C library lacks its
 * module for UTF-16. `out` must not reach its limit. */
enum err unicode_convert(enum unicode_mark mark, struct view *rest, struct bytes *out, struct why *why);

/* ---- characters, for escape sequences ---- */

constexpr size_t UNICODE_UTF8_MAX_BYTES = 4;

bool unicode_is_surrogate(uint32_t unit);
/* Returns the character of a surrogate pair, or 0 if the two code units are not one. */
uint32_t unicode_join_surrogates(const uint32_t units[2]);
/* Writes a character in UTF-8, and returns its size. A surrogate results in invalid UTF-8. */
size_t unicode_encode(uint32_t character, uint8_t *out);

#endif
