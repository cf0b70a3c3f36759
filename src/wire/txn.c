#include "wire/txn.h"

#include <string.h>

#include "base/check.h"
#include "base/codec.h"
#include "wire/compression.h"
#include "wire/entry.h"
#include "wire/old/old_lease.h"

/* Bits beside the kind of an encoded step. Without them it is as release 0.2.0 has it. */
#define OF_LEASE  0x80u /* its key is the id of a lease */
#define LONG_KEY  0x40u /* its key is a client's, whatever its size and bytes */
#define FORM_BITS (OF_LEASE | LONG_KEY)
#define LONG_SKIP 0x20u /* its skip has 32 bits, not 16 */

#define SHORT_SKIP_REST TXN_OLD_STEPS_MAX /* stands for TXN_SKIP_REST in 16 bits */

/* All kinds of steps have one layout in an entry, with a flag and two numbers whose meaning depends
 * on the kind. These are the fields of a step that are encoded in those places. */
struct slots {
    bool *flag;
    uint64_t *number, *amount;
};

/* A place that a kind does not use is kept in a field of another kind, so that a step is encoded
 * again as it came. */
static struct slots slots_of(struct txn_step *s)
{
    switch ((enum txn_kind)s->kind) {
    case TXN_SKIP:
        return (struct slots){&s->keeps_value, &s->branch, &s->ttl_ms};
    case TXN_PUT:
        return (struct slots){&s->keeps_value, &s->lease, &s->ttl_ms};
    case TXN_READ:
        return (struct slots){&s->with_values, &s->store_revision, &s->limit};
    case TXN_COMPARE:
    case TXN_DELETE:
        break;
    }
    return (struct slots){&s->keeps_value, &s->operand, &s->ttl_ms};
}

static struct record_name name_of(const struct txn_step *s)
{
    return (struct record_name){s->key, s->is_lease};
}

static bool has_valid_keys(const struct txn_step *s)
{
    if (s->kind == TXN_SKIP)
        return true;
    if (s->end.size == 0)
        return record_name_is_valid(name_of(s));
    if (s->kind == TXN_PUT)
        return false;
    return !s->is_lease || (s->key.size == RECORD_LEASE_KEY_SIZE && view_equal(s->end, TXN_END_OF_KEYS));
}

bool txn_step_is_long(const struct txn_step *step)
{
    if (step->end.size == 0)
        return step->key.size > OLD_KEY_MAX;
    return step->key.size >= OLD_LEASE_KEY_SIZE || step->end.size > OLD_LEASE_KEY_SIZE;
}

static uint8_t form_of(const struct txn_step *s)
{
    if (s->is_lease)
        return OF_LEASE;
    return txn_step_is_long(s) ? LONG_KEY : 0;
}

/* Without bits in `form`, a lease has its old key. No encoder writes that. */
static void walk_keys(struct codec *c, struct txn_step *s, uint8_t form)
{
    codec_view(c, &s->key, RECORD_KEY_MAX);
    codec_view(c, &s->end, RECORD_KEY_MAX);
    s->is_lease = form == OF_LEASE;
    if (form == 0) {
        const struct record_name name = old_lease_decode(s->key);

        s->key = name.key;
        s->is_lease = name.is_lease;
    }
    codec_require(c, form == form_of(s) || (form == 0 && s->is_lease));
    codec_require(c, has_valid_keys(s));
}

static bool has_long_skip(const struct txn_step *s)
{
    if (s->skip == TXN_SKIP_REST)
        return false;
    return s->skip == SHORT_SKIP_REST || s->skip > UINT16_MAX;
}

static void walk_long_skip(struct codec *c, struct txn_step *s)
{
    codec_u32(c, &s->skip);
    codec_require(c, has_long_skip(s));
}

static void walk_short_skip(struct codec *c, struct txn_step *s)
{
    uint16_t skip = s->skip == TXN_SKIP_REST ? SHORT_SKIP_REST : (uint16_t)s->skip;

    codec_u16(c, &skip);
    s->skip = skip == SHORT_SKIP_REST ? TXN_SKIP_REST : skip;
}

