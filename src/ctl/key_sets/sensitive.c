#include "ctl/key_sets/sensitive.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/limits.h"

static const char source[] = {
#embed "../../console/secrets.js" suffix(, '\0')
};

static struct {
    pcre2_code *key, *manifest, *manifest_data;
    pcre2_code *secrets[SENSITIVE_PATTERNS_MAX];
    size_t count;
    pcre2_match_data *match;
} patterns;

/* ---- the patterns ---- */

/* Returns the text between a constant's delimiters. */
static struct view find_constant(struct view name, const char *opening, char closing)
{
    bytes_auto_t head = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&head, "\nconst %.*s = %s", (int)name.size, name.data, opening);
    const char *found = memmem(source, sizeof source, head.data, head.size);
    CHECK(found != NULL);

    struct view rest = view_of_text(found + head.size);
    return text_cut(&rest, closing);
}

/* Appends a pattern, with each ${NAME} replaced as in JavaScript. */
static void expand(struct bytes *out, struct view name)
{
    struct view rest = find_constant(name, "raw`", '`');

    while (rest.size > 0) {
        if (text_skip(&rest, "${")) {
            expand(out, text_cut(&rest, '}'));
        } else {
            bytes_append(out, rest.data, 1);
            rest = view_of(rest.data + 1, rest.size - 1);
        }
    }
}

static pcre2_code *compile(struct view name)
{
    bytes_auto_t pattern = {.limit = BYTES_NO_LIMIT};
    int error;
    size_t offset;

    bytes_printf(&pattern, "(*LF)(*LIMIT_HEAP=%u)", SENSITIVE_HEAP_MAX_KIB);
    expand(&pattern, name);
    pcre2_code *code =
        pcre2_compile(pattern.data, pattern.size, PCRE2_DOTALL | PCRE2_DOLLAR_ENDONLY, &error, &offset, NULL);
    CHECK(code != NULL);
    (void)pcre2_jit_compile(code, PCRE2_JIT_COMPLETE); /* only for speed */
    return code;
}

static void compile_once(void)
{
    if (patterns.match != NULL)
        return;
    patterns.key = compile(view_of_text("SENSITIVE_KEY"));
    patterns.manifest = compile(view_of_text("MANIFEST"));
    patterns.manifest_data = compile(view_of_text("MANIFEST_DATA"));
    for (struct view names = find_constant(view_of_text("SECRETS"), "[", ']'); names.size > 0;) {
        CHECK(patterns.count < SENSITIVE_PATTERNS_MAX);
        patterns.secrets[patterns.count++] = compile(text_word(&names, ", \n"));
    }
    patterns.match = pcre2_match_data_create(SENSITIVE_GROUPS_MAX + 1, NULL);
    CHECK_ALLOC(patterns.match != NULL);
}

/* ---- matching ---- */

static bool may_match(const pcre2_code *pattern, struct view text)
{
    return text.size > 0 &&
           pcre2_match(pattern, text.data, text.size, 0, 0, patterns.match, NULL) != PCRE2_ERROR_NOMATCH;
}

bool sensitive_key(struct view key)
{
    compile_once();
    return may_match(patterns.key, key);
}

static enum err visit_matches(const pcre2_code *pattern, struct view text, sensitive_visit *visit, void *context)
{
    const size_t *offsets = pcre2_get_ovector_pointer(patterns.match);
    enum err err = 0;

    for (size_t at = 0; at < text.size && err == 0; at = offsets[0] + 1) {
        const int count = pcre2_match(pattern, text.data, text.size, at, 0, patterns.match, NULL);

        if (count == PCRE2_ERROR_NOMATCH)
            break;
        if (count <= 0)
            return ERR_TOO_LONG;
        if (count == 1) /* no group has taken part */
            err = visit(context, (struct sensitive_match){offsets[1], SENSITIVE_FIELD});
        else
            err = visit(context, (struct sensitive_match){offsets[2 * count - 2], offsets[2 * count - 1]});
    }
    return err;
}

enum err sensitive_find(struct view text, sensitive_visit *visit, void *context)
{
    enum err err = 0;

    compile_once();
    for (size_t i = 0; i < patterns.count && err == 0; i++)
        err = visit_matches(patterns.secrets[i], text, visit, context);
    if (err == 0 && may_match(patterns.manifest, text))
        err = visit_matches(patterns.manifest_data, text, visit, context);
    return err;
}
