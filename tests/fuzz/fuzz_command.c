/* The decoder of commands and transactions, the evaluation of their conditions, and the
 * compression of their values. */
#include "base/check.h"
#include "expansion.h"
#include "fuzz.h"
#include "wire/command.h"
#include "wire/command_compression.h"
#include "wire/history_filter.h"
#include "wire/old/old_lease.h"
#include "wire/row_runs.h"
#include "wire/txn.h"

static void check_decision(const struct command *c, raft_index current)
{
    struct command_result r = {};
    bool changes = command_decide(c, 1000, current, &r);

    CHECK(r.outcome >= COMMAND_CREATED);
    CHECK(r.outcome <= COMMAND_FAILED_CONDITION);
    CHECK(changes == (r.outcome <= COMMAND_DELETED));
    CHECK(r.key_revision == (changes ? (c->op != COMMAND_DELETE ? 1000 : 0) : current));
}

/* Each record of a part, encoded again, decodes to the same. Its bytes may be those of an old
 * form. */
static void check_part(struct view rest)
{
    struct bytes again = {.limit = BYTES_NO_LIMIT};
    struct record r, back;

    while (command_part_take(&rest, &r) == 0) {
        struct view encoded;

        bytes_reset(&again);
        command_part_append_whole(&again, &r);
        encoded = bytes_view(&again);
        CHECK(command_part_take(&encoded, &back) == 0);
        CHECK(encoded.size == 0);
        CHECK(record_name_compare(record_name_of(&back), record_name_of(&r)) == 0);
        CHECK(view_equal(back.value, r.value));
        CHECK(back.plain_size == r.plain_size);
        CHECK(back.created == r.created && back.version == r.version);
        CHECK(back.lease == r.lease && back.ttl_ms == r.ttl_ms);
    }
    bytes_clear(&again);
}

