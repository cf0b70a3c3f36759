/* The decoder of commands and transactions, and the evaluation of their conditions. */
#include "base/check.h"
#include "fuzz.h"
#include "wire/command.h"
#include "wire/txn.h"

static void check_decision(const struct command *c, raft_index current)
{
    struct command_result r = {0};
    bool changes = command_decide(c, 1000, current, &r);

    CHECK(r.outcome >= COMMAND_CREATED);
    CHECK(r.outcome <= COMMAND_FAILED_CONDITION);
    CHECK(changes == (r.outcome <= COMMAND_DELETED));
    CHECK(r.key_revision == (changes ? (c->op != COMMAND_DELETE ? 1000 : 0) : current));
}

/* The records of a part, encoded again, are the same bytes as far as they decode. */
static void check_part(struct view value)
{
    struct view rest = value;
    struct record record;
    struct bytes again;

    bytes_init(&again, value.size + 1);
    for (struct view before = rest; command_part_take(&rest, &record) == 0; before = rest) {
        if (command_part_has_old_form(view_of(before.data, before.size - rest.size)))
            command_part_append(&again, &record);
        else
            command_part_append_whole(&again, &record);
    }
    CHECK(view_starts_with(value, bytes_view(&again)));
    CHECK(again.size + rest.size == value.size);
    bytes_clear(&again);
}

/* One of "equal", "greater" and "less" holds, but none for the value of an absent key. */
static void check_comparison(struct txn_step step, const struct record *r)
{
    int holds[TXN_NOT_EQUAL + 1];

    for (step.relation = TXN_EQUAL; step.relation <= TXN_NOT_EQUAL; step.relation++)
        holds[step.relation] = txn_holds(&step, r);
    CHECK(holds[TXN_NOT_EQUAL] == holds[TXN_GREATER] + holds[TXN_LESS]);
    CHECK(holds[TXN_EQUAL] + holds[TXN_NOT_EQUAL] == (step.target != TXN_VALUE || r->revision != 0));
}

/* The range of a prefix has the keys that begin with it, and no others. */
static void check_prefix(struct view prefix, struct view key)
{
    uint8_t end[COMMAND_KEY_MAX];
    struct txn_step range = {.key = prefix};

    if (prefix.size > COMMAND_KEY_MAX || key.size > COMMAND_KEY_MAX || view_compare(key, prefix) < 0)
        return;
    range.end = txn_prefix_end(prefix, end);
    CHECK(txn_range_has(&range, key) == view_starts_with(key, prefix));
}

/* As check_part, for steps. Returns whether they are a valid transaction. */
static bool check_steps(struct view value)
{
    struct view rest = value;
    struct txn_step step;
    struct bytes again;
    unsigned count = 0;

    bytes_init(&again, value.size + 1);
    for (struct view before = rest; txn_take(&rest, &step); before = rest, count++) {
        const struct view encoded = view_of(before.data, before.size - rest.size);

        CHECK(step.kind != TXN_PUT ||
              (record_name_is_valid((struct record_name){step.key, step.is_lease}) && step.end.size == 0));
        CHECK(step.ttl_ms <= RECORD_TTL_MAX_MS);
        CHECK(step.limit <= TXN_NO_LIMIT);
        check_comparison(step, &(struct record){.revision = 0});
        check_comparison(step, &(struct record){.value = step.key, .revision = 7, .created = 3, .version = 2});
        check_prefix(step.key, step.key);
        check_prefix(step.key, step.end);
        if (txn_has_old_form(encoded))
            txn_append_old(&again, encoded);
        else
            txn_append(&again, &step);
    }
    CHECK(view_starts_with(value, bytes_view(&again)));
    CHECK(again.size + rest.size == value.size);
    bytes_clear(&again);
    return rest.size == 0 && count <= TXN_STEPS_MAX;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct command c;
    struct entry *again;

    if (command_decode(view_of(data, size), &c) != 0)
        return 0;
    CHECK(c.key.size <= COMMAND_KEY_MAX);
    if (command_is_restore(&c) || c.op == COMMAND_SET_MANY) {
        check_part(c.value);
    } else if (c.op == COMMAND_TXN || c.op == COMMAND_EXPIRE) {
        const bool has_its_form = c.has_envelope || txn_has_old_form(c.value);

        CHECK((check_steps(c.value) && has_its_form) == (command_verify(view_of(data, size)) == 0));
        if (!has_its_form)
            return 0; /* command_entry would give other bytes */
    } else if (c.op == COMMAND_FORMAT) {
        CHECK(c.format >= FORMAT_ATTRIBUTES && c.format <= FORMAT_LEAPS);
        CHECK(hash_key_is_set(c.hash_key) == (c.format == FORMAT_LEAPS));
    } else if (c.op > COMMAND_EXPIRE) {
        CHECK(c.has_envelope);
    } else {
        CHECK(c.key.size >= 1);
        check_decision(&c, 0);
        check_decision(&c, 7);
        check_decision(&c, c.expected);
    }
    again = command_entry(&c);
    CHECK(view_equal(entry_payload(again), view_of(data, size)));
    entry_unref(again);
    return 0;
}
