/* jsonl_read.c -- reads the lines of jsonl.h: those of a backup, a bulk write or a transaction. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/checksum.h"
#include "base/err.h"
#include "base/text.h"
#include "base/unicode.h"
#include "wire/base64.h"
#include "wire/entry.h"
#include "wire/jsonl/json_line.h"
#include "wire/jsonl/jsonl.h"
#include "wire/limits.h"
#include "wire/old/old_lease.h"

#define NO_HEADER "it does not begin with {\"raftd_backup\":1}, as a backup does"
#define NO_BACKUP                                                                                                      \
    "it is not a backup of raftd or a snapshot of etcd: if it is compressed or encrypted, unpack or decrypt it first"
#define CUT_OFF "it ends before the last line of a backup, {\"count\":..}: the file is truncated, so fetch it again"
#define KEY_ORDER                                                                                                      \
    "the key is not greater than the one before it: keys must be in ascending byte order, before all leases"
#define LEASE_ORDER                                                                                                    \
    "the lease is out of order: leases must be sorted by the 8 bytes of their ids, the lowest byte first"

/* The fields of pairs, then those of backups, then those of the formats of etcd and Consul. */
enum { KEY, ETAG, VALUE, VALUE_BASE64, TTL, LEASE_TTL, DELETE, PAIR_FIELDS };
enum {
    CREATED = PAIR_FIELDS,
    KEY_VERSION,
    LEASE,
    LEASE_ID,
    COUNT,
    XXH3,
    RAFTD_BACKUP,
    CLUSTER,
    INDEX,
    TERM,
    AUTH,
    OWN_FIELDS
};
enum { KVS = OWN_FIELDS, REVISION, FLAGS, FIELDS };
static const char *const field_names[FIELDS] = {
    "key",     "etag",  "value",    "value_base64",    "ttl",  "lease_ttl",    "delete",  "created",
    "version", "lease", "lease_id", "count",           "xxh3", "raftd_backup", "cluster", "index",
    "term",    "auth",  "kvs",      "create_revision", "flags"};

struct line {
    struct reader *r;
    struct view raw, trimmed; /* with its newline, and as it was parsed */
    bool has_newline, is_too_long;
    struct view unknown; /* the name of a field that is not among the PAIR_FIELDS */
    struct json_line_field fields[FIELDS];
};

static bool fail(const struct line *l, const char *fault)
{
    return reader_fail(l->r, ERR_MALFORMED, fault);
}

static bool has(const struct line *l, unsigned name)
{
    return l->fields[name].kind != LINE_ABSENT;
}

static bool has_literal(const struct line *l, unsigned name, const char *word)
{
    return l->fields[name].kind == LINE_LITERAL && view_equal(l->fields[name].text, view_of_text(word));
}

static bool is_blank(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r';
}

/* Removes what editors add to a line: a byte-order mark, a carriage return, blanks. */
static struct view trim(struct view line)
{
    line = unicode_without_mark(line);
    while (line.size > 0 && is_blank(line.data[line.size - 1]))
        line.size--;
    return line;
}

/* Recognises the output of etcdctl, {"kvs":[..]} or lines made of it, and of consul,
 * {"key":..,"flags":0,"value":..} in this order. Their values are in base64, which would be stored
 * as it is. */
static bool is_foreign(const struct line *l)
{
    const struct json_line_field *f = l->fields;

    if (has(l, REVISION))
        return true;
    if (!has(l, KEY) || !has(l, VALUE))
        return f[KVS].kind == LINE_NESTED;
    return f[FLAGS].kind == LINE_NUMBER && !has(l, ETAG) && f[KEY].text.data < f[FLAGS].text.data &&
           f[FLAGS].text.data < f[VALUE].text.data;
}

/* The checksum of a backup is that of its bytes, or that of its trimmed lines. */
static void add_to_sums(const struct line *l)
{
    /* Trimming has left the line as it is, so its own newline follows it. */
    bool untouched = l->trimmed.size > 0 && l->trimmed.size + 1 == l->raw.size;

    if (l->r->sum == NULL)
        return;
    checksum_stream_add(l->r->sum, l->raw.data, l->raw.size);
    checksum_stream_add(l->r->trimmed_sum, l->trimmed.data, l->trimmed.size + untouched);
    if (l->trimmed.size > 0 && !untouched)
        checksum_stream_add(l->r->trimmed_sum, "\n", 1);
}

