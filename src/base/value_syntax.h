/* value_syntax.h -- decides whether a value parses as JSON or YAML, for raftctl and the console.
 * Templates count as valid, and so does all JSON that json_events.h reads. A program that uses this
 * module must link jansson and libyaml. */
#ifndef BASE_VALUE_SYNTAX_H
#define BASE_VALUE_SYNTAX_H

#include <stddef.h>

#include "base/bytes.h"

struct value_fault {
    size_t line;         /* the first line is 1; 0 if the value has no fault */
    const char *problem; /* a constant, so it never quotes the value */
};

/* These functions return the first fault. A value that is not text (text_file.h) has one. */
struct value_fault value_syntax_check_json(struct view value);
struct value_fault value_syntax_check_yaml(struct view value);

#endif
