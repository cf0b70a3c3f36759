/* token_fields.h -- describes a user's tokens in a response. */
#ifndef API_USERS_TOKEN_FIELDS_H
#define API_USERS_TOKEN_FIELDS_H

#include <jansson.h>
#include <stdint.h>

#include "auth/users.h"

/* Returns the fields of struct user_info that the record of a stored user determines. The views
 * point into the record. */
struct user_info token_fields_info_of(const struct auth_record *user);
/* Adds "tokens", and the fields that state when the tokens expire. `now_ms` is users_time. */
void token_fields_add(json_t *object, const struct user_info *user, uint64_t now_ms);

#endif
