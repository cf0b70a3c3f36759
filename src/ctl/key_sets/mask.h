/* mask.h -- hides the secrets within a value: private keys, passwords in URLs, fields whose names
 * are sensitive, and the data of a Kubernetes Secret (sensitive.h). The value's format is unknown,
 * so when the end of a secret is in doubt, more is hidden.
 *
 * No rules can be complete, so these are only a second defence, and are not to be extended. The
 * first defence is that values are printed only on request. */
#ifndef CTL_KEY_SETS_MASK_H
#define CTL_KEY_SETS_MASK_H

#include "base/bytes.h"

/* Appends the value, with asterisks in place of each secret. Their number does not depend on the
 * secret's length. The result has as many lines as the value. A value that is too complex to
 * examine is masked as a whole. */
void mask_append(struct bytes *out, struct view value);

#endif
