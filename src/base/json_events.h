/* json_events.h -- reads JSON [RFC 8259] as a series of events, and builds no document. It also
 * accepts comments and trailing commas, as .NET and TypeScript do. A program that uses this module
 * must link jansson. */
#ifndef BASE_JSON_EVENTS_H
#define BASE_JSON_EVENTS_H

#include <stddef.h>

#include "base/bytes.h"
#include "base/plain_text.h"

enum json_event {
    JSON_EVENT_MAPPING, /* the beginning of an object */
    JSON_EVENT_LIST,    /* the beginning of an array */
    JSON_EVENT_CLOSE,   /* the end of either */
    JSON_EVENT_NAME,
    JSON_EVENT_SCALAR,
    JSON_EVENT_BAD_SCALAR, /* a word without quotes; the reader can go on */
    JSON_EVENT_FAULT,      /* any other error; no event follows */
    JSON_EVENT_END         /* the end of the text; no event follows */
};

struct json_events {
    struct cursor cursor; /* after the last event, and in its line */
    /* The last name or scalar. A number keeps its spelling, and null is empty. */
    struct bytes text;
    const char *advice; /* for the last error; a constant, so it never quotes the text */

    struct bytes closers; /* the closing bracket of each open object and array */
    enum json_event last;
};

/* The plain text must outlive the reader. */
void json_events_init(struct json_events *e, const char *plain_text);
enum json_event json_events_next(struct json_events *e);
/* Returns the number of objects and arrays that are open. */
size_t json_events_depth(const struct json_events *e);
void json_events_clear(struct json_events *e);

#endif
