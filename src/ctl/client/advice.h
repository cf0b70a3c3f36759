/* advice.h -- what raftctl tells its user of a member's error. A member's advice is for users of
 * curl ("add ?stale"), so for some error codes raftctl has a sentence of its own. */
#ifndef CTL_CLIENT_ADVICE_H
#define CTL_CLIENT_ADVICE_H

#include <stdbool.h>

#include "ctl/client/http.h"

/* The request that has failed. */
struct advice_context {
    bool is_read;
    bool suggests_stale; /* the subcommand has the option -stale */
    bool has_token;
};

/* The whole message for an error that a member has answered, with its Raftd-Reason. */
struct why advice_for(const struct http_answer *answer, struct advice_context context);

#endif
