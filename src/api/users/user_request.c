#include "api/users/user_request.h"

#include "api/exchange/json_body.h"
#include "api/limits.h"
#include "api/users/rights_text.h"
#include "base/clock.h"
#include "base/text.h"
#include "wire/auth_change.h"

static struct view text_of(const json_t *value)
{
    return view_of(json_string_value(value), json_string_length(value));
}

/* ---- one field ---- */

static int read_name(const json_t *body, struct user_request *r, struct why *why)
{
    const json_t *name = json_object_get(body, "name");
    size_t size = 0;

    if (!json_is_string(name))
        return why_set(why, ERR_INVALID, "give the user's \"name\"");
    const int err = text_percent_decode(text_of(name), (uint8_t *)r->name, AUTH_NAME_MAX, &size);
    if (err != 0 || !auth_name_is_valid(view_of(r->name, size)))
        return why_set(why, ERR_INVALID, "a name has 1 to %u bytes, none of which is 0, and %%25 for a %%",
                       AUTH_NAME_MAX);
    r->name[size] = '\0';
    r->shown = users_show_name(r->name);
    return 0;
}

static int read_text_of_rights(const json_t *text, struct user_request *r, struct why *why)
{
    if (!json_is_string(text))
        return why_set(why, ERR_INVALID, "\"rights\" is a text such as \"write:app/ read:config/\", or a list of them");
    return rights_text_parse(text_of(text), &r->roles, &r->permissions, why);
}

static int read_rights(const json_t *body, struct user_request *r, struct why *why)
{
    const json_t *rights = json_object_get(body, "rights");
    int err = 0;

    if (rights != NULL && !json_is_array(rights))
        return read_text_of_rights(rights, r, why);
    for (size_t i = 0; i < json_array_size(rights) && err == 0; i++)
        err = read_text_of_rights(json_array_get(rights, i), r, why);
    return err;
}

static int read_flag(const json_t *body, const char *field, bool *out, struct why *why)
{
    const json_t *flag = json_object_get(body, field);

    if (!json_is_boolean(flag))
        return why_set(why, ERR_INVALID, "\"%s\" is true or false", field);
    *out = json_is_true(flag);
    return 0;
}

typedef int number_parser(const char *text, uint64_t max, uint64_t *out);

/* False: it is there, and no limit. */
static bool read_limit(const json_t *value, number_parser *parse, uint64_t *out)
{
    *out = AUTH_LIMIT_UNCHANGED;
    if (value == NULL)
        return true;
    if (json_is_string(value))
        return parse(json_string_value(value), JSON_NUMBER_MAX, out) == 0;
    *out = (uint64_t)json_integer_value(value);
    return json_is_integer(value) && *out <= JSON_NUMBER_MAX;
}

/* ---- those of a verb ---- */

static int read_addition(const json_t *body, struct user_request *r, struct why *why)
{
    /* To ignore them would leave a client with a secret that does not count. */
    if (json_object_get(body, "password") != NULL || json_object_get(body, "token") != NULL)
        return why_set(why, ERR_INVALID, "the member makes the token; for a password use etcdctl user add");
    return read_rights(body, r, why);
}

static int read_some_rights(const json_t *body, struct user_request *r, struct why *why)
{
    const int err = read_rights(body, r, why);

    if (err == 0 && r->roles.size + r->permissions.size == 0)
        return why_set(why, ERR_INVALID, "give at least one of \"rights\"");
    return err;
}

static int read_rotation(const json_t *body, struct user_request *r, struct why *why)
{
    const bool has_finish = json_object_get(body, "finish") != NULL;
    const bool has_cancel = json_object_get(body, "cancel") != NULL;

    if (has_finish && has_cancel)
        return why_set(why, ERR_INVALID, "give \"finish\" or \"cancel\", not both");
    if (has_finish)
        return read_flag(body, "finish", &r->finish, why);
    return has_cancel ? read_flag(body, "cancel", &r->cancel, why) : 0;
}

static int read_limits(const json_t *body, struct user_request *r, struct why *why)
{
    const json_t *requests = json_object_get(body, "requests"), *watches = json_object_get(body, "watches");
    const json_t *write_bytes = json_object_get(body, "write_bytes");

    if (requests == NULL && write_bytes == NULL && watches == NULL)
        return why_set(why, ERR_INVALID, "give \"requests\", \"write_bytes\" or \"watches\"");
    if (!read_limit(requests, text_u64, &r->limits.requests))
        return why_set(why, ERR_INVALID, "\"requests\" is a whole number below 2^53, or 0 for no limit");
    if (!read_limit(write_bytes, text_size, &r->limits.write_bytes))
        return why_set(why, ERR_INVALID, "\"write_bytes\" is a size such as 4096 or \"1M\", or 0 for no limit");
    if (!read_limit(watches, text_u64, &r->limits.watches))
        return why_set(why, ERR_INVALID, "\"watches\" is a whole number below 2^53, or 0 for no limit");
    return 0;
}

static int read_switch(const json_t *body, struct user_request *r, struct why *why)
{
    return read_flag(body, "on", &r->on, why);
}

static const struct form {
    const char *fields;
    bool has_name;
    int (*read_others)(const json_t *body, struct user_request *r, struct why *why); /* or NULL */
} forms[] = {
    [FIELDS_OF_ADDITION] = {"name, rights", true, read_addition},
    [FIELDS_OF_RIGHTS] = {"name, rights", true, read_some_rights},
    [FIELDS_OF_ROTATION] = {"name, finish, cancel", true, read_rotation},
    [FIELDS_OF_LIMITS] = {"name, requests, write_bytes, watches", true, read_limits},
    [FIELDS_OF_REMOVAL] = {"name", true, NULL},
    [FIELDS_OF_SWITCH] = {"on", false, read_switch},
};

static int read_body(const json_t *body, const struct form *form, struct user_request *r, struct why *why)
{
    const int err = form->has_name ? read_name(body, r, why) : 0;

    if (err != 0 || form->read_others == NULL)
        return err;
    return form->read_others(body, r, why);
}

bool user_request_take(struct exchange *x, enum user_fields fields, struct user_request *out)
{
    json_auto_t *body = json_body_object(x, forms[fields].fields);
    struct why why;

    *out = (struct user_request){.roles.limit = BYTES_NO_LIMIT, .permissions.limit = BYTES_NO_LIMIT};
    out->deadline_ms = clock_now_ms() + SERVICE_DEADLINE_MS;
    if (body == NULL)
        return false;
    if (read_body(body, &forms[fields], out, &why) != 0) {
        answer_invalid(x->request, "%s", why.text);
        return false;
    }
    return exchange_flag(x, "force", &out->force) && exchange_flag(x, "dry-run", &out->dry_run);
}

void user_request_clear(struct user_request *r)
{
    bytes_clear(&r->roles);
    bytes_clear(&r->permissions);
}
