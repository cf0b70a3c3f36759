/* http_list.h -- parses comma-separated header values, such as Accept and Connection [RFC 9110
 * 5.6.1]. An absent header is an empty list. */
#ifndef NET_HTTP_LIST_H
#define NET_HTTP_LIST_H

#include "base/bytes.h"

/* Removes the first item from *list, and sets *item to it without white space and without
 * parameters (from ";" on). Returns false if there are no more items. */
bool http_list_take(struct view *list, struct view *item);

/* Returns whether the list contains the token, ignoring case. An item with q=0 does not count. */
bool http_list_has(struct view list, const char *token);

/* Returns whether an Accept header lists the media type `type`, with a weight (q=) at least as high
 * as that of the media type `other`. Wildcards are ignored, because all clients send them. */
bool http_list_prefers(struct view accept, const char *type, const char *other);

#endif
