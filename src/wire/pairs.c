#include "wire/pairs.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/checksum.h"
#include "base/err.h"
#include "base/text.h"
#include "wire/json_line.h"
#include "wire/key.h"

#define PAIRS_FORMAT 1

void pairs_base64_encode(struct bytes *out, struct view in)
{
    uint8_t *room = bytes_reserve(out, (in.size + 2) / 3 * 4 + 1); /* OpenSSL adds a NUL */

    if (room != NULL)
        out->size += (size_t)EVP_EncodeBlock(room, in.data, (int)in.size);
}

/* OpenSSL lets blanks, padding in the middle and unused bits pass, so the result is encoded again,
 * after itself, and compared. */
bool pairs_base64_decode(struct bytes *out, struct view in)
{
    uint8_t *room = bytes_reserve(out, 2 * in.size);
    int size = room != NULL && in.size > 0 ? EVP_DecodeBlock(room, in.data, (int)in.size) : 0;

    if (size < 3)
        return in.size == 0;
    size -= (in.data[in.size - 1] == '=') + (in.data[in.size - 2] == '=');
    out->size += (size_t)size;
    return view_equal(in, view_of(room + size, (size_t)EVP_EncodeBlock(room + size, room, size)));
}

/* ---- writing ---- */

void pairs_append_head(struct bytes *out, const struct record *r)
{
    bytes_append_text(out, "{\"key\":\"");
    key_encode(out, r->key);
    bytes_printf(out, "\",\"etag\":%" PRIu64, r->revision);
    if (r->ttl_ms != 0)
        bytes_printf(out, ",\"ttl\":%" PRIu64, (r->ttl_ms + 999) / 1000);
}

/* A piece ends after a whole character, or after the three bytes of a group of base64. */
static bool may_end_at(const struct pairs_value *v, size_t end)
{
    if (end == v->value.size)
        return true;
    if (v->is_text)
        return (v->value.data[end] & 0xc0) != 0x80; /* that byte begins a character */
    return end % 3 == 0;
}

static void append_piece(struct bytes *out, const struct pairs_value *v, size_t end)
{
    const struct view piece = view_of(v->value.data + v->sent, end - v->sent);

    if (v->is_text)
        text_json_escape(out, piece);
    else
        pairs_base64_encode(out, piece);
}

bool pairs_append_value(struct bytes *out, struct pairs_value *v, size_t most)
{
    size_t end = v->value.size - v->sent > most ? v->sent + most : v->value.size;

    if (v->sent == 0) {
        v->is_text = text_is_utf8(v->value);
        bytes_append_text(out, v->is_text ? ",\"value\":\"" : ",\"value_base64\":\"");
    }
    while (!may_end_at(v, end))
        end++;
    if (end > 0)
        append_piece(out, v, end);
    v->sent = end;
    if (end == v->value.size)
        bytes_append_text(out, "\"}\n");
    return end == v->value.size;
}

void pairs_append(struct bytes *out, const struct record *r)
{
    pairs_append_head(out, r);
    pairs_append_value(out, &(struct pairs_value){.value = r->value}, SIZE_MAX);
}

void pairs_append_backup(struct bytes *out, const struct record *r)
{
    pairs_append_head(out, r);
    if (r->version > 1)
        bytes_printf(out, ",\"created\":%" PRIu64 ",\"version\":%" PRIu64, r->created, r->version);
    if (r->lease != 0)
        bytes_printf(out, ",\"lease\":%" PRIu64, r->lease);
    pairs_append_value(out, &(struct pairs_value){.value = r->value}, SIZE_MAX);
}

void pairs_append_header(struct bytes *out, uint64_t cluster, uint64_t index, uint64_t term)
{
    bytes_printf(out, "{\"raftd_backup\":%d,\"cluster\":%" PRIu64 ",\"index\":%" PRIu64 ",\"term\":%" PRIu64 "}\n",
                 PAIRS_FORMAT, cluster, index, term);
}

void pairs_append_trailer(struct bytes *out, uint64_t count, uint64_t checksum)
{
    bytes_printf(out, "{\"count\":%" PRIu64 ",\"xxh3\":\"%016" PRIx64 "\"}\n", count, checksum);
}

/* ---- reading ---- */

#define LINE_MAX_BYTES (256u << 20) /* in a backup: the largest value, with each byte escaped */
#define ESCAPED_MAX    6            /* bytes that a byte of a value takes */
#define LINE_REST      4096         /* bytes of a line without its value */

#define CUT_OFF "it ends before the last line of a backup, {\"count\":..}: the file is cut off, so fetch it again"

