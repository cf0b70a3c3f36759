#include "base/plain_text.h"

#include "base/check.h"

char *plain_text_new(struct view text)
{
    char *plain = xcalloc(text.size + 1, 1), *out = plain;

    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '\r')
            *out++ = '\n';
        else if (text.data[i] != '\n' || i == 0 || text.data[i - 1] != '\r')
            *out++ = (char)text.data[i];
    }
    return plain;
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
