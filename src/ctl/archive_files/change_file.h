/* change_file.h -- the format of an archive's change files, and a reader that verifies them.
 *
 *     {"raftd_archive":1,"cluster":N,"revision":FIRST,"xxh3":"16 hex digits"}    the header
 *     {"key":"K","etag":N,"time":"T",...}             a change, as a watch with details sends it
 *     {"revision":N,"time":"T","xxh3":"16 hex digits"}                           a checkpoint
 *
 * A checkpoint follows only whole revisions, and states that the file has all changes up to its
 * revision and time. Its checksum covers the bytes since the previous checkpoint, up to its own
 * digits, and has the previous checksum as its seed. The header is the first checkpoint. A file
 * counts as far as its last valid checkpoint, so a torn write never yields part of a
 * transaction.
 *
 * If a checkpoint's time is far ahead of the archiver's clock, that clock is in "recorded".
 *
 * "auth_state" is a state that the users had at the checkpoint or later (wire/auth/auth_step.h).
 * "auth_change" has a step that leads to it, in base64. A long step continues in "auth_more" of the
 * next checkpoints, and only the last of these has its revision and state. */
#ifndef CTL_ARCHIVE_FILES_CHANGE_FILE_H
#define CTL_ARCHIVE_FILES_CHANGE_FILE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/checksum.h"
#include "ctl/archive_files/archive_name.h"
#include "wire/reader.h"

#define ARCHIVE_FORMAT 1

/* The size of a checkpoint, and of the part of a step in it. */
constexpr size_t CHECKPOINT_MAX = 4096;
constexpr size_t CHECKPOINT_STEP_MAX = CHECKPOINT_MAX - 256;

struct checkpoint {
    struct archive_point point; /* the header has the time 0 */
    uint64_t changes;           /* the number of changes before it */
    uint64_t end;               /* the offset after its line */
    uint64_t sum;
    uint64_t recorded_ms; /* the archiver's clock, or 0 */
    uint64_t auth_state;  /* 0: unknown */
    bool follows_step;    /* this checkpoint or an earlier one of the file has part of a step */
    struct {
        struct view text; /* empty: none. It is valid only until the next line */
        bool is_continued;
    } step;
};

/* Returns whether the file shows only that nothing has changed until this checkpoint. */
static inline bool checkpoint_is_idle(const struct checkpoint *c)
{
    return c->changes == 0 && !c->follows_step;
}

/* Returns whether a line of a change file or of a watch, or its beginning, is that of a change. */
bool change_file_is_change(struct view line);

/* These functions append a line, and return its checksum. `sum` must have the bytes since the
 * previous checkpoint. They restart it for the next one. */
uint64_t change_file_append_header(struct bytes *out, struct checksum_stream *sum, const struct archive_name *name);
uint64_t change_file_append_checkpoint(struct bytes *out, struct checksum_stream *sum, const struct checkpoint *c);

/* ---- reading ---- */

struct change_file {
    int fd;
    struct archive_name name;
    /* in->err is ERR_CORRUPT for a corrupt line, and ERR_FORMAT for a newer format. An incomplete
     * last line is no error. */
    struct reader *in;
    struct checksum_stream *sum;
    uint64_t changes;
    struct checkpoint verified;    /* the last checkpoint so far; all zeros before the header */
    uint8_t texts[CHECKPOINT_MAX]; /* its strings */
};

enum change_file_item { ITEM_CHANGE, ITEM_CHECKPOINT, ITEM_NONE };

/* The caller keeps the descriptor, and must not move *f until change_file_clear. */
void change_file_init(struct change_file *f, int fd, const struct archive_name *name);
/* Reads the next line. For a change, *line has its text until the next call. Do not trust a change
 * before the checkpoint after it has been read. ITEM_NONE means the end of the file or an error. */
enum change_file_item change_file_next(struct change_file *f, struct view *line);
/* Reads all remaining lines. */
void change_file_verify(struct change_file *f);
/* After ERR_CORRUPT, returns whether a checkpoint follows the corrupt line. A crash corrupts only
 * what follows the last flushed checkpoint, so the file has then lost flushed changes. */
bool change_file_continues_after_corruption(struct change_file *f);
void change_file_clear(struct change_file *f);

#endif
