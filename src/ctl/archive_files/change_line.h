/* change_line.h -- parses the line of a change in an archive (change_file.h). */
#ifndef CTL_ARCHIVE_FILES_CHANGE_LINE_H
#define CTL_ARCHIVE_FILES_CHANGE_LINE_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/changes.h"
#include "wire/limits.h"
#include "wire/record.h"

/* The views are valid until the next change_line_parse. */
struct change_line {
    bool is_deletion;
    bool is_expiry;       /* a deletion because a TTL or a lease has ended */
    struct record record; /* for a deletion, only the key and the revision */
    struct lease_grant grant;
    uint64_t time_ms;         /* 0: unknown */
    struct view user, client; /* empty: unknown */

    uint8_t key[COMMAND_KEY_MAX];
    struct bytes texts, value;
};

void change_line_init(struct change_line *c);
/* `line` ends with its newline. Returns false if it is not a valid change. */
bool change_line_parse(struct change_line *c, struct view line);
/* Sets only c->record.key, which is several times faster. */
bool change_line_parse_key(struct change_line *c, struct view line);
void change_line_clear(struct change_line *c);

#endif
