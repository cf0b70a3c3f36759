#include "api_common/request_begin.h"

#include "api_common/context.h"
#include "api_common/inquiry_barrier.h"
#include "auth/credentials.h"
#include "auth/inquiry.h"
#include "base/check.h"
#include "base/clock.h"
#include "server/service/service_auth.h"

static bool is_of_client(const struct new_request *request)
{
    return request->on_behalf_of == NULL;
}

/* False: the request has no name, and so no password. *out has views of *parsed. */
static bool find_login(const struct new_request *request, struct credentials *parsed, struct login *out)
{
    credentials_parse(request->credentials, parsed);
    *out = (struct login){.name = parsed->name, .password = parsed->secret, .ip = request->ip};
    return out->name.size > 0;
}

static bool recall_password(struct api_context *api, const struct new_request *request, struct user *user)
{
    struct credentials parsed;
    struct user_password correct;
    struct login login;

    if (!users_have_passwords(api->users) || !find_login(request, &parsed, &login))
        return false;
    return passwords_recall(api->passwords, &login, &correct) && users_log_in(api->users, correct.login_token, user);
}

static bool find_client(struct api_context *api, const struct new_request *request, struct user *user)
{
    const bool is_known = users_identify(api->users, request->credentials, request->certificate, user);

    user->is_untrusted = api->options.refuses_other_machines && !request->is_local;
    if (users_turn_away(api->users, user))
        return false;
    if (is_known || recall_password(api, request, user))
        return true;
    return request->accepts_expired_login && users_find_expired(api->users, request->credentials, user);
}

/* Returns whether the user has any permission. This member's own users decide that, also for a user
 * that another member has found. */
static bool find_user(struct api_context *api, const struct new_request *request, struct user *user)
{
    if (users_need_time(api->users)) /* the main thread sets it too, but only now and then */
        users_set_time(api->users, service_auth_time(api->node));
    if (is_of_client(request))
        return find_client(api, request, user);
    *user = *request->on_behalf_of;
    return users_record_use(api->users, user);
}

static enum admission admit_by_server(const struct api_context *api, const struct new_request *request)
{
    if (request->deadline_us != 0 && clock_now_us() >= request->deadline_us)
        return REFUSED_OVERDUE;
    /* A server that stops finishes the requests that have begun, and those need their others. */
    if (is_of_client(request) && atomic_load(&api->http->stage) == HTTP_STOPPING)
        return REFUSED_STOPPING;
    if (request->needs_leader && !service_allows(api->node, USE_WATCH, NULL))
        return REFUSED_NO_LEADER;
    return ADMITTED;
}

bool request_may_reject_credentials(const struct api_context *api)
{
    if (api->has_missed_leader && inquiry_barrier_must_confirm(api))
        return false;
    return !users_need_time(api->users) && service_auth_is_known(api->node);
}

bool request_is_admission_provisional(const struct api_context *api)
{
    if (users_auth_enabled(api->users))
        return false;
    return !service_auth_is_known(api->node);
}

static bool has_credentials(const struct user *user)
{
    return user->has_token || user->is_certified;
}

/* A server that joins must still be asked for the secret. */
static enum admission refuse_unauthenticated(const struct api_context *api, enum audience access,
                                             const struct user *user)
{
    const bool store_decides = users_auth_enabled(api->users) || users_turn_away(api->users, user);

    if (users_has_expired(api->users, user)) /* no later change of users can alter that */
        return REFUSED_UNAUTHENTICATED;
    if (has_credentials(user) && store_decides && access != FOR_ADMIN_OR_SERVER && !request_may_reject_credentials(api))
        return REFUSED_UNKNOWN_USERS;
    return REFUSED_UNAUTHENTICATED;
}

static enum admission admit_by_user(const struct api_context *api, const struct new_request *request,
                                    const struct user *user)
{
    if (access_needs_admin(request->access) && !users_may(api->users, user, PERMISSION_ADMIN, NO_KEY))
        return REFUSED_NO_ADMIN;
    return ADMITTED;
}

enum admission request_begin(struct api_context *api, const struct new_request *request, struct user *user)
{
    const bool is_known = find_user(api, request, user);
    const enum admission by_server = admit_by_server(api, request);

    CHECK(loop_is_this_thread(api->loop));
    if (by_server != ADMITTED)
        return by_server;
    if (request->access == FOR_ANYBODY)
        return ADMITTED;
    if (!is_known)
        return refuse_unauthenticated(api, request->access, user);
    /* Others reach keys only through the service, which serves none then. */
    if (request->access == FOR_ADMIN && request_is_admission_provisional(api))
        return REFUSED_UNKNOWN_USERS;
    return admit_by_user(api, request, user);
}

/* Whether some change of the store would let in a client with such proofs. */
static bool may_become_user(const struct api_context *api, const struct user *user)
{
    if (user->certificate_error != NULL)
        return false;
    if (has_credentials(user))
        return true;
    /* authentication may be disabled */
    return !users_have_file(api->users) && !users_have_certificates(api->users);
}

struct inquiry *request_inquire(struct api_context *api, const struct new_request *request, const struct user *user,
                                password_ended *ended, void *owner)
{
    struct credentials parsed;
    struct login login;
    const bool is_unauthenticated = !users_may(api->users, user, PERMISSION_STATUS, NO_KEY);
    const bool must_confirm = is_unauthenticated && has_credentials(user) && inquiry_barrier_must_confirm(api);
    const bool has_login = find_login(request, &parsed, &login) && is_unauthenticated;
    const bool may_have_password = has_login && users_have_passwords(api->users) && users_auth_enabled(api->users);

    if (!must_confirm && !may_have_password && !(may_become_user(api, user) && service_auth_may_lag(api->node)))
        return NULL;
    return inquiry_begin(api->inquiries, has_login ? &login : NULL, ended, owner);
}
