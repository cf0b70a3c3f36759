#include "server/service/service_survey.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "server/service/limits.h"
#include "server/service/service_private.h"
#include "server/state/surveys.h"

/* Such a member has no clients, and its address may be one at which connections time out. This
 * member stays: while it catches up, its own configuration may list it as unstarted. */
static void omit_unstarted(struct service_cluster *c, raft_id self)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < c->count; i++)
        if (c->members[i].client[0] != '\0' || c->members[i].id == self)
            c->members[kept++] = c->members[i];
    c->count = kept;
}

static bool have_all_outcomes(const struct shared *s, const struct service_cluster *c, uint64_t number)
{
    for (unsigned i = 0; i < c->count; i++)
        if (surveys_heard(s, c->members[i].id, number) == NULL)
            return false;
    return true;
}

static void copy_outcomes(const struct shared *s, uint64_t number, struct service_survey *out)
{
    for (unsigned i = 0; i < out->cluster.count; i++) {
        const struct survey_slot *slot = surveys_heard(s, out->cluster.members[i].id, number);
        struct service_response *response = &out->responses[i];

        bytes_init(&response->text, BYTES_NO_LIMIT);
        if (slot == NULL) {
            response->outcome = SURVEY_NO_RESPONSE;
        } else {
            response->outcome = slot->outcome;
            bytes_append(&response->text, slot->heard.data, slot->heard.size);
        }
    }
}

struct service_survey *service_survey(struct node *n)
{
    struct service_survey *survey = xcalloc(1, sizeof *survey);
    const raft_time until = clock_now_ms() + SERVICE_SURVEY_MS;
    struct shared *s = NULL;
    uint64_t number = 0;

    service_cluster(n, &survey->cluster);
    s = node_lock(n);
    omit_unstarted(&survey->cluster, s->self.id);
    number = surveys_begin(s, clock_now_us());
    atomic_store(&n->is_surveyed, true);
    requests_wake_loop(s);
    node_unlock(n, &s); /* wakes the senders and the event loop */

    s = node_lock(n);
    while (!have_all_outcomes(s, &survey->cluster, number) && clock_now_ms() < until && !shared_is_ending(s))
        node_pause(n, s, clock_now_ms() + SERVICE_SURVEY_POLL_MS);
    copy_outcomes(s, number, survey);
    surveys_end(s);
    node_unlock(n, &s);
    return survey;
}

void service_survey_free(struct service_survey *survey)
{
    for (unsigned i = 0; i < survey->cluster.count; i++)
        bytes_clear(&survey->responses[i].text);
    free(survey);
}

bool service_survey_take_questions(struct node *n)
{
    struct shared *s = NULL;

    if (!atomic_load(&n->is_surveyed))
        return false;
    s = node_lock(n);
    atomic_store(&n->is_surveyed, false);
    surveys_take_questions(s);
    node_unlock_unchanged(n, &s);
    return true;
}

void service_survey_respond(struct node *n, struct view response)
{
    struct shared *s = node_lock(n);

    surveys_respond(s, response);
    node_unlock(n, &s);
}
