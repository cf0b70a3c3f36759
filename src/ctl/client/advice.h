/* advice.h -- turns a member's error into a message for the raftctl user. A member's advice is
 * meant for curl users ("add ?stale"), so raftctl has its own wording for some error codes. */
#ifndef CTL_CLIENT_ADVICE_H
#define CTL_CLIENT_ADVICE_H

#include "ctl/client/http.h"

/* Describes the request that failed. */
struct advice_context {
    bool is_read;
    bool suggests_stale; /* true if the subcommand accepts -stale */
    bool has_token;
    bool has_password; /* true if the request had a user name and a password */
};

/* Returns the complete message for a member's error response, including the explanation in its
 * Raftd-Reason header. */
struct why advice_for(const struct http_response *response, struct advice_context context);
/* If no server has responded and etcdctl is configured, prints raftctl's matching variables on
 * stderr, unless they are set. */
void advice_suggest_variables(const struct http_response *response);

#endif
