/* GET /users: the users of both sources, and the roles that they name. */
#include <stdlib.h>

#include "api/exchange/access.h"
#include "api/exchange/json_fields.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/limits.h"
#include "api/users/last_uses.h"
#include "api/users/permissions_text.h"
#include "api/users/token_fields.h"
#include "api_common/json_text.h"
#include "base/check.h"
#include "server/service/service_auth.h"

/* ---- a copy of the table, whose lock is not to be held while JSON is made ---- */

struct copied_user {
    struct copied_user *next;
    struct user_info facts;
    uint8_t bytes[]; /* of its views */
};

static struct view copy_view(uint8_t **room, struct view v)
{
    const struct view copy = view_of(*room, v.size);

    if (v.size > 0)
        memcpy(*room, v.data, v.size);
    *room += v.size;
    return copy;
}

static void append_copy(void *end_of_list, const struct user_info *facts)
{
    struct copied_user ***end = end_of_list;
    struct copied_user *copy = xmalloc(sizeof *copy + facts->name.size + facts->roles.size + facts->permissions.size);
    uint8_t *room = copy->bytes;

    copy->next = NULL;
    copy->facts = *facts;
    copy->facts.name = copy_view(&room, facts->name);
    copy->facts.roles = copy_view(&room, facts->roles);
    copy->facts.permissions = copy_view(&room, facts->permissions);
    **end = copy;
    *end = &copy->next;
}

/* ---- rows ---- */

/* The role root is the admin permission. */
static json_t *names_of_roles(struct view roles)
{
    json_t *names = json_array();
    struct view role;

    while (auth_names_take(&roles, &role))
        if (!auth_is_root(role))
            json_array_append_new(names, json_string(name_text_of(role).text));
    return names;
}

static json_t *rate_limits_of(const struct rate_limits *limits)
{
    json_t *object = json_object();

    json_add_number(object, "requests", limits->requests);
    json_add_number(object, "write_bytes", limits->write_bytes);
    json_add_number(object, "watches", limits->watches);
    return object;
}

/* Takes the reference to `last_use`. */
static json_t *row_of(const struct exchange *x, const struct user_info *facts, json_t *last_use)
{
    static const char *const sources[] = {
        [USER_OF_NOWHERE] = "none", [USER_OF_FILE] = "file", [USER_OF_STORE] = "store"};
    json_t *row = json_pack("{s:s, s:s, s:b}", "name", name_text_of(facts->name).text, "source", sources[facts->source],
                            "hidden", false);

    json_object_set_new(row, "rights", permissions_text_list(facts->roles, facts->permissions));
    json_object_set_new(row, "roles", names_of_roles(facts->roles));
    token_fields_add(row, facts, users_time(x->api->users));
    json_add_flag(row, "password", facts->has_password);
    if (facts->is_inactive)
        json_object_set_new(row, "inactive", json_true());
    json_object_set_new(row, "limits", rate_limits_of(&facts->limits));
    json_object_set_new(row, "last_use_ms", last_use);
    return row;
}

/* Of the user of the store that this one of the file hides. NULL: it has just been removed. */
static json_t *row_of_hidden(struct exchange *x, const struct user_info *hiding)
{
    struct auth_record user;

    if (!service_auth_get(x->api->node, AUTH_USER, hiding->name, &x->scratch->value, &user))
        return NULL;
    struct user_info facts = token_fields_info_of(&user);
    facts.limits = hiding->limits;
    json_t *row = row_of(x, &facts, json_null());
    json_object_set_new(row, "hidden", json_true());
    return row;
}

/* ---- the response: it becomes text row by row, which takes a tenth of the memory ---- */

static int append_text(const char *text, size_t size, void *out)
{
    bytes_append(out, text, size);
    return 0;
}

/* Takes the reference. */
static void append_value(struct bytes *out, json_t *value)
{
    json_dump_callback(value, append_text, out, JSON_COMPACT | JSON_ENCODE_ANY);
    json_decref(value);
}

static void append_row(struct bytes *out, json_t *row)
{
    if (row == NULL)
        return;
    if (out->data[out->size - 1] != '[')
        bytes_append_char(out, ',');
    append_value(out, row);
}

static void append_users(struct exchange *x, const struct last_uses *uses, struct bytes *out)
{
    struct copied_user *first = NULL, **end = &first;

    users_visit(x->api->users, append_copy, (void *)&end);
    while (first != NULL) {
        struct copied_user *user = first;
        json_t *row = row_of(x, &user->facts, last_uses_of(uses->ages, user->facts.name));

        if (user->facts.is_rotating) {
            json_object_set_new(row, "old_token_last_use_ms", last_uses_of(uses->old_token_ages, user->facts.name));
            json_object_set_new(row, "new_token_last_use_ms", last_uses_of(uses->new_token_ages, user->facts.name));
        }
        append_row(out, row);
        if (user->facts.shadows_stored)
            append_row(out, row_of_hidden(x, &user->facts));
        first = user->next;
        free(user);
    }
}

static void append_roles(struct exchange *x, struct bytes *out)
{
    bytes_auto_t records = {.limit = BYTES_NO_LIMIT};
    struct auth_item role;

    service_auth_list(x->api->node, AUTH_ROLE, &records);
    for (struct view rest = bytes_view(&records); auth_update_take(&rest, &role);) {
        json_text_name(out, name_text_of(role.record.name).text);
        append_value(out, permissions_text_list(role.record.roles, role.record.permissions));
    }
}

static void respond_with_list(struct exchange *x)
{
    struct last_uses uses = last_uses_gather(x->api->node);
    struct bytes *out = &x->scratch->text;

    bytes_reset(out);
    json_text_begin(out);
    json_text_flag(out, "checked", users_auth_enabled(x->api->users));
    json_text_flag(out, "switch", service_auth_status(x->api->node).is_on);
    json_text_flag(out, "file", users_have_file(x->api->users));
    json_text_name(out, "unheard");
    append_value(out, json_incref(uses.unheard));
    json_text_name(out, "roles");
    json_text_begin(out);
    append_roles(x, out);
    json_text_end(out);
    json_text_name(out, "users");
    bytes_append_char(out, '[');
    append_users(x, &uses, out);
    bytes_append_char(out, ']');
    json_text_name(out, "old_token_unheard");
    append_value(out, json_incref(uses.unheard));
    json_text_end_line(out);
    last_uses_clear(&uses);
    response_send(x->request, &(struct response){.status = 200, .type = TYPE_JSON, .body = bytes_view(out)});
}

void api_users_list(struct exchange *x)
{
    enum service_consistency consistency;

    if (!exchange_consistency(x, &consistency))
        return;
    service_scan_barrier(x->api->node, consistency, SERVICE_DEADLINE_MS, &x->scratch->result);
    if (!result_is_ok(x, OPERATION_READ))
        return;
    if (access_still_holds(x))
        respond_with_list(x);
}
