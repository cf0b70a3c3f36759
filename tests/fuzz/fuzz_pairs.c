/* The lines of a backup, also without its first and last line, fed in pieces. The first byte sets
 * the size of the pieces. An accepted pair is written again, and must be read as the same pair. */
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
    pairs_append(&out, &item->pair);
    pairs_reader_feed(r, bytes_view(&out));
    CHECK(pairs_reader_next(r, &step, &again) == 0 && step == PAIRS_HEADER);
    CHECK(pairs_reader_next(r, &step, &again) == 0 && step == PAIRS_PAIR);
    CHECK(view_equal(again.pair.key, item->pair.key));
    CHECK(view_equal(again.pair.value, item->pair.value));
    CHECK(again.pair.index == item->pair.index);
    bytes_clear(&out);
    pairs_reader_free(r);
}

static struct outcome read_lines(struct pairs_reader *r, struct view in, size_t piece)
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
            check_pair(&item);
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
    compare(read_lines(pairs_reader_new(), in, size), read_lines(pairs_reader_new(), in, piece));
    compare(read_lines(pairs_reader_new_bulk(LINE_MAX_BYTES), in, size),
            read_lines(pairs_reader_new_bulk(LINE_MAX_BYTES), in, piece));
    return 0;
}
