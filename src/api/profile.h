/* profile.h -- private to src/http: functions that the routes of the other profiles share. */
#ifndef API_PROFILE_H
#define API_PROFILE_H

#include "front/routes.h"

/* The key in x->rest, percent-decoded once as under /db/. False, and answered, if it is invalid,
 * or beyond the rights of the user. */
bool profile_take_key(struct exchange *x, uint8_t buffer[SERVICE_KEY_MAX], struct view *key);
/* Reads that key; `then` answers. */
void profile_get(struct exchange *x, void (*then)(struct exchange *x));
/* Answers with the value that was read, or with the error. */
void profile_answer_read(struct exchange *x);

/* An id from 0 to 2^53 - 1 as Go's ParseUint parses it with base 0: 10, 0x10, 0o10, 010, 0b10,
 * 1_000. ERR_INVALID, ERR_TOO_LONG. */
int profile_parse_id(struct view text, uint64_t *out);

#endif
