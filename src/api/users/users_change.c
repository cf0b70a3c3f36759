/* POST /users/VERB: a change of one user, or of the authentication setting.
 *
 * The store decides all that must hold even if two changes race, such as that an administrator is
 * left. This file refuses what the store cannot know: a user of the file, and a change that would
 * lock its own sender out. */
#include <string.h>

#include "api/exchange/access.h"
#include "api/exchange/json_fields.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/limits.h"
#include "api/users/permissions_text.h"
#include "api/users/revoke_message.h"
#include "api/users/token_fields.h"
#include "api/users/user_request.h"
#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "server/service/service_auth.h"

#define TOKEN_WORDS 4 /* of 64 random bits */

/* A function here that returns false has answered the request. */
typedef void verb(struct exchange *x, const struct user_request *r);

/* ---- refusals ---- */

#define refuse_conflict(x, ...) response_send_error((x)->request, 409, "conflict", __VA_ARGS__)

static void refuse_unknown_user(struct exchange *x, const struct user_request *r)
{
    response_send_error(x->request, 404, "no_such_user", "no such user: %s", r->formatted_name.text);
}

static void refuse_lockout(struct exchange *x, const char *remedy)
{
    response_add_cause(x->request, "would_lock_out");
    refuse_conflict(x, "this would lock you out: %s", remedy);
}

static void refuse_revocation(struct exchange *x, const struct user_request *r)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    if (revoke_message_failure(x->api->node, r, &text))
        response_add_cause(x->request, "right_of_role");
    refuse_conflict(x, "%.*s", (int)text.size, (const char *)text.data);
}

static void refuse_outcome(struct exchange *x, const struct user_request *r, enum auth_outcome outcome)
{
    if (outcome == AUTH_USER_NOT_FOUND) {
        refuse_unknown_user(x, r);
        return;
    }
    if (outcome == AUTH_PERMISSION_NOT_GRANTED || outcome == AUTH_ROLE_NOT_GRANTED) {
        refuse_revocation(x, r);
        return;
    }
    if (outcome == AUTH_USER_EXISTS)
        response_add_cause(x->request, "user_exists");
    if (outcome == AUTH_ROTATING)
        response_add_cause(x->request, "rotating");
    if (outcome == AUTH_ADMINISTRATORS_EXPIRE)
        response_add_cause(x->request, "administrators_expire");
    if (outcome == AUTH_OLD_FORMAT)
        response_add_cause(x->request, "old_format");
    refuse_conflict(x, "%s", auth_outcome_text(outcome));
}

static bool is_not_of_file(struct exchange *x, const struct user_request *r)
{
    if (users_source_of(x->api->users, view_of_text(r->name)) != USER_OF_FILE)
        return true;
    response_add_cause(x->request, "user_of_file");
    refuse_conflict(x, "%s is defined in the users file: edit that file on every member", r->formatted_name.text);
    return false;
}

/* For a change that takes the admin permission from the user. */
static bool spares_sender(struct exchange *x, const struct user_request *r)
{
    if (r->force || !users_auth_enabled(x->api->users) || strcmp(users_proven_name(&x->user), r->name) != 0)
        return true;
    refuse_lockout(x, "let another administrator do it");
    return false;
}

/* ---- the change and its response ---- */

static struct auth_change change_of(const struct exchange *x, const struct user_request *r, enum auth_change_kind kind)
{
    return (struct auth_change){.kind = kind,
                                .name = view_of_text(r->name),
                                .roles = bytes_view(&r->roles),
                                .permissions = bytes_view(&r->permissions),
                                .limits = r->limits,
                                .outside = users_outside(x->api->users)};
}

static bool commit(struct exchange *x, const struct user_request *r, struct auth_change change)
{
    const struct service_write write = {.op = SERVICE_AUTH, .auth = &change, .origin = exchange_origin(x)};
    const uint64_t now_ms = clock_now_ms();

    if (users_leaves_only_shadowed_administrators(x->api->users, &change)) {
        refuse_outcome(x, r, AUTH_LAST_ADMINISTRATOR);
        return false;
    }
    service_write(x->api->node, &write, r->deadline_ms > now_ms ? (unsigned)(r->deadline_ms - now_ms) : 1,
                  &x->scratch->result);
    if (x->scratch->result.code != SERVICE_CONFLICT)
        return result_is_ok(x, OPERATION_WRITE);
    refuse_outcome(x, r, x->scratch->result.applied.auth);
    return false;
}

static json_t *response_of(const struct exchange *x, const struct user_request *r)
{
    json_t *response = json_object();

    if (r->name[0] != '\0')
        json_add_text(response, "name", name_text_of(view_of_text(r->name)).text);
    json_add_flag(response, "checked", users_auth_enabled(x->api->users));
    if (r->roles.size + r->permissions.size > 0)
        json_object_set_new(response, "rights",
                            permissions_text_list(bytes_view(&r->roles), bytes_view(&r->permissions)));
    return response;
}