/* One of "equal", "greater" and "less" holds, but none for the value of an absent key. */
static void check_comparison(struct txn_step step, const struct record *r)
{
    int holds[TXN_NOT_EQUAL + 1];

    for (int relation = TXN_EQUAL; relation <= TXN_NOT_EQUAL; relation++) {
        step.relation = (uint8_t)relation;
        holds[relation] = txn_holds(&step, r);
    }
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

/* A step, encoded again, is the same bytes, but for the old key of a lease. Returns whether the
 * steps are a valid transaction. */
static bool check_steps(const struct command *c)
{
    struct bytes again = {.limit = BYTES_NO_LIMIT};
    struct view rest = c->value;
    struct txn_step step;
    unsigned count = 0;
    bool has_long_step = false;

    for (struct view before = rest; txn_take(&rest, &step); before = rest, count++) {
        const struct view encoded = view_of(before.data, before.size - rest.size);

        CHECK(step.kind != TXN_PUT ||
              (record_name_is_valid((struct record_name){step.key, step.is_lease}) && step.end.size == 0));
        CHECK(step.ttl_ms <= RECORD_TTL_MAX_MS);
        CHECK(step.limit <= TXN_NO_LIMIT);
        check_comparison(step, &(struct record){});
        check_comparison(step, &(struct record){.value = step.key, .revision = 7, .created = 3, .version = 2});
        check_prefix(step.key, step.key);
        check_prefix(step.key, step.end);
        bytes_reset(&again);
        txn_append(&again, &step);
        CHECK(view_equal(bytes_view(&again), encoded) || (step.is_lease && again.size + OLD_KEY_MAX == encoded.size));
        has_long_step = has_long_step || txn_step_is_long(&step);
    }
    bytes_clear(&again);
    return rest.size == 0 && count <= TXN_STEPS_MAX && (c->has_envelope || !has_long_step);
}

/* The filter has a key if and only if one of the prefixes has. */
static void check_undo(const struct undo *u)
{
    struct view rest = u->more_prefixes, prefix = u->prefix;
    struct history_filter filter;
    bool has_key = false;

    history_filter_init(&filter, &(struct history_choice){.prefix = u->prefix, .more_prefixes = u->more_prefixes});
    do {
        CHECK(history_filter_has_key(&filter, prefix));
        has_key = has_key || view_starts_with(u->user, prefix);
    } while (history_prefixes_take(&rest, &prefix));
    CHECK(history_filter_has_key(&filter, u->user) == has_key);
    history_filter_clear(&filter);
}

/* Takes the next record that the command sets. *rest starts as c->value, and `taken` counts the
 * earlier calls. */
static bool take_set(const struct command *c, struct view *rest, unsigned taken, struct record *out)
{
    struct txn_step step;

    if (command_sets_one_key(c)) {
        *out = command_record_of(c);
        return taken == 0;
    }
    if (c->op == COMMAND_SET_MANY || c->op == COMMAND_RESTORE_PART)
        return command_part_take(rest, out) == 0;
    while ((c->op == COMMAND_TXN || c->op == COMMAND_EXPIRE) && txn_take(rest, &step)) {
        *out = txn_record_of(&step);
        if (step.kind == TXN_PUT)
            return true;
        CHECK(step.plain_size == 0);
    }
    return false;
}

/* Whether the compressed values expand, to the total size that the command states. */
static bool has_valid_values(const struct command *c)
{
    struct view rest = c->value;
    uint64_t total = 0;
    struct record r;

    for (unsigned i = 0; take_set(c, &rest, i, &r); i++) {
        total += r.plain_size;
        if (total > c->plain_size || !compression_is_valid(&r))
            return false;
    }
    return total == c->plain_size;
}

/* An accepted command can be expanded. Compressed by a leader, it is accepted again, and sets the
 * same values. */
static void check_accepted(const struct command *c)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    struct command compressed = *c;
    struct record r, back;

    CHECK(has_valid_values(c));
    if (c->has_envelope && c->op != COMMAND_EXPIRE)
        command_compress(&compressed, &buffer);
    struct entry *e = command_entry(&compressed);
    struct view rest = c->value, compressed_rest = compressed.value;

    CHECK(command_accept(e) == 0);
    CHECK(compressed.plain_size == 0 || command_format(e) == FORMAT_COMPRESSED);
    entry_unref(e);
    for (unsigned i = 0; take_set(c, &rest, i, &r); i++) {
        CHECK(take_set(&compressed, &compressed_rest, i, &back));
        CHECK(record_name_compare(record_name_of(&back), record_name_of(&r)) == 0);
        CHECK(back.created == r.created && back.version == r.version);
        CHECK(back.lease == r.lease && back.ttl_ms == r.ttl_ms);
        CHECK(compression_values_equal(&back, &r));
        check_expansion(&back);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct command c;
    struct entry *again;

    if (command_decode(view_of(data, size), &c) != 0)
        return 0;
    CHECK(c.key.size <= COMMAND_KEY_MAX);
    const bool is_accepted = command_verify(view_of(data, size)) == 0;

    if (is_accepted)
        check_accepted(&c);
    if (command_sets_one_key(&c))
        CHECK(is_accepted == has_valid_values(&c));
    if (command_is_restore(&c) || c.op == COMMAND_SET_MANY) {
        check_part(c.value);
    } else if (c.op == COMMAND_TXN || c.op == COMMAND_EXPIRE) {
        CHECK(is_accepted == (check_steps(&c) && has_valid_values(&c)));
    } else if (c.op == COMMAND_FORMAT) {
        CHECK(c.format >= FORMAT_ATTRIBUTES && c.format <= COMMAND_FORMAT_NEWEST);
        CHECK(hash_key_is_set(c.hash_key) == (c.format >= FORMAT_USERS));
    } else if (c.op == COMMAND_UNDO) {
        CHECK(c.has_envelope);
        CHECK(is_accepted == (row_runs_are_valid(c.undo.runs) && c.plain_size == 0));
        check_undo(&c.undo);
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
