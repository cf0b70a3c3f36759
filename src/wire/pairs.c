#include "wire/pairs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/err.h"
#include "base/text.h"
#include "wire/json_line.h"
#include "wire/key.h"

/* ---- writing ---- */

static void append_base64(struct bytes *out, struct view in)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    for (size_t i = 0; i < in.size; i += 3) {
        unsigned left = in.size - i < 3 ? (unsigned)(in.size - i) : 3;
        uint32_t v = (uint32_t)in.data[i] << 16;
        char four[4];

        if (left > 1)
            v |= (uint32_t)in.data[i + 1] << 8;
        if (left > 2)
            v |= in.data[i + 2];
        for (unsigned k = 0; k < 4; k++)
            four[k] = k <= left ? digits[v >> (18 - 6 * k) & 63] : '=';
        bytes_append(out, four, sizeof four);
    }
}

void pairs_append_head(struct bytes *out, const struct record *r)
{
    bytes_append_text(out, "{\"key\":\"");
    key_encode(out, r->key);
    bytes_printf(out, "\",\"etag\":%" PRIu64, r->index);
    if (r->ttl_ms != 0)
        bytes_printf(out, ",\"ttl\":%" PRIu64, (r->ttl_ms + 999) / 1000);
}

bool pairs_append_value(struct bytes *out, struct pairs_value *v, size_t most)
{
    size_t end = v->value.size - v->sent > most ? v->sent + most : v->value.size;

    if (v->sent == 0) {
        v->is_text = text_is_utf8(v->value);
        bytes_append_text(out, v->is_text ? ",\"value\":\"" : ",\"value_base64\":\"");
    }
    /* A piece ends behind a whole character, or a whole group of base64. */
    while (end < v->value.size && (v->is_text ? (v->value.data[end] & 0xc0) == 0x80 : end % 3 != 0))
        end++;
    if (end > 0)
        (v->is_text ? text_json_escape : append_base64)(out, view_of(v->value.data + v->sent, end - v->sent));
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

bool pairs_expected(struct view begin)
{
    struct view dump = view_of_text("RFDDUMP1");

    if (begin.size < dump.size)
        dump.size = begin.size;
    return !view_starts_with(begin, dump);
}

#define LINE_MAX_BYTES (256u << 20) /* in a backup: the largest value, with each byte escaped */

#define CUT_OFF "it ends before the last line of a backup, {\"count\":..}: the file is cut off, so fetch it again"

enum stage { STAGE_HEADER, STAGE_PAIRS, STAGE_END };

/* The fields of pairs, then those of backups, then those of the formats of etcd and Consul. */
enum { KEY, ETAG, VALUE, VALUE_BASE64, TTL, DELETE, PAIR_FIELDS };
enum {
    CREATED = PAIR_FIELDS,
    KEY_VERSION,
    LEASE,
    COUNT,
    XXH3,
    RAFTD_BACKUP,
    CLUSTER,
    INDEX,
    TERM,
    KVS,
    REVISION,
    FLAGS
};
static const char *const field_names[] = {
    "key",   "etag", "value",        "value_base64", "ttl",   "delete", "created", "version",         "lease",
    "count", "xxh3", "raftd_backup", "cluster",      "index", "term",   "kvs",     "create_revision", "flags"};
#define FIELDS (sizeof field_names / sizeof field_names[0])

struct pairs_reader {
    bool bulk;  /* a bulk write: pairs only, without header and trailer */
    bool txn;   /* besides `bulk` */
    bool ended; /* pairs_reader_end was called */
    bool cut;   /* the last line of a backup has no newline */
    size_t line_max;
    struct bytes in;
    size_t used;                   /* bytes of `in` that were parsed */
    size_t searched;               /* bytes of `in` without a newline */
    struct checksum_stream *sum;   /* checksum of the bytes as received */
    struct checksum_stream *plain; /* checksum of the trimmed lines */
    enum stage stage;
    uint64_t line, count;
    struct json_line_field fields[FIELDS]; /* of the last line */
    uint8_t key[RECORD_KEY_MAX], last[RECORD_KEY_MAX];
    size_t last_size;
    struct bytes key_text, value_text; /* buffers for strings with escapes */
    struct bytes decoded;              /* buffer for a value in base64 */
    int err;                           /* the first error, which `fault` describes */
    char fault[400];
};

struct pairs_reader *pairs_reader_new(void)
{
    struct pairs_reader *r = xcalloc(1, sizeof *r);

    r->line_max = LINE_MAX_BYTES;
    bytes_init(&r->in, SIZE_MAX);
    bytes_init(&r->key_text, SIZE_MAX); /* these hold less than a line */
    bytes_init(&r->value_text, SIZE_MAX);
    bytes_init(&r->decoded, SIZE_MAX);
    r->sum = checksum_stream_new(0);
    r->plain = checksum_stream_new(0);
    return r;
}

struct pairs_reader *pairs_reader_new_bulk(size_t line_max)
{
    struct pairs_reader *r = pairs_reader_new();

    r->line_max = line_max;
    r->bulk = true;
    return r;
}

struct pairs_reader *pairs_reader_new_txn(void)
{
    struct pairs_reader *r = pairs_reader_new();

    r->bulk = r->txn = true;
    return r;
}

void pairs_reader_free(struct pairs_reader *r)
{
    if (r == NULL)
        return;
    bytes_clear(&r->in);
    bytes_clear(&r->key_text);
    bytes_clear(&r->value_text);
    bytes_clear(&r->decoded);
    checksum_stream_free(r->sum);
    checksum_stream_free(r->plain);
    free(r);
}

const char *pairs_reader_fault(const struct pairs_reader *r)
{
    return r->fault;
}

static int fail(struct pairs_reader *r, const char *what)
{
    snprintf(r->fault, sizeof r->fault, "line %" PRIu64 ": %s", r->line, what);
    r->err = ERR_MALFORMED;
    return r->err;
}

void pairs_reader_feed(struct pairs_reader *r, struct view bytes)
{
    bytes_consume(&r->in, r->used);
    r->searched -= r->used;
    r->used = 0;
    if (bytes.size > 0)
        bytes_append(&r->in, bytes.data, bytes.size);
}

void pairs_reader_end(struct pairs_reader *r)
{
    r->cut = !r->bulk && r->used < r->in.size;
    if (r->used < r->in.size)
        bytes_append_char(&r->in, '\n');
    r->ended = true;
}

/* The next complete line, without its newline. */
static bool take_line(struct pairs_reader *r, struct view *line)
{
    const uint8_t *end = NULL;

    if (r->searched < r->in.size)
        end = memchr(r->in.data + r->searched, '\n', r->in.size - r->searched);
    if (end == NULL) {
        r->searched = r->in.size;
        return false;
    }
    *line = view_of(r->in.data + r->used, (size_t)(end - (r->in.data + r->used)));
    r->used += line->size + 1;
    r->searched = r->used;
    r->line++;
    return true;
}

/* Removes what editors add to a line: a byte-order mark, a carriage return, blanks. */
static struct view trim(struct view line)
{
    if (view_starts_with(line, view_of("\xef\xbb\xbf", 3)))
        line = view_of(line.data + 3, line.size - 3);
    while (line.size > 0 &&
           (line.data[line.size - 1] == ' ' || line.data[line.size - 1] == '\t' || line.data[line.size - 1] == '\r'))
        line.size--;
    return line;
}

static void add_to_sums(struct pairs_reader *r, struct view line, struct view plain)
{
    if (r->bulk)
        return;
    checksum_stream_add(r->sum, line.data, line.size + 1);
    if (plain.size == 0)
        return;
    if (plain.size == line.size) {
        checksum_stream_add(r->plain, line.data, line.size + 1);
        return;
    }
    checksum_stream_add(r->plain, plain.data, plain.size);
    checksum_stream_add(r->plain, "\n", 1);
}

/* Sets *out, unless the field is missing. */
static int take_number(struct pairs_reader *r, unsigned name, uint64_t *out)
{
    char fault[80];

    if (r->fields[name].kind == LINE_ABSENT || json_line_number(&r->fields[name], out) == 0)
        return 0;
    snprintf(fault, sizeof fault, "\"%s\" is to be a whole number, without quotation marks", field_names[name]);
    return fail(r, fault);
}

static int take_header(struct pairs_reader *r, struct pairs_item *item)
{
    uint64_t format = 0;

    if (take_number(r, RAFTD_BACKUP, &format) != 0)
        return ERR_MALFORMED;
    if (format == 0)
        return fail(r, r->fields[KEY].kind != LINE_ABSENT
                           ? "it does not begin with {\"raftd_backup\":1}, as a backup does: POST /db/ writes a listing"
                           : "it does not begin with {\"raftd_backup\":1}, as a backup does");
    if (format != PAIRS_FORMAT)
        return fail(r, "its format is not the one that this version of raftd knows");
    if (take_number(r, CLUSTER, &item->cluster) != 0 || take_number(r, INDEX, &item->index) != 0 ||
        take_number(r, TERM, &item->term) != 0)
        return ERR_MALFORMED;
    r->stage = STAGE_PAIRS;
    return 0;
}

static int digit_of(char c)
{
    if (c >= 'A' && c <= 'Z')
        return c - 'A';
    if (c >= 'a' && c <= 'z')
        return c - 'a' + 26;
    if (c >= '0' && c <= '9')
        return c - '0' + 52;
    return c == '+' ? 62 : c == '/' ? 63 : -1;
}

/* Strict: groups of four digits, and the unused bits are zero. */
static bool decode_base64(struct view in, struct bytes *out)
{
    bytes_reset(out);
    if (in.size % 4 != 0)
        return false;
    for (size_t i = 0; i < in.size; i += 4) {
        bool last = i + 4 == in.size;
        unsigned pads = !last ? 0 : in.data[i + 2] == '=' && in.data[i + 3] == '=' ? 2 : in.data[i + 3] == '=' ? 1 : 0;
        uint32_t v = 0;
        uint8_t three[3];

        for (unsigned k = 0; k < 4; k++) {
            int digit = k >= 4 - pads ? 0 : digit_of((char)in.data[i + k]);

            if (digit < 0)
                return false;
            v = v << 6 | (uint32_t)digit;
        }
        three[0] = (uint8_t)(v >> 16);
        three[1] = (uint8_t)(v >> 8);
        three[2] = (uint8_t)v;
        if ((pads > 0 && three[2] != 0) || (pads > 1 && three[1] != 0))
            return false;
        bytes_append(out, three, 3 - pads);
    }
    return true;
}

static int take_value(struct pairs_reader *r, struct view *value)
{
    const struct json_line_field *plain = &r->fields[VALUE], *coded = &r->fields[VALUE_BASE64];

    if ((plain->kind == LINE_STRING) == (coded->kind == LINE_STRING))
        return fail(r, plain->kind == LINE_ABSENT || plain->kind == LINE_STRING
                           ? "a pair has one of \"value\" and \"value_base64\", a text"
                           : "\"value\" is to be a text: jq -c '.value|=tostring' FILE makes one of any other");
    if (plain->kind == LINE_STRING) {
        *value = json_line_string(plain, &r->value_text);
        return 0;
    }
    if (!decode_base64(json_line_string(coded, &r->value_text), &r->decoded))
        return fail(r, "\"value_base64\" is no base64");
    *value = bytes_view(&r->decoded);
    return 0;
}

/* A backup is loaded as it is read, so its keys must be sorted and unique. */
static int check_order(struct pairs_reader *r, struct view key)
{
    if (r->last_size > 0 && view_compare(view_of(r->last, r->last_size), key) >= 0)
        return fail(r, "the key is not greater than the one before it: keys ascend in the order of their bytes");
    memcpy(r->last, key.data, key.size);
    r->last_size = key.size;
    return 0;
}

static int take_key(struct pairs_reader *r, struct view *out)
{
    const struct json_line_field *key = &r->fields[KEY];
    size_t most = r->bulk ? COMMAND_KEY_MAX : RECORD_KEY_MAX;

    if (key->kind == LINE_ABSENT)
        return fail(r, "there is no \"key\" (in small letters): a pair is {\"key\":\"K\",\"value\":\"V\"}");
    out->data = r->key;
    if (key->kind != LINE_STRING ||
        text_percent_decode(json_line_string(key, &r->key_text), r->key, most, &out->size) != 0 ||
        !record_key_is_valid(*out))
        return fail(r, "\"key\" is no percent-encoded key of 1 to 480 bytes (a % in it is written %25)");
    return 0;
}

static int take_ttl(struct pairs_reader *r, uint64_t *ms)
{
    uint64_t seconds = 0;

    if (r->fields[TTL].kind == LINE_ABSENT ||
        (r->fields[TTL].kind == LINE_LITERAL && r->fields[TTL].raw.data[0] == 'n'))
        return 0;
    if (json_line_number(&r->fields[TTL], &seconds) != 0 || seconds == 0 || seconds > RECORD_TTL_MAX_MS / 1000)
        return fail(r, "\"ttl\" is to be a whole number of seconds, 1 to 9000000000, without quotation marks");
    *ms = 1000 * seconds;
    return 0;
}

static int take_pair(struct pairs_reader *r, struct record *pair)
{
    if (take_key(r, &pair->key) != 0 || take_ttl(r, &pair->ttl_ms) != 0)
        return ERR_MALFORMED;
    if (!r->bulk && (check_order(r, pair->key) != 0 || take_number(r, ETAG, &pair->index) != 0 ||
                     take_number(r, CREATED, &pair->created) != 0 || take_number(r, KEY_VERSION, &pair->version) != 0 ||
                     take_number(r, LEASE, &pair->lease) != 0))
        return ERR_MALFORMED;
    r->count++;
    return take_value(r, &pair->value);
}

/* Nothing is ignored: a misspelt condition would let two clients succeed. */
static int take_step(struct pairs_reader *r, struct view line, struct pairs_item *item)
{
    const struct json_line_field *f = r->fields;
    struct view unknown = json_line_unknown(line, field_names, PAIR_FIELDS);
    char fault[160];

    if (unknown.data != NULL) {
        snprintf(fault, sizeof fault,
                 "unknown field \"%.*s\": a line takes key, etag, value, value_base64, ttl, delete",
                 unknown.size < 40 ? (int)unknown.size : 40, (const char *)unknown.data);
        return fail(r, fault);
    }
    if (take_key(r, &item->pair.key) != 0 || take_ttl(r, &item->pair.ttl_ms) != 0 ||
        take_number(r, ETAG, &item->pair.index) != 0)
        return ERR_MALFORMED;
    if (f[DELETE].kind != LINE_ABSENT && f[DELETE].kind != LINE_LITERAL)
        return fail(r, "\"delete\" is to be true, without quotation marks");
    item->checks = f[ETAG].kind != LINE_ABSENT;
    item->sets = f[VALUE].kind != LINE_ABSENT || f[VALUE_BASE64].kind != LINE_ABSENT;
    item->deletes = view_equal(f[DELETE].raw, view_of_text("true"));
    if (item->sets && item->deletes)
        return fail(r, "it has a value and \"delete\": leave one of them out");
    if (!item->sets && !item->deletes && (!item->checks || item->pair.ttl_ms != 0))
        return fail(r, "a line has \"value\" (and \"ttl\") to set, \"delete\":true, or \"etag\" alone to check");
    return item->sets ? take_value(r, &item->pair.value) : 0;
}

static int take_trailer(struct pairs_reader *r)
{
    const struct json_line_field *sum = &r->fields[XXH3];
    uint64_t count = 0;
    char sums[2][17];

    if (take_number(r, COUNT, &count) != 0)
        return ERR_MALFORMED;
    if (count != r->count)
        return fail(r, "\"count\" is not the number of pairs before it");
    snprintf(sums[0], sizeof sums[0], "%016" PRIx64, checksum_stream_value(r->sum));
    snprintf(sums[1], sizeof sums[1], "%016" PRIx64, checksum_stream_value(r->plain));
    if (sum->kind != LINE_ABSENT && !view_equal(sum->raw, view_of_text(sums[0])) &&
        !view_equal(sum->raw, view_of_text(sums[1])))
        return fail(
            r, "\"xxh3\" is not the checksum of the lines before it: leave it out if they were changed on purpose");
    r->stage = STAGE_END;
    return 0;
}

/* Recognises the output of etcdctl, {"kvs":[..]} or lines made of it, and of consul,
 * {"key":..,"flags":0,"value":..} in this order. Their values are in base64, which would be stored
 * as it is. */
static bool is_foreign(const struct pairs_reader *r)
{
    const struct json_line_field *f = r->fields;

    if (f[REVISION].kind != LINE_ABSENT)
        return true;
    if (f[KEY].kind == LINE_ABSENT || f[VALUE].kind == LINE_ABSENT)
        return f[KVS].kind == LINE_NESTED;
    return f[FLAGS].kind == LINE_NUMBER && f[ETAG].kind == LINE_ABSENT && f[KEY].raw.data < f[FLAGS].raw.data &&
           f[FLAGS].raw.data < f[VALUE].raw.data;
}

/* Describes a line that is too long or cannot be parsed, by its format if that is recognised. */
static int refuse(struct pairs_reader *r, struct view line)
{
    bool whole = line.size <= r->line_max;
    struct view begin = trim(view_of(line.data, whole ? line.size : r->line_max));
    size_t before = (size_t)(begin.data - r->in.data);
    const char *fault = json_line_document(begin, view_of(begin.data, r->in.size - before));

    if (r->cut && r->stage == STAGE_PAIRS && r->used == r->in.size)
        return fail(r, CUT_OFF);
    if (fault != NULL || whole)
        return fail(r, fault != NULL ? fault : json_line_fault(begin));
    fail(r, "it is too long");
    r->err = ERR_TOO_LONG;
    return r->err;
}

static int take(struct pairs_reader *r, struct view line, enum pairs_step *step, struct pairs_item *item)
{
    const struct json_line_field *f = r->fields;

    if (json_line_parse(line, field_names, FIELDS, r->fields) != 0)
        return refuse(r, line);
    if (is_foreign(r))
        return fail(r, JSON_LINE_FOREIGN);
    if (r->stage == STAGE_END)
        return fail(r, "there is something behind the last line of a backup");
    if (r->bulk && f[KEY].kind == LINE_ABSENT && (f[RAFTD_BACKUP].kind != LINE_ABSENT || f[COUNT].kind != LINE_ABSENT))
        return fail(r, "it is a backup, which PUT /backup restores: sed '1d;$d' FILE has its keys alone");
    if (r->stage == STAGE_HEADER && !r->bulk) {
        *step = PAIRS_HEADER;
        return take_header(r, item);
    }
    if (f[COUNT].kind != LINE_ABSENT && !r->bulk) {
        *step = PAIRS_END;
        return take_trailer(r);
    }
    *step = PAIRS_PAIR;
    return r->txn ? take_step(r, line, item) : take_pair(r, &item->pair);
}

/* Without a complete line: an error if the line is too long already, or if no more bytes come. */
static void check_rest(struct pairs_reader *r)
{
    size_t left = r->in.size - r->used;
    bool cut = r->ended && !r->bulk && r->stage != STAGE_END;

    if (left <= r->line_max && !cut)
        return;
    r->line++;
    if (cut)
        fail(r, CUT_OFF);
    else
        refuse(r, view_of(r->in.data + r->used, left));
}

int pairs_reader_next(struct pairs_reader *r, enum pairs_step *step, struct pairs_item *item)
{
    struct view line, plain;

    *step = PAIRS_WANTS_MORE;
    memset(item, 0, sizeof *item);
    while (r->err == 0 && take_line(r, &line)) {
        item->line = r->line;
        plain = trim(line);
        if (line.size > r->line_max)
            return refuse(r, line);
        if (plain.size > 0 && take(r, plain, step, item) != 0)
            return r->err;
        add_to_sums(r, line, plain);
        if (plain.size > 0)
            return 0;
    }
    if (r->err == 0)
        check_rest(r);
    item->line = r->line;
    return r->err;
}
