/* Each rule makes its own pass over the value and marks bytes, so that no rule can hide the
 * beginning of a secret from another. Each pass takes linear time. */
#include "ctl/key_sets/mask.h"

#include <ctype.h>
#include <stdcountof.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/key_sets/sensitive.h"

#define MASK   "********"
#define BLANKS " \t"
#define QUOTES "\\\"'" /* within a JSON string they are escaped */
#define DIGITS "0123456789"
/* Characters that end a URL or an encoded key. */
#define WORD_ENDS " \t\r\n\"<>"
/* Characters that can follow a closing quote. Before any other, the quote belongs to the value. */
#define AFTER_QUOTE " \t\r\n,;)]}/>"

struct scan {
    struct view text;
    bool *is_secret; /* for each byte of the text */
};

struct span {
    size_t begin, end;
};

/* ---- positions in the text. Each may be the text's size, which stands for its end. ---- */

static bool is_one_of(const struct scan *s, size_t at, const char *characters)
{
    return at < s->text.size && s->text.data[at] != '\0' && strchr(characters, s->text.data[at]) != NULL;
}

static bool has_at(const struct scan *s, size_t at, const char *word)
{
    return view_starts_with(view_of(s->text.data + at, s->text.size - at), view_of_text(word));
}

static size_t skip_any(const struct scan *s, size_t at, const char *characters)
{
    while (is_one_of(s, at, characters))
        at++;
    return at;
}

static size_t find_any(const struct scan *s, size_t at, const char *characters)
{
    while (at < s->text.size && !is_one_of(s, at, characters))
        at++;
    return at;
}

static size_t find_word(const struct scan *s, size_t at, const char *word)
{
    while (at < s->text.size && !has_at(s, at, word))
        at++;
    return at;
}

/* Line ends and indentation stay visible. */
static void mark(const struct scan *s, struct span secret)
{
    for (size_t at = secret.begin; at < secret.end; at++) {
        if (s->text.data[at] == '\n')
            at = skip_any(s, at + 1, BLANKS) - 1;
        else if (!has_at(s, at, "\r\n"))
            s->is_secret[at] = true;
    }
}

/* ---- private keys ---- */

/* PEM [RFC 7468], OpenSSH and OpenPGP. */
static void mark_pem_keys(const struct scan *s)
{
    size_t at = find_word(s, 0, "-----BEGIN ");

    while (at < s->text.size) {
        const size_t label = at + strlen("-----BEGIN ");

        at = find_any(s, label, "-\n");
        if (memmem(s->text.data + label, at - label, "PRIVATE KEY", strlen("PRIVATE KEY")) != NULL) {
            const size_t begin = skip_any(s, at, "-");

            at = find_word(s, begin, "-----END ");
            mark(s, (struct span){begin, at});
        }
        at = find_word(s, at, "-----BEGIN ");
    }
}

static void mark_words(const struct scan *s, const char *beginning)
{
    size_t at = find_word(s, 0, beginning);

    while (at < s->text.size) {
        const size_t end = find_any(s, at, WORD_ENDS);

        mark(s, (struct span){at, end});
        at = find_word(s, end, beginning);
    }
}

/* ---- passwords in URLs ---- */

/* Returns the size of the "://" at this position, or 0. JSON may escape the slashes. */
static size_t measure_scheme_end(const struct scan *s, size_t at)
{
    if (has_at(s, at, "://"))
        return strlen("://");
    return has_at(s, at, ":\\/\\/") ? strlen(":\\/\\/") : 0;
}

/* `url` begins after the scheme. People leave / and @ in passwords unencoded, so the password
 * extends to the last @. */
static void mark_url_password(const struct scan *s, struct span url)
{
    size_t colon = url.begin;

    while (colon < url.end && !is_one_of(s, colon, ":/["))
        colon++;
    if (colon == url.end || s->text.data[colon] != ':')
        return;

    const size_t digits_end = skip_any(s, colon + 1, DIGITS);
    const bool is_port = digits_end > colon + 1 && is_one_of(s, digits_end, "/\\");
    if (is_port)
        return;

    const uint8_t *sign = memrchr(s->text.data + colon, '@', url.end - colon);
    if (sign != NULL)
        mark(s, (struct span){colon + 1, (size_t)(sign - s->text.data)});
}

static bool ends_url(const struct scan *s, size_t at)
{
    return at == s->text.size || is_one_of(s, at, WORD_ENDS) || measure_scheme_end(s, at) > 0;
}

static void mark_url_passwords(const struct scan *s)
{
    size_t at = 0;

    while (at < s->text.size) {
        const size_t begin = at + measure_scheme_end(s, at);

        if (begin == at) {
            at++;
            continue;
        }
        at = begin;
        while (!ends_url(s, at))
            at++;
        mark_url_password(s, (struct span){begin, at});
    }
}

