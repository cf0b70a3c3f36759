#include "etcd/admin/auth_write.h"

#include <stdcountof.h>

#include "auth/users.h"
#include "base/check.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_waits.h"

/* Clients compare the whole text. An outcome without a row is one that etcd does not have. */
static const struct {
    enum grpc_status status;
    const char *text;
} errors[] = {
    [AUTH_USER_NOT_FOUND] = {GRPC_PRECONDITION, "user name not found"},
    [AUTH_ROLE_NOT_FOUND] = {GRPC_PRECONDITION, "role name not found"},
    [AUTH_USER_NAME_EMPTY] = {GRPC_INVALID, "user name is empty"},
    [AUTH_ROLE_NAME_EMPTY] = {GRPC_INVALID, "role name is empty"},
    [AUTH_USER_EXISTS] = {GRPC_PRECONDITION, "user name already exists"},
    [AUTH_ROLE_EXISTS] = {GRPC_PRECONDITION, "role name already exists"},
    [AUTH_ROLE_NOT_GRANTED] = {GRPC_PRECONDITION, "role is not granted to the user"},
    [AUTH_PERMISSION_NOT_GRANTED] = {GRPC_PRECONDITION, "permission is not granted to the role"},
    [AUTH_PERMISSION_NOT_GIVEN] = {GRPC_INVALID, "permission not given"},
    [AUTH_INVALID_RANGE] = {GRPC_INVALID, "invalid auth management"},
    [AUTH_ROOT_IS_GUARDED] = {GRPC_INVALID, "invalid auth management"},
    [AUTH_NO_ROOT_USER] = {GRPC_PRECONDITION, "root user does not exist"},
    [AUTH_ROOT_LACKS_ROLE] = {GRPC_PRECONDITION, "root user does not have root role"},
};

static bool is_known_to_etcd(enum auth_outcome outcome)
{
    /* cppcheck-suppress arrayIndexOutOfBounds ; it cannot evaluate the count */
    return outcome < countof(errors) && errors[outcome].text != NULL;
}

void auth_fail(struct rpc *r, enum auth_outcome outcome)
{
    CHECK(outcome != AUTH_DONE);
    if (is_known_to_etcd(outcome))
        rpc_fail(r, errors[outcome].status, errors[outcome].text);
    else if (outcome == AUTH_INVALID_NAME)
        rpc_fail(r, GRPC_INVALID, auth_outcome_text(outcome));
    else
        rpc_fail(r, GRPC_PRECONDITION, auth_outcome_text(outcome));
}

static void after_write(struct rpc *r)
{
    if (r->result->code == SERVICE_CONFLICT)
        auth_fail(r, r->result->applied.auth);
    else if (rpc_check_result(r))
        rpc_respond(r, NULL);
}

void auth_write(struct rpc *r, struct auth_change change)
{
    change.outside = users_outside(r->api->users);
    if (users_leaves_only_shadowed_administrators(r->api->users, &change))
        auth_fail(r, AUTH_LAST_ADMINISTRATOR);
    else
        rpc_write(r, &(struct service_write){.op = SERVICE_AUTH, .auth = &change}, after_write);
}
