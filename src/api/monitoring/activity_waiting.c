#include "api/monitoring/activity_waiting.h"

#include <string.h>
#include <sys/param.h>

#include "api/monitoring/activity_rows.h"
#include "api_common/limits.h"

/* A name is shortened as in a tally, so that it finds its row. */
static void count_name(json_t *by_name, const char *name)
{
    char shortened[TALLY_NAME_BYTES + 1] = "";

    memcpy(shortened, name, MIN(strlen(name), TALLY_NAME_BYTES));

    json_t *count = json_object_get(by_name, shortened);
    if (count != NULL)
        json_integer_set(count, json_integer_value(count) + 1);
    else
        json_object_set_new_nocheck(by_name, shortened, json_integer(1));
}

static void count_client(void *waiting_counts, const struct waiting_client *client)
{
    struct waiting_counts *counts = waiting_counts;

    counts->total++;
    count_name(counts->by_client, client->ip);
    count_name(counts->by_user, client->user);
}

void waiting_counts_init(struct waiting_counts *counts, struct http *h)
{
    *counts = (struct waiting_counts){.by_client = json_object(), .by_user = json_object()};
    http_visit_waiting(h, count_client, counts);
}

void waiting_counts_clear(struct waiting_counts *counts)
{
    json_decref(counts->by_client);
    json_decref(counts->by_user);
    *counts = (struct waiting_counts){};
}

static void add_to_existing(json_t *by_name, json_t *row, const char *name)
{
    const uint64_t count = row_number(by_name, name);

    if (count > 0)
        row_add_waiting(row, count);
    json_object_del(by_name, name);
}

static json_t *row_without_load(const char *field, const char *name)
{
    json_t *row = json_object();

    row_add_name(row, field, view_of_text(name));
    row_add_load(row, &(struct load){});
    return row;
}

void waiting_add_to_rows(json_t *by_name, json_t *rows, const char *field)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);

        add_to_existing(by_name, row, json_string_value(json_object_get(row, field)));
    }
    for (void *item = json_object_iter(by_name); item != NULL; item = json_object_iter_next(by_name, item)) {
        const char *name = json_object_iter_key(item);
        json_t *row = row_without_load(field, name);

        row_add_waiting(row, row_number(by_name, name));
        json_array_append_new(rows, row);
    }
}
