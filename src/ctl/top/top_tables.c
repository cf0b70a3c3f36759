#include "ctl/top/top_tables.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/client/fields.h"
#include "ctl/io/grid.h"
#include "ctl/top/top_cells.h"

#define AIRY_HEIGHT_MIN 40 /* a lower screen has no empty lines between tables */
#define WIDE_WIDTH_MIN  99 /* a narrower one lacks some columns */

const char *const top_order_names[TOP_ORDERS] = {"requests", "bytes", "time"};

struct column {
    const char *heading; /* NULL ends the columns */
    cell_writer *write;
    const char *field;
    struct grid_column layout;
    bool needs_wide_screen;
    bool needs_total; /* it is left out while the total of its field is 0 */
    bool gives_way;   /* a narrow screen has no space for it beside both LIMITED and WAITING */
};

struct table {
    const char *list;        /* the field of the response that has its rows */
    const char *count_field; /* and that with the number of all there are; NULL: none has */
    const char *if_empty;    /* the line in the place of a table without rows */
    bool has_order;          /* of the view; the others keep that of the response */
    bool needs_leader;
    struct column columns[GRID_COLUMNS_MAX + 1];
};

/* clang-format off */
/* The tables with loads have their columns in the same places. */
#define NAME .layout = {ALIGN_TEXT, 16}
#define TEXT .layout = {ALIGN_TEXT, 0}
#define NUMBER(min_width) .layout = {ALIGN_NUMBER, min_width}
#define LOAD_COLUMNS \
    {"REQUESTS", cell_count, "requests", NUMBER(8)}, {"PER S", cell_rate, "requests", NUMBER(5), .gives_way = true}, \
    {"FAILED", cell_failures, NULL, NUMBER(6)}, \
    {"IN", cell_bytes, "bytes_in", NUMBER(9)}, {"OUT", cell_bytes, "bytes_out", NUMBER(9)}, \
    {"TIME", cell_time_us, "time_us", NUMBER(7)}, {"MEAN", cell_mean_time, NULL, NUMBER(7), .needs_wide_screen = true}
#define WAITING_COLUMN {"WAITING", cell_count_or_zero, "waiting", NUMBER(0), .needs_total = true}

static const struct table tables[TOP_TABLES] = {
    [TOP_MEMBERS] = {"members", .if_empty = "No member has responded.", .columns = {
        {"MEMBER", cell_member, NULL, NAME}, LOAD_COLUMNS}},
    [TOP_CLIENTS] = {"clients", .if_empty = "No clients.", .has_order = true, .columns = {
        {"CLIENT", cell_name, "client", NAME}, LOAD_COLUMNS, WAITING_COLUMN}},
    [TOP_USERS] = {"users", .if_empty = "No users.", .has_order = true, .columns = {
        {"USER", cell_name, "user", NAME}, LOAD_COLUMNS,
        {"LIMITED", cell_count, "limited", NUMBER(0), .needs_total = true}, WAITING_COLUMN}},
    [TOP_PREFIXES] = {"prefixes", .if_empty = "No requests for keys.", .has_order = true, .columns = {
        {"PREFIX", cell_key, "prefix", NAME}, LOAD_COLUMNS}},
    [TOP_WATCHES] = {"watches", "watch_count", "No watches.", .columns = {
        {"WATCH", cell_keys, NULL, NAME}, {"LAG", cell_count, "lag", NUMBER(8)},
        {"CLIENT", cell_name, "client", TEXT}, {"USER", cell_name, "user", TEXT},
        {"API", cell_name, "api", TEXT}, {"MEMBER", cell_name, "member", TEXT}}},
    [TOP_LOCKS] = {"locks", "lock_count", "No locks.", .needs_leader = true, .columns = {
        {"LOCK", cell_key, "name", NAME},
        {"LEFT", cell_time_ms, "left_ms", NUMBER(8)}, {"TTL", cell_time_ms, "ttl_ms", NUMBER(7)},
        {"WAITING", cell_count, "waiting", NUMBER(0)}, {"HOLDER", cell_holder, NULL, TEXT}}},
    [TOP_LEASES] = {"leases", "lease_count", "No leases.", .needs_leader = true, .columns = {
        {"LEASED KEY", cell_leased_key, NULL, NAME},
        {"LEFT", cell_time_ms, "left_ms", NUMBER(8)}, {"TTL", cell_time_ms, "ttl_ms", NUMBER(7)},
        {"LEASE", cell_name, "lease", NUMBER(0)}, {"USER", cell_name, "user", TEXT}}},
    [TOP_SLOW] = {"slow", .if_empty = "No slow requests.", .columns = {
        {"SLOW CALL", cell_name, "call", TEXT},
        {"AGO", cell_time_ms, "age_ms", NUMBER(0)}, {"TIME", cell_time_us, "time_us", NUMBER(0)},
        {"MOSTLY", cell_longest_wait, NULL, TEXT}, {"KEY", cell_keys, NULL, TEXT},
        {"CLIENT", cell_name, "client", TEXT}, {"USER", cell_name, "user", TEXT},
        {"MEMBER", cell_name, "member", TEXT, .needs_wide_screen = true},
        {"OUTCOME", cell_name, "outcome", TEXT, .needs_wide_screen = true}}},
};
/* clang-format on */

