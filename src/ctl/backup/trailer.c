#include "ctl/backup/trailer.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/codec.h"
#include "wire/dump.h"

void trailer_check_init(struct trailer_check *c)
{
    *c = (struct trailer_check){.sum = checksum_stream_new(0)};
}

static size_t tail_size(const struct trailer_check *c)
{
    return (size_t)MIN(c->size, sizeof c->tail);
}

void trailer_check_add(struct trailer_check *c, struct view piece)
{
    const size_t kept_of_piece = MIN(piece.size, sizeof c->tail);
    const size_t kept_of_tail = MIN(tail_size(c), sizeof c->tail - kept_of_piece);
    const size_t summed_of_tail = tail_size(c) - kept_of_tail;
    const size_t summed_of_piece = piece.size - kept_of_piece;

    if (piece.size == 0)
        return;
    checksum_stream_add(c->sum, c->tail, summed_of_tail);
    checksum_stream_add(c->sum, piece.data, summed_of_piece);
    memmove(c->tail, c->tail + summed_of_tail, kept_of_tail);
    memcpy(c->tail + kept_of_tail, piece.data + summed_of_piece, kept_of_piece);
    c->size += piece.size;
}

bool trailer_check_ends_dump(struct trailer_check *c)
{
    if (c->size < DUMP_BYTES_MIN)
        return false;

    const size_t summed = tail_size(c) - sizeof(uint64_t);
    checksum_stream_add(c->sum, c->tail, summed);
    return codec_get_u64(c->tail + summed) == checksum_stream_value(c->sum);
}

bool trailer_check_ends_lines(struct trailer_check *c)
{
    const size_t size = tail_size(c);
    char field[sizeof "\"xxh3\":\"0123456789abcdef\""];

    if (size == 0 || c->tail[size - 1] != '\n')
        return false;

    const uint8_t *previous_end = memrchr(c->tail, '\n', size - 1);
    if (previous_end == NULL)
        return false;

    const size_t summed = (size_t)(previous_end + 1 - c->tail);
    checksum_stream_add(c->sum, c->tail, summed);
    snprintf(field, sizeof field, "\"xxh3\":\"%016" PRIx64 "\"", checksum_stream_value(c->sum));
    return memmem(c->tail + summed, size - summed, field, strlen(field)) != NULL;
}

void trailer_check_clear(struct trailer_check *c)
{
    checksum_stream_free(c->sum);
}
