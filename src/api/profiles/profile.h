/* profile.h -- functions that the profiles of other systems share (raftd-profiles(7)). The profiles
 * are finished: they get no new feature. */
#ifndef API_PROFILES_PROFILE_H
#define API_PROFILES_PROFILE_H

#include <stdbool.h>
#include <stdint.h>

#include "api/exchange/exchange.h"
#include "auth/users.h"
#include "base/bytes.h"

/* Sets x->key to x->rest, percent-decoded once as under /db/. False, and answered, if it is
 * invalid, or if the user lacks that right to it. */
bool profile_take_key(struct exchange *x, enum right right);
/* Reads that key; `next` answers. */
void profile_get(struct exchange *x, exchange_step *next);
/* Answers with the value that was read, or with the error. */
void profile_answer_read(struct exchange *x);
/* Answers with an error in the words of the original, without "raftd: " before them. */
void profile_error(struct exchange *x, int status, const char *code, const char *text);

/* An id from 0 to 2^53 - 1 as Go's ParseUint parses it with base 0: 10, 0x10, 0o10, 010, 0b10,
 * 1_000. ERR_INVALID, ERR_TOO_LONG. */
int profile_parse_id(struct view text, uint64_t *out);

#endif
