#include "ctl/io/shell.h"

#include <stdcountof.h>
#include <string.h>

#include "base/text.h"

#define PROGRAM        "raftctl"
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

static bool begins_with_change(struct view text)
{
    static const char *const changes[] = {PROGRAM " members replace ", PROGRAM " members remove ", PROGRAM " user add ",
                                          PROGRAM " user remove ", PROGRAM " auth enable"};

    for (size_t i = 0; i < countof(changes); i++)
        if (view_starts_with(text, view_of_text(changes[i])))
            return true;
    return false;
}

char *shell_adapt_message(const char *message, const char *invocation)
{
    struct bytes out = {.limit = BYTES_NO_LIMIT};
    bool is_in_command = false;

    for (const char *rest = message; *rest != '\0';) {
        size_t size = 1;

        if (begins_with_change(view_of_text(rest))) {
            size = strlen(PROGRAM);
            bytes_append_text(&out, invocation);
            is_in_command = true;
        } else if (is_in_command && *rest == '[') {
            size = strspn(rest, PLAIN_IN_SHELL "[]%");
            bytes_printf(&out, "'%.*s'", (int)size, rest);
        } else {
            bytes_append_char(&out, *rest);
            is_in_command = is_in_command && strchr("\",;", *rest) == NULL;
        }
        rest += size;
    }
    bytes_append_char(&out, '\0');
    return (char *)out.data;
}
