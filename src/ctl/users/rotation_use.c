/* The members report a user's last request, and the last one with each token. */
#include "ctl/users/rotation_use.h"

#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"
#include "ctl/users/user.h"

#define NEVER UINT64_MAX

/* Returns NULL unless the user has two tokens. The member then explains what is wrong. */
static const json_t *find_rotating_user(const json_t *users, const struct operand *name)
{
    for (size_t i = 0; i < json_array_size(users); i++) {
        const json_t *user = json_array_get(users, i);

        if (user_has_name(user, name) && field_exists(user, "old_token_last_use_ms"))
            return user;
    }
    return NULL;
}

static uint64_t age_ms_of(const json_t *user, const char *field)
{
    const json_t *age = json_object_get(user, field);

    return json_is_integer(age) ? (uint64_t)json_integer_value(age) : NEVER;
}

/* A member of release 0.9.0 does not report the new token. */
static uint64_t new_token_age_ms(const json_t *user)
{
    return age_ms_of(user, field_exists(user, "new_token_last_use_ms") ? "new_token_last_use_ms" : "last_use_ms");
}

static void object_to_use(const struct arguments *args, const json_t *user, const json_t *unheard)
{
    const char *which = args->finish ? "old" : "new";
    const uint64_t age_ms = args->finish ? age_ms_of(user, "old_token_last_use_ms") : new_token_age_ms(user);
    const bool has_expired = field_is_true(user, args->finish ? "expired" : "new_token_expired");

    if (has_expired)
        return;
    if (age_ms < TOKEN_UNUSED_MS)
        consent_object_unless_forced(
            args, PROBLEM_IN_USE, "the %s token of %s was used %s ago. Give its clients the other token and wait %s",
            which, field_text(user, "name"), output_time(age_ms / 1000).text, output_time(TOKEN_UNUSED_MS / 1000).text);
    else if (json_array_size(unheard) > 0)
        consent_object_unless_forced(args, PROBLEM_IN_USE,
                                     "the %s token of %s may be in use at %s, which did not report it. Try again later",
                                     which, field_text(user, "name"), field_text_at(unheard, 0));
}

void rotation_require_unused_token(struct ctl *ctl)
{
    struct operand name = operand_parse(ctl->args.operands[0]);

    client_request_or_exit(&ctl->client, &(struct request){.http.path = "/users"});
    json_auto_t *response = fields_parse(&ctl->client.body);
    const json_t *user = find_rotating_user(json_object_get(response, "users"), &name);

    operand_clear(&name);
    if (user != NULL)
        object_to_use(&ctl->args, user, json_object_get(response, "old_token_unheard"));
    consent_exit_if_objected();
}
