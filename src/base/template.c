#include "base/template.h"

#include <stdcountof.h>

#include "base/plain_text.h"

#define IN_NAME "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-"

static const struct delimiters {
    const char *begin, *end;
    bool holds_a_name; /* and no other text */
} languages[] = {
    {"{{", "}}", false}, /* Go, Helm, Jinja, Mustache */
    {"{%", "%}", false}, /* Jinja, Liquid */
    {"{#", "#}", false}, /* a comment of Jinja */
    {"<%", "%>", false}, /* ERB, EJS */
    {"${", "}", false},  /* envsubst, Terraform */
    {"%{", "}", false},  /* Terraform */
    {"$", "", true},     /* envsubst */
    {"@", "@", true},    /* Maven, Autoconf */
    {"%", "%", true},    /* Symfony */
};

struct scan {
    struct cursor cursor;
    /* Searching again for an end that the text lacks would take quadratic time. */
    bool lacks_end[countof(languages)];
};

static bool skip_action_of(struct scan *s, size_t language)
{
    const struct delimiters *d = &languages[language];
    struct cursor c = s->cursor;

    if (*c.at != d->begin[0] || s->lacks_end[language] || !cursor_skip(&c, d->begin))
        return false;
    if (!d->holds_a_name) {
        const char *end = strstr(c.at, d->end);

        s->lacks_end[language] = end == NULL;
        if (end == NULL)
            return false;
        cursor_take(&c, (size_t)(end - c.at));
    } else if (cursor_take_any(&c, IN_NAME).size == 0) {
        return false;
    }
    if (!cursor_skip(&c, d->end))
        return false;
    s->cursor = c;
    return true;
}

static bool skip_action(struct scan *s)
{
    for (size_t i = 0; i < countof(languages); i++)
        if (skip_action_of(s, i))
            return true;
    return false;
}

/* The line goes on after an action that has several lines. */
static void copy_line(struct bytes *out, struct scan *s)
{
    const size_t begin = out->size, first_line = s->cursor.line;
    bool has_action = false, has_other_text = false;

    while (*s->cursor.at != '\n' && *s->cursor.at != '\0') {
        if (skip_action(s)) {
            has_action = true;
            bytes_append_char(out, '1');
        } else {
            has_other_text |= *s->cursor.at != ' ' && *s->cursor.at != '\t';
            bytes_append_char(out, *s->cursor.at++);
        }
    }
    if (has_action && !has_other_text)
        out->size = begin;
    (void)cursor_skip(&s->cursor, "\n");
    for (size_t line = first_line; line < s->cursor.line; line++)
        bytes_append_char(out, '\n');
}

void template_remove_actions(struct bytes *out, const char *plain_text)
{
    struct scan s = {.cursor.at = plain_text};

    while (*s.cursor.at != '\0')
        copy_line(out, &s);
    bytes_append_char(out, '\0');
}
