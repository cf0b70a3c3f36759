/* top_tables.h -- the answer of GET /activity as the text that raftctl top shows. */
#ifndef CTL_TOP_TOP_TABLES_H
#define CTL_TOP_TOP_TABLES_H

#include <jansson.h>
#include <limits.h>
#include <stddef.h>

#include "base/bytes.h"

#define TOP_ANY_HEIGHT UINT_MAX

enum top_order { TOP_BY_REQUESTS, TOP_BY_BYTES, TOP_BY_TIME };
#define TOP_ORDERS (TOP_BY_TIME + 1)
extern const char *const top_order_names[TOP_ORDERS];

enum top_table { TOP_MEMBERS, TOP_CLIENTS, TOP_USERS, TOP_PREFIXES, TOP_WATCHES, TOP_LOCKS, TOP_LEASES, TOP_SLOW };
#define TOP_TABLES (TOP_SLOW + 1)

struct top_view {
    enum top_order order; /* of clients, users and prefixes */
    unsigned tables;      /* those that are shown: a bit for each enum top_table */
    size_t rows_max;      /* of each table but that of the members */
    unsigned width;       /* in columns of a terminal, or GRID_ANY_WIDTH */
    unsigned height;      /* the tables share so many lines, if they can; or TOP_ANY_HEIGHT */
};

void top_tables_append(struct bytes *out, const json_t *activity, const struct top_view *view);

#endif