/* One table of one response. */
struct section {
    const struct table *table;
    const json_t **rows; /* in the order of the view */
    size_t row_count, shown_count;
};

struct page {
    const json_t *activity;
    const struct top_view *view;
    struct bytes *out;
    unsigned line_count;
    unsigned section_count;
    struct section sections[TOP_TABLES];
};

static struct cell cell_of(const struct page *p, const json_t *row, const char *field)
{
    return (struct cell){.row = row, .field = field, .window_ms = MAX(field_number(p->activity, "window_ms"), 1)};
}

/* Clears *line. */
static void add_line(struct page *p, struct bytes *line)
{
    grid_append_line(p->out, bytes_view(line), p->view->width);
    bytes_clear(line);
    p->line_count++;
}

/* ---- the head ---- */

static bool has_failed_to_respond(const json_t *row)
{
    return field_exists(row, "state") && strcmp(field_text(row, "state"), "ok") != 0;
}

static void add_head(struct page *p)
{
    const json_t *members = json_object_get(p->activity, "members");
    const json_t *total = json_object_get(p->activity, "total");
    const long requests = field_number(total, "requests");
    struct bytes line = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&line, "Last ");
    cell_time_ms(&line, cell_of(p, p->activity, "window_ms"));
    bytes_printf(&line, ": %ld request%s, ", requests, text_plural((uint64_t)requests));
    cell_rate(&line, cell_of(p, total, "requests"));
    bytes_printf(&line, " per second, %ld failed, ", load_failures(total));
    cell_bytes(&line, cell_of(p, total, "bytes_in"));
    bytes_append_text(&line, " in, ");
    cell_bytes(&line, cell_of(p, total, "bytes_out"));
    bytes_append_text(&line, " out");
    add_line(p, &line);
    for (size_t i = 0; i < json_array_size(members); i++) {
        if (has_failed_to_respond(json_array_get(members, i))) {
            cell_member_note(&line, cell_of(p, json_array_get(members, i), NULL));
            add_line(p, &line);
        }
    }
}

/* ---- the rows ---- */

static double weight_of(const json_t *row, enum top_order order)
{
    switch (order) {
    case TOP_BY_BYTES:
        return (double)field_number(row, "bytes_in") + (double)field_number(row, "bytes_out");
    case TOP_BY_TIME:
        return (double)field_number(row, "time_us");
    case TOP_BY_REQUESTS:
        break;
    }
    return (double)field_number(row, "requests") + (double)field_number(row, "waiting");
}

/* Rows of one weight keep the order of the response. */
static void insert_row(struct section *s, const json_t *row, enum top_order order)
{
    size_t place = s->row_count++;

    for (; s->table->has_order && place > 0 && weight_of(s->rows[place - 1], order) < weight_of(row, order); place--)
        s->rows[place] = s->rows[place - 1];
    s->rows[place] = row;
}

