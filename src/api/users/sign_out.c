/* POST /user/sign-out: ends the login whose token the request carries, on all members. */
#include "api/exchange/access.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/limits.h"
#include "server/service/service_auth.h"

static void respond(struct exchange *x, bool has_ended)
{
    response_send_json(x->request, 200, json_pack("{s:b}", "ended", has_ended), NULL);
}

void api_user_sign_out(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    const struct auth_change change = {.kind = AUTH_USER_SIGN_OUT,
                                       .name = view_of_text(users_proven_name(&x->user)),
                                       .login_id = users_login_of(x->api->users, &x->user)};
    const struct service_write write = {.op = SERVICE_AUTH, .auth = &change, .origin = exchange_origin(x)};

    if (change.login_id == AUTH_NO_LOGIN) {
        if (access_still_holds(x))
            respond(x, false);
        return;
    }
    service_write(x->api->node, &write, SERVICE_DEADLINE_MS, result);
    if (result->code == SERVICE_CONFLICT && result->applied.auth == AUTH_OLD_FORMAT) {
        response_add_cause(x->request, "old_format");
        response_send_error(x->request, 409, "conflict", "%s", auth_outcome_text(AUTH_OLD_FORMAT));
        return;
    }
    /* The only other conflict is that the user has just been removed, with all its logins. */
    if (result->code == SERVICE_CONFLICT || result_is_ok(x, OPERATION_WRITE))
        respond(x, true);
}
