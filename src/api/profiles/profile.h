/* profile.h -- functions shared by the profiles that emulate other systems (raftd-profiles(7)). A
 * "profile" is an alternative API on the client port. The profiles are frozen, and get no new
 * features. */
#ifndef API_PROFILES_PROFILE_H
#define API_PROFILES_PROFILE_H

#include <stdint.h>

#include "api/exchange/exchange.h"
#include "auth/users.h"
#include "base/bytes.h"
#include "base/err.h"

/* Sets x->key to the part of the path that follows the route (x->rest), percent-decoded once as in
 * raftd's own /db/ paths. Returns false, after sending an error response, if the key is invalid or
 * the user lacks the permission for it. */
bool profile_take_key(struct exchange *x, enum permission_type permission);
/* Reads the key that profile_take_key finds in the path, and then runs `next`, which responds. */
void profile_get(struct exchange *x, exchange_callback *next);
/* Responds with the value that was read, or with the error. */
void profile_respond_to_read(struct exchange *x);
/* Sends an error in the wording of the emulated system, without the prefix "raftd: ". */
void profile_error(struct exchange *x, int status, const char *code, const char *text);

/* Parses an ID from 0 to 2^53 - 1 as Go's ParseUint does with base 0: 10, 0x10, 0o10, 010, 0b10,
 * 1_000. Fails with ERR_INVALID or ERR_TOO_LONG. */
enum err profile_parse_id(struct view text, uint64_t *out);

#endif