static void send_response(struct exchange *x, json_t *response)
{
    response_send_json(x->request, 200, response, &x->scratch->result.stamp);
}

static void commit_and_respond(struct exchange *x, const struct user_request *r, enum auth_change_kind kind)
{
    if (commit(x, r, change_of(x, r, kind)))
        send_response(x, response_of(x, r));
}

/* *out has views of the scratch. */
static bool find_stored(struct exchange *x, const struct user_request *r, struct auth_record *out)
{
    return service_auth_get(x->api->node, AUTH_USER, view_of_text(r->name), &x->scratch->value, out);
}

/* Without a TTL to inherit, a change needs none to create a permanent token, and no new format. */
static uint64_t ttl_of_change(struct exchange *x, const struct user_request *r)
{
    struct auth_record user;

    if (r->ttl_ms != AUTH_TTL_UNLIMITED)
        return r->ttl_ms;
    if (!find_stored(x, r, &user))
        return 0;
    return user.token_life.ttl_ms != 0 || user.new_token_life.ttl_ms != 0 ? AUTH_TTL_UNLIMITED : 0;
}

/* The log gets the hash alone. */
static void commit_with_token(struct exchange *x, const struct user_request *r, enum auth_change_kind kind)
{
    struct auth_change change = change_of(x, r, kind);
    uint64_t random[TOKEN_WORDS];
    char token[2 * sizeof random + 1];
    uint8_t hash[USERS_HASH_SIZE];
    struct auth_record user;
    struct user_info info = {.token_count = 1};

    for (unsigned i = 0; i < TOKEN_WORDS; i++)
        random[i] = clock_random();
    text_hex(token, (const uint8_t *)random, sizeof random);
    users_hash_token(view_of_text(token), hash);
    change.token = view_of(hash, sizeof hash);
    change.ttl_ms = ttl_of_change(x, r);
    if (!commit(x, r, change))
        return;
    json_t *response = response_of(x, r);
    json_add_text(response, "token", token);
    if (find_stored(x, r, &user))
        info = token_fields_info_of(&user);
    token_fields_add(response, &info, users_time(x->api->users));
    send_response(x, response);
}

/* ---- the verbs ---- */

static void add(struct exchange *x, const struct user_request *r)
{
    if (is_not_of_file(x, r))
        commit_with_token(x, r, AUTH_USER_ADD);
}

static void grant(struct exchange *x, const struct user_request *r)
{
    if (is_not_of_file(x, r))
        commit_and_respond(x, r, AUTH_USER_GRANT);
}

static void revoke_permissions(struct exchange *x, const struct user_request *r)
{
    const bool takes_admin = r->roles.size > 0;
    bytes_auto_t notice = {.limit = BYTES_NO_LIMIT};

    if (!is_not_of_file(x, r))
        return;
    if (takes_admin && !spares_sender(x, r))
        return;
    if (!commit(x, r, change_of(x, r, AUTH_USER_REVOKE)))
        return;
    json_t *response = response_of(x, r);
    revoke_message_remaining(x->api->node, r, &notice);
    if (notice.size > 0)
        json_object_set_new(response, "notice", json_stringn((const char *)notice.data, notice.size));
    send_response(x, response);
}

/* Whether the request has come with the one of two tokens that it would end. */
static bool ends_token_of_sender(struct exchange *x, const struct user_request *r)
{
    struct auth_record user;

    if (!users_auth_enabled(x->api->users) || !find_stored(x, r, &user) || user.new_token.size == 0)
        return false;
    return view_equal(r->finish ? user.token : user.new_token, view_of(x->user.token, sizeof x->user.token));
}

static void end_rotation(struct exchange *x, const struct user_request *r, enum auth_change_kind kind)
{
    if (!r->force && ends_token_of_sender(x, r))
        refuse_lockout(x, r->finish ? "send the request with the new token" : "send the request with the old token");
    else
        commit_and_respond(x, r, kind);
}

static void rotate(struct exchange *x, const struct user_request *r)
{
    if (!is_not_of_file(x, r))
        return;
    if (r->finish)
        end_rotation(x, r, AUTH_USER_ROTATE_FINISH);
    else if (r->cancel)
        end_rotation(x, r, AUTH_USER_ROTATE_CANCEL);
    else
        commit_with_token(x, r, AUTH_USER_ROTATE);
}

static void ignore_facts(void *, const struct user_info *)
{
}

/* The store takes limits for any name, but one that nobody has is probably misspelt. */
static void limit(struct exchange *x, const struct user_request *r)
{
    const bool any_certificate_counts = users_have_only_certificates(x->api->users);

    if (any_certificate_counts || users_visit_one(x->api->users, view_of_text(r->name), ignore_facts, NULL))
        commit_and_respond(x, r, AUTH_SET_RATE_LIMITS);
    else
        refuse_unknown_user(x, r);
}

