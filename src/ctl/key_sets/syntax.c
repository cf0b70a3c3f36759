#include "ctl/key_sets/syntax.h"

#include <err.h>
#include <jansson.h>

#include "base/text.h"
#include "base/yaml_syntax.h"
#include "ctl/io/output.h"
#include "wire/key.h"

static bool has_extension(struct view key, const char *extension)
{
    const size_t size = strlen(extension);

    return key.size >= size && text_equals_in_any_case(view_of(key.data + key.size - size, size), extension);
}

/* JSON permits these, but jansson cannot represent them. */
static bool is_limit_of_parser(const json_error_t *error)
{
    const enum json_error_code code = json_error_code(error);

    return code == json_error_stack_overflow || code == json_error_numeric_overflow ||
           code == json_error_null_byte_in_key;
}

static bool find_json_fault(struct view value, struct why *fault)
{
    json_error_t error;

    if (view_starts_with(value, view_of_text("\xff\xfe")) || view_starts_with(value, view_of_text("\xfe\xff"))) {
        why_printf(fault, "not valid JSON, at line 1: it is UTF-16; save it as UTF-8");
        return true;
    }
    (void)text_skip(&value, TEXT_BYTE_ORDER_MARK);

    json_auto_t *parsed = json_loadb(value.size > 0 ? (const char *)value.data : "", value.size,
                                     JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, &error);
    if (parsed != NULL || is_limit_of_parser(&error))
        return false;

    char *quotation = strstr(error.text, " near '");
    if (quotation != NULL)
        *quotation = '\0';
    why_printf(fault, "not valid JSON, at line %d: %s", error.line, error.text);
    return true;
}

static bool find_yaml_fault(struct view value, struct why *fault)
{
    struct yaml_fault found;

    if (!yaml_syntax_find_fault(value, &found))
        return false;
    why_printf(fault, "not valid YAML, at line %zu: %s", found.line, found.problem);
    return true;
}

bool syntax_find_fault(const struct record *pair, struct why *fault)
{
    if (has_extension(pair->key, ".json"))
        return find_json_fault(pair->value, fault);
    if (has_extension(pair->key, ".yaml") || has_extension(pair->key, ".yml"))
        return find_yaml_fault(pair->value, fault);
    return false;
}

void syntax_warn(struct view key, const struct why *fault)
{
    bytes_auto_t name = {.limit = BYTES_NO_LIMIT};

    key_encode(&name, key);
    output_flush();
    warnx("warning: the new value of %.*s is %s", (int)name.size, name.data, fault->text);
}
