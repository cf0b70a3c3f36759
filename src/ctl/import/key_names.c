#include "ctl/import/key_names.h"

#include "ctl/limits.h"
#include "wire/key.h"

void key_names_add(struct key_names *names, struct view key)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    if (names->count++ > IMPORT_WARNINGS_MAX)
        return;
    if (names->text != NULL)
        bytes_printf(&text, "%s, ", names->text);
    if (names->count > IMPORT_WARNINGS_MAX)
        bytes_append_text(&text, "...");
    else
        key_encode(&text, key);
    bytes_append_char(&text, '\0');
    free(names->text);
    names->text = (char *)text.data;
}

void key_names_clear(struct key_names *names)
{
    free(names->text);
    *names = (struct key_names){};
}
