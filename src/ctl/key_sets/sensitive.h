/* sensitive.h -- recognizes secrets by the patterns in console/secrets.js, which the console also
 * uses. Only one thread may call these functions. */
#ifndef CTL_KEY_SETS_SENSITIVE_H
#define CTL_KEY_SETS_SENSITIVE_H

#include "base/bytes.h"
#include "base/err.h"

struct sensitive_match {
    size_t begin;
    size_t end; /* SENSITIVE_FIELD if the secret is a field's value, whose end the caller finds */
};
constexpr size_t SENSITIVE_FIELD = SIZE_MAX;

typedef enum err sensitive_visit(void *context, struct sensitive_match match);

/* Whether the key's name suggests a secret value. */
bool sensitive_key(struct view key);
/* Visits each secret in the text, in no particular order. Secrets may overlap. Stops with the first
 * error of `visit`, or with ERR_TOO_LONG if a pattern reaches one of PCRE2's limits. */
enum err sensitive_find(struct view text, sensitive_visit *visit, void *context);

#endif
