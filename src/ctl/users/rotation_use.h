/* rotation_use.h -- keeps the end of a token rotation from locking out running clients. */
#ifndef CTL_USERS_ROTATION_USE_H
#define CTL_USERS_ROTATION_USE_H

#include "ctl/ctl.h"

/* For user rotate -finish and -cancel. Exits unless the token that is to be revoked has been out of
 * use for TOKEN_UNUSED_MS, or the user consents. */
void rotation_require_unused_token(struct ctl *ctl);

#endif