/* A user of the store that the file hides can go, whoever has its name. */
static void remove_user(struct exchange *x, const struct user_request *r)
{
    struct auth_record user;
    const bool is_hidden =
        users_source_of(x->api->users, view_of_text(r->name)) == USER_OF_FILE && find_stored(x, r, &user);

    if (is_hidden || (is_not_of_file(x, r) && spares_sender(x, r)))
        commit_and_respond(x, r, AUTH_USER_REMOVE);
}

/* ---- the authentication setting ---- */

struct administrators {
    uint64_t all, permanent;
};

static void count_administrator(void *context, const struct user_info *facts)
{
    struct administrators *count = context;
    const bool has_permanent_new_token = facts->is_rotating && facts->new_token_life.expires_ms == 0;

    if (!auth_names_have(facts->roles, view_of_text(AUTH_ROOT)))
        return;
    count->all++;
    if (facts->has_password || facts->token_life.expires_ms == 0 || has_permanent_new_token)
        count->permanent++;
}

/* The store makes the first two checks too, but not for a dry run. */
static bool may_enable_auth(struct exchange *x, const struct user_request *r)
{
    struct administrators administrators = {};

    users_visit(x->api->users, count_administrator, &administrators);
    if (administrators.all == 0) {
        refuse_conflict(x, "%s", auth_outcome_text(AUTH_NO_ADMINISTRATOR));
        return false;
    }
    if (administrators.permanent == 0 && !service_auth_status(x->api->node).is_on) {
        refuse_outcome(x, r, AUTH_ADMINISTRATORS_EXPIRE);
        return false;
    }
    if (r->force)
        return true;
    if (users_auth_enabled(x->api->users))
        return true;
    if (users_would_administer(x->api->users, &x->user))
        return true;
    refuse_lockout(x, "send the request with the token or certificate of a user with the admin permission");
    return false;
}

static bool may_disable_auth(struct exchange *x)
{
    if (!users_have_file(x->api->users))
        return true;
    refuse_conflict(x, advice("authentication cannot be disabled while a users file is in use: first restart the "
                              "members without -users"));
    return false;
}

static void find_inactive(void *is_found, const struct user_info *facts)
{
    if (facts->is_inactive)
        *(bool *)is_found = true;
}

static const char *preview_of(const struct exchange *x, const struct user_request *r)
{
    bool has_inactive = false;

    users_visit(x->api->users, find_inactive, &has_inactive);
    if (r->on && has_inactive)
        return "Every client will need credentials, and the users imported from etcd can log in with their old "
               "passwords.";
    if (r->on && users_auth_enabled(x->api->users))
        return "Authentication is already enabled, and will stay enabled with or without a users file.";
    if (r->on)
        return "Every client will immediately need a user's token, password or certificate.";
    if (!users_auth_enabled(x->api->users))
        return "Authentication is already disabled.";
    if (x->api->options.refuses_other_machines)
        return "The clients of other machines will be refused, and every client on a member's machine will be able to "
               "read and change everything. The users are kept.";
    return "Every client that can connect will be able to read and change everything. The users are kept.";
}

static void change_auth_setting(struct exchange *x, const struct user_request *r)
{
    if (!(r->on ? may_enable_auth(x, r) : may_disable_auth(x)))
        return;
    if (!r->dry_run) {
        commit_and_respond(x, r, r->on ? AUTH_ENABLE_ANY_ADMIN : AUTH_DISABLE);
        return;
    }
    json_t *response = response_of(x, r);
    json_add_text(response, "message", preview_of(x, r));
    send_response(x, response);
}

/* ---- the handlers ---- */

/* The verbs go by this member's users, so it must have all changes that were answered before. */
static bool catch_up(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;

    service_scan_barrier(x->api->node, SERVICE_CAUGHT_UP, SERVICE_DEADLINE_MS, result);
    if (result->code == SERVICE_UNKNOWN) /* nothing has been proposed */
        result->code = SERVICE_NO_QUORUM;
    return result_is_ok(x, OPERATION_WRITE) && access_still_holds(x);
}

static void handle(struct exchange *x, enum user_fields fields, verb *run)
{
    struct user_request r;

    if (user_request_take(x, fields, &r) && catch_up(x))
        run(x, &r);
    user_request_clear(&r);
}

void api_users_add(struct exchange *x)
{
    handle(x, FIELDS_OF_ADDITION, add);
}

void api_users_grant(struct exchange *x)
{
    handle(x, FIELDS_OF_PERMISSIONS, grant);
}

void api_users_revoke(struct exchange *x)
{
    handle(x, FIELDS_OF_PERMISSIONS, revoke_permissions);
}

void api_users_rotate(struct exchange *x)
{
    handle(x, FIELDS_OF_ROTATION, rotate);
}

void api_users_limit(struct exchange *x)
{
    handle(x, FIELDS_OF_RATE_LIMITS, limit);
}

void api_users_remove(struct exchange *x)
{
    handle(x, FIELDS_OF_REMOVAL, remove_user);
}

void api_users_checks(struct exchange *x)
{
    handle(x, FIELDS_OF_AUTH_SETTING, change_auth_setting);
}
