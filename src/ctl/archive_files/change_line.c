#include "ctl/archive_files/change_line.h"

#include "base/check.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "wire/base64.h"
#include "wire/jsonl/json_line.h"

enum {
    KEY,
    ETAG,
    TIME,
    USER,
    CLIENT,
    CREATED,
    KEY_VERSION,
    VALUE,
    VALUE_BASE64,
    DELETED,
    EXPIRED,
    TTL_MS,
    LEASE,
    LEASE_ETAG,
    LEASE_TTL,
    LEASE_OWNER,
    FIELDS
};
static const char *const field_names[FIELDS] = {
    "key",          "etag",    "time",    "user",   "client", "created",    "version",   "value",
    "value_base64", "deleted", "expired", "ttl_ms", "lease",  "lease_etag", "lease_ttl", "lease_owner"};

void change_line_init(struct change_line *c)
{
    bytes_init(&c->texts, BYTES_NO_LIMIT);
    bytes_init(&c->value, BYTES_NO_LIMIT);
}

void change_line_clear(struct change_line *c)
{
    bytes_clear(&c->texts);
    bytes_clear(&c->value);
}

/* Returns 0 for a missing field. */
static uint64_t number_of(const struct json_line_field *field)
{
    uint64_t number = 0;

    return json_line_u64(field, &number) ? number : 0;
}

static bool take_key(struct change_line *c, struct view encoded)
{
    size_t size = 0;

    if (text_percent_decode(encoded, c->key, sizeof c->key, &size) != 0)
        return false;
    c->record.key = view_of(c->key, size);
    return size > 0;
}

static bool take_value(struct change_line *c, const struct json_line_field *fields)
{
    if (fields[VALUE].kind == LINE_STRING) {
        c->record.value = fields[VALUE].text;
        return true;
    }
    if (fields[VALUE_BASE64].kind != LINE_STRING)
        return false;
    bytes_reset(&c->value);
    if (!base64_decode(&c->value, fields[VALUE_BASE64].text))
        return false;
    c->record.value = bytes_view(&c->value);
    return true;
}

static bool take_attributes(struct change_line *c, const struct json_line_field *fields)
{
    struct record *r = &c->record;

    r->created = number_of(&fields[CREATED]);
    r->version = number_of(&fields[KEY_VERSION]);
    r->ttl_ms = number_of(&fields[TTL_MS]);
    r->lease = number_of(&fields[LEASE]);
    c->grant.revision = number_of(&fields[LEASE_ETAG]);
    c->grant.ttl_ms = 1000 * number_of(&fields[LEASE_TTL]);
    c->grant.owner = fields[LEASE_OWNER].text;

    if (r->created > r->revision || c->grant.revision > r->revision)
        return false;
    if (c->grant.owner.size > ORIGIN_TEXT_MAX) /* an edited backup's owner that was not UTF-8 */
        c->grant.owner.size = 0;
    return record_expiry_is_valid(r);
}

bool change_line_parse(struct change_line *c, struct view line)
{
    struct json_line_field fields[FIELDS] = {{.kind = LINE_ABSENT}};
    struct json_line json = {.names = field_names, .fields = fields, .count = FIELDS, .known = FIELDS};

    CHECK(line.size > 0);
    json.texts = bytes_reserve(&c->texts, line.size);
    if (!json_line_parse(&json, view_of(line.data, line.size - 1)))
        return false;
    c->is_deletion = fields[DELETED].kind != LINE_ABSENT;
    c->is_expiry = fields[EXPIRED].kind != LINE_ABSENT;
    c->user = fields[USER].text;
    c->client = fields[CLIENT].text;
    c->record = (struct record){.revision = number_of(&fields[ETAG])};
    c->grant = (struct lease_grant){};
    if (timestamp_parse(fields[TIME].text, &c->time_ms, NULL) != 0)
        c->time_ms = 0;
    if (!record_exists(&c->record) || !take_key(c, fields[KEY].text))
        return false;
    if (c->is_deletion)
        return true;
    if (!take_value(c, fields))
        return false;
    if (c->record.value.size > ENTRY_PAYLOAD_MAX)
        return false;
    return take_attributes(c, fields);
}

/* The key is the first field, and its percent-encoding leaves nothing for JSON to escape. */
bool change_line_parse_key(struct change_line *c, struct view line)
{
    if (!text_skip(&line, "{\"key\":\""))
        return false;
    return take_key(c, text_cut(&line, '"'));
}
