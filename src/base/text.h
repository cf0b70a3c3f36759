/* text.h -- strict parsers for numbers, percent-encoding, UTF-8 and paths. */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* Returns the part of *rest before the first `c`, or all of *rest if it has no `c`. Advances *rest
 * past that `c`. */
struct view text_cut(struct view *rest, char c);
/* Removes the next word from *rest and returns it, or returns an empty view if there is none. Words
 * are separated by any number of the characters in `separators`. */
struct view text_word(struct view *rest, const char *separators);
/* Removes `prefix` from the front of *text, ignoring case. Returns false if it is not there. */
bool text_skip(struct view *text, const char *prefix);
bool text_equals_in_any_case(struct view text, const char *other);
/* Returns `text` without the characters of `blanks` at both ends. */
struct view text_trim(struct view text, const char *blanks);
/* Returns whether `text` is not empty and contains only characters from `characters`. */
bool text_consists_of(const char *text, const char *characters);
/* Copies `text` and appends a NUL. Returns ERR_TOO_LONG if it does not fit in `size` bytes, and
 * ERR_INVALID if it contains a NUL. */
enum err text_copy(char *out, size_t size, struct view text);
/* Returns a NUL-terminated copy, which the caller frees. */
char *text_new(struct view text);

/* These functions parse decimal digits, without a sign or spaces. They return ERR_INVALID for any
 * other input, and ERR_TOO_LONG if the number exceeds `max` or 64 bits. */
enum err text_digits(struct view text, uint64_t max, uint64_t *out);
enum err text_u64(const char *text, uint64_t max, uint64_t *out);
/* Parses a size in bytes: digits and optionally K, M, G or T (powers of 1024), with or without "i",
 * "B" or both, as in 10m, 64Mi or 10 GB. Case is ignored, and spaces may surround the number.
 * Returns the same errors as text_u64. */
enum err text_size(const char *text, uint64_t max, uint64_t *out);
/* These functions parse a duration into milliseconds: numbers with the units w, d, h, m, s and ms
 * in this order, such as 7d, 1.5s or 1h30m. A fraction of a millisecond is rounded up. Case, spaces
 * and errors are handled as in text_size. A number without a unit means milliseconds for text_ms,
 * and seconds for text_seconds_to_ms. */
enum err text_ms(const char *text, uint64_t max, uint64_t *out);
enum err text_seconds_to_ms(const char *text, uint64_t max, uint64_t *out);
/* Like text_ms, but also accepts Go's durations, such as +3s, 3.s, 30s1m and 3000000us. */
enum err text_go_ms(const char *text, uint64_t max, uint64_t *out);

/* Returns the value of a hexadecimal digit, or -1 for any other character. */
int text_hex_value(uint8_t c);
/* Writes two lower-case hexadecimal digits for each byte, and a NUL. */
void text_hex(char *out, const uint8_t *bytes, size_t size);
/* Decodes one level of percent-encoding. Any byte may result, including NUL, and "+" stays "+".
 * Returns ERR_MALFORMED for a "%" without two hex digits, and ERR_TOO_LONG if the result exceeds
 * `size` bytes. On failure *length is unchanged, but `out` may have been modified. */
enum err text_percent_decode(struct view in, uint8_t *out, size_t size, size_t *length);
/* Percent-encodes all bytes except "/" and RFC 3986's unreserved characters, in upper-case hex. */
void text_percent_encode(struct bytes *out, struct view in);

/* Finds the first value of the parameter `name` in a query such as "a=1&b&c=x", without decoding
 * it. A name without "=" has an empty value. Returns false if there is no such parameter. */
bool text_query(struct view query, const char *name, struct view *value);

/* Returns whether two names differ only in case and in at most one letter that is missing, added,
 * replaced or swapped with its neighbour. Use it for "did you mean" suggestions. */
bool text_is_almost(struct view a, struct view b);

/* Returns the length of the UTF-8 sequence at the start of `in` (1 to 4), or 0 if it is invalid. */
size_t text_utf8_length(struct view in);
/* Returns whether all of `text` is valid UTF-8. */
bool text_is_utf8(struct view text);

/* Returns the suffix for a noun that follows the number `count`: "s" or "". */
static inline const char *text_plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

/* Returns the number of leading bytes that are printable ASCII and need no escaping in JSON. */
size_t text_plain_length(struct view in);
/* Appends an escaped JSON string without its quotes; each byte that is not UTF-8 becomes U+FFFD. */
void text_json_escape(struct bytes *out, struct view in);
/* Also escapes U+2028 and U+2029, at which some log collectors split lines. */
void text_json_escape_for_log(struct bytes *out, struct view in);
/* Returns the nesting depth of arrays and objects in a JSON text. Check it before parsing with
 * jansson, whose parser is recursive. */
unsigned text_json_depth(struct view json);

/* Writes "dir/name" to `out`. Returns ERR_TOO_LONG if it does not fit. */
enum err path_join(char *out, size_t size, const char *dir, const char *name);

#endif
