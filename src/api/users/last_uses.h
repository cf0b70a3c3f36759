/* last_uses.h -- when each user was last seen at any member. Each member knows only of its own
 * requests, and tells of them in its reply to a survey (activity_reply.c). */
#ifndef API_USERS_LAST_USES_H
#define API_USERS_LAST_USES_H

#include <jansson.h>

#include "auth/users.h"
#include "base/bytes.h"

struct node;

/* Adds those of this member to its reply. */
void last_uses_add_to_reply(struct users *users, json_t *reply);

struct last_uses {
    json_t *ages, *old_token_ages; /* for last_uses_of */
    /* The names of the members whose part of each is missing. */
    json_t *unheard, *old_token_unheard;
};
/* Surveys all members, and so blocks. */
struct last_uses last_uses_gather(struct node *node);
/* A new reference to the milliseconds since then, or to null. */
json_t *last_uses_of(const json_t *ages, struct view name);
void last_uses_clear(struct last_uses *uses);

#endif
