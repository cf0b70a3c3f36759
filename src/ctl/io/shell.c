#include "ctl/io/shell.h"

#include "base/text.h"

#define PLAIN_IN_SHELL "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./@:"

void shell_quote(struct bytes *out, const char *word)
{
    if (text_consists_of(word, PLAIN_IN_SHELL)) {
        bytes_append_text(out, word);
        return;
    }
    bytes_append_char(out, '\'');
    for (const char *c = word; *c != '\0'; c++) {
        if (*c == '\'')
            bytes_append_text(out, "'\\''");
        else
            bytes_append_char(out, *c);
    }
    bytes_append_char(out, '\'');
}
