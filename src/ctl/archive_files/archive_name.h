/* archive_name.h -- the name of a file in an archive, which says what the file covers:
 *
 *     SERIES-cCLUSTER-rFIRST-rLAST-TIME-kKEYS.dump       a base backup
 *     SERIES-cCLUSTER-rFIRST-rLAST-TIME-kCHANGES.jsonl   a closed change file
 *     SERIES-cCLUSTER-rFIRST-open.jsonl                  the change file that is being written
 *
 * A series is the result of one uninterrupted watch, and is named after the time at which it began.
 * The names sort by series, and then by revision. raftd-protocol(7) specifies the format. */
#ifndef CTL_ARCHIVE_FILES_ARCHIVE_NAME_H
#define CTL_ARCHIVE_FILES_ARCHIVE_NAME_H

#include <stdint.h>

#include "store/disk/file.h"

enum archive_kind { ARCHIVE_BASE, ARCHIVE_CLOSED, ARCHIVE_OPEN };

/* A moment in the life of a cluster. The time is Unix time, by the cluster's clock. */
struct archive_point {
    uint64_t revision, time_ms;
};

struct archive_name {
    enum archive_kind kind;
    uint64_t series_ms; /* Unix time, in whole seconds */
    uint64_t cluster;
    /* A base backup shows the keys at every revision from `first` to last.revision. A change file
     * leads from the revision `first` to last.revision. */
    uint64_t first;
    struct archive_point last; /* for an open file: `first`, and the time 0 */
    uint64_t count;            /* of keys or of changes; 0 for an open file */
};

struct archive_file_name {
    char text[sizeof "20270103T115500Z-c-r-r-20270103T115500.000Z-k.jsonl" + 4 * sizeof "18446744073709551615"];
};
struct archive_file_name archive_name_format(const struct archive_name *name);
struct path archive_name_path(const char *directory, const struct archive_name *name);
/* Returns false for any string that archive_name_format cannot produce. */
bool archive_name_parse(const char *text, struct archive_name *out);
/* Compares by series, first revision, last revision and time. */
int archive_name_compare(const struct archive_name *a, const struct archive_name *b);

static inline bool archive_name_shares_series(const struct archive_name *a, const struct archive_name *b)
{
    return a->series_ms == b->series_ms && a->cluster == b->cluster;
}

#endif
