/* Each match of each pattern marks bytes, even within another secret, so that no secret can hide
 * the beginning of the next one. */
#include "ctl/key_sets/mask.h"

#include <stdlib.h>

#include "base/check.h"
#include "ctl/key_sets/sensitive.h"
#include "ctl/limits.h"

#define MASK   "********"
#define BLANKS " \t"
/* Characters that can follow a closing quote. Before any other, the quote belongs to the value. */
#define AFTER_QUOTE " \t\r\n,;)]}/>"

struct scan {
    struct view text;
    uint8_t *depths; /* for each byte of the text, the number of secrets that contain it */
};

struct span {
    size_t begin, end;
};

/* ---- positions in the text. Each may be the text's size, which stands for its end. ---- */

static bool is_one_of(struct view text, size_t at, const char *characters)
{
    return at < text.size && text.data[at] != '\0' && strchr(characters, text.data[at]) != NULL;
}

static bool has_at(struct view text, size_t at, const char *word)
{
    return view_starts_with(view_of(text.data + at, text.size - at), view_of_text(word));
}

static size_t skip_any(struct view text, size_t at, const char *characters)
{
    while (is_one_of(text, at, characters))
        at++;
    return at;
}

static size_t find_any(struct view text, size_t at, const char *characters)
{
    while (at < text.size && !is_one_of(text, at, characters))
        at++;
    return at;
}

/* ---- the end of a field's value ---- */

/* A value in quotes, which may span lines. TOML also has triple quotes. */
static struct span find_quoted(struct view text, size_t at)
{
    const char *triple = text.data[at] == '"' ? "\"\"\"" : "'''";
    const char *quote = has_at(text, at, triple) ? triple : triple + 2;
    const size_t begin = at + strlen(quote);

    for (size_t end = begin; end < text.size; end++) {
        const size_t after = end + strlen(quote);

        if (text.data[end] == '\\')
            end++;
        else if (has_at(text, end, quote) && (after == text.size || is_one_of(text, after, AFTER_QUOTE)))
            return (struct span){begin, end};
    }
    return (struct span){begin, text.size};
}

/* Includes the hyphens of YAML's list items. */
static size_t measure_indentation(struct view text, size_t at)
{
    const uint8_t *newline = memrchr(text.data, '\n', at);
    const size_t line = newline != NULL ? (size_t)(newline + 1 - text.data) : 0;

    return skip_any(text, line, BLANKS "-") - line;
}

static bool follows_backslash(struct view text, size_t newline)
{
    const size_t end = text.data[newline - 1] == '\r' ? newline - 1 : newline;

    return text.data[end - 1] == '\\';
}

/* A value without quotes is the rest of its line, and the lines that continue it: those after a
 * backslash, and those that are indented further, as in YAML and formatted JSON. */
static struct span find_unquoted(struct view text, size_t begin)
{
    const size_t indentation = measure_indentation(text, begin);
    const bool may_be_list = is_one_of(text, begin, "\r\n");
    size_t end = find_any(text, begin, "\n");

    while (end < text.size) {
        const size_t first = skip_any(text, end, BLANKS "\r\n");
        const uint8_t *newline = memrchr(text.data + end, '\n', first - end);
        const size_t depth = (size_t)(text.data + first - newline) - 1;
        const bool is_item = may_be_list && depth == indentation && has_at(text, first, "- ");

        if (depth <= indentation && !is_item && !follows_backslash(text, end))
            break;
        end = find_any(text, first, "\n");
    }
    return (struct span){begin, end};
}

static struct span find_secret(struct view text, struct sensitive_match match)
{
    if (match.end != SENSITIVE_FIELD)
        return (struct span){match.begin, match.end};
    return is_one_of(text, match.begin, "\"'") ? find_quoted(text, match.begin) : find_unquoted(text, match.begin);
}

/* ---- the value ---- */

static enum err mark(void *scan, struct sensitive_match match)
{
    const struct scan *s = scan;
    const struct span secret = find_secret(s->text, match);

    for (size_t at = secret.begin; at < secret.end; at++)
        if (++s->depths[at] > MASK_DEPTH_MAX)
            return ERR_TOO_LONG;
    return 0;
}

static enum err refuse(void *, struct sensitive_match)
{
    return ERR_REFUSED;
}

/* In UTF-16, a NUL separates the letters. */
static bool has_secret_without_nuls(struct view value)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    for (size_t i = 0; i < value.size; i++)
        if (value.data[i] != '\0')
            bytes_append(&text, value.data + i, 1);
    return text.size < value.size && sensitive_find(bytes_view(&text), refuse, NULL) != 0;
}

/* Line ends and indentation stay visible. */
static void unmark_layout(const struct scan *s)
{
    size_t at = find_any(s->text, 0, "\n");

    while (at < s->text.size) {
        const size_t begin = at > 0 && s->text.data[at - 1] == '\r' ? at - 1 : at;
        const size_t end = skip_any(s->text, at + 1, BLANKS);

        memset(s->depths + begin, 0, end - begin);
        at = find_any(s->text, end, "\n");
    }
}

void mask_append(struct bytes *out, struct view value)
{
    struct scan s = {.text = value, .depths = xcalloc(value.size + 1, 1)};

    if (has_secret_without_nuls(value) || sensitive_find(value, mark, &s) != 0)
        memset(s.depths, 1, value.size);
    unmark_layout(&s);
    for (size_t at = 0; at < value.size; at++) {
        if (s.depths[at] == 0)
            bytes_append(out, value.data + at, 1);
        else if (s.depths[at + 1] == 0)
            bytes_append_text(out, MASK);
    }
    free(s.depths);
}
