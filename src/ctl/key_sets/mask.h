/* mask.h -- hides the secrets within a value: private keys, passwords in URLs, fields whose names
 * are sensitive (sensitive.h), and the data of a Kubernetes Secret. The value's format is unknown,
 * so when the end of a secret is in doubt, more is hidden.
 *
 * No rules can be complete, so these are only a second defence, and are not to be extended. The
 * first defence is that values are printed only on request.
 *
 * The console finds secrets by the same rules (console/secrets.js). tests/e2e/ctl/masks.sh checks
 * both. */
#ifndef CTL_KEY_SETS_MASK_H
#define CTL_KEY_SETS_MASK_H

#include "base/bytes.h"

/* Appends the value, with asterisks in place of each secret. Their number does not depend on the
 * secret's length. The result has as many lines as the value. */
void mask_append(struct bytes *out, struct view value);

#endif