/* The line and all that has been received after it. */
static struct view line_and_rest(const struct line *l)
{
    const uint8_t *end = l->r->rest.data + l->r->rest.size;

    return view_of(l->trimmed.data, (size_t)(end - l->trimmed.data));
}

/* Whether the line is of a backup that has had no trailer, and ends without a newline. */
static bool ends_backup_early(const struct line *l)
{
    return l->r->in_lines && !l->r->ended && !l->has_newline;
}

/* Only a backup has checksums. */
static bool is_in_place_of_header(const struct line *l)
{
    return l->r->sum != NULL && !l->r->in_lines;
}

/* Fails at a line that is too long or invalid, and names its format if that is recognised. */
static bool fail_to_parse(const struct line *l, const struct json_line *json)
{
    const char *other_format = NULL;

    if (ends_backup_early(l) && !l->is_too_long)
        return fail(l, CUT_OFF);
    other_format = json_line_document(json, line_and_rest(l));
    if (other_format != NULL)
        return fail(l, other_format);
    if (is_in_place_of_header(l) && (l->is_too_long || !view_starts_with(l->trimmed, view_of_text("{"))))
        return fail(l, NO_BACKUP);
    if (l->is_too_long)
        return reader_fail(l->r, ERR_TOO_LONG, "it is too long");
    return fail(l, json_line_error(json));
}

static bool parse(struct line *l)
{
    struct json_line json = {.names = field_names, .fields = l->fields, .count = FIELDS, .known = PAIR_FIELDS};

    json.texts = bytes_reserve(&l->r->texts, l->trimmed.size);
    /* Even a line that is too long is parsed: where the parser stops tells its format. */
    if (!json_line_parse(&json, l->trimmed) || l->is_too_long)
        return fail_to_parse(l, &json);
    l->unknown = json.unknown;
    if (is_foreign(l))
        return fail(l, JSON_LINE_FOREIGN);
    return true;
}

/* Whether a long line is invalid however it goes on. `piece` is the end of `so_far`. */
static bool is_hopeless(struct view so_far, struct view piece)
{
    struct view begin;

    if (so_far.size < JSON_LINE_SCANNED_BYTES)
        return false;
    if (memchr(piece.data, '\0', piece.size) != NULL)
        return true;
    begin = text_trim(trim(view_of(so_far.data, JSON_LINE_BEGIN_BYTES)), " \t\r");
    return begin.size > 0 && begin.data[0] != '{';
}

/* Takes the bytes up to the next newline or the end. It stops to receive after `max` of them, and
 * when they cannot become a JSON object. */
static void take_line(struct reader *r, size_t max, struct line *l)
{
    const uint8_t *newline = NULL;
    size_t size = 0;

    while (newline == NULL && size <= max && reader_has(r, size + 1)) {
        const struct view piece = view_of(r->rest.data + size, MIN(r->rest.size - size, JSON_LINE_SCANNED_BYTES));

        newline = memchr(piece.data, '\n', piece.size);
        size = newline != NULL ? (size_t)(newline - r->rest.data) : size + piece.size;
        if (newline == NULL && is_hopeless(view_of(r->rest.data, size), piece))
            break;
    }
    l->has_newline = newline != NULL;
    l->is_too_long = size > max;
    l->trimmed = trim(view_of(r->rest.data, MIN(size, max)));
    l->raw = reader_take(r, l->has_newline ? size + 1 : size);
}

static_assert(JSON_EMPTY_LINES_MAX_BYTES == 1048576, "the error of read_line names the limit");

/* Parses the next line that is not empty. It may have `max` bytes before its newline. */
static bool read_line(struct reader *r, size_t max, struct line *l)
{
    const uint64_t begin = r->offset;

    *l = (struct line){.r = r};
    for (r->line++; reader_has(r, 1); r->line++) {
        take_line(r, max, l);
        if (r->err != 0)
            return false;
        if (l->trimmed.size > 0 || l->is_too_long)
            return parse(l);
        if (r->offset - begin > JSON_EMPTY_LINES_MAX_BYTES)
            return fail(l, "there is more than 1 MiB of consecutive empty lines");
        add_to_sums(l);
    }
    return false;
}

