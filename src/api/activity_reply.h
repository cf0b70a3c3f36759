/* activity_reply.h -- replies to the surveys of all members with the activity of this one.
 *
 * A reply has the fields of GET /activity, but neither "members" nor any "member". Only a leader's
 * has leases and locks. The event loop copies what it alone may read; a thread of its own does the
 * rest, for one reply at a time. */
#ifndef API_ACTIVITY_REPLY_H
#define API_ACTIVITY_REPLY_H

#include "api_common/context.h"

struct activity_replier;
/* Adds a part to the event loop, which must not run yet. */
struct activity_replier *activity_replier_new(struct api_context *api);
void activity_replier_free(struct activity_replier *r); /* after http_stop; NULL is fine */

#endif
