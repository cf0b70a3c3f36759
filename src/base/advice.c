#include "base/advice.h"

#include <stdatomic.h>
#include <string.h>

#include "base/check.h"

struct translation {
    const char *literal;
    struct bytes text;
    struct translation *next;
};

static advice_renamer *renamer;
/* The list only grows. Two threads may both add a literal, which is harmless. */
static struct translation *_Atomic translations;

void advice_set_renamer(advice_renamer *r)
{
    renamer = r;
}

static void translate(const char *literal, struct bytes *out)
{
    for (const char *p = literal; *p != '\0';) {
        const bool begins_word = p == literal || p[-1] == ' ' || p[-1] == '(';
        size_t replaced = 0;

        if (begins_word && *p == '-')
            replaced = renamer(p, out);
        if (replaced > 0) {
            p += replaced;
        } else {
            bytes_append_char(out, *p);
            p++;
        }
    }
    bytes_append_char(out, '\0');
}

const char *advice(const char *literal)
{
    if (renamer == NULL || strchr(literal, '-') == NULL)
        return literal;
    for (const struct translation *t = translations; t != NULL; t = t->next)
        if (t->literal == literal)
            return (const char *)t->text.data;
    struct translation *t = xmalloc(sizeof *t);

    *t = (struct translation){.literal = literal, .text.limit = BYTES_NO_LIMIT, .next = translations};
    translate(literal, &t->text);
    while (!atomic_compare_exchange_weak(&translations, &t->next, t))
        continue;
    return (const char *)t->text.data;
}
