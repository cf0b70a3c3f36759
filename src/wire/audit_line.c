#include "wire/audit_line.h"

#include <inttypes.h>

#include "base/audit_log.h"
#include "base/clock.h"
#include "base/text.h"
#include "wire/auth/auth.h"
#include "wire/base64.h"

static void append_name(struct bytes *out, const char *name, const char *suffix)
{
    bytes_append_text(out, ",\"");
    bytes_append_text(out, name);
    bytes_append_text(out, suffix);
}

static void append_string(struct bytes *out, const char *name, struct view text)
{
    if (text_is_utf8(text)) {
        append_name(out, name, "\":\"");
        text_json_escape_for_log(out, text);
    } else {
        append_name(out, name, "_base64\":\"");
        base64_encode(out, text);
    }
    bytes_append_char(out, '"');
}

void audit_line_begin(struct audit_line *line, const char *event, const struct origin *origin, uint64_t revision)
{
    const uint64_t time_ms = origin->time_ms != 0 ? origin->time_ms : clock_wall_ms();

    if (time_ms != line->time_ms)
        line->time = timestamp_of(time_ms);
    line->time_ms = time_ms;
    bytes_reset(&line->text);
    bytes_append_text(&line->text, AUDIT_LINE_START);
    bytes_append_text(&line->text, line->time.text);
    bytes_append_text(&line->text, "\",\"event\":\"");
    bytes_append_text(&line->text, event);
    bytes_append_char(&line->text, '"');
    audit_line_text(line, "user", origin->user);
    audit_line_text(line, "client", origin->client);
    audit_line_number(line, "revision", revision);
}

void audit_line_text(struct audit_line *line, const char *name, struct view text)
{
    if (text.size > 0)
        append_string(&line->text, name, text);
}

/* Every change has a number, and printf would take as long as the rest of its line. */
void audit_line_number(struct audit_line *line, const char *name, uint64_t number)
{
    char digits[sizeof "18446744073709551615"];
    size_t first = sizeof digits;

    do {
        digits[--first] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    append_name(&line->text, name, "\":");
    bytes_append(&line->text, digits + first, sizeof digits - first);
}

void audit_line_id(struct audit_line *line, const char *name, uint64_t id)
{
    if (id != 0)
        bytes_printf(&line->text, ",\"%s\":\"%" PRIx64 "\"", name, id);
}

void audit_line_flag(struct audit_line *line, const char *name)
{
    append_name(&line->text, name, "\":true");
}

static void audit_line_prefix(struct audit_line *line, struct view prefix)
{
    append_string(&line->text, "prefix", prefix);
}

void audit_line_range(struct audit_line *line, struct key_span range)
{
    struct view prefix;

    if (auth_permission_is_prefix(&(struct auth_permission){.key = range.key, .end = range.end}, &prefix)) {
        audit_line_prefix(line, prefix);
        return;
    }
    audit_line_text(line, "key", range.key);
    audit_line_text(line, "range_end", range.end);
}

struct view audit_line_end(struct audit_line *line)
{
    bytes_append_text(&line->text, "}\n");
    return bytes_view(&line->text);
}
