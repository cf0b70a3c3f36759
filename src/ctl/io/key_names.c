#include "ctl/io/key_names.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "wire/key.h"

static_assert(KEY_NAMES_MAX * (KEY_NAME_SHOWN_MAX + sizeof ", ...") + sizeof " and 18446744073709551615 more" <=
                  KEY_NAMES_TEXT_SIZE,
              "the text is never cut");

void key_names_add(struct key_names *names, struct view key)
{
    char *end = names->text + names->listed_size;
    const size_t room = sizeof names->text - names->listed_size;
    bytes_auto_t name = {.limit = BYTES_NO_LIMIT};

    names->count++;
    if (names->count > KEY_NAMES_MAX) {
        snprintf(end, room, " and %" PRIu64 " more", names->count - KEY_NAMES_MAX);
        return;
    }
    key_encode(&name, key);
    names->listed_size +=
        (size_t)snprintf(end, room, "%s%.*s%s", names->count > 1 ? ", " : "", (int)MIN(name.size, KEY_NAME_SHOWN_MAX),
                         name.data, name.size > KEY_NAME_SHOWN_MAX ? "..." : "");
}
