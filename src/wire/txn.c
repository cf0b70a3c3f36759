#include "wire/txn.h"

#include <string.h>

#include "wire/entry.h"

static void walk_step(struct codec *c, struct txn_step *s)
{
    codec_u8(c, &s->kind);
    codec_u8(c, &s->target);
    codec_u8(c, &s->relation);
    codec_bool(c, &s->keeps_value);
    codec_bool(c, &s->keeps_lease);
    codec_u16(c, &s->skip);
    codec_u64(c, &s->number);
    codec_u64(c, &s->ttl_ms);
    codec_view(c, &s->key, RECORD_KEY_MAX);
    codec_view(c, &s->end, RECORD_KEY_MAX);
    codec_view(c, &s->value, ENTRY_PAYLOAD_MAX);

    codec_require(c, s->kind <= TXN_READ && s->target <= TXN_VALUE && s->relation <= TXN_NOT_EQUAL);
    codec_require(c, s->kind == TXN_SKIP || (s->end.size > 0 ? s->kind != TXN_PUT : record_key_is_valid(s->key)));
    codec_require(c, s->ttl_ms <= RECORD_TTL_MAX_MS);
    codec_require(c, s->kind != TXN_PUT || s->number == 0 || (s->ttl_ms == 0 && s->key.size <= COMMAND_KEY_MAX));
}

void txn_append(struct bytes *out, const struct txn_step *step)
{
    struct codec c = codec_encoder(out);
    struct txn_step copy = *step;

    walk_step(&c, &copy);
}

bool txn_take(struct view *rest, struct txn_step *step)
{
    struct codec c = codec_decoder(*rest);

    *step = (struct txn_step){0};
    walk_step(&c, step);
    if (c.err == 0)
        *rest = c.in;
    return c.err == 0;
}

bool txn_is_valid(struct view steps)
{
    struct txn_step step;

    for (unsigned count = 0; count < TXN_STEPS_MAX && txn_take(&steps, &step); count++)
        ;
    return steps.size == 0;
}

struct view txn_prefix_end(struct view prefix, uint8_t buffer[COMMAND_KEY_MAX])
{
    while (prefix.size > 0 && prefix.data[prefix.size - 1] == 0xff)
        prefix.size--;
    if (prefix.size == 0)
        return view_of("", 1);
    memcpy(buffer, prefix.data, prefix.size);
    buffer[prefix.size - 1]++;
    return view_of(buffer, prefix.size);
}

bool txn_range_has(const struct txn_step *step, struct view key)
{
    return (key.size <= COMMAND_KEY_MAX || step->key.size == RECORD_KEY_MAX) &&
           (view_equal(step->end, view_of("", 1)) || view_compare(key, step->end) < 0);
}

bool txn_holds(const struct txn_step *step, const struct record *r)
{
    /* A key's own time to live is a lease whose id is the key's index. */
    const uint64_t numbers[TXN_VALUE + 1] = {r->index, r->created, r->version, r->ttl_ms != 0 ? r->index : r->lease};
    int64_t is = (int64_t)numbers[step->target], given = (int64_t)step->number;
    int order = step->target == TXN_VALUE ? view_compare(r->value, step->value) : (is > given) - (is < given);
    const bool holds[] = {
        [TXN_EQUAL] = order == 0, [TXN_GREATER] = order > 0, [TXN_LESS] = order < 0, [TXN_NOT_EQUAL] = order != 0};

    return holds[step->relation] && (step->target != TXN_VALUE || r->index != 0);
}
