/* service_survey.h -- performs activity surveys, which query all members for their recent client
 * activity over the peer connections. The service returns the responses to its caller without
 * interpreting them. */
#ifndef SERVER_SERVICE_SERVICE_SURVEY_H
#define SERVER_SERVICE_SERVICE_SURVEY_H

#include "base/bytes.h"
#include "server/service/service.h"
#include "wire/survey.h"

struct service_survey {
    struct service_cluster cluster; /* omits members that have never started */
    struct service_response {
        enum survey_outcome outcome;
        struct bytes text;
    } responses[RAFT_MEMBERS_MAX]; /* one for each of cluster.members, in the same order */
};
/* Surveys all members. Blocks until each member has an outcome, or for at most
 * SERVICE_SURVEY_MS. */
struct service_survey *service_survey(struct node *n);
void service_survey_free(struct service_survey *survey);

/* Returns whether survey requests have arrived since the last call; service_notifier signals their
 * arrival. Only the event loop may call it. After a true result, some thread must call
 * service_survey_respond before this function is called again. */
bool service_survey_take_questions(struct node *n);
void service_survey_respond(struct node *n, struct view response);

#endif