/* Sets *out, unless the field is missing. */
static bool take_number(const struct line *l, unsigned name, uint64_t *out)
{
    char fault[80];

    if (!has(l, name) || json_line_number(&l->fields[name], out))
        return true;
    snprintf(fault, sizeof fault, "\"%s\" must be a whole number, without quotation marks", field_names[name]);
    return fail(l, fault);
}

static bool take_value(const struct line *l, struct view *value)
{
    const bool is_plain = l->fields[VALUE].kind == LINE_STRING;
    const bool is_coded = l->fields[VALUE_BASE64].kind == LINE_STRING;

    if (has(l, VALUE) && !is_plain && !is_coded)
        return fail(l, "\"value\" must be a string: jq -c '.value|=tostring' FILE converts other types");
    if (is_plain == is_coded)
        return fail(l, "a pair must have either \"value\" or \"value_base64\", as a string");
    if (is_plain) {
        *value = l->fields[VALUE].text;
        return true;
    }
    bytes_reset(&l->r->value);
    if (!base64_decode(&l->r->value, l->fields[VALUE_BASE64].text))
        return fail(l, "\"value_base64\" is not valid base64");
    *value = bytes_view(&l->r->value);
    return true;
}

/* Sets the name of *out. */
static bool decode_key(const struct line *l, struct record *out)
{
    const struct view text = l->fields[KEY].text;
    size_t room = 0, size = 0;

    if (l->fields[KEY].kind != LINE_STRING)
        return false;
    room = MIN(text.size, COMMAND_KEY_MAX);
    if (text_percent_decode(text, bytes_reserve(&l->r->key, room), room, &size) != 0)
        return false;
    out->key = view_of(l->r->key.data, size);
    if (l->r->has_old_leases)
        old_lease_decode_key(out);
    return record_name_is_valid(record_name_of(out));
}

/* Sets *ttl_ms, unless the field is missing or null. */
static bool take_seconds(const struct line *l, unsigned name, uint64_t *ttl_ms)
{
    uint64_t seconds = 0;
    char fault[120];

    if (!has(l, name) || has_literal(l, name, "null"))
        return true;
    if (json_line_number(&l->fields[name], &seconds) && seconds > 0 && seconds <= RECORD_TTL_MAX_MS / 1000) {
        *ttl_ms = 1000 * seconds;
        return true;
    }
    snprintf(fault, sizeof fault, "\"%s\" must be a whole number of seconds, 1 to 9000000000, without quotation marks",
             field_names[name]);
    return fail(l, fault);
}

/* For a line that writes a key: the copy of a key with a lease gets the time of that lease, unless
 * the line has a time of its own. */
static bool take_lease_ttl(const struct line *l, struct record *out)
{
    if (out->ttl_ms != 0)
        return true;
    return take_seconds(l, LEASE_TTL, &out->ttl_ms);
}

static_assert(COMMAND_KEY_MAX == 4096, "the error of take_head names the limit");

/* Makes *out a record with only the key and the time to live. */
static bool take_head(const struct line *l, struct record *out)
{
    *out = (struct record){};
    if (!has(l, KEY))
        return fail(l, "there is no \"key\" (in lower case): a pair is {\"key\":\"K\",\"value\":\"V\"}");
    if (!decode_key(l, out))
        return fail(l, "\"key\" is not a percent-encoded key of 1 to 4096 bytes (a % in it is written %25)");
    return take_seconds(l, TTL, &out->ttl_ms);
}

bool jsonl_read_header(struct reader *r)
{
    uint64_t format = 0;
    struct line l;

    r->sum = checksum_stream_new(0);
    r->trimmed_sum = checksum_stream_new(0);
    if (!read_line(r, JSON_LINE_HEADER_MAX_BYTES, &l))
        return fail(&l, CUT_OFF);
    if (!take_number(&l, RAFTD_BACKUP, &format))
        return false;
    if (format == 0 && has(&l, KEY))
        return fail(&l, NO_HEADER ": POST /db/ writes a listing");
    if (format == 0)
        return fail(&l, NO_HEADER);
    if (format > JSONL_FORMAT)
        return fail(&l, "this version of raftd does not support its format");
    add_to_sums(&l);
    r->in_lines = true;
    r->has_old_leases = format == JSONL_FORMAT_OLD;
    if (has(&l, AUTH))
        dump_set_auth_mode(&r->header, auth_mode_of_name(l.fields[AUTH].text));
    return take_number(&l, CLUSTER, &r->header.cluster) && take_number(&l, INDEX, &r->header.position.index) &&
           take_number(&l, TERM, &r->header.position.term);
}

