/* template.h -- removes the actions of template languages from a text, such as {{ .Values.port }}.
 * It knows their delimiters, but not their meaning. */
#ifndef BASE_TEMPLATE_H
#define BASE_TEMPLATE_H

#include "base/bytes.h"

/* Appends the plain text (plain_text.h) with its NUL. A line that has only actions becomes empty,
 * and any other action becomes a digit, which is a value in both JSON and YAML. The lines keep
 * their numbers. */
void template_remove_actions(struct bytes *out, const char *plain_text);

#endif
