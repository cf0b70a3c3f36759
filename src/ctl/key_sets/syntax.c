#include "ctl/key_sets/syntax.h"

#include <stdcountof.h>
#include <sys/param.h>

#include "base/text.h"
#include "base/text_file.h"
#include "base/yaml_syntax.h"
#include "ctl/args/consent.h"
#include "ctl/io/json_events.h"
#include "ctl/io/plain_text.h"
#include "ctl/key_sets/template.h"
#include "ctl/limits.h"
#include "wire/key.h"

struct fault {
    size_t line;         /* 0 if the text has no fault */
    const char *problem; /* a constant */
};

static struct fault find_json_fault(const char *text)
{
    struct json_events events;
    enum json_event event;

    json_events_init(&events, text);
    do
        event = json_events_next(&events);
    while (event != JSON_EVENT_END && events.advice == NULL);
    json_events_clear(&events);
    return event == JSON_EVENT_END ? (struct fault){} : (struct fault){events.cursor.line, events.advice};
}

static struct fault find_yaml_fault(const char *text)
{
    struct yaml_fault found;

    return yaml_syntax_find_fault(view_of_text(text), &found) ? (struct fault){found.line, found.problem}
                                                              : (struct fault){};
}

static const struct format {
    const char *extension, *name;
    struct fault (*find_fault)(const char *text);
} formats[] = {
    {".json", "JSON", find_json_fault},
    {".yaml", "YAML", find_yaml_fault},
    {".yml", "YAML", find_yaml_fault},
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

/* The output of a template is unknown, so it cannot be checked. But many ordinary files have
 * actions within their strings, as Ansible's and Grafana's do. A text therefore counts as a
 * template only if its first fault is no longer the same without the actions. */
static bool is_due_to_action(const struct format *format, const char *text, struct fault fault)
{
    bytes_auto_t rest = {.limit = BYTES_NO_LIMIT};

    template_remove_actions(&rest, text);
    const struct fault remaining = format->find_fault((const char *)rest.data);
    return remaining.line != fault.line || strcmp(remaining.problem, fault.problem) != 0;
}

static struct fault find_fault(const struct format *format, struct view value)
{
    text_file_auto_t file = {};

    if (text_file_decode(&file, value, TEXT_FILE_STRICT, NULL) != 0)
        return (struct fault){MAX(file.invalid_line, 1), "it is not UTF-8 or UTF-16 text"};
    char *text = plain_text_new(file.text);
    struct fault fault = format->find_fault(text);
    if (fault.line != 0 && is_due_to_action(format, text, fault))
        fault = (struct fault){};
    free(text);
    return fault;
}

bool syntax_find_fault(const struct record *pair, struct why *fault)
{
    const struct format *format = format_of(pair->key);

    if (format == NULL)
        return false;
    const struct fault found = find_fault(format, pair->value);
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
