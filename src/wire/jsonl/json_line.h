/* json_line.h -- parses a line that is a JSON object, and returns the fields that the caller names.
 *
 * Unlike jansson it does not allocate, so that a million lines a second can be read. */
#ifndef WIRE_JSONL_JSON_LINE_H
#define WIRE_JSONL_JSON_LINE_H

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
    struct view text; /* a decoded string, a number or a literal; a NUL follows it */
};

struct json_line {
    const char *const *names;
    struct json_line_field *fields; /* one for each name; initially all LINE_ABSENT */
    /* `count` is the number of elements in `names` and in `fields`. `known` is the number of
     * expected names, which come first in `names`. A field with one of the later names is parsed,
     * but is also reported in `unknown`, as is any field that is not in `names`. */
    unsigned count, known;
    /* A buffer as large as the line, which receives the fields' strings in order. */
    uint8_t *texts;
    /* The name of an unexpected field; its data is NULL if there is none. */
    struct view unknown;

    /* The parser's state when it stopped, for error messages. */
    const uint8_t *at, *end;
    bool in_string, after_object, repeated;
};

/* Parses a line and sets the named fields. Other fields are validated and ignored. Returns false if
 * the line is not a JSON object, has a string that is not UTF-8, or repeats one of the names. */
bool json_line_parse(struct json_line *c, struct view line);
/* Converts a field to a number. Returns false unless it is an integer from 0 to 2^63 - 1. */
bool json_line_number(const struct json_line_field *field, uint64_t *out);
/* Converts a field to a number. Returns false unless it is an integer from 0 to 2^64 - 1. */
bool json_line_u64(const struct json_line_field *field, uint64_t *out);

/* ---- messages for a line that json_line_parse has rejected. Each is the end of a sentence, with
 * the cause and a command that repairs the file ---- */

#define JSON_LINE_FOREIGN                                                                                              \
    "it holds base64, as etcdctl and consul write it: raftd restore reads the file of etcdctl snapshot save, "         \
    "raftctl import -format etcd that of etcdctl get -w json, and raftctl import -format consul that of consul kv "    \
    "export"

#define JSON_LINE_ETCD "it is an etcd snapshot: raftctl restore and PUT /backup replace all keys with its contents"

/* These functions return a message for a rejected line. json_line_document names the format of the
 * whole file, if raftd or raftctl can read it in
 * another way, and otherwise returns NULL. The argument `text`
 * holds the line and any input that was read after it. json_line_error describes the error in the
 * line itself. */
const char *json_line_document(const struct json_line *c, struct view text);
const char *json_line_error(const struct json_line *c);

#endif
