/* GET /user: the user that the request is from, and its permissions.
 *
 * {"name":NAME|null,"admin":bool,"read":[PREFIX,..],"write":[PREFIX,..]}. The prefixes are
 * percent-encoded, and "" stands for all keys. Rights to other ranges, which etcd's calls can
 * grant, follow as "read_ranges" and "write_ranges":[{"key":KEY,"end":END},..], if there are
 * any. "expires" is the end of the token's lifetime, if it has one. */
#include "api/exchange/access.h"
#include "api/exchange/json_fields.h"
#include "api/handlers.h"
#include "api_common/request_begin.h"
#include "auth/users.h"
#include "base/timestamp.h"
#include "wire/key.h"

static json_t *json_of_key(struct view key)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};

    key_encode(&encoded, key);
    bytes_append_char(&encoded, '\0');
    return json_string((const char *)encoded.data);
}

static void add_ranges(json_t *object, const struct exchange *x, enum permission_type permission,
                       const char *name_of_others)
{
    bytes_auto_t list = {.limit = BYTES_NO_LIMIT};
    json_t *prefixes = json_array(), *others = json_array();
    struct auth_permission range;
    struct view prefix;

    users_list_ranges(x->api->users, &x->user, permission, &list);
    for (struct view rest = bytes_view(&list); auth_permissions_take(&rest, &range);) {
        if (auth_permission_is_prefix(&range, &prefix))
            json_array_append_new(prefixes, json_of_key(prefix));
        else
            json_array_append_new(
                others, json_pack("{s:o, s:o}", "key", json_of_key(range.key), "end", json_of_key(range.end)));
    }
    json_object_set_new(object, permission_type_name(permission), prefixes);
    if (json_array_size(others) > 0)
        json_object_set(object, name_of_others, others);
    json_decref(others);
}

static json_t *user_object(const struct exchange *x)
{
    const struct user *u = &x->user;
    json_t *name = u->name[0] != '\0' ? json_string(u->name) : NULL;
    json_t *object =
        json_pack("{s:o?, s:b}", "name", name, "admin", users_may(x->api->users, u, PERMISSION_ADMIN, NO_KEY));

    add_ranges(object, x, PERMISSION_READ, "read_ranges");
    add_ranges(object, x, PERMISSION_WRITE, "write_ranges");
    if (u->expires_ms != 0)
        json_add_text(object, "expires", timestamp_of(u->expires_ms).text);
    return object;
}

void api_user_get(struct exchange *x)
{
    if (request_is_admission_provisional(x->api))
        access_refuse_until_caught_up(x);
    else
        response_send_json(x->request, 200, user_object(x), NULL);
}