/* The fields of pairs, then those of backups, then those of the formats of etcd and Consul. */
enum { KEY, ETAG, VALUE, VALUE_BASE64, TTL, DELETE, PAIR_FIELDS };
enum { CREATED = PAIR_FIELDS, KEY_VERSION, LEASE, COUNT, XXH3, RAFTD_BACKUP, CLUSTER, INDEX, TERM, OWN_FIELDS };
enum { KVS = OWN_FIELDS, REVISION, FLAGS, FIELDS };
static const char *const field_names[FIELDS] = {
    "key",   "etag", "value",        "value_base64", "ttl",   "delete", "created", "version",         "lease",
    "count", "xxh3", "raftd_backup", "cluster",      "index", "term",   "kvs",     "create_revision", "flags"};

struct line {
    struct reader *r;
    struct view raw, trimmed; /* with its newline, and as it was parsed */
    struct view unknown;      /* the name of a field that is not among the PAIR_FIELDS */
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

/* Removes what editors add to a line: a byte-order mark, a carriage return, blanks. */
static struct view trim(struct view line)
{
    if (line.size >= 3 && memcmp(line.data, "\xef\xbb\xbf", 3) == 0)
        line = view_of(line.data + 3, line.size - 3);
    while (line.size > 0 &&
           (line.data[line.size - 1] == ' ' || line.data[line.size - 1] == '\t' || line.data[line.size - 1] == '\r'))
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

/* A line of `size` bytes that is too long or invalid is described by its format, if that is
 * recognised. */
static bool parse(struct line *l, size_t size, size_t most)
{
    struct reader *r = l->r;
    struct json_line json = {.names = field_names, .fields = l->fields, .count = FIELDS, .known = PAIR_FIELDS};
    const char *fault = NULL;

    json.texts = bytes_reserve(&r->texts, l->trimmed.size);
    if (json_line_parse(&json, l->trimmed) && size <= most) {
        l->unknown = json.unknown;
        if (is_foreign(l))
            return fail(l, JSON_LINE_FOREIGN);
        return true;
    }
    /* An invalid line without a newline is the last of its file. */
    if (r->in_lines && !r->ended && size == l->raw.size && size <= most)
        return fail(l, CUT_OFF);
    fault =
        json_line_document(&json, view_of(l->trimmed.data, (size_t)(r->rest.data - l->trimmed.data) + r->rest.size));
    if (fault == NULL && size > most)
        return reader_fail(r, ERR_TOO_LONG, "it is too long");
    return fail(l, fault != NULL ? fault : json_line_fault(&json));
}

/* Parses the next line that is not empty. It may have `most` bytes before its newline. */
static bool read_line(struct reader *r, size_t most, struct line *l)
{
    *l = (struct line){.r = r};
    for (r->line++; reader_has(r, 1); r->line++) {
        const uint8_t *newline = NULL;
        size_t size = 0;

        while (newline == NULL && size <= most && reader_has(r, size + 1)) {
            newline = memchr(r->rest.data + size, '\n', r->rest.size - size);
            size = newline != NULL ? (size_t)(newline - r->rest.data) : r->rest.size;
        }
        l->trimmed = trim(view_of(r->rest.data, MIN(size, most)));
        l->raw = reader_take(r, size + (newline != NULL));
        if (l->trimmed.size > 0 || size > most)
            return r->err == 0 && parse(l, size, most);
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
    snprintf(fault, sizeof fault, "\"%s\" is to be a whole number, without quotation marks", field_names[name]);
    return fail(l, fault);
}

static bool take_value(const struct line *l, struct view *value)
{
    const struct json_line_field *plain = &l->fields[VALUE], *coded = &l->fields[VALUE_BASE64];

    if (coded->kind != LINE_STRING && plain->kind != LINE_ABSENT && plain->kind != LINE_STRING)
        return fail(l, "\"value\" is to be a text: jq -c '.value|=tostring' FILE makes one of any other");
    if ((plain->kind == LINE_STRING) == (coded->kind == LINE_STRING))
        return fail(l, "a pair has one of \"value\" and \"value_base64\", a text");
    bytes_reset(&l->r->value);
    if (coded->kind == LINE_STRING && !pairs_base64_decode(&l->r->value, coded->text))
        return fail(l, "\"value_base64\" is no base64");
    *value = coded->kind == LINE_STRING ? bytes_view(&l->r->value) : plain->text;
    return true;
}

/* Makes *out a record with only the key and the time to live. Only a backup has keys of leases. */
static bool take_head(const struct line *l, struct record *out)
{
    size_t most = l->r->in_lines ? RECORD_KEY_MAX : COMMAND_KEY_MAX;
    uint64_t seconds = 0;

    *out = (struct record){.key.data = l->r->key};
    if (!has(l, KEY))
        return fail(l, "there is no \"key\" (in small letters): a pair is {\"key\":\"K\",\"value\":\"V\"}");
    if (l->fields[KEY].kind != LINE_STRING ||
        text_percent_decode(l->fields[KEY].text, l->r->key, most, &out->key.size) != 0 ||
        !record_key_is_valid(out->key))
        return fail(l, "\"key\" is no percent-encoded key of 1 to 480 bytes (a % in it is written %25)");
    if (!has(l, TTL) || has_literal(l, TTL, "null"))
        return true;
    if (!json_line_number(&l->fields[TTL], &seconds) || seconds == 0 || seconds > RECORD_TTL_MAX_MS / 1000)
        return fail(l, "\"ttl\" is to be a whole number of seconds, 1 to 9000000000, without quotation marks");
    out->ttl_ms = 1000 * seconds;
    return true;
}

bool pairs_read_header(struct reader *r)
{
    uint64_t format = 0;
    struct line l;

    r->sum = checksum_stream_new(0);
    r->trimmed_sum = checksum_stream_new(0);
    if (!read_line(r, LINE_MAX_BYTES, &l))
        return fail(&l, CUT_OFF);
    if (!take_number(&l, RAFTD_BACKUP, &format))
        return false;
    if (format == 0)
        return fail(&l,
                    has(&l, KEY)
                        ? "it does not begin with {\"raftd_backup\":1}, as a backup does: POST /db/ writes a listing"
                        : "it does not begin with {\"raftd_backup\":1}, as a backup does");
    if (format != PAIRS_FORMAT)
        return fail(&l, "its format is not the one that this version of raftd knows");
    add_to_sums(&l);
    r->in_lines = true;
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
    if (read_line(r, LINE_MAX_BYTES, l))
        return fail(l, "there is something behind the last line of a backup");
    return false;
}

bool pairs_read_record(struct reader *r, struct record *out)
{
    struct line l;

    if (!read_line(r, LINE_MAX_BYTES, &l))
        return fail(&l, CUT_OFF);
    if (has(&l, COUNT))
        return take_trailer(r, &l);
    if (!take_head(&l, out) || !take_number(&l, ETAG, &out->revision) || !take_number(&l, CREATED, &out->created) ||
        !take_number(&l, KEY_VERSION, &out->version) || !take_number(&l, LEASE, &out->lease) ||
        !take_value(&l, &out->value))
        return false;
    /* A backup is loaded as it is read, so its keys must be sorted and unique. */
    if (!reader_ascends(r, out->key))
        return fail(&l, "the key is not greater than the one before it: keys ascend in the order of their bytes");
    if (out->value.size > ENTRY_PAYLOAD_MAX || !record_expiry_is_valid(out))
        return fail(&l, "the size of the value or the attributes of the record are impossible");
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
        return fail(l, "it is a backup, which PUT /backup restores: sed '1d;$d' FILE has its keys alone");
    return true;
}

bool pairs_read_bulk(struct reader *r, size_t value_max, struct record *out)
{
    struct line l;

    if (!read_line(r, ESCAPED_MAX * value_max + LINE_REST, &l) || !check_no_backup(&l) || !take_head(&l, out) ||
        !take_value(&l, &out->value))
        return false;
    r->count++;
    if (out->value.size > value_max)
        return reader_fail(r, ERR_TOO_LONG, "the value is too long");
    return true;
}

/* Nothing is ignored: a misspelt condition would let two clients succeed. */
bool pairs_read_step(struct reader *r, struct pairs_item *out)
{
    struct line l;
    char fault[160];

    if (!read_line(r, LINE_MAX_BYTES, &l) || !check_no_backup(&l))
        return false;
    if (l.unknown.data != NULL) {
        bytes_reset(&r->value);
        text_json_escape(&r->value, view_of(l.unknown.data, MIN(l.unknown.size, 40)));
        bytes_append_char(&r->value, '\0');
        snprintf(fault, sizeof fault,
                 "unknown field \"%.60s\": a line takes key, etag, value, value_base64, ttl, delete",
                 (const char *)r->value.data);
        return fail(&l, fault);
    }
    if (!take_head(&l, &out->pair) || !take_number(&l, ETAG, &out->pair.revision))
        return false;
    if (has(&l, DELETE) && l.fields[DELETE].kind != LINE_LITERAL)
        return fail(&l, "\"delete\" is to be true, without quotation marks");
    out->line = r->line;
    out->checks = has(&l, ETAG);
    out->sets = has(&l, VALUE) || has(&l, VALUE_BASE64);
    out->deletes = has_literal(&l, DELETE, "true");
    if (out->sets && out->deletes)
        return fail(&l, "it has a value and \"delete\": leave one of them out");
    if (!out->sets && !out->deletes && (!out->checks || out->pair.ttl_ms != 0))
        return fail(&l, "a line has \"value\" (and \"ttl\") to set, \"delete\":true, or \"etag\" alone to check");
    if (out->sets)
        return take_value(&l, &out->pair.value);
    return true;
}
