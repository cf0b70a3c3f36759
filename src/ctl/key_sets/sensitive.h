/* sensitive.h -- recognizes names of keys and fields that suggest a secret value.
 *
 * The console applies the same rules (console/secrets.js). tests/e2e/ctl/masks.sh checks both. */
#ifndef CTL_KEY_SETS_SENSITIVE_H
#define CTL_KEY_SETS_SENSITIVE_H

#include "base/bytes.h"

bool sensitive_key(struct view key);
/* For a field within a value. A few more names count there, such as APP_KEY. */
bool sensitive_field(struct view name);

#endif
