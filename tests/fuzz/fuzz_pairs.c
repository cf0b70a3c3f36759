/* The lines of a backup, a bulk write or a transaction, fed in pieces. The first byte sets the size
 * of the pieces. An accepted pair is written again, and must be read as the same pair. */
#include <string.h>

#include "../pieces.h"
#include "base/check.h"
#include "fuzz.h"
#include "wire/jsonl/jsonl.h"

#define VALUE_MAX (1u << 20)

enum form { BACKUP, BULK, TXN };

struct outcome {
    enum err err;
    unsigned pairs;
    bool end;
};

static void check_pair(const struct jsonl_item *item)
{
    struct reader *r = NULL;
    struct jsonl_item again;
    struct bytes out;

    bytes_init(&out, 1 << 24);
    jsonl_append_header(&out, JSONL_FORMAT, 1, INT64_MAX, 3, AUTH_MODE_USERS);
    jsonl_append_backup(&out, JSONL_FORMAT, &item->pair);
    r = reader_of_view(bytes_view(&out));
    CHECK(reader_begin_backup(r) && reader_next(r, &again.pair));
    CHECK(record_name_compare(record_name_of(&again.pair), record_name_of(&item->pair)) == 0);
    CHECK(view_equal(again.pair.value, item->pair.value));
    CHECK(again.pair.revision == (item->pair.revision != 0 ? item->pair.revision : INT64_MAX));
    CHECK(again.pair.ttl_ms == item->pair.ttl_ms);
    CHECK(again.pair.lease == item->pair.lease);
    CHECK(item->pair.version <= 1 ||
          (again.pair.version == item->pair.version && again.pair.created == item->pair.created));
    bytes_clear(&out);
    reader_free(r);
}

/* A line of a transaction does something, and nothing that its step could not hold. */
static void check_step(const struct jsonl_item *item)
{
    CHECK(item->checks || item->sets || item->deletes);
    CHECK(!item->sets || !item->deletes);
    CHECK(item->checks || item->pair.revision == 0);
    CHECK(item->pair.key.size >= 1 && item->pair.key.size <= COMMAND_KEY_MAX);
    CHECK(item->pair.ttl_ms == 0 || (item->pair.ttl_ms >= RECORD_TTL_MIN_MS && item->pair.ttl_ms <= RECORD_TTL_MAX_MS));
    if (item->sets)
        check_pair(item);
}

static struct outcome read_lines(enum form form, struct view in, size_t piece)
{
    struct reader *r = reader_of_pieces(&(struct pieces){in, piece});
    struct outcome o = {0, 0, false};
    struct jsonl_item item;

    if (form == BACKUP && jsonl_read_header(r))
        for (; reader_next(r, &item.pair); o.pairs++)
            check_pair(&item);
    for (; form == BULK && jsonl_read_bulk(r, VALUE_MAX, &item.pair); o.pairs++)
        check_pair(&item);
    for (; form == TXN && jsonl_read_step(r, OPTIONS_VALUE_SIZE_MAX, &item); o.pairs++)
        check_step(&item);
    o.err = r->err;
    o.end = r->ended;
    reader_free(r);
    return o;
}

static void compare(struct outcome whole, struct outcome pieces)
{
    CHECK(whole.err == pieces.err);
    CHECK(whole.pairs == pieces.pairs);
    CHECK(whole.end == pieces.end);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct view in;
    size_t piece = 0;

    if (size == 0)
        return 0;
    in = view_of(data + 1, size - 1);
    piece = data[0] % 64u + 1;
    for (enum form form = BACKUP; form <= TXN; form++)
        compare(read_lines(form, in, size), read_lines(form, in, piece));
    return 0;
}