/* Go's MySQL driver has no scheme: user:password@tcp(host). */
static void mark_mysql_passwords(const struct scan *s)
{
    size_t previous = 0;
    size_t at = find_word(s, 0, "@tcp(");

    while (at < s->text.size) {
        size_t begin = at;

        while (begin > previous && !is_one_of(s, begin - 1, WORD_ENDS))
            begin--;
        const uint8_t *colon = memchr(s->text.data + begin, ':', at - begin);
        if (colon != NULL)
            mark(s, (struct span){(size_t)(colon + 1 - s->text.data), at});
        previous = at;
        at = find_word(s, at + 1, "@tcp(");
    }
}

/* ---- fields ---- */

/* A value in quotes, which may span lines. TOML also has triple quotes. */
static struct span find_quoted(const struct scan *s, size_t at)
{
    const char *triple = s->text.data[at] == '"' ? "\"\"\"" : "'''";
    const char *quote = has_at(s, at, triple) ? triple : triple + 2;
    const size_t begin = at + strlen(quote);

    for (size_t end = begin; end < s->text.size; end++) {
        const size_t after = end + strlen(quote);

        if (s->text.data[end] == '\\')
            end++;
        else if (has_at(s, end, quote) && (after == s->text.size || is_one_of(s, after, AFTER_QUOTE)))
            return (struct span){begin, end};
    }
    return (struct span){begin, s->text.size};
}

/* Includes the hyphens of YAML's list items. */
static size_t measure_indentation(const struct scan *s, size_t at)
{
    const uint8_t *newline = memrchr(s->text.data, '\n', at);
    const size_t line = newline != NULL ? (size_t)(newline + 1 - s->text.data) : 0;

    return skip_any(s, line, BLANKS "-") - line;
}

static bool follows_backslash(const struct scan *s, size_t newline)
{
    const size_t end = s->text.data[newline - 1] == '\r' ? newline - 1 : newline;

    return s->text.data[end - 1] == '\\';
}

/* A value without quotes is the rest of its line, and the lines that continue it: those after a
 * backslash, and those that are indented further, as in YAML and formatted JSON. */
static struct span find_unquoted(const struct scan *s, size_t begin)
{
    const size_t indentation = measure_indentation(s, begin);
    const bool may_be_list = is_one_of(s, begin, "\r\n");
    size_t end = find_any(s, begin, "\n");

    while (end < s->text.size) {
        const size_t first = skip_any(s, end, BLANKS "\r\n");
        const uint8_t *newline = memrchr(s->text.data + end, '\n', first - end);
        const size_t depth = (size_t)(s->text.data + first - newline) - 1;
        const bool is_item = may_be_list && depth == indentation && has_at(s, first, "- ");

        if (depth <= indentation && !is_item && !follows_backslash(s, end))
            break;
        end = find_any(s, first, "\n");
    }
    return (struct span){begin, end};
}

/* In JSON on one line, a number must not hide the fields after it. */
static struct span find_value(const struct scan *s, struct span name, size_t begin)
{
    const size_t number_end = skip_any(s, begin, DIGITS "-.");

    if (is_one_of(s, begin, "\"'"))
        return find_quoted(s, begin);
    if (is_one_of(s, name.end, "\"") && number_end > begin && is_one_of(s, number_end, ",}"))
        return (struct span){begin, number_end};
    return find_unquoted(s, begin);
}

/* A setting such as use_token: true is no secret. */
static bool is_keyword(const struct scan *s, size_t at)
{
    static const char *const keywords[] = {"true", "false", "null"};

    for (size_t i = 0; i < countof(keywords); i++) {
        const size_t end = at + strlen(keywords[i]);

        if (has_at(s, at, keywords[i]))
            return end == s->text.size || is_one_of(s, end, ",}\r\n");
    }
    return false;
}

static bool follows(const struct scan *s, struct span name, uint8_t character)
{
    return name.begin > 0 && s->text.data[name.begin - 1] == character;
}

static bool begins_line(const struct scan *s, struct span name)
{
    while (name.begin > 0 && is_one_of(s, name.begin - 1, BLANKS))
        name.begin--;
    return name.begin == 0 || follows(s, name, '\n');
}

/* XML: <password a="b">x and <entry key="password">x. Returns where the content begins, or 0. */
static size_t skip_tag(const struct scan *s, struct span name)
{
    size_t end = 0;

    if (follows(s, name, '<'))
        end = find_any(s, name.end, "<>");
    else if (has_at(s, name.end, "\">"))
        end = name.end + 1;
    else
        return 0;
    return is_one_of(s, end, ">") ? end + 1 : 0;
}

