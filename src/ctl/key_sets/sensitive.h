/* sensitive.h -- recognizes names of keys and fields that suggest a secret value.
 *
 * The console applies the same rules (console/secrets.js). tests/e2e/ctl/masks.sh checks both. */
#ifndef CTL_KEY_SETS_SENSITIVE_H
#define CTL_KEY_SETS_SENSITIVE_H

#include "base/bytes.h"

/* For a field within a value. Besides words such as "password", names such as APP_KEY count. */
bool sensitive_field(struct view name);
/* A key's last component counts as a field, since import turns fields into such components. */
bool sensitive_key(struct view key);

#endif
