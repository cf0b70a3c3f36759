/* audit_line.h -- formats a line of the audit log (base/audit_log.h) as a JSON object. The section
 * THE AUDIT LOG of raftd-security(7) describes the fields. */
#ifndef WIRE_AUDIT_LINE_H
#define WIRE_AUDIT_LINE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/timestamp.h"
#include "wire/history.h"

/* A buffer that can be used for one line after another. Initialize it with AUDIT_LINE_INIT, and
 * free it with bytes_clear(&line->text). */
struct audit_line {
    struct bytes text;
    /* The time of the previous line. Most changes share it, and formatting it is slow. */
    uint64_t time_ms;
    struct timestamp time;
};
#define AUDIT_LINE_INIT ((struct audit_line){.text.limit = BYTES_NO_LIMIT})

/* Begins a new line with the fields time, event, user, client and revision. If origin->time_ms is
 * 0, the current time is used. */
void audit_line_begin(struct audit_line *line, const char *event, const struct origin *origin, uint64_t revision);
/* Adds a string field, unless `text` is empty. If `text` is not UTF-8, the field is named
 * NAME_base64 instead, and holds its base64 encoding. */
void audit_line_text(struct audit_line *line, const char *name, struct view text);
void audit_line_number(struct audit_line *line, const char *name, uint64_t number);
/* Adds a lease ID or member ID in hexadecimal, as etcdctl prints it, unless it is 0. */
void audit_line_id(struct audit_line *line, const char *name, uint64_t id);
void audit_line_flag(struct audit_line *line, const char *name); /* adds the value true */
/* Adds a range as `key` and `range_end`, or as `prefix` if it consists of the keys with a prefix.
 * That field is present even for the empty prefix. */
void audit_line_range(struct audit_line *line, struct key_span range);
struct view audit_line_end(struct audit_line *line); /* returns the line, with its newline */

#endif