/* Returns where the value begins, or 0 if no assignment follows the name. */
static size_t skip_assignment(const struct scan *s, struct span name)
{
    const size_t content = skip_tag(s, name);
    const size_t sign = skip_any(s, skip_any(s, name.end, "\\\"']"), BLANKS);

    if (content != 0)
        return content;
    if (has_at(s, sign, "=>") || has_at(s, sign, ":="))
        return skip_any(s, sign + 2, BLANKS);

    /* Within a line, token-service:8080 is a port, or the tag of an image. */
    const bool is_joined = has_at(s, name.end, ":") && !is_one_of(s, name.end + 1, BLANKS "\r\n\"'");
    if (is_joined && !begins_line(s, name))
        return 0;
    if (is_one_of(s, sign, "=:"))
        return skip_any(s, sign + 1, BLANKS);

    const bool is_option = has_at(s, name.begin, "--") && is_one_of(s, name.end, " ");
    return is_option ? sign : 0;
}

static bool is_in_name(const struct scan *s, size_t at)
{
    return at < s->text.size && (isalnum(s->text.data[at]) || is_one_of(s, at, "_.-[]"));
}

/* Returns an empty span at the end of the text. */
static struct span find_name(const struct scan *s, size_t at)
{
    while (at < s->text.size && !is_in_name(s, at))
        at++;

    struct span name = {at, at};
    while (is_in_name(s, name.end))
        name.end++;
    return name;
}

/* Kubernetes: "kind: Secret", in YAML or JSON. */
static bool has_secret_manifest(const struct scan *s)
{
    for (size_t at = find_word(s, 0, "kind"); at < s->text.size; at = find_word(s, at + 1, "kind")) {
        const size_t colon = skip_any(s, at + strlen("kind"), BLANKS QUOTES);

        if (!is_one_of(s, colon, ":"))
            continue;
        const size_t kind = skip_any(s, colon + 1, BLANKS QUOTES);
        if (has_at(s, kind, "Secret") && !is_in_name(s, kind + strlen("Secret")))
            return true;
    }
    return false;
}

static bool is_data_field(struct view name)
{
    return view_equal(name, view_of_text("data")) || view_equal(name, view_of_text("stringData"));
}

static void mark_fields(const struct scan *s)
{
    const bool hides_data = has_secret_manifest(s);
    bool follows_sensitive = false; /* as in Kubernetes: {name: DB_PASSWORD, value: x} */
    size_t at = 0;

    while (at < s->text.size) {
        const struct span name = find_name(s, at);
        const struct view word = view_of(s->text.data + name.begin, name.end - name.begin);
        const bool is_paired = follows_sensitive && text_equals_in_any_case(word, "value");

        at = name.end;
        if (follows(s, name, '/') && is_one_of(s, name.end, ">")) /* a closing tag */
            continue;
        follows_sensitive = sensitive_field(word) || (hides_data && is_data_field(word));
        if (!follows_sensitive && !is_paired)
            continue;

        const size_t begin = skip_assignment(s, name);
        if (begin == 0 || is_keyword(s, begin))
            continue;
        const struct span value = find_value(s, name, begin);
        mark(s, value);
        follows_sensitive = false;
        at = value.end;
    }
}

/* ---- the value ---- */

static struct scan scan_new(struct view text)
{
    const struct scan s = {.text = text, .is_secret = xcalloc(text.size + 1, sizeof(bool))};

    mark_pem_keys(&s);
    mark_words(&s, "AGE-SECRET-KEY-");
    mark_words(&s, "LS0tLS1CRUdJTi"); /* PEM in base64, as in Kubernetes */
    mark_url_passwords(&s);
    mark_mysql_passwords(&s);
    mark_fields(&s);
    return s;
}

/* In UTF-16, a NUL separates the letters. */
static bool has_secret_without_nuls(struct view value)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    for (size_t i = 0; i < value.size; i++)
        if (value.data[i] != '\0')
            bytes_append_char(&text, (char)value.data[i]);

    const struct scan s = scan_new(bytes_view(&text));
    bool has_secret = false;

    for (size_t at = 0; at < text.size && !has_secret; at++)
        has_secret = s.is_secret[at];
    free(s.is_secret);
    return has_secret;
}

void mask_append(struct bytes *out, struct view value)
{
    if (value.size == 0)
        return;

    const struct scan s = scan_new(value);
    if (memchr(value.data, '\0', value.size) != NULL && has_secret_without_nuls(value))
        mark(&s, (struct span){0, value.size});
    for (size_t at = 0; at < value.size; at++) {
        if (!s.is_secret[at])
            bytes_append_char(out, (char)value.data[at]);
        else if (!s.is_secret[at + 1])
            bytes_append_text(out, MASK);
    }
    free(s.is_secret);
}
