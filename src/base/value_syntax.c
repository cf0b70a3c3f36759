#include "base/value_syntax.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/json_events.h"
#include "base/plain_text.h"
#include "base/template.h"
#include "base/text_file.h"
#include "base/yaml_syntax.h"

typedef struct value_fault parser(const char *plain_text);

static struct value_fault parse_json(const char *text)
{
    struct json_events events;
    enum json_event event;

    json_events_init(&events, text);
    do
        event = json_events_next(&events);
    while (event != JSON_EVENT_END && events.advice == NULL);
    json_events_clear(&events);
    return event == JSON_EVENT_END ? (struct value_fault){} : (struct value_fault){events.cursor.line, events.advice};
}

static struct value_fault parse_yaml(const char *text)
{
    struct yaml_fault found;

    if (!yaml_syntax_find_fault(view_of_text(text), &found))
        return (struct value_fault){};
    return (struct value_fault){found.line, found.problem};
}

/* The output of a template is unknown, so it cannot be checked. But many ordinary files have
 * actions within their strings, as Ansible's and Grafana's do. A text therefore counts as a
 * template only if its first fault is no longer the same without the actions. */
static bool is_due_to_action(parser *parse, const char *text, struct value_fault fault)
{
    bytes_auto_t rest = {.limit = BYTES_NO_LIMIT};

    template_remove_actions(&rest, text);
    const struct value_fault remaining = parse((const char *)rest.data);
    return remaining.line != fault.line || strcmp(remaining.problem, fault.problem) != 0;
}

static struct value_fault find_fault(parser *parse, struct view value)
{
    text_file_auto_t file = {};

    if (text_file_decode(&file, value, TEXT_FILE_STRICT, NULL) != 0)
        return (struct value_fault){MAX(file.invalid_line, 1), "it is not UTF-8 or UTF-16 text"};
    char *text = plain_text_new(file.text);
    struct value_fault fault = parse(text);
    if (fault.line != 0 && is_due_to_action(parse, text, fault))
        fault = (struct value_fault){};
    free(text);
    return fault;
}

struct value_fault value_syntax_check_json(struct view value)
{
    return find_fault(parse_json, value);
}

struct value_fault value_syntax_check_yaml(struct view value)
{
    return find_fault(parse_yaml, value);
}
