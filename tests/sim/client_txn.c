/* client_txn.c -- transactions: comparisons, the writes that follow if all hold, and sometimes
 * others if not. A delete by prefix is a transaction of one step (api/kv/txn.c). */
#include "sim.h"
#include "wire/txn.h"

#define ROOM (2 * SIM_KEYS_MAX * (SIM_VALUE_MAX + 128u))

struct branch {
    enum command_outcome outcome; /* with which it runs */
    struct bytes steps;
    unsigned count;
};

struct view prefix_draw(struct world *w, uint32_t *keys)
{
    struct view prefix = key_name((unsigned)sim_below(w, w->config.keys));

    prefix.size = sim_below(w, prefix.size + 1);
    *keys = 0;
    for (unsigned key = 0; key < w->config.keys; key++)
        *keys |= (uint32_t)view_starts_with(key_name(key), prefix) << key;
    return prefix;
}

static void add_step(struct branch *b, const struct txn_step *step)
{
    txn_append(&b->steps, step);
    b->count++;
}

static void add_prefix_delete(struct world *w, const struct client *c, struct branch *b)
{
    uint8_t end[COMMAND_KEY_MAX];
    uint32_t keys = 0;
    struct view prefix = prefix_draw(w, &keys);

    add_step(b, &(struct txn_step){.kind = TXN_DELETE, .key = prefix, .end = txn_prefix_end(prefix, end)});
    for (unsigned key = 0; key < w->config.keys; key++)
        if ((keys & 1u << key) != 0)
            op_new(w, c, OP_DROP, key)->branch = b->outcome;
}

static void add_writes(struct world *w, const struct client *c, const struct machine *m, struct branch *b)
{
    unsigned first = (unsigned)sim_below(w, w->config.keys);
    unsigned count = (unsigned)sim_between(w, 1, w->config.keys);

    for (unsigned i = 0; i < count; i++) {
        unsigned key = (first + i) % (unsigned)w->config.keys;
        struct txn_step step = {.kind = sim_random_event(w, 200) ? TXN_DELETE : TXN_PUT, .key = key_name(key)};
        struct op *op = NULL;

        if (key + 1 == w->quiet)
            continue;
        op = op_new(w, c, step.kind == TXN_PUT ? OP_PUT : OP_DROP, key);
        op->branch = b->outcome;
        if (step.kind == TXN_PUT) {
            step.value = value_bytes(w, op->value);
            step.ttl_ms = ttl_draw(m);
        }
        add_step(b, &step);
    }
}

/* Mostly of the revision, as in POST /txn, and with the committed record, so that many hold. */
static void append_comparison(struct world *w, unsigned skip, struct bytes *out)
{
    unsigned key = (unsigned)sim_below(w, w->config.keys);
    const struct store_record *r = &w->checker.model.records[key];
    const uint64_t numbers[] = {[TXN_REVISION] = r->revision, [TXN_CREATED] = r->created, [TXN_VERSION] = r->version};
    struct txn_step step = {.kind = TXN_COMPARE, .key = key_name(key), .skip = (uint16_t)skip};
    uint8_t end[COMMAND_KEY_MAX];
    uint32_t keys = 0;

    if (sim_random_event(w, 200)) {
        step.target = (uint8_t)sim_between(w, TXN_REVISION, TXN_VERSION);
        step.relation = (uint8_t)sim_between(w, TXN_EQUAL, TXN_NOT_EQUAL);
    }
    if (sim_random_event(w, 100)) {
        step.key = prefix_draw(w, &keys);
        step.end = txn_prefix_end(step.key, end);
    }
    step.operand = numbers[step.target];
    txn_append(out, &step);
}

bool txn_begin(struct world *w, struct client *c, struct machine *m, struct pending *p)
{
    struct branch then = {.outcome = COMMAND_DONE}, otherwise = {.outcome = COMMAND_FAILED_CONDITION};
    unsigned comparisons = (unsigned)sim_below(w, 3);
    struct bytes steps;

    bytes_init(&then.steps, ROOM);
    bytes_init(&otherwise.steps, ROOM);
    bytes_init(&steps, ROOM);
    if (w->quiet == 0 && sim_random_event(w, 200))
        add_prefix_delete(w, c, &then);
    else
        add_writes(w, c, m, &then);
    if (comparisons > 0 && sim_random_event(w, 200)) {
        add_writes(w, c, m, &otherwise);
        add_step(&then, &(struct txn_step){.kind = TXN_SKIP, .skip = (uint16_t)otherwise.count});
    }
    for (; comparisons > 0; comparisons--)
        append_comparison(w, comparisons - 1 + then.count, &steps);
    bytes_append(&steps, then.steps.data, then.steps.size);
    bytes_append(&steps, otherwise.steps.data, otherwise.steps.size);
    p->ops = (unsigned)(w->op_count - p->op);
    if (p->ops > 0)
        request_begin_batched_write(
            &m->shared, &p->request,
            envelopes_entry(&m->shared.envelopes, &(struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)}));
    bytes_clear(&steps);
    bytes_clear(&otherwise.steps);
    bytes_clear(&then.steps);
    return p->ops > 0;
}
