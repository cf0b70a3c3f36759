/* operand.h -- a key, prefix or name from the command line. The user's input is percent-decoded
 * once, so that a key can contain any bytes, and is then fully encoded for the URL. */
#ifndef CTL_ARGS_OPERAND_H
#define CTL_ARGS_OPERAND_H

#include <stddef.h>
#include <stdint.h>

#include "ctl/args/arguments.h"
#include "ctl/client/http.h"
#include "wire/key.h"

#define OPERAND_ENCODED_MAX (3 * COMMAND_KEY_MAX + 1) /* "%XX" for each byte, and a NUL */

struct operand {
    uint8_t *decoded;
    size_t decoded_size;
    char *encoded;
};

/* Parses an operand. Exits with EXIT_USAGE if the text is too long or incorrectly encoded. */
struct operand operand_parse(const char *text);
/* Returns the value of -prefix, or the empty prefix for -all. One of the two options must be
 * given. */
struct operand operand_parse_prefix(const struct arguments *args);
/* Returns whether the prefix ends in the middle of a word, and so probably lacks a trailing
 * slash. */
bool operand_ends_within_word(const struct operand *prefix);
/* Adds a prefix= parameter to the request's path for each -prefix option. If -prefix is given
 * several times, none of its values may be empty. */
void operand_add_prefixes(const struct arguments *args, struct http_request *r);
/* Adds the query parameter NAME=TEXT to the request's path, unless the text is NULL or empty. */
void operand_add_parameter(struct http_request *r, const char *name, const char *text);
/* Appends "-prefix PREFIX", quoted for a shell, or "-all". */
void operand_quote_prefix(struct bytes *out, const struct operand *prefix);
void operand_clear(struct operand *operand);

#endif
