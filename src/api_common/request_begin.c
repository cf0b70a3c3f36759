#include "api_common/request_begin.h"

#include "api_common/context.h"
#include "base/check.h"
#include "base/clock.h"

static bool is_of_client(const struct new_request *request)
{
    return request->on_behalf_of == NULL;
}

/* Returns whether the user has any right. This member's own users decide that, also for a user
 * that another member has found. */
static bool find_user(const struct new_request *request, struct user *user)
{
    if (is_of_client(request))
        return users_identify(request->credentials, request->certificate, user);
    *user = *request->on_behalf_of;
    return users_may(user, RIGHT_STATUS, NO_KEY);
}

static enum admission admit_by_server(const struct api_context *api, const struct new_request *request)
{
    if (request->deadline_us != 0 && clock_now_us() >= request->deadline_us)
        return REFUSED_OVERDUE;
    /* A server that stops finishes the requests that have begun, and those need their others. */
    if (is_of_client(request) && atomic_load(&api->http->stage) == HTTP_STOPPING)
        return REFUSED_STOPPING;
    if (request->needs_leader && !service_follows(api->node))
        return REFUSED_NO_LEADER;
    return ADMITTED;
}

/* A rule for all requests of a user belongs here. One that counts them takes only those of clients,
 * or it would count some twice. */
static enum admission admit_by_user(const struct new_request *request, const struct user *user)
{
    if (access_needs_admin(request->access) && !users_may(user, RIGHT_ADMIN, NO_KEY))
        return REFUSED_NO_ADMIN;
    return ADMITTED;
}

enum admission request_begin(struct api_context *api, const struct new_request *request, struct user *user)
{
    const bool is_known = find_user(request, user);
    const enum admission by_server = admit_by_server(api, request);

    CHECK(loop_is_this_thread(api->loop));
    if (by_server != ADMITTED)
        return by_server;
    if (request->access == FOR_ANYBODY)
        return ADMITTED;
    if (!is_known)
        return REFUSED_STRANGER;
    return admit_by_user(request, user);
}
