/* change_writer.h -- writes the open change file of an archive (change_file.h), in bounded memory.
 *
 * The first error is sticky, and later calls have no effect. The caller then calls
 * change_writer_abandon, and continues from the directory, as after a crash. */
#ifndef CTL_ARCHIVE_CHANGE_WRITER_H
#define CTL_ARCHIVE_CHANGE_WRITER_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/checksum.h"
#include "base/err.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/archive_files/change_file.h"

struct change_writer {
    struct catalogue *catalogue; /* has the directory, and gets each closed file */
    uint64_t wall_ms;            /* this machine's clock, which the caller sets; or 0 */
    uint64_t auth_state;         /* for the next mark; the caller sets it too */
    enum err err;
    struct why why;

    int fd; /* -1: no file is open */
    struct archive_name name;
    uint64_t closed_ms;        /* the time of the series' previous file with changes, or 0 */
    struct checkpoint flushed; /* the last checkpoint in the file */
    /* The checkpoint before `flushed`, if no change lies between the two; otherwise all zeros. The
     * next checkpoint without changes replaces `flushed`, so an idle file does not grow. */
    struct checkpoint before_idle;
    /* Bytes of one large revision that are in the file after `flushed`, and in `sum`. */
    uint64_t spilled;
    struct checksum_stream *sum;

    struct bytes pending; /* lines that are not in the file yet */
    uint64_t changes;     /* in the file and in `pending` */
    /* The end of the last whole revision, if there has been one since `flushed`. Its `end` is an
     * offset in `pending`. */
    struct checkpoint mark;
    bool has_mark;
};

void change_writer_init(struct change_writer *w, struct catalogue *catalogue);
void change_writer_clear(struct change_writer *w);

static inline bool change_writer_is_open(const struct change_writer *w)
{
    return w->fd >= 0;
}

/* Opens the file of this name, and discards what follows its last valid checkpoint. A file that is
 * missing, or lacks a valid header, is created. */
void change_writer_open(struct change_writer *w, const struct archive_name *name);

/* Appends a change's line, or a part of it. */
void change_writer_add(struct change_writer *w, struct view text);
/* Records that the lines so far are all changes up to `point`. If the time has been set back,
 * the file is closed before and after this revision. The names of the files then show each such
 * step, and a reader can find a time without reading them all. */
void change_writer_mark(struct change_writer *w, struct archive_point point);
/* Marks `point`, whose entry has changed the users, and flushes. `step` is in base64. */
void change_writer_add_step(struct change_writer *w, struct archive_point point, struct view step);
/* Makes the whole revisions durable. */
void change_writer_flush(struct change_writer *w);
/* Flushes, and discards the lines of an incomplete revision. Call it when a watch has ended. */
void change_writer_discard_partial(struct change_writer *w);
/* Enters the open file, and how far it is flushed, into the catalogue. */
void change_writer_update_catalogue(const struct change_writer *w);

/* Closes the file and opens the next one, unless the file is idle (checkpoint_is_idle), or ends
 * within a large revision. Returns whether it has tried to. */
bool change_writer_rotate(struct change_writer *w);
/* The same for an idle file, which shows for how long nothing has changed. */
bool change_writer_rotate_idle(struct change_writer *w);
/* Closes the last file of a series, even if it only shows for how long nothing has changed. */
void change_writer_end_series(struct change_writer *w);
/* Gives up the file and all that is not flushed, and clears the error. */
void change_writer_abandon(struct change_writer *w);

#endif
