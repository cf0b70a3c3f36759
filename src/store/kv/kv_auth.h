/* kv_auth.h -- the effect of a COMMAND_AUTH on users, roles, rate limits and the authentication
 * setting. For kv_command.c. */
#ifndef STORE_KV_KV_AUTH_H
#define STORE_KV_KV_AUTH_H

#include "base/bytes.h"
#include "base/err.h"
#include "store/kv/kv_applying.h"

/* Applies the change in `encoded` (wire/auth/auth_change.h). Stores the outcome in a->result->auth.
 * Also appends each written record to a->changes->auth. Returns ERR_CORRUPT if the change cannot be
 * decoded, and passes on any error from a->tables. */
enum err kv_auth_apply(struct kv_applying *a, struct view encoded);

#endif
