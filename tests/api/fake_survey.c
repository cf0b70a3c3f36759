#include "fake_survey.h"

#include <stdlib.h>

#include "base/check.h"
#include "server/service/service_leases.h"

static struct {
    _Atomic enum survey_outcome outcome;
    const char *_Atomic text;
} responses[RAFT_MEMBERS_MAX];

void fake_survey_set(unsigned member, enum survey_outcome outcome, const char *text)
{
    responses[member].outcome = outcome;
    responses[member].text = text;
}

struct service_survey *service_survey(struct node *n)
{
    struct service_survey *survey = xcalloc(1, sizeof *survey);

    service_cluster(n, &survey->cluster);
    for (unsigned i = 0; i < survey->cluster.count; i++) {
        survey->responses[i].outcome = responses[i].outcome;
        bytes_init(&survey->responses[i].text, BYTES_NO_LIMIT);
        if (responses[i].text != NULL)
            bytes_append_text(&survey->responses[i].text, responses[i].text);
    }
    return survey;
}

void service_survey_free(struct service_survey *survey)
{
    for (unsigned i = 0; i < survey->cluster.count; i++)
        bytes_clear(&survey->responses[i].text);
    free(survey);
}

bool service_survey_take_questions(struct node *)
{
    return false;
}

void service_survey_respond(struct node *, struct view)
{
    DIE("a reply without a question");
}

bool service_list_leases(struct node *, struct service_leases *)
{
    return false;
}

bool service_list_locks(struct node *, struct service_locks *)
{
    return false;
}
