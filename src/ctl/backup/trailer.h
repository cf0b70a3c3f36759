/* trailer.h -- checks the checksum at the end of a backup while the backup arrives. Nothing else is
 * interpreted, so that the format of a later release passes, too. */
#ifndef CTL_BACKUP_TRAILER_H
#define CTL_BACKUP_TRAILER_H

#include "base/bytes.h"
#include "base/checksum.h"
#include "ctl/limits.h"

struct trailer_check {
    struct checksum_stream *sum; /* of the bytes before `tail` */
    uint64_t size;               /* of all bytes */
    uint8_t tail[BACKUP_TRAILER_MAX_BYTES];
};

void trailer_check_init(struct trailer_check *c);
void trailer_check_add(struct trailer_check *c, struct view piece);
/* These return whether the bytes are a whole dump (wire/dump.h), or whole JSON Lines
 * (wire/jsonl/jsonl.h). Call only one of them, once. */
bool trailer_check_ends_dump(struct trailer_check *c);
bool trailer_check_ends_lines(struct trailer_check *c);
void trailer_check_clear(struct trailer_check *c);

#endif
