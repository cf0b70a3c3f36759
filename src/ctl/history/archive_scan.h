/* archive_scan.h -- reads those changes in an archive's files that a valid checkpoint covers.
 *
 * A function that finds a corrupt or unreadable file reports it, lowers the reach of its entry, and
 * goes on with what is valid. A missing permission ends the process. */
#ifndef CTL_HISTORY_ARCHIVE_SCAN_H
#define CTL_HISTORY_ARCHIVE_SCAN_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/archive_files/change_file.h"
#include "ctl/archive_files/change_line.h"

/* The revisions that follow `after`, up to and including `last`. */
struct revisions {
    uint64_t after, last;
};

/* The location of a change's line. */
struct line_place {
    uint64_t offset;
    uint32_t entry; /* an index in the catalogue */
    uint32_t size;  /* 0: there is no line */
};

struct archive_scan {
    struct catalogue catalogue;
    bool *is_verified; /* for each entry */
    bool has_found_corruption;

    size_t open_entry; /* the closed change file that `fd` belongs to */
    int fd;

    /* Between archive_scan_begin and archive_scan_end: */
    struct change_file file;
    struct revisions wanted;

    /* The current change. */
    struct line_place place;
    struct view line;
    struct change_line change;
    struct bytes loaded;
};

/* Exits like archive_open. */
void archive_scan_open(struct archive_scan *s, const char *directory, uint64_t cluster);
void archive_scan_close(struct archive_scan *s);

/* Verifies a change file, once, and returns the revision up to which it is valid. */
uint64_t archive_scan_reach(struct archive_scan *s, size_t entry);
/* Reports that the file of `entry` is corrupt. */
void archive_scan_report(struct archive_scan *s, size_t entry, const char *fault);

/* Begins to read the changes of a file, the oldest first. A base backup has none. */
void archive_scan_begin(struct archive_scan *s, size_t entry, struct revisions wanted);
/* Reads the key of the next change into s->change.record.key. Returns false at the end. */
bool archive_scan_next_key(struct archive_scan *s);
/* Reads the rest of that change. Returns false unless its revision is wanted. */
bool archive_scan_complete(struct archive_scan *s);
/* Reads the whole of the next change whose revision is wanted. Returns false at the end. */
bool archive_scan_next(struct archive_scan *s);
void archive_scan_end(struct archive_scan *s);

/* Reads a change again, into s->change. Exits if its file is no longer as it was. */
void archive_scan_load(struct archive_scan *s, struct line_place place);

#endif