static void walk_step(struct codec *c, struct txn_step *s)
{
    uint8_t kind_and_form = (uint8_t)(s->kind | form_of(s) | (has_long_skip(s) ? LONG_SKIP : 0));
    struct slots slots;

    codec_u8(c, &kind_and_form);
    s->kind = kind_and_form & (uint8_t)~(FORM_BITS | LONG_SKIP);
    slots = slots_of(s);
    codec_u8(c, &s->target);
    codec_u8(c, &s->relation);
    codec_bool(c, slots.flag);
    codec_bool(c, &s->keeps_lease);
    if ((kind_and_form & LONG_SKIP) != 0)
        walk_long_skip(c, s);
    else
        walk_short_skip(c, s);
    codec_u64(c, slots.number);
    codec_u64(c, slots.amount);
    walk_keys(c, s, kind_and_form & FORM_BITS);
    compression_walk_value(c, &s->value, &s->plain_size, ENTRY_PAYLOAD_MAX);

    codec_require(c, s->kind <= TXN_READ);
    codec_require(c, s->target <= TXN_LASTING_REVISION);
    codec_require(c, s->relation <= TXN_NOT_EQUAL);
    codec_require(c, s->ttl_ms <= RECORD_TTL_MAX_MS);
    codec_require(c, s->limit <= TXN_NO_LIMIT);
    codec_require(c, s->plain_size == 0 || (s->kind == TXN_PUT && !s->is_lease));
    if (s->kind == TXN_PUT && s->lease != 0) {
        codec_require(c, s->ttl_ms == 0);
        codec_require(c, !s->is_lease); /* a lease cannot have a lease */
    }
}

void txn_append(struct bytes *out, const struct txn_step *step)
{
    struct codec c = codec_encoder(out);
    struct txn_step copy = *step;

    CHECK(step->kind != TXN_READ || !step->keeps_value); /* a READ has `with_values` */
    walk_step(&c, &copy);
}

bool txn_take(struct view *rest, struct txn_step *step)
{
    struct codec c = codec_decoder(*rest);

    *step = (struct txn_step){};
    walk_step(&c, step);
    if (c.err != 0)
        return false;
    *rest = c.in;
    return true;
}

bool txn_take_read(struct view *rest, struct txn_step *step)
{
    while (txn_take(rest, step))
        if (step->kind == TXN_READ && step->limit > 0)
            return true;
    return false;
}

struct view txn_after_conditions(struct view steps)
{
    struct view rest = steps;
    struct txn_step step;

    while (txn_take(&rest, &step) && step.kind == TXN_COMPARE && step.skip == TXN_SKIP_REST)
        steps = rest;
    return steps;
}

bool txn_is_valid(struct view steps)
{
    struct txn_step step;

    for (unsigned count = 0; steps.size > 0; count++) {
        if (count == TXN_STEPS_MAX || !txn_take(&steps, &step))
            return false;
    }
    return true;
}

bool txn_needs_format_users(struct view steps)
{
    struct txn_step step;

    for (unsigned count = 0; txn_take(&steps, &step); count++) {
        if (count == TXN_OLD_STEPS_MAX || has_long_skip(&step) || step.target == TXN_LASTING_REVISION)
            return true;
    }
    return false;
}

struct view txn_prefix_end(struct view prefix, uint8_t buffer[COMMAND_KEY_MAX])
{
    /* The end is the prefix with its last byte raised by one, and a byte 0xff cannot be raised. */
    while (prefix.size > 0 && prefix.data[prefix.size - 1] == 0xff)
        prefix.size--;
    if (prefix.size == 0)
        return TXN_END_OF_KEYS;
    memcpy(buffer, prefix.data, prefix.size);
    buffer[prefix.size - 1]++;
    return view_of(buffer, prefix.size);
}

bool txn_range_has(const struct txn_step *step, struct view key)
{
    return view_equal(step->end, TXN_END_OF_KEYS) || view_compare(key, step->end) < 0;
}

static int compare_signed(uint64_t a, uint64_t b)
{
    return ((int64_t)a > (int64_t)b) - ((int64_t)a < (int64_t)b);
}

/* Negative, 0 or positive, as the record's target is less than, equal to or greater than what the
 * step has. */
static int compare_target(const struct txn_step *step, const struct record *r)
{
    switch ((enum txn_target)step->target) {
    case TXN_REVISION:
        return compare_signed(r->revision, step->operand);
    case TXN_CREATED:
        return compare_signed(r->created, step->operand);
    case TXN_VERSION:
        return compare_signed(r->version, step->operand);
    case TXN_LEASE:
        return compare_signed(record_visible_lease(r), step->operand);
    case TXN_LASTING_REVISION:
        return compare_signed(record_expires(r) ? 0 : r->revision, step->operand);
    case TXN_VALUE:
        break;
    }
    return compression_compare(r, step->value);
}

bool txn_holds(const struct txn_step *step, const struct record *r)
{
    int order = compare_target(step, r);

    if (step->target == TXN_VALUE && !record_exists(r))
        return false;
    switch ((enum txn_relation)step->relation) {
    case TXN_EQUAL:
        return order == 0;
    case TXN_GREATER:
        return order > 0;
    case TXN_LESS:
        return order < 0;
    case TXN_NOT_EQUAL:
        break;
    }
    return order != 0;
}
