/* yaml_syntax.h -- finds the first syntax error in YAML, with libyaml. The text must be UTF-8. A
 * program that uses this module must link that library. */
#ifndef BASE_YAML_SYNTAX_H
#define BASE_YAML_SYNTAX_H

#include <stddef.h>

#include "base/bytes.h"

struct yaml_parser_s;

struct yaml_fault {
    size_t line;         /* the first line is 1 */
    const char *problem; /* a constant, so it never quotes the text */
};

/* Returns the line of the first %TAG directive that exceeds a limit (limits.h), or 0 if none does.
 * libyaml would need quadratic time for such a text, so call this before any parser. */
size_t yaml_syntax_find_excess_directive(struct view text);

/* Returns false if there is no error before the end of the text, or before the text exceeds a limit
 * of the check (limits.h). Any number of documents and any tags are valid. */
bool yaml_syntax_find_fault(struct view text, struct yaml_fault *out);

/* Describes the error of a parser that has failed on `text`. */
struct yaml_fault yaml_syntax_describe(const struct yaml_parser_s *parser, struct view text);

#endif
