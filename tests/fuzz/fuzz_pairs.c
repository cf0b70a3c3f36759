/* The lines of a backup, a bulk write or a transaction, fed in pieces. The first byte sets the size
 * of the pieces. An accepted pair is written again, and must be read as the same pair. */
#include <string.h>

#include "base/check.h"
#include "fuzz.h"
#include "wire/pairs.h"

#define LINE_MAX_BYTES (1u << 20)

struct outcome {
    int err;
    unsigned pairs;
    bool end;
};

static void check_pair(const struct pairs_item *item)
{
    struct pairs_reader *r = pairs_reader_new();
    struct pairs_item again;
    enum pairs_step step;
    struct bytes out;

    bytes_init(&out, 1 << 24);
    pairs_append_header(&out, 1, 2, 3);
    pairs_append_backup(&out, &item->pair);
    pairs_reader_feed(r, bytes_view(&out));
    CHECK(pairs_reader_next(r, &step, &again) == 0 && step == PAIRS_HEADER);
    CHECK(pairs_reader_next(r, &step, &again) == 0 && step == PAIRS_PAIR);
    CHECK(view_equal(again.pair.key, item->pair.key));
    CHECK(view_equal(again.pair.value, item->pair.value));
    CHECK(again.pair.index == item->pair.index);
    CHECK(again.pair.ttl_ms == item->pair.ttl_ms);
    CHECK(again.pair.lease == item->pair.lease);
    CHECK(item->pair.version <= 1 ||
          (again.pair.version == item->pair.version && again.pair.created == item->pair.created));
    bytes_clear(&out);
    pairs_reader_free(r);
}

/* A line of a transaction does something, and nothing that its step could not hold. */
static void check_step(const struct pairs_item *item)
{
    CHECK(item->checks || item->sets || item->deletes);
    CHECK(!item->sets || !item->deletes);
    CHECK(item->checks || item->pair.index == 0);
    CHECK(item->pair.key.size >= 1 && item->pair.key.size <= COMMAND_KEY_MAX);
    CHECK(item->pair.ttl_ms == 0 || (item->pair.ttl_ms >= RECORD_TTL_MIN_MS && item->pair.ttl_ms <= RECORD_TTL_MAX_MS));
    if (item->sets)
        check_pair(item);
}

static struct outcome read_lines(struct pairs_reader *r, struct view in, size_t piece,
                                 void (*check)(const struct pairs_item *))
{
    struct outcome o = {0, 0, false};
    struct pairs_item item;
    enum pairs_step step;
    bool ended = false;

    for (;;) {
        o.err = pairs_reader_next(r, &step, &item);
        if (o.err != 0)
            break;
        o.end = o.end || step == PAIRS_END;
        if (step == PAIRS_PAIR) {
            o.pairs++;
            check(&item);
        }
        if (step == PAIRS_WANTS_MORE) {
            size_t size = in.size < piece ? in.size : piece;

            if (size == 0 && ended)
                break;
            if (size == 0) {
                pairs_reader_end(r);
                ended = true;
                continue;
            }
            pairs_reader_feed(r, view_of(in.data, size));
            in = view_of(in.data + size, in.size - size);
        }
    }
    pairs_reader_free(r);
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
    compare(read_lines(pairs_reader_new(), in, size, check_pair),
            read_lines(pairs_reader_new(), in, piece, check_pair));
    compare(read_lines(pairs_reader_new_bulk(LINE_MAX_BYTES), in, size, check_pair),
            read_lines(pairs_reader_new_bulk(LINE_MAX_BYTES), in, piece, check_pair));
    compare(read_lines(pairs_reader_new_txn(), in, size, check_step),
            read_lines(pairs_reader_new_txn(), in, piece, check_step));
    return 0;
}
