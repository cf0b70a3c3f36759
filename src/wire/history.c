#include "wire/history.h"

#include "wire/content.h"
#include "wire/txn.h"

/* The store takes these besides keys, values and texts. Entries name bounds in these bytes, so the
 * numbers belong to the format. */
#define ROW_BYTES       56u
#define FIRST_ROW_BYTES 32u
#define OLD_BYTES       48u

int history_position_compare(struct history_position a, struct history_position b)
{
    if (a.revision != b.revision)
        return a.revision < b.revision ? -1 : 1;
    return (a.number > b.number) - (a.number < b.number);
}

bool history_record_is_unknown(const struct record *old)
{
    return old->revision == HISTORY_UNKNOWN_RECORD.revision && old->lease == HISTORY_UNKNOWN_RECORD.lease;
}

uint64_t history_row_bytes(const struct history_row *row, const struct record *old)
{
    uint64_t bytes = ROW_BYTES + row->key.size;

    if (row->position.number == 0)
        bytes += FIRST_ROW_BYTES + row->origin.user.size + row->origin.client.size;
    if (record_exists(old))
        bytes += OLD_BYTES + old->value.size;
    return bytes;
}

struct history_totals history_totals_of_all(const struct metadata *m)
{
    return (struct history_totals){m->dropped.bytes + m->kept.bytes, m->dropped.sum + m->kept.sum};
}

void history_count_row(struct metadata *m, struct history_row *row, const struct record *old)
{
    row->before = history_totals_of_all(m);
    m->kept.bytes += history_row_bytes(row, old);
    m->kept.sum += content_row_hash(row, old);
}

bool key_span_is_single(struct key_span span)
{
    return span.end.size == 0;
}

struct key_span key_span_copy(struct key_span span, struct bytes *buffer)
{
    bytes_reset(buffer);
    bytes_append(buffer, span.key.data, span.key.size);
    bytes_append(buffer, span.end.data, span.end.size);
    return (struct key_span){view_of(buffer->data, span.key.size),
                             view_of(buffer->data + span.key.size, span.end.size)};
}

bool key_span_has(struct key_span span, struct view key)
{
    if (key_span_is_single(span))
        return view_equal(key, span.key);
    if (view_compare(key, span.key) < 0)
        return false;
    return view_equal(span.end, TXN_END_OF_KEYS) || view_compare(key, span.end) < 0;
}
