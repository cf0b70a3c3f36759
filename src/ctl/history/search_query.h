/* search_query.h -- the options of raftctl history, as a search of an archive applies them. They
 * mean the same as the parameters of /history (raftd-http(7)). */
#ifndef CTL_HISTORY_SEARCH_QUERY_H
#define CTL_HISTORY_SEARCH_QUERY_H

#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/arguments.h"
#include "ctl/args/operand.h"
#include "ctl/history/timeline.h"
#include "wire/history_filter.h"

struct search_query {
    struct operand key; /* empty: the filter's prefixes select the keys */
    struct bytes prefixes;
    struct history_filter filter;
    struct revisions revisions;
    uint64_t passed; /* the newest so many matching changes of revisions.last are left out */
};

/* Exits with EXIT_USAGE if an option is invalid. The timeline converts times to revisions. */
void search_query_init(struct search_query *q, const struct arguments *args, struct timeline *t);
void search_query_clear(struct search_query *q);

/* Reads the next change of the scan that matches the key, the user and the kinds. Returns false at
 * the end. */
bool search_query_next(const struct search_query *q, struct archive_scan *s);

enum change_kind search_query_kind_of(const struct change_line *change);

#endif
