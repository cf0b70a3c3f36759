/* top_tables.h -- formats the GET /activity response as the tables of raftctl top. */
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
    enum top_order order; /* the sort order of clients, users and prefixes */
    unsigned tables;      /* the tables to show, as one bit for each enum top_table */
    size_t rows_max;      /* the row limit of each table except the members table */
    unsigned width;       /* in terminal columns, or GRID_ANY_WIDTH */
    unsigned height;      /* the lines that all tables together should fit in, or TOP_ANY_HEIGHT */
};

void top_tables_append(struct bytes *out, const json_t *activity, const struct top_view *view);

#endif