static struct section section_of(const struct page *p, const struct table *table)
{
    const json_t *list = json_object_get(p->activity, table->list);
    struct section s = {.table = table, .rows = xcalloc(json_array_size(list) + 1, sizeof(json_t *))};

    for (size_t i = 0; i < json_array_size(list); i++)
        if (!has_failed_to_respond(json_array_get(list, i)))
            insert_row(&s, json_array_get(list, i), p->view->order);
    return s;
}

static bool is_airy(const struct top_view *view)
{
    return view->height >= AIRY_HEIGHT_MIN;
}

static bool wants_more(const struct page *p, const struct section *s)
{
    const bool is_limited = s->table != &tables[TOP_MEMBERS];

    return s->shown_count < s->row_count && (!is_limited || s->shown_count < p->view->rows_max);
}

/* The tables take turns at the lines that the head and their headings leave. */
static void share_lines(struct page *p)
{
    const unsigned taken = p->line_count + p->section_count * (is_airy(p->view) ? 2 : 1);
    unsigned left = p->view->height > taken ? p->view->height - taken : 0;
    unsigned left_before = 0;

    while (left != left_before) {
        left_before = left;
        for (struct section *s = p->sections; s < p->sections + p->section_count && left > 0; s++) {
            if (wants_more(p, s)) {
                s->shown_count++;
                left--;
            }
        }
    }
}

/* ---- the tables ---- */

static bool has_total(const struct page *p, const char *field)
{
    return field_number(json_object_get(p->activity, "total"), field) != 0;
}

static bool is_shown(const struct page *p, const struct column *c)
{
    if (c->needs_total && !has_total(p, c->field))
        return false;
    if (p->view->width >= WIDE_WIDTH_MIN)
        return true;
    if (c->gives_way && has_total(p, "limited") && has_total(p, "waiting"))
        return false;
    return !c->needs_wide_screen;
}

static void append_headings(const struct page *p, const struct section *s, struct grid *grid)
{
    const char *count_field = s->table->count_field;
    const long all = count_field != NULL ? field_number(p->activity, count_field) : 0;

    for (const struct column *c = s->table->columns; c->heading != NULL; c++) {
        if (!is_shown(p, c))
            continue;
        grid->columns[grid->column_count++] = c->layout;
        bytes_append_text(&grid->cells, c->heading);
        if (c == s->table->columns && all > (long)s->shown_count)
            bytes_printf(&grid->cells, " (%zu of %ld)", s->shown_count, all);
        bytes_append_char(&grid->cells, '\t');
    }
}

static void add_table(struct page *p, const struct section *s)
{
    struct grid grid = {.cells.limit = BYTES_NO_LIMIT};

    append_headings(p, s, &grid);
    for (size_t i = 0; i < s->shown_count; i++) {
        for (const struct column *c = s->table->columns; c->heading != NULL; c++) {
            if (!is_shown(p, c))
                continue;
            c->write(&grid.cells, cell_of(p, s->rows[i], c->field));
            bytes_append_char(&grid.cells, '\t');
        }
    }
    grid_append(p->out, &grid, p->view->width);
    bytes_clear(&grid.cells);
}

static void add_section(struct page *p, const struct section *s)
{
    struct bytes line = {.limit = BYTES_NO_LIMIT};

    if (is_airy(p->view))
        add_line(p, &line);
    if (s->row_count > 0) {
        add_table(p, s);
        return;
    }
    if (s->table->needs_leader && !field_is_true(p->activity, "leases_known"))
        bytes_printf(&line, "The %s are unavailable: only a leader running this release reports them.", s->table->list);
    else
        bytes_append_text(&line, s->table->if_empty);
    add_line(p, &line);
}

void top_tables_append(struct bytes *out, const json_t *activity, const struct top_view *view)
{
    struct page p = {.activity = activity, .view = view, .out = out};

    add_head(&p);
    for (unsigned i = 0; i < TOP_TABLES; i++)
        if ((view->tables & (1u << i)) != 0)
            p.sections[p.section_count++] = section_of(&p, &tables[i]);
    share_lines(&p);
    for (unsigned i = 0; i < p.section_count; i++) {
        add_section(&p, &p.sections[i]);
        free(p.sections[i].rows);
    }
}
