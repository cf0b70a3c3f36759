/* Keys, prefixes and names from the command line. */
#include "ctl/args/operand.h"

#include <err.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/check.h"
#include "ctl/io/exit_status.h"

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

void operand_clear(struct operand *operand)
{
    free(operand->decoded);
    free(operand->encoded);
    *operand = (struct operand){.decoded_size = 0};
}
