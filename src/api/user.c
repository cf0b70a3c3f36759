/* GET /user: the user that the request is from, and its rights.
 *
 * {"name":NAME|null,"admin":bool,"read":[PREFIX,..],"write":[PREFIX,..]}. The prefixes are
 * percent-encoded, and "" stands for all keys. */
#include "api/handlers.h"
#include "api_common/users.h"
#include "wire/key.h"

static void add_prefix(void *array, struct view prefix)
{
    struct bytes encoded = {.limit = BYTES_NO_LIMIT};

    key_encode(&encoded, prefix);
    bytes_append_char(&encoded, '\0');
    json_array_append_new(array, json_string((const char *)encoded.data));
    bytes_clear(&encoded);
}

static json_t *prefixes_of(const struct user *u, enum right right)
{
    json_t *array = json_array();

    users_visit_prefixes(u, right, add_prefix, array);
    return array;
}

void api_user_get(struct exchange *x)
{
    const struct user *u = &x->user;
    json_t *name = u->name[0] != '\0' ? json_string(u->name) : NULL;

    answer_json(x->request, 200,
                json_pack("{s:o?, s:b, s:o, s:o}", "name", name, "admin", users_may(u, RIGHT_ADMIN, NO_KEY), "read",
                          prefixes_of(u, RIGHT_READ), "write", prefixes_of(u, RIGHT_WRITE)),
                NULL);
}
