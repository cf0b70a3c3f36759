#include "api/monitoring/activity_rows.h"

#include <stdlib.h>
#include <sys/param.h>

#include "api/exchange/json_fields.h"
#include "api/limits.h"
#include "base/check.h"
#include "base/text.h"
#include "server/service/service_survey.h"

json_t *rows_of_response(const struct service_response *response)
{
    const struct view text = bytes_view(&response->text);

    if (response->outcome != SURVEY_RESPONDED || text.size == 0 || text_json_depth(text) > JSON_DEPTH_MAX)
        return NULL;
    return json_loadb((const char *)text.data, text.size, 0, NULL);
}

/* ---- fields ---- */

void row_add_key(json_t *row, const char *field, struct view key)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};

    text_percent_encode(&encoded, key);
    bytes_append_char(&encoded, '\0');
    json_add_text(row, field, (const char *)encoded.data);
}

void row_add_name(json_t *row, const char *field, struct view name)
{
    size_t size = 0;

    while (size < name.size && name.data[size] != '\0') {
        const size_t length = text_utf8_length(view_of(name.data + size, name.size - size));

        if (length == 0)
            break;
        size += length;
    }
    json_object_set_new(row, field, json_stringn(size > 0 ? (const char *)name.data : "", size));
}

void row_add_load(json_t *row, const struct load *load)
{
    json_add_number(row, "requests", load->requests);
    json_add_number(row, "failed", load->failed);
    json_add_number(row, "refused", load->refused);
    json_add_number(row, "limited", load->limited);
    json_add_number(row, "bytes_in", load->bytes_in);
    json_add_number(row, "bytes_out", load->bytes_out);
    json_add_number(row, "time_us", load->time_us);
}

void row_add_waiting(json_t *row, uint64_t count)
{
    json_add_number(row, "waiting", row_number(row, "waiting") + count);
}

uint64_t row_number(const json_t *row, const char *field)
{
    const json_int_t number = json_integer_value(json_object_get(row, field));

    return number > 0 ? (uint64_t)number : 0;
}

struct load row_load(const json_t *row)
{
    return (struct load){.requests = row_number(row, "requests"),
                         .failed = row_number(row, "failed"),
                         .refused = row_number(row, "refused"),
                         .limited = row_number(row, "limited"),
                         .bytes_in = row_number(row, "bytes_in"),
                         .bytes_out = row_number(row, "bytes_out"),
                         .time_us = row_number(row, "time_us")};
}

/* ---- order ---- */

struct ranked_row {
    int64_t rank;
    size_t index; /* in its list */
};

static int compare_ranked(const void *left, const void *right)
{
    const struct ranked_row *a = left, *b = right;

    if (a->rank != b->rank)
        return a->rank > b->rank ? -1 : 1;
    return a->index < b->index ? -1 : 1;
}

/* The caller frees the result. */
static struct ranked_row *rank_rows(const json_t *rows, row_rank *rank)
{
    const size_t count = json_array_size(rows);
    struct ranked_row *ranked = xcalloc(count + 1, sizeof *ranked);

    for (size_t i = 0; i < count; i++)
        ranked[i] = (struct ranked_row){rank(json_array_get(rows, i)), i};
    qsort(ranked, count, sizeof *ranked, compare_ranked);
    return ranked;
}

json_t *rows_keep_first(json_t *rows, row_rank *rank, size_t max)
{
    struct ranked_row *ranked = rank_rows(rows, rank);
    json_t *kept = json_array();

    for (size_t i = 0; i < MIN(json_array_size(rows), max); i++)
        json_array_append(kept, json_array_get(rows, ranked[i].index));
    free(ranked);
    json_decref(rows);
    return kept;
}

static int64_t by_requests(const json_t *row)
{
    return (int64_t)row_number(row, "requests");
}

static int64_t by_bytes(const json_t *row)
{
    return (int64_t)(row_number(row, "bytes_in") + row_number(row, "bytes_out"));
}

static int64_t by_time(const json_t *row)
{
    return (int64_t)row_number(row, "time_us");
}

static int64_t by_waiting(const json_t *row)
{
    return (int64_t)row_number(row, "waiting");
}

static void mark_heaviest(const json_t *rows, row_rank *rank, bool *is_heavy)
{
    struct ranked_row *ranked = rank_rows(rows, rank);

    for (size_t i = 0; i < MIN(json_array_size(rows), ACTIVITY_HEAVIEST_MAX); i++)
        is_heavy[ranked[i].index] |= ranked[i].rank > 0;
    free(ranked);
}

json_t *rows_keep_heaviest(json_t *rows)
{
    bool *is_heavy = xcalloc(json_array_size(rows) + 1, sizeof *is_heavy);
    json_t *kept = json_array();

    mark_heaviest(rows, by_requests, is_heavy);
    mark_heaviest(rows, by_bytes, is_heavy);
    mark_heaviest(rows, by_time, is_heavy);
    mark_heaviest(rows, by_waiting, is_heavy);
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (is_heavy[i])
            json_array_append(kept, json_array_get(rows, i));
    free(is_heavy);
    json_decref(rows);
    return rows_keep_first(kept, by_requests, SIZE_MAX);
}
