/* Recognizes the formats that users mistake for .env files. The result is a guess, so it only
 * selects the message for a file that is invalid anyway. */
#include <ctype.h>

#include "base/text.h"
#include "ctl/import/import.h"

#define BLANKS " \t"

#define IS_TOML       "this file looks like TOML, not env: " IMPORT_CONVERSION_ADVICE
#define IS_INI        "this file looks like INI, not env: " IMPORT_CONVERSION_ADVICE
#define IS_PROPERTIES "this file looks like Java properties, not env: use -format properties"

/* Accepts [name] and [[name]], but not a line of a JSON array, such as [1] or ["a"]. */
static bool is_section(struct view line)
{
    line = text_cut(&line, '#');
    line = text_trim(text_cut(&line, ';'), BLANKS);
    const struct view name = text_trim(line, "[]" BLANKS);

    if (name.size == 0 || !isalpha(name.data[0]))
        return false;
    return line.data[0] == '[' && line.data[line.size - 1] == ']';
}

static bool may_be_toml_value(struct cursor value)
{
    return strspn(value.at, "\"'[{+-0123456789") > 0 || cursor_skip(&value, "true") || cursor_skip(&value, "false");
}

/* A quoted value of a .env file may contain a whole INI file. */
static void skip_quoted(struct cursor *c)
{
    const char quote = *c->at;

    if (quote != '"' && quote != '\'')
        return;
    cursor_take(c, 1);
    while (*c->at != quote && *c->at != '\0') {
        const bool is_escape = quote == '"' && c->at[0] == '\\' && c->at[1] != '\0';

        cursor_take(c, is_escape ? 2 : 1);
    }
}

static const char *guess_from_text(const char *text)
{
    struct cursor c = {.at = text};
    bool has_section = false, may_be_toml = true;

    while (*c.at != '\0') {
        cursor_take_any(&c, BLANKS "\n");
        if (is_section(view_of(c.at, strcspn(c.at, "\n"))))
            has_section = true;
        if (*c.at == ';')
            may_be_toml = false;
        cursor_take(&c, strcspn(c.at, "=#;\"'\n"));
        if (cursor_skip(&c, "=")) {
            cursor_take_any(&c, BLANKS);
            if (!may_be_toml_value(c))
                may_be_toml = false;
            skip_quoted(&c);
        }
        cursor_take(&c, strcspn(c.at, "\n"));
    }
    if (!has_section)
        return NULL;
    return may_be_toml ? IS_TOML : IS_INI;
}

const char *import_guess_other_format(const struct source *s)
{
    const char *dot = strrchr(s->name, '.');
    const struct view extension = view_of_text(dot != NULL ? dot : "");

    if (text_equals_in_any_case(extension, ".toml"))
        return IS_TOML;
    if (text_equals_in_any_case(extension, ".ini"))
        return IS_INI;
    if (text_equals_in_any_case(extension, ".properties"))
        return IS_PROPERTIES;
    return guess_from_text(s->text);
}
