#include "base/log_field.h"

#include <stdcountof.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"

#define ESCAPE_SIZE 4 /* \xNN */

/* `character`: one valid sequence of UTF-8. */
static bool is_harmless(struct view character)
{
    static const struct {
        const char *first, *last;
    } harmful[] = {
        {"\"", "\""},
        {"\\", "\\"},
        {"\x7f", "\x7f"},
        {"\xc2\x80", "\xc2\x9f"},         /* the C1 controls */
        {"\xd8\x9c", "\xd8\x9c"},         /* U+061C, a mark of direction */
        {"\xe2\x80\x8e", "\xe2\x80\x8f"}, /* U+200E and U+200F, two more */
        {"\xe2\x80\xa8", "\xe2\x80\xae"}, /* U+2028 to U+202E: separators of lines, and overrides */
        {"\xe2\x81\xa6", "\xe2\x81\xa9"}, /* U+2066 to U+2069: isolates */
    };

    if (character.data[0] < ' ')
        return false;
    for (size_t i = 0; i < countof(harmful); i++) {
        if (strlen(harmful[i].first) != character.size)
            continue;
        if (memcmp(character.data, harmful[i].first, character.size) >= 0 &&
            memcmp(character.data, harmful[i].last, character.size) <= 0)
            return false;
    }
    return true;
}

/* Appends the first character or byte of the text, and returns the rest. */
static struct view append_first(struct bytes *line, struct view text)
{
    const size_t length = text_utf8_length(text);

    if (length > 0 && is_harmless(view_of(text.data, length))) {
        bytes_append(line, text.data, length);
        return view_of(text.data + length, text.size - length);
    }
    bytes_printf(line, "\\x%02x", text.data[0]);
    return view_of(text.data + 1, text.size - 1);
}

void log_field_append(struct bytes *line, const char *name, struct view text)
{
    size_t end;

    bytes_printf(line, " %s=\"", name);
    end = line->size + LOG_FIELD_MAX;
    while (text.size > 0 && line->size + ESCAPE_SIZE <= end)
        text = append_first(line, text);
    bytes_append_text(line, text.size > 0 ? "\\...\"" : "\"");
}