static bool has_sum(const struct line *l, const struct checksum_stream *sum)
{
    char text[17];

    snprintf(text, sizeof text, "%016" PRIx64, checksum_stream_value(sum));
    return view_equal(l->fields[XXH3].text, view_of_text(text));
}

/* Returns false, as no record follows. */
static bool take_trailer(struct reader *r, struct line *l)
{
    uint64_t count = 0;

    if (!take_number(l, COUNT, &count) || count != r->count)
        return fail(l, "\"count\" is not the number of pairs before it");
    if (has(l, XXH3) && !has_sum(l, r->sum) && !has_sum(l, r->trimmed_sum))
        return fail(
            l, "\"xxh3\" is not the checksum of the lines before it: leave it out if they were changed on purpose");
    r->ended = true;
    if (read_line(r, JSON_LINE_MAX_BYTES, l))
        return fail(l, "there is trailing data after the last line of a backup");
    return false;
}

/* An id has 64 bits. It is written without a sign, so one that etcd's API shows as negative is 2^63
 * or more here. */
static bool take_lease(const struct line *l, uint64_t *out)
{
    if (!has(l, LEASE) || json_line_u64(&l->fields[LEASE], out))
        return true;
    return fail(l, "\"lease\" must be a whole number below 2^64, without a sign or quotation marks");
}

/* As take_head, for the line of a lease. */
static bool take_lease_head(const struct line *l, struct record *out)
{
    uint64_t id = 0;

    if (has(l, KEY))
        return fail(l, "it has \"key\" and \"lease_id\": the lease of a key is named by \"lease\"");
    if (!json_line_u64(&l->fields[LEASE_ID], &id) || id == 0)
        return fail(l, "\"lease_id\" must be a whole number from 1 to 2^64 - 1, without quotation marks");
    *out = (struct record){.key = record_lease_key(id, bytes_reserve(&l->r->key, RECORD_LEASE_KEY_SIZE)),
                           .is_lease = true};
    if (!take_seconds(l, TTL, &out->ttl_ms))
        return false;
    if (out->ttl_ms == 0)
        return fail(l, "a lease needs \"ttl\", in seconds");
    return true;
}

static bool take_backup_head(const struct line *l, struct record *out)
{
    if (has(l, LEASE_ID) && !l->r->has_old_leases)
        return take_lease_head(l, out);
    return take_head(l, out);
}

/* The numbers of a record that a backup has besides the time to live. */
static bool take_attributes(const struct line *l, struct record *out)
{
    return take_number(l, ETAG, &out->revision) && take_number(l, CREATED, &out->created) &&
           take_number(l, KEY_VERSION, &out->version) && take_lease(l, &out->lease);
}

bool jsonl_read_record(struct reader *r, struct record *out)
{
    struct line l;

    if (!read_line(r, JSON_LINE_MAX_BYTES, &l))
        return fail(&l, CUT_OFF);
    if (has(&l, COUNT))
        return take_trailer(r, &l);
    if (!take_backup_head(&l, out) || !take_attributes(&l, out) || !take_value(&l, &out->value))
        return false;
    /* A backup is loaded as it is read, so its keys must be sorted and unique. */
    if (!reader_ascends(r, record_name_of(out)))
        return fail(&l, out->is_lease ? LEASE_ORDER : KEY_ORDER);
    if (out->value.size > ENTRY_PAYLOAD_MAX || !record_expiry_is_valid(out))
        return fail(&l, "the size of the value or the attributes of the record are invalid");
    if (out->revision == 0 || out->revision > r->header.position.index)
        out->revision = MAX(r->header.position.index, 1);
    if (out->created == 0 || out->created > out->revision)
        out->created = out->revision;
    add_to_sums(&l);
    r->count++;
    return true;
}

