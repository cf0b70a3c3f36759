#include "wire/jsonl/json_line.h"

#include <stdcountof.h>
#include <string.h>

#include "base/text.h"
#include "base/unicode.h"
#include "wire/limits.h"

static bool take(struct json_line *c, uint8_t wanted)
{
    if (c->at == c->end || *c->at != wanted)
        return false;
    c->at++;
    return true;
}

static bool is_space(uint8_t byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

static void skip_space(struct json_line *c)
{
    while (c->at < c->end && is_space(*c->at))
        c->at++;
}

/* Takes a bracket, brace, colon or comma, and the space around it. */
static inline bool take_mark(struct json_line *c, uint8_t wanted)
{
    skip_space(c);
    if (!take(c, wanted))
        return false;
    skip_space(c);
    return true;
}

/* Adds what was taken since `begin` to the texts. */
static void copy_from(struct json_line *c, const uint8_t *begin)
{
    c->texts = mempcpy(c->texts, begin, (size_t)(c->at - begin));
}

static struct view rest(const struct json_line *c)
{
    return view_of(c->at, (size_t)(c->end - c->at));
}

/* ---- strings ---- */

/* The letter u and four hex digits. */
static bool take_unit(struct json_line *c, uint32_t *unit)
{
    *unit = 0;
    if (!take(c, 'u') || c->end - c->at < 4)
        return false;
    for (unsigned i = 0; i < 4; i++) {
        int digit = text_hex_value(*c->at++);

        if (digit < 0)
            return false;
        *unit = *unit << 4 | (uint32_t)digit;
    }
    return true;
}

/* The character that an escape sequence stands for. A surrogate without its partner is invalid. */
static bool take_escape(struct json_line *c, uint32_t *character)
{
    static const char letters[] = "\"\\/bfnrt", meant[] = "\"\\/\b\f\n\r\t";
    const char *letter = c->at < c->end ? memchr(letters, *c->at, sizeof letters - 1) : NULL;
    uint32_t units[2] = {};

    if (letter != NULL) {
        c->at++;
        *character = (uint8_t)meant[letter - letters];
        return true;
    }
    if (!take_unit(c, &units[0]))
        return false;
    *character = units[0];
    if (!unicode_is_surrogate(units[0]))
        return true;
    if (!take(c, '\\') || !take_unit(c, &units[1]))
        return false;
    *character = unicode_join_surrogates(units);
    return *character != 0;
}

/* Takes the characters that stand for themselves: up to a quotation mark, a backslash, a control
 * character or invalid UTF-8. */
static void take_plain(struct json_line *c)
{
    while (c->at < c->end && *c->at != '"' && *c->at != '\\') {
        size_t length = *c->at < 0x7f ? text_plain_length(rest(c)) : text_utf8_length(rest(c));

        if (length == 0)
            return;
        c->at += length;
    }
}

/* A string, after its first quotation mark. */
static bool take_string(struct json_line *c)
{
    c->in_string = true;
    for (;;) {
        const uint8_t *begin = c->at;
        uint32_t character = 0;

        take_plain(c);
        copy_from(c, begin);
        if (!take(c, '\\'))
            break;
        if (!take_escape(c, &character))
            return false;
        c->texts += unicode_encode(character, c->texts);
    }
    c->in_string = !take(c, '"'); /* a control character, invalid UTF-8, or the end of the line */
    return !c->in_string;
}

/* ---- numbers and literals ---- */

static bool take_digits(struct json_line *c)
{
    const uint8_t *begin = c->at;

    while (c->at < c->end && *c->at >= '0' && *c->at <= '9')
        c->at++;
    return c->at > begin;
}

/* The grammar of RFC 8259, section 6. */
static bool take_number(struct json_line *c)
{
    const uint8_t *begin = c->at;

    (void)take(c, '-');
    if (!take(c, '0') && !take_digits(c))
        return false;
    if (take(c, '.') && !take_digits(c))
        return false;
    if (take(c, 'e') || take(c, 'E')) {
        if (!take(c, '+'))
            (void)take(c, '-');
        if (!take_digits(c))
            return false;
    }
    copy_from(c, begin);
    return true;
}

static bool take_word(struct json_line *c, const char *word)
{
    if (c->at == c->end || *c->at != (uint8_t)*word || !view_starts_with(rest(c), view_of_text(word)))
        return false;
    c->at += strlen(word);
    copy_from(c, c->at - strlen(word));
    return true;
}

bool json_line_number(const struct json_line_field *field, uint64_t *out)
{
    return field->kind == LINE_NUMBER && text_u64((const char *)field->text.data, INT64_MAX, out) == 0;
}

bool json_line_u64(const struct json_line_field *field, uint64_t *out)
{
    return field->kind == LINE_NUMBER && text_u64((const char *)field->text.data, UINT64_MAX, out) == 0;
}

/* ---- the object ---- */

static bool take_members(struct json_line *c, uint8_t closing, unsigned depth);

static enum json_line_kind take_nested(struct json_line *c, uint8_t closing, unsigned depth)
{
    if (depth >= JSON_LINE_DEPTH_MAX)
        return LINE_ABSENT;
    return take_members(c, closing, depth + 1) ? LINE_NESTED : LINE_ABSENT;
}

/* LINE_ABSENT: it is invalid. */
static enum json_line_kind take_any(struct json_line *c, unsigned depth)
{
    if (take(c, '"'))
        return take_string(c) ? LINE_STRING : LINE_ABSENT;
    if (take(c, '{'))
        return take_nested(c, '}', depth);
    if (take(c, '['))
        return take_nested(c, ']', depth);
    if (take_word(c, "true") || take_word(c, "false") || take_word(c, "null"))
        return LINE_LITERAL;
    return take_number(c) ? LINE_NUMBER : LINE_ABSENT;
}

/* No text is longer than its JSON, and the mark before it leaves room for the NUL. */
static inline bool take_value(struct json_line *c, unsigned depth, struct json_line_field *out)
{
    const uint8_t *begin = c->texts;

    out->kind = take_any(c, depth);
    out->text = view_of(begin, (size_t)(c->texts - begin));
    *c->texts++ = '\0';
    return out->kind != LINE_ABSENT;
}

/* The first bytes are compared first, since most names differ there. An empty name has its NUL. */
static bool is_named(struct view name, const char *text)
{
    return name.data[0] == (uint8_t)text[0] && view_equal(name, view_of_text(text));
}

static void set_field(struct json_line *c, struct view name, struct json_line_field value)
{
    unsigned i = 0;

    while (i < c->count && !is_named(name, c->names[i]))
        i++;
    if (i >= c->known)
        c->unknown = name;
    if (i < c->count) {
        c->repeated = c->repeated || c->fields[i].kind != LINE_ABSENT;
        c->fields[i] = value;
    }
}

/* The name of a field, and the colon after it. */
static bool take_name(struct json_line *c, unsigned depth, struct json_line_field *name)
{
    if (c->at == c->end || *c->at != '"')
        return false;
    return take_value(c, depth, name) && take_mark(c, ':');
}

/* An object or an array, after its first mark. */
static bool take_members(struct json_line *c, uint8_t closing, unsigned depth)
{
    struct json_line_field name = {}, value;

    if (take_mark(c, closing))
        return true;
    do {
        if (closing == '}' && !take_name(c, depth, &name))
            return false;
        if (!take_value(c, depth, &value))
            return false;
        if (depth == 0)
            set_field(c, name.text, value);
    } while (take_mark(c, ','));
    return take_mark(c, closing);
}

bool json_line_parse(struct json_line *c, struct view line)
{
    c->at = line.data;
    c->end = line.data + line.size;
    c->after_object = take_mark(c, '{') && take_members(c, '}', 0);
    return c->after_object && c->at == c->end && !c->repeated;
}

/* ---- error messages for invalid lines ---- */

#define MARK(bytes) bytes, sizeof(bytes) - 1

/* The files of raftd and etcd, which are known by the bytes at an offset. */
static const struct {
    size_t offset;
    const char *mark;
    size_t size;
    const char *fault;
} documents[] = {
    {16, MARK("\xed\xda\x0c\xed"), JSON_LINE_ETCD},
    {16, MARK("\xde\xc0\xef\xbe"),
     "it is an LMDB file, as in a data directory: raftd verify and raftd recover take the whole directory, and raftctl "
     "backup makes a backup"},
    {0, MARK("RFDDUMP1"), "it is a backup: use raftctl restore or PUT /backup"},
    {0, MARK("age-encryption.org/"), /* as raftd-offsite uploads it */
     "it is encrypted: decrypt it with age -d -i KEY FILE, and add | unzstd if its name has .zst"},
    {0, MARK("raftd: "), "it is a raftd error message: read it, and fetch the file again with curl -f"},
};

static bool has_at(struct view text, size_t offset, struct view mark)
{
    return offset < text.size && view_starts_with(view_of(text.data + offset, text.size - offset), mark);
}

static bool has(struct view text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* Recognises the output of `etcdctl get -w json`, `consul kv export` and Consul's API. */
static bool is_foreign(struct view text)
{
    struct view begin = view_of(text.data, text.size < JSON_LINE_SNIFFED_BYTES ? text.size : JSON_LINE_SNIFFED_BYTES);

    return has(begin, "\"create_revision\"") || has(begin, "\"flags\"") || has(begin, "\"LockIndex\"");
}

const char *json_line_document(const struct json_line *c, struct view text)
{
    struct json_line first = {.at = text.data, .end = c->end};

    for (size_t i = 0; i < countof(documents); i++)
        if (has_at(text, documents[i].offset, view_of(documents[i].mark, documents[i].size)))
            return documents[i].fault;
    skip_space(&first);
    if (first.at == first.end)
        return NULL;
    if (*first.at == '[')
        return is_foreign(text) ? JSON_LINE_FOREIGN : "it is a JSON array: jq -c '.[]' FILE converts it to JSON Lines";
    if (c->after_object && c->at < c->end && *c->at == '{')
        return "objects follow each other without a newline. curl -d removes them: use --data-binary @FILE; if the "
               "file lacks them, jq -c . FILE adds them";
    if (!c->after_object && c->at == c->end && is_foreign(text)) /* an object of many lines */
        return JSON_LINE_FOREIGN;
    return NULL;
}

const char *json_line_error(const struct json_line *c)
{
    if (c->after_object && c->at == c->end)
        return "it contains a duplicate field name";
    if (c->after_object && *c->at == ',')
        return "there is a comma after the object, as in an array: sed 's/, *$//' FILE removes it";
    if (c->after_object)
        return "there is trailing data after the object";
    if (c->at == c->end && c->in_string)
        return "unterminated string: a newline in a string must be written \\n, or the file is truncated";
    if (c->at == c->end)
        return "the object does not end in its line: jq -c . FILE writes one object per line";
    if (!c->in_string)
        return "it is not a JSON object in UTF-8, such as {\"key\":\"K\",\"value\":\"V\"}";
    if (*c->at < 0x20)
        return "a string contains a control character, which must be escaped, as in \\t or \\u0009";
    if (*c->at < 0x80)
        return "a string contains an invalid escape: write a backslash as \\\\";
    return "it is not UTF-8 text: save the file as UTF-8";
}
