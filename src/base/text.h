/* text.h -- strict parsers for numbers, percent-encoding, UTF-8 and paths. */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define TEXT_BYTE_ORDER_MARK "\xef\xbb\xbf" /* of UTF-8; editors on Windows begin a file with it */

/* Returns the part of *rest before the first `c`, or all of it, and leaves the part after it. */
struct view text_cut(struct view *rest, char c);
/* Takes the next word off *rest; any number of `separators` stand between words. It is empty if
 * there is none. */
struct view text_word(struct view *rest, const char *separators);
/* Removes `prefix`, in any case, from the front of *text. False: it is not there. */
bool text_skip(struct view *text, const char *prefix);
bool text_equals_in_any_case(struct view text, const char *other);
/* Returns `text` without the characters of `blanks` at both ends. */
struct view text_trim(struct view text, const char *blanks);
/* Whether the text is not empty and has only these characters. */
bool text_consists_of(const char *text, const char *characters);
/* Copies `text` and a NUL. ERR_TOO_LONG; ERR_INVALID: it has a NUL already. */
int text_copy(char *out, size_t size, struct view text);

/* Decimal digits only, without sign or spaces; else ERR_INVALID. ERR_TOO_LONG: over `max` or
 * 2^64. */
int text_u64(const char *text, uint64_t max, uint64_t *out);
/* A size in bytes: digits and optionally K, M, G or T (powers of 1024), with or without "i", "B" or
 * both: 10m, 64Mi, 10 GB. Capitals make no difference, and spaces may surround the number. Errors
 * as of text_u64. */
int text_size(const char *text, uint64_t max, uint64_t *out);
/* A time, to milliseconds: numbers with the units w, d, h, m, s and ms in this order, such as 7d,
 * 1.5s or 1h30m. A part of a millisecond is rounded up. Capitals, spaces and errors as for a size.
 * One number alone is in milliseconds for text_ms, and in seconds for text_seconds_to_ms. */
int text_ms(const char *text, uint64_t max, uint64_t *out);
int text_seconds_to_ms(const char *text, uint64_t max, uint64_t *out);

int text_hex_value(uint8_t c); /* of a hexadecimal digit; -1: it is none */
/* Writes two lower-case hexadecimal digits for each byte, and a NUL. */
void text_hex(char *out, const uint8_t *bytes, size_t size);
/* Percent-decodes once. ERR_MALFORMED: a "%" without two hex digits; ERR_TOO_LONG: more than `size`
 * bytes. Any byte may result, also NUL. "+" stays "+". On failure *length is unchanged, but `out`
 * is not. */
int text_percent_decode(struct view in, uint8_t *out, size_t size, size_t *length);
/* Encodes all characters except the unreserved ones of RFC 3986 and "/"; upper-case hex. */
void text_percent_encode(struct bytes *out, struct view in);

/* The first value of NAME in "a=1&b&c=x", not decoded; empty for a name without "=". False: no such
 * name. */
bool text_query(struct view query, const char *name, struct view *value);

/* Whether two names differ only in case and in at most one letter that is missing, added, replaced
 * or swapped with its neighbour: for "did you mean". */
bool text_is_almost(struct view a, struct view b);

/* The length of the UTF-8 sequence at the start of `in` (1 to 4), or 0 if it is invalid. */
size_t text_utf8_length(struct view in);
bool text_is_utf8(struct view text); /* all of it */

/* The ending of a noun after this number: "s", or none. */
static inline const char *text_plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

/* How many bytes at the start are printable ASCII that a JSON string takes as it is. */
size_t text_plain_length(struct view in);
/* Appends an escaped JSON string without its quotes; each byte that is not UTF-8 becomes U+FFFD. */
void text_json_escape(struct bytes *out, struct view in);
/* How deep arrays and objects nest in a JSON text. Ask this first: jansson recurses. */
unsigned text_json_depth(struct view json);

int path_join(char *out, size_t size, const char *dir, const char *name); /* ERR_TOO_LONG */

#endif
