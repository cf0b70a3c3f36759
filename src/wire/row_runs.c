/* row_runs.c -- a run is three varints: its revision less that of the run before it, its number,
 * and its count. */
#include "wire/row_runs.h"

#include "base/codec.h"
#include "wire/limits.h"

static void append_varint(struct bytes *out, uint64_t value)
{
    uint8_t bytes[VARINT_MAX];
    const size_t size = codec_put_varint(bytes, value);

    bytes_append(out, bytes, size);
}

void row_runs_finish(struct row_runs_writer *w)
{
    if (w->run.count == 0)
        return;
    append_varint(w->out, w->run.begin.revision - w->revision);
    append_varint(w->out, w->run.begin.number);
    append_varint(w->out, w->run.count);
    w->revision = w->run.begin.revision;
    w->run.count = 0;
}

void row_runs_add(struct row_runs_writer *w, struct history_position position, uint64_t ordinal)
{
    if (ordinal != w->ordinal + 1)
        row_runs_finish(w);
    if (w->run.count == 0)
        w->run.begin = position;
    w->run.count++;
    w->ordinal = ordinal;
}

bool row_runs_take(struct view *rest, struct row_run *run)
{
    struct view in = *rest;
    uint64_t step = 0, number = 0, count = 0;

    if (!codec_take_varint(&in, &step) || !codec_take_varint(&in, &number) || !codec_take_varint(&in, &count))
        return false;
    if (step >= ENTRY_POSITION_LIMIT - run->begin.revision || count == 0)
        return false;
    *run = (struct row_run){{run->begin.revision + step, number}, count};
    *rest = in;
    return true;
}

bool row_runs_are_valid(struct view runs)
{
    struct row_run run = {};

    while (runs.size > 0) {
        if (!row_runs_take(&runs, &run))
            return false;
    }
    return true;
}