/* Fails at the header or the trailer of a backup. */
static bool check_no_backup(const struct line *l)
{
    if (!has(l, KEY) && (has(l, RAFTD_BACKUP) || has(l, COUNT)))
        return fail(l, "it is a backup, which PUT /backup restores: sed '1d;$d' FILE extracts only its keys");
    if (!has(l, KEY) && has(l, LEASE_ID))
        return fail(l, "it is a lease, which only PUT /backup restores: leave out the lines with \"lease_id\"");
    return true;
}

/* A line of a backup names the lease of its key, but not its time. It is known by "etag" and the
 * number in "lease"; in lines from elsewhere "lease" is ignored like any unknown field. */
static bool check_no_lease_is_lost(const struct line *l, const struct record *r)
{
    uint64_t lease = 0;

    if (r->ttl_ms != 0 || !has(l, ETAG))
        return true;
    if (!json_line_u64(&l->fields[LEASE], &lease) || lease == 0)
        return true;
    return fail(l, "its key has a lease, and the copy would never expire: add \"ttl\", or copy a listing");
}

static size_t longest_line(size_t value_max)
{
    return JSON_ESCAPED_MAX * value_max + JSON_PAIR_REST_BYTES;
}

static bool check_value_size(struct reader *r, const struct record *pair, size_t value_max)
{
    if (pair->value.size > value_max)
        return reader_fail(r, ERR_TOO_LONG, "the value is too long");
    return true;
}

bool jsonl_read_bulk(struct reader *r, size_t value_max, struct record *out)
{
    struct line l;

    if (!read_line(r, longest_line(value_max), &l) || !check_no_backup(&l) || !take_head(&l, out) ||
        !take_value(&l, &out->value))
        return false;
    if (!take_lease_ttl(&l, out) || !check_no_lease_is_lost(&l, out))
        return false;
    r->count++;
    return check_value_size(r, out, value_max);
}

bool jsonl_read_listed(struct reader *r, struct record *out)
{
    struct line l;

    if (!read_line(r, JSON_LINE_MAX_BYTES, &l) || !take_head(&l, out))
        return false;
    if (has(&l, LEASE_TTL))
        out->lease = JSONL_UNNAMED_LEASE;
    return take_number(&l, ETAG, &out->revision) && take_lease_ttl(&l, out) && take_value(&l, &out->value);
}

static bool fail_at_unknown_field(const struct line *l)
{
    struct bytes *name = &l->r->value;
    char fault[160];

    bytes_reset(name);
    text_json_escape(name, view_of(l->unknown.data, MIN(l->unknown.size, QUOTED_NAME_MAX)));
    bytes_append_char(name, '\0');
    snprintf(fault, sizeof fault,
             "unknown field \"%.60s\": a line takes key, etag, value, value_base64, ttl, lease_ttl, delete",
             (const char *)name->data);
    return fail(l, fault);
}

static bool only_checks(const struct jsonl_item *item)
{
    return item->checks && !item->sets && !item->deletes && item->pair.ttl_ms == 0;
}

/* Nothing is ignored: a misspelt condition would let two clients succeed. */
bool jsonl_read_step(struct reader *r, size_t value_max, struct jsonl_item *out)
{
    struct line l;

    if (!read_line(r, longest_line(value_max), &l) || !check_no_backup(&l))
        return false;
    if (l.unknown.data != NULL)
        return fail_at_unknown_field(&l);
    if (!take_head(&l, &out->pair) || !take_number(&l, ETAG, &out->pair.revision))
        return false;
    if (has(&l, DELETE) && l.fields[DELETE].kind != LINE_LITERAL)
        return fail(&l, "\"delete\" must be true, without quotation marks");
    out->line = r->line;
    out->checks = has(&l, ETAG);
    out->sets = has(&l, VALUE) || has(&l, VALUE_BASE64);
    out->deletes = has_literal(&l, DELETE, "true");
    if (out->sets && out->deletes)
        return fail(&l, "it has a value and \"delete\": leave one of them out");
    if (!out->sets && !out->deletes && !only_checks(out))
        return fail(&l, "a line must have \"value\" (and \"ttl\") to set, \"delete\":true, or \"etag\" alone to check");
    if (!out->sets)
        return true;
    if (!take_lease_ttl(&l, &out->pair) || !take_value(&l, &out->pair.value))
        return false;
    return check_value_size(r, &out->pair, value_max);
}
