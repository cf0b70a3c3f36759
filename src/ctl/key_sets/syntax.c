#include "ctl/key_sets/syntax.h"

#include <stdcountof.h>

#include "base/text.h"
#include "base/value_syntax.h"
#include "ctl/args/consent.h"
#include "ctl/limits.h"
#include "wire/key.h"

static const struct format {
    const char *extension, *name;
    struct value_fault (*check)(struct view value);
} formats[] = {
    {".json", "JSON", value_syntax_check_json},
    {".yaml", "YAML", value_syntax_check_yaml},
    {".yml", "YAML", value_syntax_check_yaml},
};

static bool has_extension(struct view key, const char *extension)
{
    const size_t size = strlen(extension);

    return key.size >= size && text_equals_in_any_case(view_of(key.data + key.size - size, size), extension);
}

static const struct format *format_of(struct view key)
{
    for (size_t i = 0; i < countof(formats); i++)
        if (has_extension(key, formats[i].extension))
            return &formats[i];
    return NULL;
}

bool syntax_find_fault(const struct record *pair, struct why *fault)
{
    const struct format *format = format_of(pair->key);

    if (format == NULL)
        return false;
    const struct value_fault found = format->check(pair->value);
    if (found.line == 0)
        return false;
    why_printf(fault, "not valid %s, at line %zu: %s", format->name, found.line, found.problem);
    return true;
}

void syntax_object_to_fault(const struct arguments *args, const struct record *pair)
{
    static uint64_t count;
    bytes_auto_t name = {.limit = BYTES_NO_LIMIT};
    struct why fault;

    if (count > PREVIEW_KEYS_MAX || !syntax_find_fault(pair, &fault))
        return;
    key_encode(&name, pair->key);
    if (++count > PREVIEW_KEYS_MAX)
        consent_object_unless_forced(args, PROBLEM_SYNTAX, "further values do not parse: correct them");
    else
        consent_object_unless_forced(args, PROBLEM_SYNTAX, "the new value of %.*s is %s. Correct the value",
                                     (int)name.size, name.data, fault.text);
}
