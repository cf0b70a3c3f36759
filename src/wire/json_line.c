#include "wire/json_line.h"

#include <string.h>

#include "base/err.h"
#include "base/text.h"

#define DEPTH_MAX 64 /* of arrays and objects in a field: one bit of a uint64_t each */

struct cursor {
    const uint8_t *at, *end;
    bool in_string;      /* a string has begun and not ended */
    struct view unknown; /* the last name that was not asked for */
};

static bool take(struct cursor *c, uint8_t wanted)
{
    if (c->at == c->end || *c->at != wanted)
        return false;
    c->at++;
    return true;
}

static void skip_space(struct cursor *c)
{
    while (c->at < c->end && (*c->at == ' ' || *c->at == '\t' || *c->at == '\r' || *c->at == '\n'))
        c->at++;
}

/* Takes a bracket, brace, colon or comma, and the space around it. */
static bool take_mark(struct cursor *c, uint8_t wanted)
{
    skip_space(c);
    if (!take(c, wanted))
        return false;
    skip_space(c);
    return true;
}

/* ---- strings ---- */

/* The four hex digits after \u. */
static bool take_unit(struct cursor *c, uint32_t *unit)
{
    *unit = 0;
    if (c->end - c->at < 4)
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
static bool take_escape(struct cursor *c, uint32_t *character)
{
    static const char letters[] = "\"\\/bfnrt", meant[] = "\"\\/\b\f\n\r\t";
    const char *letter = NULL;
    uint32_t low = 0;

    if (c->at == c->end || *c->at == '\0')
        return false;
    letter = strchr(letters, *c->at);
    if (letter != NULL) {
        c->at++;
        *character = (uint8_t)meant[letter - letters];
        return true;
    }
    if (!take(c, 'u') || !take_unit(c, character))
        return false;
    if (*character < 0xd800 || *character > 0xdfff)
        return true;
    if (*character > 0xdbff || !take(c, '\\') || !take(c, 'u') || !take_unit(c, &low) || low < 0xdc00 || low > 0xdfff)
        return false;
    *character = 0x10000 + ((*character - 0xd800) << 10) + (low - 0xdc00);
    return true;
}

static bool take_string(struct cursor *c, struct json_line_field *out)
{
    const uint8_t *begin = c->at;
    uint32_t ignored = 0;

    out->kind = LINE_STRING;
    out->escaped = false;
    c->in_string = true;
    for (;;) {
        size_t length = 0;

        do
            c->at += text_plain_length(view_of(c->at, (size_t)(c->end - c->at)));
        while (take(c, 0x7f));
        if (take(c, '"')) {
            c->in_string = false;
            out->raw = view_of(begin, (size_t)(c->at - begin) - 1);
            return true;
        }
        if (take(c, '\\')) {
            out->escaped = true;
            if (!take_escape(c, &ignored))
                return false;
            continue;
        }
        length = text_utf8_length(view_of(c->at, (size_t)(c->end - c->at)));
        if (length < 2) /* a control character, invalid UTF-8, or the end of the line */
            return false;
        c->at += length;
    }
}

static void append_character(struct bytes *out, uint32_t c)
{
    uint8_t utf8[4];
    size_t size = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
    static const uint8_t lead[] = {0, 0, 0xc0, 0xe0, 0xf0};

    for (size_t i = size - 1; i > 0; i--) {
        utf8[i] = (uint8_t)(0x80 | (c & 0x3f));
        c >>= 6;
    }
    utf8[0] = (uint8_t)(lead[size] | c);
    bytes_append(out, utf8, size);
}

struct view json_line_string(const struct json_line_field *text, struct bytes *buffer)
{
    struct cursor c = {.at = text->raw.data, .end = text->raw.data + text->raw.size};
    uint32_t character = 0;

    if (!text->escaped)
        return text->raw;
    bytes_reset(buffer);
    while (c.at < c.end) {
        const uint8_t *escape = memchr(c.at, '\\', (size_t)(c.end - c.at));
        const uint8_t *stop = escape != NULL ? escape : c.end;

        bytes_append(buffer, c.at, (size_t)(stop - c.at));
        c.at = stop;
        /* It was valid when the line was parsed. */
        if (take(&c, '\\') && take_escape(&c, &character))
            append_character(buffer, character);
    }
    return bytes_view(buffer);
}

/* ---- numbers and literals ---- */

static bool take_digits(struct cursor *c)
{
    const uint8_t *begin = c->at;

    while (c->at < c->end && *c->at >= '0' && *c->at <= '9')
        c->at++;
    return c->at > begin;
}

/* The grammar of RFC 8259, section 6. */
static bool take_number(struct cursor *c, struct json_line_field *out)
{
    const uint8_t *begin = c->at;

    out->kind = LINE_NUMBER;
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
    out->raw = view_of(begin, (size_t)(c->at - begin));
    return true;
}

static bool take_literal(struct cursor *c, struct json_line_field *out)
{
    static const char *const words[] = {"true", "false", "null"};
    struct view rest = view_of(c->at, (size_t)(c->end - c->at));

    out->kind = LINE_LITERAL;
    for (unsigned i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (!view_starts_with(rest, view_of_text(words[i])))
            continue;
        out->raw = view_of(c->at, strlen(words[i]));
        c->at += out->raw.size;
        return true;
    }
    return false;
}

int json_line_number(const struct json_line_field *field, uint64_t *out)
{
    uint64_t number = 0;

    if (field->kind != LINE_NUMBER)
        return ERR_MALFORMED;
    for (size_t i = 0; i < field->raw.size; i++) {
        uint8_t c = field->raw.data[i];

        if (c < '0' || c > '9' || number > ((uint64_t)INT64_MAX - (c - '0')) / 10)
            return ERR_MALFORMED;
        number = 10 * number + (c - '0');
    }
    *out = number;
    return 0;
}

/* ---- the object ---- */

static bool take_plain_value(struct cursor *c, struct json_line_field *out)
{
    if (take(c, '"'))
        return take_string(c, out);
    if (c->at < c->end && (*c->at == '-' || (*c->at >= '0' && *c->at <= '9')))
        return take_number(c, out);
    return take_literal(c, out);
}

static bool take_name(struct cursor *c, struct json_line_field *name)
{
    return take(c, '"') && take_string(c, name) && take_mark(c, ':');
}

/* An array or an object. `objects` has a bit for each open one that says which of the two it is, so
 * that no recursion is needed. */
static bool take_nested(struct cursor *c, struct json_line_field *out)
{
    const uint8_t *begin = c->at;
    struct json_line_field ignored;
    uint64_t objects = 0;
    unsigned depth = 0;

    do {
        bool object = take(c, '{');
        bool opened = object || take(c, '[');

        if (opened && depth++ == DEPTH_MAX)
            return false;
        if (opened)
            objects = objects << 1 | object;
        else if (!take_plain_value(c, &ignored))
            return false;
        while (depth > 0 && take_mark(c, (objects & 1) != 0 ? '}' : ']')) {
            objects >>= 1;
            depth--;
            opened = false;
        }
        if (depth > 0 && !opened && !take_mark(c, ','))
            return false;
        if (depth > 0 && (objects & 1) != 0 && !take_name(c, &ignored))
            return false;
    } while (depth > 0);
    out->kind = LINE_NESTED;
    out->raw = view_of(begin, (size_t)(c->at - begin));
    return true;
}

static bool take_value(struct cursor *c, struct json_line_field *out)
{
    bool nested = c->at < c->end && (*c->at == '{' || *c->at == '[');

    return nested ? take_nested(c, out) : take_plain_value(c, out);
}

/* Some programs escape characters that need no escape. `wanted` is ASCII. */
static bool is_escaped_name(struct view name, const char *wanted)
{
    struct cursor c = {.at = name.data, .end = name.data + name.size};
    uint32_t character = 0;

    for (; c.at < c.end && *wanted != '\0'; wanted++) {
        if (!take(&c, '\\'))
            character = *c.at++;
        else if (!take_escape(&c, &character))
            return false;
        if (character != (uint8_t)*wanted)
            return false;
    }
    return c.at == c.end && *wanted == '\0';
}

/* The index of a field in `names`; `count`: not in it. */
static unsigned find_name(const struct json_line_field *name, const char *const *names, unsigned count)
{
    unsigned i = 0;

    while (i < count &&
           !(name->escaped ? is_escaped_name(name->raw, names[i]) : view_equal(name->raw, view_of_text(names[i]))))
        i++;
    return i;
}

static bool take_field(struct cursor *c, const char *const *names, unsigned count, struct json_line_field *out)
{
    struct json_line_field name, value = {.kind = LINE_ABSENT};
    unsigned i = 0;

    if (!take_name(c, &name) || !take_value(c, &value))
        return false;
    i = find_name(&name, names, count);
    c->unknown = i == count ? name.raw : c->unknown;
    if (i == count || out == NULL)
        return true;
    if (out[i].kind != LINE_ABSENT)
        return false;
    out[i] = value;
    return true;
}

static bool take_object(struct cursor *c, const char *const *names, unsigned count, struct json_line_field *out)
{
    if (!take_mark(c, '{'))
        return false;
    if (take_mark(c, '}'))
        return true;
    do {
        if (!take_field(c, names, count, out))
            return false;
    } while (take_mark(c, ','));
    return take_mark(c, '}');
}

int json_line_parse(struct view line, const char *const *names, unsigned count, struct json_line_field *out)
{
    struct cursor c = {.at = line.data, .end = line.data + line.size};

    for (unsigned i = 0; i < count; i++)
        out[i] = (struct json_line_field){.kind = LINE_ABSENT};
    return take_object(&c, names, count, out) && c.at == c.end ? 0 : ERR_MALFORMED;
}

struct view json_line_unknown(struct view line, const char *const *names, unsigned count)
{
    struct cursor c = {.at = line.data, .end = line.data + line.size};

    (void)take_object(&c, names, count, NULL);
    return c.unknown;
}

/* ---- error messages for invalid lines ---- */

#define SNIFFED 4096 /* bytes of a document that are searched for the mark of another program */

#define UTF_16(mark, order)                                                                                            \
    "it is UTF-16" mark ", as Windows writes it: convert it with iconv -f UTF-16" order " -t UTF-8 FILE"
#define CSV_OF(codepage, encoding, delimiter)                                                                          \
    "it looks like CSV" codepage ". This makes lines of it: python3 -c 'import csv,json,sys,urllib.parse as u;"        \
    "[print(json.dumps({\"key\":u.quote(k),\"value\":v}))for k,v in filter(None,csv.reader("                           \
    "open(sys.argv[1],newline=\"\",encoding=\"" encoding "\"),delimiter=\"" delimiter "\"))]' FILE"
#define CSV(delimiter)                                                                                                 \
    (utf8 ? CSV_OF("", "utf-8-sig", delimiter) : CSV_OF(" in WINDOWS-1252, not UTF-8", "cp1252", delimiter))

static const struct {
    const char *begin;
    size_t size;
    const char *fault;
} documents[] = {
    {"\x1f\x8b", 2, "it is compressed with gzip: unpack it with gunzip FILE"},
    {"\x28\xb5\x2f\xfd", 4, "it is compressed with zstd: unpack it with unzstd FILE"},
    {"PK\3\4", 4, "it is a ZIP archive or a workbook: unpack it with unzip FILE, or save the sheet as CSV"},
    {"\xff\xfeR\0F\0D\0", 8, "it is a dump that the > of PowerShell has spoiled: fetch it again with curl -o FILE"},
    {"\xff\xfe", 2, UTF_16("", "")},
    {"\xfe\xff", 2, UTF_16("", "")},
    {"{\0", 2, UTF_16(" without a byte-order mark", "LE")},
    {"\0{", 2, UTF_16(" without a byte-order mark", "BE")},
};

static bool has(struct view text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* Recognises the output of `etcdctl get -w json`, `consul kv export` and Consul's API. */
static bool is_foreign(struct view text)
{
    struct view begin = view_of(text.data, text.size < SNIFFED ? text.size : SNIFFED);

    return has(begin, "\"create_revision\"") || has(begin, "\"flags\"") || has(begin, "\"LockIndex\"");
}

/* Whether the text is UTF-8; its last character may be incomplete. */
static bool is_utf8(struct view text)
{
    size_t length = 0;

    while ((length = text_utf8_length(text)) > 0)
        text = view_of(text.data + length, text.size - length);
    while (text.size > 0 && text.data[0] >= 0x80)
        text = view_of(text.data + 1, text.size - 1);
    return text.size == 0;
}

static const char *csv_fault(struct view line, struct view text)
{
    bool utf8 = is_utf8(text);

    if (memchr(line.data, '\0', line.size) != NULL)
        return "it is no text";
    if (has(line, "\":"))
        return NULL;
    return has(line, "\t") ? CSV("\\t") : has(line, ";") ? CSV(";") : has(line, ",") ? CSV(",") : NULL;
}

const char *json_line_document(struct view line, struct view text)
{
    struct cursor c = {.at = line.data, .end = line.data + line.size};

    for (size_t i = 0; i < sizeof documents / sizeof documents[0]; i++)
        if (view_starts_with(text, view_of(documents[i].begin, documents[i].size)))
            return documents[i].fault;
    skip_space(&c);
    if (c.at == c.end)
        return NULL;
    if (*c.at == '[')
        return is_foreign(text) ? JSON_LINE_FOREIGN : "it is a JSON array: jq -c '.[]' FILE makes lines of it";
    if (*c.at != '{')
        return csv_fault(line, text);
    if (take_object(&c, NULL, 0, NULL))
        return c.at < c.end && *c.at == '{'
                   ? "objects follow each other without a newline. curl -d removes them: use --data-binary @FILE"
                   : NULL;
    return c.at == c.end && is_foreign(text) ? JSON_LINE_FOREIGN : NULL;
}

const char *json_line_fault(struct view line)
{
    struct cursor c = {.at = line.data, .end = line.data + line.size};

    if (take_object(&c, NULL, 0, NULL))
        return c.at == c.end  ? "a name is repeated in it"
               : *c.at == ',' ? "there is a comma behind the object, as in an array: sed 's/, *$//' FILE removes it"
                              : "there is something behind the object";
    if (c.at == c.end)
        return c.in_string
                   ? "a text does not end in its line: a newline in it is written \\n, or the file was cut short"
                   : "the object does not end in its line: jq -c . FILE writes each in one";
    if (!c.in_string)
        return "it is no JSON object such as {\"key\":\"K\",\"value\":\"V\"}";
    if (*c.at < 0x20)
        return "a text has a control character, which is written as \\t or \\u0009";
    return *c.at < 0x80 ? "a text has a backslash that begins no escape: it is written \\\\"
                        : "it is not UTF-8: convert it with iconv -f CODEPAGE -t UTF-8 FILE; that of Western Windows "
                          "is WINDOWS-1252";
}
