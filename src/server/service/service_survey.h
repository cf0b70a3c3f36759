/* service_survey.h -- asks all members for their activity, over the links between members. The
 * node does not look into the replies. */
#ifndef SERVER_SERVICE_SERVICE_SURVEY_H
#define SERVER_SERVICE_SERVICE_SURVEY_H

#include <stdbool.h>

#include "base/bytes.h"
#include "server/service/service.h"
#include "wire/survey.h"

struct service_survey {
    struct service_cluster cluster; /* without members that have never started */
    struct service_reply {
        enum survey_outcome outcome;
        struct bytes text;
    } replies[RAFT_MEMBERS_MAX]; /* of cluster.members, in their order */
};
/* Blocks until each member has an outcome, or for SERVICE_SURVEY_MS. */
struct service_survey *service_survey(struct node *n);
void service_survey_free(struct service_survey *survey);

/* For the event loop: whether questions have come since the last call; service_notifier tells of
 * them. If so, any thread calls service_survey_reply before this is called again. */
bool service_survey_take_questions(struct node *n);
void service_survey_reply(struct node *n, struct view reply);

#endif
