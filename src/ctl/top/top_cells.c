#include "ctl/top/top_cells.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/client/fields.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"

#define MISSING "-"

static struct cell other_field(struct cell c, const char *field)
{
    c.field = field;
    return c;
}

/* ---- texts ---- */

void cell_name(struct bytes *out, struct cell c)
{
    visible_append(out, view_of_text(field_text(c.row, c.field)));
}

void cell_key(struct bytes *out, struct cell c)
{
    const struct view encoded = view_of_text(field_text(c.row, c.field));
    uint8_t *key = xmalloc(encoded.size);
    size_t size = 0;

    if (text_percent_decode(encoded, key, encoded.size, &size) == 0)
        visible_append(out, view_of(key, size));
    else
        visible_append(out, encoded);
    free(key);
}

/* Of a watch or a slow request: a key, a range, or a prefix. */
void cell_keys(struct bytes *out, struct cell c)
{
    if (field_exists(c.row, "key")) {
        cell_key(out, other_field(c, "key"));
    } else {
        if (field_has_text(c.row, "prefix"))
            cell_key(out, other_field(c, "prefix"));
        bytes_append_char(out, '*');
    }
    if (field_exists(c.row, "end")) {
        bytes_append_text(out, " to ");
        cell_key(out, other_field(c, "end"));
    }
}

void cell_leased_key(struct bytes *out, struct cell c)
{
    cell_key(out, other_field(c, field_exists(c.row, "lease") ? "first_key" : "key"));
}

/* etcd's locks have no value, and without users their leases name nobody. */
void cell_holder(struct bytes *out, struct cell c)
{
    if (field_has_text(c.row, "holder") || !field_exists(c.row, "lease")) {
        cell_key(out, other_field(c, "holder"));
        return;
    }
    bytes_append_text(out, "lease ");
    cell_name(out, other_field(c, "lease"));
}

void cell_member(struct bytes *out, struct cell c)
{
    cell_name(out, other_field(c, "name"));
    if (field_is_true(c.row, "leader"))
        bytes_append_text(out, " (leader)");
}

void cell_member_note(struct bytes *out, struct cell c)
{
    const char *state = field_text(c.row, "state");

    cell_member(out, c);
    if (strcmp(state, "unreachable") == 0)
        bytes_append_text(out, " is down or cannot be reached");
    else
        bytes_append_text(out, " did not respond in time");
    bytes_append_text(out, ": its clients are not shown.");
}

/* ---- numbers ---- */

/* With one decimal if it has only one digit before it. */
static void append_short(struct bytes *out, double number, const char *unit)
{
    bytes_printf(out, "%.*f%s", number > 0 && number < 9.95 ? 1 : 0, number, unit);
}

static void append_time(struct bytes *out, double ms)
{
    if (ms < 1000)
        append_short(out, ms, " ms");
    else if (ms < 120 * 1000.0)
        append_short(out, ms / 1000, " s");
    else
        bytes_append_text(out, output_time((uint64_t)(ms / 1000)).text);
}

static double number_of(struct cell c)
{
    return (double)field_number(c.row, c.field);
}

void cell_count(struct bytes *out, struct cell c)
{
    if (field_exists(c.row, c.field))
        bytes_printf(out, "%ld", field_number(c.row, c.field));
    else
        bytes_append_text(out, MISSING);
}

void cell_count_or_zero(struct bytes *out, struct cell c)
{
    bytes_printf(out, "%ld", field_number(c.row, c.field));
}

long load_failures(const json_t *load)
{
    return field_number(load, "failed") + field_number(load, "refused");
}

void cell_failures(struct bytes *out, struct cell c)
{
    if (field_exists(c.row, "failed"))
        bytes_printf(out, "%ld", load_failures(c.row));
    else
        bytes_append_text(out, MISSING);
}

void cell_rate(struct bytes *out, struct cell c)
{
    append_short(out, number_of(c) * 1000 / (double)c.window_ms, "");
}

void cell_bytes(struct bytes *out, struct cell c)
{
    bytes_append_text(out, output_size((uint64_t)field_number(c.row, c.field)).text);
}

void cell_time_us(struct bytes *out, struct cell c)
{
    append_time(out, number_of(c) / 1000);
}

void cell_time_ms(struct bytes *out, struct cell c)
{
    append_time(out, number_of(c));
}

void cell_mean_time(struct bytes *out, struct cell c)
{
    const double requests = number_of(other_field(c, "requests"));

    if (requests > 0)
        append_time(out, number_of(other_field(c, "time_us")) / 1000 / requests);
    else
        bytes_append_text(out, MISSING);
}

/* The name of the greatest part of a slow request's time. */
void cell_longest_wait(struct bytes *out, struct cell c)
{
    json_t *parts = json_object_get(c.row, "spent_us");
    const char *longest = NULL;

    for (void *part = json_object_iter(parts); part != NULL; part = json_object_iter_next(parts, part))
        if (longest == NULL || field_number(parts, json_object_iter_key(part)) > field_number(parts, longest))
            longest = json_object_iter_key(part);
    visible_append(out, view_of_text(longest != NULL ? longest : MISSING));
}
