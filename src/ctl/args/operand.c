/* Keys, prefixes and names from the command line. */
#include "ctl/args/operand.h"

#include <ctype.h>
#include <err.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/text.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/shell.h"

struct operand operand_parse(const char *text)
{
    struct operand operand = {.decoded = xmalloc(COMMAND_KEY_MAX)};
    struct view key;
    struct bytes encoded;

    if (key_decode(view_of_text(text), operand.decoded, &key) != 0)
        errx(EXIT_USAGE, "a key has at most %d bytes, and a %% in it is written %%25", COMMAND_KEY_MAX);
    operand.decoded_size = key.size;

    bytes_init(&encoded, BYTES_NO_LIMIT);
    key_encode(&encoded, key);
    bytes_append_char(&encoded, '\0');
    operand.encoded = (char *)encoded.data;
    return operand;
}

struct operand operand_parse_prefix(const struct arguments *args)
{
    CHECK(args->prefix != NULL || args->all);
    if (args->prefix == NULL)
        return operand_parse("");
    if (args->all)
        errx(EXIT_USAGE, "%s takes -prefix or -all, not both", args->name);
    if (args->prefix[0] == '\0') /* it may be a variable that was not set */
        errx(EXIT_USAGE, "the prefix is empty: for all keys, write -all");
    return operand_parse(args->prefix);
}

bool operand_ends_within_word(const struct operand *prefix)
{
    const uint8_t last = prefix->decoded_size > 0 ? prefix->decoded[prefix->decoded_size - 1] : '/';

    return isalnum(last) || !isascii(last);
}

void operand_add_prefixes(const struct arguments *args, struct http_request *r)
{
    if (args->prefix_count > (int)HISTORY_PREFIXES_MAX)
        errx(EXIT_USAGE, "%s takes at most %u prefixes: use fewer, shorter prefixes", args->name, HISTORY_PREFIXES_MAX);
    for (int i = 0; i < args->prefix_count; i++) {
        struct operand prefix = operand_parse(args->prefixes[i]);

        if (prefix.decoded_size == 0 && args->prefix_count > 1)
            errx(EXIT_USAGE, "one of the prefixes is empty, and would match all keys");
        http_add_to_path(r, "&prefix=%s", prefix.encoded);
        operand_clear(&prefix);
    }
}

void operand_add_parameter(struct http_request *r, const char *name, const char *text)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};

    if (text == NULL || text[0] == '\0')
        return;
    text_percent_encode(&encoded, view_of_text(text));
    http_add_to_path(r, "&%s=%.*s", name, (int)encoded.size, (const char *)encoded.data);
}

void operand_quote_prefix(struct bytes *out, const struct operand *prefix)
{
    if (prefix->decoded_size == 0) {
        bytes_append_text(out, "-all");
        return;
    }
    bytes_append_text(out, "-prefix ");
    shell_quote(out, prefix->encoded);
}

void operand_clear(struct operand *operand)
{
    free(operand->decoded);
    free(operand->encoded);
    *operand = (struct operand){};
}
