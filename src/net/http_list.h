/* http_list.h -- header values that are lists with commas between, such as Accept and Connection
 * [RFC 9110 5.6.1]. A header that was not sent is an empty list. */
#ifndef NET_HTTP_LIST_H
#define NET_HTTP_LIST_H

#include <stdbool.h>

#include "base/bytes.h"

/* Takes the next item from the front of *list, without blanks and without its parameters (from ";"
 * on). False: there is none. */
bool http_list_take(struct view *list, struct view *item);

/* Whether the list has this token, in any case, and not with q=0. */
bool http_list_has(struct view list, const char *token);

/* Whether an Accept header names exactly this media type, and does not give `other` a greater
 * weight. Wildcards do not count: all clients send them. */
bool http_list_prefers(struct view accept, const char *type, const char *other);

#endif
