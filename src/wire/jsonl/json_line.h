/* json_line.h -- parses a line that is a JSON object, and returns the fields that the caller names.
 *
 * Unlike jansson it does not allocate, so that a million lines a second can be read. */
#ifndef WIRE_JSON_LINE_H
#define WIRE_JSON_LINE_H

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
    struct json_line_field *fields; /* for each name; all LINE_ABSENT at first */
    unsigned count, known;          /* of the names: all, and the first that are not `unknown` */
    uint8_t *texts;                 /* room of the line's size; texts keep their order in it */
    struct view unknown;            /* the name of another field; data NULL: there is none */

    /* Where the parser stopped: */
    const uint8_t *at, *end;
    bool in_string, after_object, repeated;
};

/* Sets the fields; others are checked and ignored. False: no JSON object, a string that is not
 * UTF-8, or one of the names twice. */
bool json_line_parse(struct json_line *c, struct view line);
/* False: not an integer from 0 to 2^63 - 1. */
bool json_line_number(const struct json_line_field *field, uint64_t *out);
/* The same up to 2^64 - 1. */
bool json_line_u64(const struct json_line_field *field, uint64_t *out);

/* ---- after json_line_parse of an invalid line: the cause, and a command that repairs the file, as
 * the end of a sentence ---- */

#define JSON_LINE_FOREIGN                                                                                              \
    "it holds base64, as etcdctl and consul write it: raftd restore reads the file of etcdctl snapshot save, and "     \
    "raftd-recipes(7) shows the jq command for consul"

#define JSON_LINE_ETCD                                                                                                 \
    "it is an etcd snapshot, which can only be restored to a new cluster: use raftd restore FILE DATADIR "             \
    "(raftd-etcd(7), MIGRATING FROM ETCD)"

/* The error if the whole document has another format; NULL: no known one. `text`: the line and what
 * was read after it. */
const char *json_line_document(const struct json_line *c, struct view text);
const char *json_line_fault(const struct json_line *c);

#endif
