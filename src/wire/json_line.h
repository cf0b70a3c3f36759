/* json_line.h -- parses a line that is a JSON object, and returns the fields that the caller names.
 *
 * Parsing neither allocates nor copies, so that a million lines a second can be read. */
#ifndef WIRE_JSON_LINE_H
#define WIRE_JSON_LINE_H

#include <stdint.h>

#include "base/bytes.h"

enum json_line_kind {
    LINE_ABSENT, /* the field is missing */
    LINE_STRING,
    LINE_NUMBER,
    LINE_LITERAL, /* true, false or null */
    LINE_NESTED   /* an array or an object */
};

struct json_line_field {
    enum json_line_kind kind;
    struct view raw; /* as it is in the line; of a string without its quotes */
    bool escaped;    /* the string has escape sequences */
};

/* Sets out[i] to the field names[i], which is ASCII. Other fields are checked and ignored.
 * ERR_MALFORMED: no JSON object, a string that is not UTF-8, or one of these names twice. */
int json_line_parse(struct view line, const char *const *names, unsigned count, struct json_line_field *out);
/* Of a line that parses: the name of a field that is not in `names`; data NULL: there is none. */
struct view json_line_unknown(struct view line, const char *const *names, unsigned count);
/* The contents of a string: a view of the line, or of `buffer`, which is reset first, if it had
 * escape sequences. */
struct view json_line_string(const struct json_line_field *text, struct bytes *buffer);
/* ERR_MALFORMED: not an integer from 0 to 2^63 - 1. */
int json_line_number(const struct json_line_field *field, uint64_t *out);

/* ---- for an invalid line: the cause, and a command that repairs the file, as the end of a
 * sentence ---- */

#define JSON_LINE_FOREIGN                                                                                              \
    "it holds base64, as etcdctl and consul write it: raftd-http(7), EXAMPLES, has the jq line that converts it"

/* The error if the whole document has another format; NULL: no known one. `text`: the line and what
 * was read after it. */
const char *json_line_document(struct view line, struct view text);
const char *json_line_fault(struct view line);

#endif
