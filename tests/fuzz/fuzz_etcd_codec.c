/* Each message of etcd's API, from protobuf and from JSON. An accepted message must come back from
 * its own encoding, and its JSON must be valid. The first byte chooses the message. */
#include <jansson.h>
#include <stdcountof.h>
#include <string.h>

#include "base/check.h"
#include "etcd/limits.h"
#include "etcd/message/message_json.h"
#include "etcd/message/messages.h"
#include "fuzz.h"

#define DEPTH_MAX 100 /* of messages; the JSON of deeper ones may be refused */

#define TABLE(name, ...)  etcd_##name,
#define MEMBER(name, ...) struct etcd_##name name;

static const struct pb_field *const tables[] = {ETCD_MESSAGES(TABLE, unused)};

union message {
    ETCD_MESSAGES(MEMBER, unused)
};

/* Whether it decodes, with all that is nested in it. */
static bool is_valid(const struct pb_field *fields, struct view in, unsigned depth)
{
    union message m;
    bool valid = depth < DEPTH_MAX && pb_decode(fields, in, &m);

    for (struct pb_item item; valid && pb_next(&in, &item);)
        for (const struct pb_field *f = fields; f->number != 0; f++)
            if (f->number == item.number && f->type == PB_MESSAGE)
                valid = is_valid(f->fields, item.bytes, depth + 1);
    return valid;
}

/* The member has the field's last item, or as a list all of them. */
static void check_member(const struct pb_field *f, struct view in, const void *member)
{
    struct view list = f->repeated ? *(const struct view *)member : view_of(NULL, 0), one;
    struct pb_item last = {};

    for (struct pb_item item; pb_next(&in, &item);) {
        if (item.number != f->number)
            continue;
        last = item;
        CHECK(!f->repeated || (pb_take(&list, &one) && view_equal(one, item.bytes)));
    }
    CHECK(!pb_take(&list, &one));
    if (f->type < PB_ENUMS)
        CHECK(*(const int64_t *)member == (int64_t)last.value);
    else if (f->type > PB_ENUMS && !f->repeated)
        CHECK(view_equal(*(const struct view *)member, last.bytes));
}

static void check_protobuf(const struct pb_field *fields, struct view in)
{
    struct bytes out = {.limit = SIZE_MAX / 2};
    union message m, back;
    size_t at = 0;

    if (!pb_decode(fields, in, &m))
        return;
    pb_encode(&out, fields, &m);
    CHECK(pb_decode(fields, bytes_view(&out), &back));
    for (const struct pb_field *f = fields; f->number != 0; f++) {
        check_member(f, in, (const uint8_t *)&m + at);
        if (!f->repeated) /* pb_encode takes a single item, not a list */
            check_member(f, in, (const uint8_t *)&back + at);
        at += f->type <= PB_ENUMS ? sizeof(int64_t) : sizeof(struct view);
    }
    bytes_clear(&out);
}

/* For a valid message. */
static void check_json(const struct pb_field *fields, struct view message)
{
    struct bytes json = {.limit = SIZE_MAX / 2}, back = json, again = json;
    json_t *parsed = NULL;
    struct why why = {};

    message_to_json(fields, message, &json);
    parsed = json_loadb((const char *)json.data, json.size, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
    CHECK(json_is_object(parsed));
    CHECK(memchr(json.data, '\n', json.size) == NULL); /* a stream has a message in each line */
    if (message_from_json(fields, bytes_view(&json), GATEWAY_VALUES_MIN, &back, &why) == 0) {
        message_to_json(fields, bytes_view(&back), &again);
        CHECK(view_equal(bytes_view(&json), bytes_view(&again)));
    } else { /* only for an enum without a name */
        CHECK(memmem(json.data, json.size, ":\"\"", 3) != NULL);
    }
    json_decref(parsed);
    bytes_clear(&json);
    bytes_clear(&back);
    bytes_clear(&again);
}

static void check_message(const struct pb_field *fields, struct view in)
{
    check_protobuf(fields, in);
    if (is_valid(fields, in, 0))
        check_json(fields, in);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes message = {.limit = SIZE_MAX / 2};
    const struct pb_field *fields = NULL;
    struct why why = {};
    union message m;

    if (size == 0)
        return 0;
    fields = tables[data[0] % countof(tables)];
    check_message(fields, view_of(data + 1, size - 1));
    if (message_from_json(fields, view_of(data + 1, size - 1), GATEWAY_VALUES_MIN, &message, &why) == 0) {
        CHECK(pb_decode(fields, bytes_view(&message), &m));
        check_message(fields, bytes_view(&message));
    } else {
        CHECK(why.text[0] != '\0');
    }
    bytes_clear(&message);
    return 0;
}
