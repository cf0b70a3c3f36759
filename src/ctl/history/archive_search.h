/* archive_search.h -- answers the query of raftctl history from an archive, with the lines that a
 * member would send (raftd-http(7), /history). Errors that prevent the search end the process. */
#ifndef CTL_HISTORY_ARCHIVE_SEARCH_H
#define CTL_HISTORY_ARCHIVE_SEARCH_H

#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/arguments.h"
#include "ctl/history/history_table.h"

struct archive_search;

/* `limit` is the number of rows in all pages. */
struct archive_search *archive_search_open(const struct arguments *args, enum history_rows form, uint64_t limit);
/* Returns the lines of the next `rows` rows, and the line "next" if there are more. They are valid
 * until the next call. */
const struct bytes *archive_search_page(struct archive_search *s, uint64_t rows);

struct search_faults {
    bool has_corruption;
    bool has_gap; /* changes within the searched range are missing */
};
/* Warns of all that the archive lacks in the range that was searched. */
struct search_faults archive_search_close(struct archive_search *s);

#endif
