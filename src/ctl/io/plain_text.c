#include "ctl/io/plain_text.h"

#include "base/check.h"
#include "base/text.h"
#include "base/unicode.h"

char *plain_text_new(struct view input, size_t *invalid_line)
{
    bytes_auto_t converted = {.limit = BYTES_NO_LIMIT};
    struct view rest = unicode_as_utf8(input, &converted);
    size_t line = 1;

    (void)text_skip(&rest, TEXT_BYTE_ORDER_MARK);
    char *text = xcalloc(rest.size + 1, 1);
    for (char *out = text; rest.size > 0;) {
        size_t size = text_utf8_length(rest);

        if (size == 0 || rest.data[0] == '\0') {
            free(text);
            *invalid_line = line;
            return NULL;
        }
        if (rest.data[0] == '\r' || rest.data[0] == '\n') {
            size = view_starts_with(rest, view_of_text("\r\n")) ? 2 : 1;
            *out++ = '\n';
            line++;
        } else {
            out = mempcpy(out, rest.data, size);
        }
        rest = view_of(rest.data + size, rest.size - size);
    }
    return text;
}

struct view cursor_take(struct cursor *c, size_t size)
{
    const struct view taken = view_of(c->at, size);

    for (size_t i = 0; i < size; i++)
        c->line += c->at[i] == '\n';
    c->at += size;
    return taken;
}

struct view cursor_take_any(struct cursor *c, const char *characters)
{
    return cursor_take(c, strspn(c->at, characters));
}

bool cursor_skip(struct cursor *c, const char *word)
{
    if (strncmp(c->at, word, strlen(word)) != 0)
        return false;
    cursor_take(c, strlen(word));
    return true;
}
