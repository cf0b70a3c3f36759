/* test_kv_command.c -- store format 4: the format upgrade, attributes of keys, transactions,
 * leases, outputs, and the lists of changes. */
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "base/codec.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/old/old_lease.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

#define T(text)   view_of_text(text)
#define PUT(k, v) ((struct txn_step){.kind = TXN_PUT, .key = T(k), .value = T(v)})
#define SKIP(n)   ((struct txn_step){.kind = TXN_SKIP, .skip = (n)})
#define IF(k, revision, otherwise)                                                                                     \
    ((struct txn_step){.kind = TXN_COMPARE, .key = T(k), .operand = (revision), .skip = (otherwise)})
#define READ(k, to, most)                                                                                              \
    ((struct txn_step){.kind = TXN_READ, .key = T(k), .end = T(to), .limit = (most), .with_values = true})
#define DELETE(k)  ((struct txn_step){.kind = TXN_DELETE, .key = T(k)})
#define STEPS(...) (struct txn_step[]){__VA_ARGS__}, countof((struct txn_step[]){__VA_ARGS__})
#define TXN(...)   txn(STEPS(__VA_ARGS__))

static const char *directory;
static struct kv_store *s;
static raft_index last;
static struct command_result result;
static struct bytes told, value; /* the changes of the last entry, as text */
static struct bytes output, encoded;

static struct kv_store *open_store(const char *name)
{
    struct kv_store *store = NULL;

    ck_assert_int_eq(kv_store_open(temp_path(name), 1u << 30, 4, &store, NULL), 0);
    return store;
}

static void setup(void)
{
    directory = temp_make();
    s = open_store("kv");
    last = 0;
    bytes_init(&told, 1u << 28);
    bytes_init(&value, 1u << 20);
    bytes_init(&output, 1u << 20);
    bytes_init(&encoded, 1u << 20);
}

static void fail_with(void *, const char *line)
{
    ck_abort_msg("verify: %s", line);
}

static void teardown(void)
{
    struct verify_store verified;

    ck_assert_int_eq(kv_store_commit(s), 0);
    kv_store_close(s);
    verify_store(temp_path("kv"), &(struct verify){.on_error = fail_with}, &verified);
    bytes_clear(&told);
    bytes_clear(&value);
    bytes_clear(&output);
    bytes_clear(&encoded);
    temp_remove(directory);
}

/* "KEY=VALUE@REVISION " for a record, "COUNT@REVISION " for the end of a range, "branch N ". */
static const char *as_text(struct view items)
{
    static char text[200];
    size_t size = 0;

    text[0] = '\0';
    for (struct txn_item item; size < sizeof text / 2 && txn_output_take(&items, &item); size = strlen(text)) {
        const struct record *r = &item.record;

        if (item.kind == TXN_ITEM_RANGE_END)
            snprintf(text + size, sizeof text - size, "%u@%u ", (unsigned)item.count, (unsigned)item.store_revision);
        else if (item.kind == TXN_ITEM_BRANCH)
            snprintf(text + size, sizeof text - size, "branch %u ", (unsigned)item.branch);
        else
            snprintf(text + size, sizeof text - size, "%.*s=%.*s@%u ", (int)r->key.size, (const char *)r->key.data,
                     (int)r->value.size, (const char *)r->value.data, (unsigned)r->revision);
    }
    return text;
}

static bool tells_previous;

static void tell_previous(const struct key_change *change)
{
    const struct record *was = &change->previous;

    bytes_printf(&told, "#%d ", (int)change->number);
    if (change->lacks_previous)
        bytes_append_text(&told, "was ? ");
    if (record_exists(was))
        bytes_printf(&told, "was %.*s@%d since %d version %d ", (int)was->value.size, (const char *)was->value.data,
                     (int)was->revision, (int)was->created, (int)was->version);
}

/* Returns its changes: "KEY=VALUE " for a set, "-KEY " for a deletion; "?" if they are unlisted. */
static const char *apply(struct command c)
{
    struct entry *e = command_at(++last, 1, &c);
    struct changes *changes = NULL;
    struct key_change change;

    ck_assert_int_eq(command_verify(entry_payload(e)), 0);
    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, &changes), 0);
    bytes_reset(&told);
    for (size_t at = 0; changes->unlisted == 0 && changes_next(changes, &at, &change);) {
        struct view key = change.record.is_lease ? T("lease") : change.record.key;

        changes_find_value(&change, e);
        bytes_printf(&told, change.kind == KEY_SET ? "%.*s=%.*s " : "-%.*s%.*s ", (int)key.size, (const char *)key.data,
                     (int)change.record.value.size, (const char *)change.record.value.data);
        if (tells_previous)
            tell_previous(&change);
    }
    bytes_reset(&output);
    bytes_append(&output, changes->outputs.data, changes->outputs.size);
    bytes_append_text(&told, changes->unlisted != 0 ? "?" : "");
    bytes_append_char(&told, '\0');
    changes_unref(changes);
    entry_unref(e);
    return (const char *)told.data;
}

static struct view encode(const struct txn_step *steps, size_t count)
{
    bytes_reset(&encoded);
    for (size_t i = 0; i < count; i++)
        txn_append(&encoded, &steps[i]);
    return bytes_view(&encoded);
}

static const char *txn(const struct txn_step *steps, size_t count)
{
    return apply((struct command){.op = COMMAND_TXN, .value = encode(steps, count)});
}

static void upgrade_format(void)
{
    apply((struct command){.op = COMMAND_FORMAT, .format = 4});
}

static const char *set(const char *key, uint64_t ttl_ms)
{
    return apply((struct command){
        .op = ttl_ms != 0 ? COMMAND_SET_TTL : COMMAND_SET, .key = T(key), .value = T("v"), .ttl_ms = ttl_ms});
}

/* The same before and after the commit. */
static void expect(const char *key, struct record expected)
{
    for (unsigned i = 0; i < 2; i++) {
        struct record r;
        struct kv_as_of as_of;

        ck_assert_int_eq(kv_store_get(s, T(key), &value, &r, &as_of), 0);
        ck_assert_uint_ge(as_of.store_revision, r.revision);
        ck_assert_uint_eq(r.revision, expected.revision);
        ck_assert_uint_eq(r.created, expected.created);
        ck_assert_uint_eq(r.version, expected.version);
        ck_assert_uint_eq(r.lease, expected.lease);
        ck_assert_uint_eq(r.ttl_ms, expected.ttl_ms);
        ck_assert_int_eq(kv_store_commit(s), 0);
    }
}

static const struct kv_position *position(void)
{
    static struct kv_position p;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_store_position(s, &p), 0);
    return &p;
}

/* The keys of one letter that have a time to live. */
static const char *keys_with_ttl(void)
{
    static char keys[20];
    char from[2] = "a";
    struct kv_read_txn *v;
    struct record r;

    memset(keys, 0, sizeof keys);
    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_read_txn_open(s, &v), 0);
    for (unsigned i = 0; kv_read_txn_find_ttl(v, T(from), &r) != ERR_NOT_FOUND && r.key.size == 1; i++) {
        keys[i] = (char)r.key.data[0];
        from[0] = (char)(keys[i] + 1);
    }
    kv_read_txn_close(v);
    return keys;
}

/* Replaces s by a new store that has loaded its snapshot. Returns the format of that. */
static unsigned transfer(void)
{
    uint64_t hash = position()->hash, changed = position()->metadata.store_revision;
    struct dump_id id;
    uint8_t head[12];
    FILE *f;

    ck_assert_int_eq(kv_store_dump(s, 7, temp_path("fresh"), temp_path("dump"), NULL, &id), 0);
    kv_store_close(s);
    ck_assert_int_eq(kv_store_remove(temp_path("kv")), 0);
    s = open_store("kv");
    ck_assert_int_eq(kv_store_load(s, 7, temp_path("dump"), NULL), 0);
    ck_assert_uint_eq(position()->hash, hash);
    ck_assert_uint_eq(position()->metadata.store_revision, changed);
    f = fopen(temp_path("dump"), "re");
    ck_assert_uint_eq(fread(head, sizeof head, 1, f), 1);
    fclose(f);
    return codec_get_u32(head + 8);
}

START_TEST(attributes_begin_with_the_format_upgrade)
{
    uint64_t hash;

    set("a", 0);
    set("a", 0);
    ck_assert_str_eq(set("a", 1000), "");
    ck_assert_str_eq(TXN(PUT("a", "1")), "");
    ck_assert_uint_eq(transfer(), 2);
    hash = position()->hash;
    upgrade_format();
    ck_assert_uint_eq(position()->hash, hash);
    expect("a", (struct record){.revision = 2, .created = 2, .version = 1});
    set("a", 1500);
    expect("a", (struct record){.revision = 6, .created = 2, .version = 2, .ttl_ms = 1500});
    upgrade_format();
    ck_assert_uint_eq(position()->metadata.store_revision, 6);
    ck_assert_uint_eq(transfer(), 3);
    expect("a", (struct record){.revision = 6, .created = 2, .version = 2, .ttl_ms = 1500});
    apply((struct command){.op = COMMAND_DELETE, .key = T("a")});
    set("a", 0);
    expect("a", (struct record){.revision = 9, .created = 9, .version = 1});
}
END_TEST

START_TEST(a_format_upgrade_that_is_rolled_back_can_be_repeated)
{
    upgrade_format();
    roll_back_for_space(s, (struct raft_pos){2, 1});
    ck_assert_uint_eq(position()->metadata.store_revision, 0);
    last = 0;
    upgrade_format();
    set("a", 1000);
    ck_assert_str_eq(keys_with_ttl(), "a");
}
END_TEST

START_TEST(the_index_has_the_keys_with_a_time_to_live)
{
    raft_index begin;

    upgrade_format();
    for (char key[] = "a"; key[0] <= 'd'; key[0]++)
        set(key, 1000);
    set("a", 2000);
    set("b", 0);
    apply((struct command){.op = COMMAND_DELETE, .key = T("c")});
    ck_assert_str_eq(keys_with_ttl(), "ad");
    apply((struct command){.op = COMMAND_RESTORE_BEGIN});
    begin = last;
    command_part_append(&value, &(struct record){.key = T("a")});
    command_part_append(&value, &(struct record){.key = T("e"), .ttl_ms = 3000});
    apply((struct command){.op = COMMAND_RESTORE_PART, .restore_begin = begin, .value = bytes_view(&value)});
    transfer();
    ck_assert_str_eq(keys_with_ttl(), "ad");
    ck_assert_str_eq(apply((struct command){.op = COMMAND_RESTORE_END, .restore_begin = begin, .records = 2}), "?");
    ck_assert_str_eq(keys_with_ttl(), "e");
    ck_assert_uint_eq(position()->metadata.store_revision, last);
}
END_TEST

START_TEST(comparisons_choose_the_steps_before_any_runs)
{
    upgrade_format();
    ck_assert_str_eq(TXN(IF("a", 0, 2), PUT("a", "then"), SKIP(1), PUT("a", "else")), "a=then ");
    ck_assert_int_eq(result.outcome, COMMAND_DONE);
    ck_assert_str_eq(TXN(IF("a", 0, 2), PUT("a", "then"), SKIP(1), PUT("a", "else")), "a=else ");
    ck_assert_int_eq(result.outcome, COMMAND_FAILED_CONDITION);
    ck_assert_str_eq(TXN(PUT("b", "1"), IF("b", 0, 1), PUT("c", "2")), "b=1 c=2 ");
    ck_assert_str_eq(TXN(IF("a", 1, 9), IF("b", 4, 9), IF("c", 0, 9), PUT("d", "")), "");
    ck_assert_uint_eq(result.failed.bits[0], 5);
    ck_assert_uint_eq(position()->metadata.store_revision, 4);
}
END_TEST

START_TEST(each_attribute_can_be_compared)
{
    static const struct {
        const char *key, *end, *value;
        int64_t number;
        uint8_t target, relation;
        bool holds;
    } cases[] = {
        {"a", "", "", 2, TXN_CREATED, TXN_EQUAL, true},    {"a", "", "", 1, TXN_VERSION, TXN_GREATER, true},
        {"a", "", "", 3, TXN_REVISION, TXN_LESS, false},   {"b", "", "", 4, TXN_LEASE, TXN_EQUAL, true},
        {"a", "", "w", 0, TXN_VALUE, TXN_LESS, true},      {"x", "", "w", 0, TXN_VALUE, TXN_NOT_EQUAL, false},
        {"x", "", "", -1, TXN_VERSION, TXN_GREATER, true}, {"a", "b", "", 2, TXN_VERSION, TXN_EQUAL, true},
        {"a", "c", "", 2, TXN_VERSION, TXN_EQUAL, false},  {"", "c", "v", 0, TXN_VALUE, TXN_EQUAL, true},
        {"x", "y", "", 0, TXN_CREATED, TXN_EQUAL, true},
    };

    upgrade_format();
    set("a", 0);
    set("a", 0);
    set("b", 1000);
    for (size_t i = 0; i < countof(cases); i++) {
        TXN({.target = cases[i].target,
             .relation = cases[i].relation,
             .operand = (uint64_t)cases[i].number,
             .key = T(cases[i].key),
             .end = T(cases[i].end),
             .value = T(cases[i].value)});
        ck_assert_msg((result.outcome == COMMAND_DONE) == cases[i].holds, "case %zu", i);
    }
}
END_TEST

static const char *delete_prefix(const char *prefix)
{
    uint8_t end[COMMAND_KEY_MAX];

    return TXN({.kind = TXN_DELETE, .key = T(prefix), .end = txn_prefix_end(T(prefix), end)});
}

START_TEST(a_prefix_is_deleted)
{
    upgrade_format();
    TXN(PUT("a", ""), PUT("a\xff", ""), PUT("a\xff/", ""), PUT("b", ""), PUT("\xff\xff", ""));
    ck_assert_str_eq(delete_prefix("a\xff"), "-a\xff -a\xff/ ");
    ck_assert_uint_eq(result.deleted, 2);
    ck_assert_str_eq(delete_prefix("c"), "");
    ck_assert_str_eq(delete_prefix("\xff"), "-\xff\xff ");
    ck_assert_str_eq(delete_prefix(""), "-a -b ");
    ck_assert_uint_eq(position()->hash, 0);
}
END_TEST

START_TEST(too_many_changes_are_made_but_not_listed)
{
    char key[COMMAND_KEY_MAX + 1];

    upgrade_format();
    for (unsigned i = 0; i < 70000; i++) {
        snprintf(key, sizeof key, "%0480u", i);
        set(key, 0);
    }
    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_str_eq(delete_prefix("0"), "?");
    ck_assert_uint_eq(result.deleted, 70000);
    ck_assert_uint_eq(kv_store_readable(s), last - 1);
    ck_assert_uint_eq(position()->hash, 0);
}
END_TEST

START_TEST(a_key_that_a_bulk_write_repeats_changes_once)
{
    upgrade_format();
    command_part_append(&value, &(struct record){.key = T("a"), .value = T("1")});
    command_part_append(&value, &(struct record){.key = T("a"), .value = T("2"), .ttl_ms = 1000});
    command_part_append(&value, &(struct record){.key = T("b")});
    ck_assert_str_eq(apply((struct command){.op = COMMAND_SET_MANY, .value = bytes_view(&value)}), "a=2 b= ");
    ck_assert_str_eq(keys_with_ttl(), "a");
}
END_TEST

START_TEST(a_lease_takes_its_keys_with_it)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct view lease = record_lease_key(77, buffer);
    struct txn_step attach = {.kind = TXN_PUT, .key = T("b"), .lease = 77, .keeps_value = true};

    upgrade_format();
    TXN(PUT("b", "kept"));
    ck_assert_str_eq(TXN(PUT("z", ""), attach), "");
    ck_assert_int_eq(result.outcome, COMMAND_ABSENT);
    TXN({.kind = TXN_PUT, .key = lease, .is_lease = true, .value = T("user"), .ttl_ms = 5000});
    ck_assert_str_eq(TXN(attach), "b=kept ");
    TXN({.kind = TXN_PUT, .key = T("a"), .lease = 77}, {.kind = TXN_PUT, .key = T("c"), .lease = 77});
    TXN({.kind = TXN_PUT, .key = T("b"), .keeps_lease = true}, PUT("c", "free"));
    expect("b", (struct record){.revision = 7, .created = 2, .version = 3, .lease = 77});
    ck_assert_str_eq(delete_prefix("\xff"), "");
    transfer();
    ck_assert_str_eq(TXN({.kind = TXN_DELETE, .key = lease, .is_lease = true}), "-lease -a -b ");
}
END_TEST

/* ---- outputs, read transactions, previous records, revisions ---- */

static struct txn_step grant(uint64_t id)
{
    static uint8_t buffer[RECORD_LEASE_KEY_SIZE];

    return (struct txn_step){.kind = TXN_PUT, .key = record_lease_key(id, buffer), .is_lease = true, .ttl_ms = 5000};
}

static const char *revoke_lease(uint64_t id)
{
    return TXN({.kind = TXN_DELETE, .key = grant(id).key, .is_lease = true});
}

static struct entry *txn_entry(const struct txn_step *steps, size_t count)
{
    return command_at(++last, 1, &(struct command){.op = COMMAND_TXN, .value = encode(steps, count)});
}

static const char *output_of(const struct changes *changes, const struct command_result *r)
{
    ck_assert_uint_gt(r->output_size, 0);
    return as_text(view_of(changes->outputs.data + r->output_at, r->output_size));
}

static const char *read_leased(struct kv_read_txn *v, uint64_t lease)
{
    struct budget budget = budget_unlimited();

    bytes_reset(&output);
    ck_assert_int_eq(kv_read_txn_leased(v, lease, &budget, &output, &result), 0);
    return as_text(bytes_view(&output));
}

static const char *read_steps(struct kv_read_txn *v, const struct txn_step *steps, size_t count)
{
    struct budget budget = budget_unlimited();

    bytes_reset(&output);
    ck_assert_int_eq(kv_read_txn_run(v, encode(steps, count), &budget, &output, &result), 0);
    return as_text(bytes_view(&output));
}

static struct kv_read_txn *begin_read(void)
{
    struct kv_read_txn *v = NULL;

    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(kv_read_txn_open(s, &v), 0);
    return v;
}

START_TEST(a_read_shows_what_the_steps_before_it_have_done)
{
    upgrade_format();
    TXN(PUT("a", "1"), PUT("b", "2"));
    ck_assert_uint_eq(result.output_size, 0);
    TXN(READ("a", "", 9), PUT("a", "3"), DELETE("b"), READ("a", "z", 9), READ("b", "", 9));
    ck_assert_str_eq(as_text(bytes_view(&output)), "a=1@2 1@2 a=3@3 1@3 0@3 ");
    TXN(IF("a", 0, 2), {.kind = TXN_SKIP, .branch = 7}, READ("a", "", 9), {.kind = TXN_SKIP, .branch = 8}, SKIP(0));
    ck_assert_str_eq(as_text(bytes_view(&output)), "branch 8 ");
}
END_TEST

START_TEST(entries_and_read_transactions_give_the_same_ranges)
{
    uint8_t first_lease[RECORD_LEASE_KEY_SIZE];
    const struct {
        struct txn_step step;
        const char *output;
    } cases[] = {
        {READ("a", "c", 9), "a=1@2 b=2@2 2@2 "},
        {READ("a", "z", 1), "a=1@2 3@2 "},
        {READ("a", "z", 0), "3@2 "},
        {READ("c", "a", 9), "0@2 "},
        {READ("aa", "", 9), "0@2 "},
        {{.kind = TXN_READ, .key = T("bb"), .end = view_of("", 1), .limit = 9}, "c=@2 1@2 "},
        {{.kind = TXN_READ, .key = record_lease_key(0, first_lease), .is_lease = true, .end = view_of("", 1)}, "1@2 "},
    };
    struct kv_read_txn *v;

    upgrade_format();
    TXN(PUT("a", "1"), PUT("b", "2"), PUT("c", "3"), grant(77));
    v = begin_read();
    for (size_t i = 0; i < countof(cases); i++) {
        txn(&cases[i].step, 1);
        ck_assert_str_eq(as_text(bytes_view(&output)), cases[i].output);
        ck_assert_str_eq(read_steps(v, &cases[i].step, 1), cases[i].output);
    }
    kv_read_txn_close(v);
}
END_TEST

START_TEST(a_transaction_that_lacks_something_says_what_and_does_nothing)
{
    const struct txn_step lacks[] = {
        [COMMAND_NO_KEY] = {.kind = TXN_PUT, .key = T("x"), .keeps_lease = true},
        [COMMAND_NO_LEASE] = {.kind = TXN_PUT, .key = T("a"), .lease = 77},
        [COMMAND_PAST_REVISION] = {.kind = TXN_READ, .key = T("a"), .store_revision = 1},
        [COMMAND_FUTURE_REVISION] = {.kind = TXN_READ, .key = T("a"), .store_revision = 3},
    };

    upgrade_format();
    set("a", 0);
    for (size_t i = 0; i < countof(lacks); i++) {
        ck_assert_str_eq(TXN(PUT("b", ""), lacks[i], READ("a", "", 9)), "");
        ck_assert_int_eq(result.outcome, COMMAND_ABSENT);
        ck_assert_uint_eq(result.absent, i);
        ck_assert_uint_eq(result.output_size, 0);
    }
    ck_assert_str_eq(TXN({.kind = TXN_READ, .key = T("a"), .store_revision = 2}, PUT("b", ""), SKIP(1), lacks[0]),
                     "b= ");
}
END_TEST

START_TEST(a_read_transaction_has_its_own_revision_and_the_keys_of_a_lease)
{
    struct kv_read_txn *v;

    upgrade_format();
    TXN(grant(77));
    TXN(grant(78));
    TXN({.kind = TXN_PUT, .key = T("a"), .lease = 77}, {.kind = TXN_PUT, .key = T("b"), .lease = 78},
        {.kind = TXN_PUT, .key = T("c"), .lease = 77});
    v = begin_read();
    revoke_lease(77);
    ck_assert_uint_eq(position()->metadata.store_revision, 5);
    ck_assert_str_eq(read_leased(v, 77), "a=@4 c=@4 2@4 ");
    ck_assert_str_eq(read_leased(v, 76), "0@4 ");
    ck_assert_str_eq(read_steps(v, STEPS(IF("a", 0, 1), READ("a", "", 9), READ("c", "z", 9), READ("a", "c", 0))),
                     "c=@4 1@4 2@4 ");
    ck_assert_uint_eq(result.store_revision, 4);
    /* Of an output that is too long nothing stays. */
    bytes_clear(&output);
    output.limit = 3 * sizeof(struct record);
    ck_assert_str_eq(read_steps(v, STEPS(READ("a", "", 9), READ("a", "z", 9))), "");
    ck_assert(result.output_too_long);
    kv_read_txn_close(v);
}
END_TEST

/* It may leave an entry to the applier, but must not answer otherwise. */
START_TEST(the_decider_answers_as_the_applier_does)
{
    const struct txn_step writes[] = {PUT("a", "new"), DELETE("a")};
    static const char *const outputs[][2] = {{"0@1 ", "a=new@3 1@3 "}, {"a=new@3 1@3 ", "0@5 "}};

    upgrade_format();
    for (size_t i = 0; i < 2; i++) {
        struct command_result early[2], late[2];
        struct changes *decided = NULL, *applied = NULL;
        struct entry *e[2];
        unsigned count;

        e[0] = txn_entry(STEPS(READ("a", "", 9), PUT("a", "old")));
        e[1] = txn_entry(STEPS(writes[i], READ("a", "", 9)));
        ck_assert_int_eq(kv_store_commit(s), 0);
        count = kv_store_decide(s, &(struct metadata){.format = 4}, e, 2, early, &decided);
        ck_assert_uint_ge(count, 1);
        ck_assert_int_eq(kv_store_apply(s, e, 2, late, NULL, &applied), 0);
        for (unsigned k = 0; k < 2; k++) {
            ck_assert_str_eq(output_of(applied, &late[k]), outputs[i][k]);
            if (k < count) {
                ck_assert_str_eq(output_of(decided, &early[k]), outputs[i][k]);
                ck_assert_uint_eq(early[k].store_revision, late[k].store_revision);
            }
            entry_unref(e[k]);
        }
        changes_unref(decided);
        changes_unref(applied);
    }
}
END_TEST

/* The outcome of one step by the decider, which the applier must repeat; -1: it is left to that. */
static int decide_and_apply(struct txn_step step)
{
    struct entry *e = txn_entry(&step, 1);
    struct command_result early, late;
    struct changes *decided = NULL;
    const unsigned count = kv_store_decide(s, &(struct metadata){.format = 4}, &e, 1, &early, &decided);

    ck_assert_int_eq(kv_store_apply(s, &e, 1, &late, NULL, NULL), 0);
    changes_unref(decided);
    entry_unref(e);
    if (count == 0)
        return -1;
    ck_assert_int_eq(early.outcome, late.outcome);
    ck_assert_uint_eq(early.store_revision, late.store_revision);
    return (int)early.outcome;
}

/* Each transaction reads 40 MB, so the output of one fits, but not that of two. */
START_TEST(a_batch_ends_before_its_outputs_would_overflow)
{
    static const uint8_t large[1000 * 1000];
    struct txn_step reads[40];
    struct command_result results[2];
    struct changes *changes = NULL;
    struct entry *e[2];

    upgrade_format();
    TXN({.kind = TXN_PUT, .key = T("a"), .value = {large, sizeof large}});
    ck_assert_int_eq(kv_store_commit(s), 0);
    for (size_t i = 0; i < 40; i++)
        reads[i] = READ("a", "", 1);
    e[0] = txn_entry(reads, 40);
    e[1] = txn_entry(reads, 40);
    ck_assert_uint_eq(kv_store_decide(s, &(struct metadata){.format = 4}, e, 2, results, &changes), 1);
    ck_assert_uint_gt(results[0].output_size, 40 * sizeof large);
    changes_unref(changes);
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(kv_store_apply_for(s, &e[i], 2 - i, (const bool[]){true, true}, results, NULL, &changes), 0);
        ck_assert_uint_eq(changes->last, entry_pos(e[i]).index);
        ck_assert_uint_gt(results[0].output_size, 40 * sizeof large);
        changes_unref(changes);
    }
    entry_unref(e[0]);
    entry_unref(e[1]);
}
END_TEST

/* Else all writes would wait for each commit of the store as soon as one of them has a lease. */
START_TEST(the_decider_knows_whether_the_lease_of_a_put_exists)
{
    const struct txn_step put = {.kind = TXN_PUT, .key = T("a"), .lease = 77};
    int done = 0;

    upgrade_format();
    done = decide_and_apply(PUT("b", "1"));
    ck_assert_int_ne(done, -1);
    ck_assert_int_eq(decide_and_apply(put), COMMAND_ABSENT);
    ck_assert_int_eq(decide_and_apply(grant(77)), -1);
    ck_assert_int_eq(decide_and_apply(put), done);
    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(decide_and_apply(put), done);
    ck_assert_int_eq(decide_and_apply((struct txn_step){.kind = TXN_DELETE, .key = grant(77).key, .is_lease = true}),
                     -1);
    ck_assert_int_eq(decide_and_apply(put), COMMAND_ABSENT); /* the revocation is not committed */
    ck_assert_int_eq(kv_store_commit(s), 0);
    ck_assert_int_eq(decide_and_apply(put), COMMAND_ABSENT);
}
END_TEST

/* Watches get the decider's changes, and an archive stores them. The second entry's time precedes
 * that of the first, as when two clients write at once. */
START_TEST(the_decider_lists_the_lease_and_the_time_as_the_applier_does)
{
    const struct txn_step puts[] = {{.kind = TXN_PUT, .key = T("a"), .lease = 77},
                                    {.kind = TXN_PUT, .key = T("a"), .keeps_lease = true}};
    struct metadata metadata = {.format = FORMAT_HISTORY};
    struct txn_step lease = grant(77);

    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_HISTORY});
    lease.value = T("owner");
    TXN(lease);

    const raft_index granted = last;
    for (unsigned i = 0; i < 2; i++) {
        const struct command put = {.op = COMMAND_TXN,
                                    .value = encode(&puts[i], 1),
                                    .has_envelope = true,
                                    .envelope = {.origin.time_ms = 5000 - i, .history_limit = UINT64_MAX}};
        struct entry *e = command_at(++last, 1, &put);
        struct changes *lists[2];

        ck_assert_uint_eq(kv_store_decide(s, &metadata, &e, 1, &result, &lists[0]), 1);
        ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, &lists[1]), 0);
        for (unsigned k = 0; k < 2; k++) {
            struct key_change change;

            ck_assert(changes_next(lists[k], &(size_t){0}, &change));
            ck_assert_uint_eq(change.grant.revision, granted);
            ck_assert_uint_eq(change.grant.ttl_ms, lease.ttl_ms);
            ck_assert(view_equal(change.grant.owner, lease.value));
            ck_assert_uint_eq(change.origin.time_ms, 5000);
            changes_unref(lists[k]);
        }
        entry_unref(e);
        ck_assert_int_eq(kv_store_commit(s), 0);
    }
}
END_TEST

/* ---- increments ---- */

static const char *apply_enveloped(struct command c)
{
    c.has_envelope = true;
    c.envelope.history_limit = UINT64_MAX;
    return apply(c);
}

static void upgrade_to_newest(void)
{
    apply_enveloped((struct command){.op = COMMAND_FORMAT, .format = FORMAT_COMPRESSED, .hash_key = {1, 2}});
}

static const char *increment(int64_t delta, uint64_t ttl_ms, uint64_t elapsed_ms)
{
    return apply_enveloped((struct command){
        .op = COMMAND_INCREMENT, .key = T("n"), .delta = delta, .ttl_ms = ttl_ms, .envelope.elapsed_ms = elapsed_ms});
}

static struct record counter(void)
{
    struct kv_as_of as_of;
    struct record r;

    bytes_reset(&value);
    ck_assert_int_eq(kv_store_get(s, T("n"), &value, &r, &as_of), 0);
    return r;
}

START_TEST(an_increment_adds_to_a_number_and_refuses_anything_else)
{
    static const struct {
        const char *before;
        int64_t delta;
        const char *change;
        enum counter_outcome outcome;
    } rows[] = {
        {"41", 1, "n=42 ", COUNTER_DONE},
        {"1", -3, "n=-2 ", COUNTER_DONE},
        {"-0", 0, "n=0 ", COUNTER_DONE},
        {"+010", 1, "n=11 ", COUNTER_DONE},
        {"5\n", 1, "n=6 ", COUNTER_DONE},
        {"\xef\xbb\xbf\t5 \r\n", 1, "n=6 ", COUNTER_DONE},
        {"9223372036854775806", 1, "n=9223372036854775807 ", COUNTER_DONE},
        {"0", INT64_MIN, "n=-9223372036854775808 ", COUNTER_DONE},
        {"-9223372036854775808", INT64_MAX, "n=-1 ", COUNTER_DONE},
        {"9223372036854775807", 1, "", COUNTER_OVERFLOW},
        {"-1", INT64_MIN, "", COUNTER_OVERFLOW},
        {"9223372036854775808", -1, "", COUNTER_NOT_A_NUMBER},
        {"-9223372036854775809", 1, "", COUNTER_NOT_A_NUMBER},
        {"18446744073709551617", 1, "", COUNTER_NOT_A_NUMBER},
        {"", 1, "", COUNTER_NOT_A_NUMBER},
        {"-", 1, "", COUNTER_NOT_A_NUMBER},
        {"-+1", 1, "", COUNTER_NOT_A_NUMBER},
        {"- 1", 1, "", COUNTER_NOT_A_NUMBER},
        {"1.0", 1, "", COUNTER_NOT_A_NUMBER},
        {"1e3", 1, "", COUNTER_NOT_A_NUMBER},
        {"0x10", 1, "", COUNTER_NOT_A_NUMBER},
        {"1\n2", 1, "", COUNTER_NOT_A_NUMBER},
        {"\"1\"", 1, "", COUNTER_NOT_A_NUMBER},
    };

    upgrade_to_newest();
    for (size_t i = 0; i < countof(rows); i++) {
        const bool is_done = rows[i].outcome == COUNTER_DONE;

        apply_enveloped((struct command){.op = COMMAND_SET, .key = T("n"), .value = T(rows[i].before)});
        ck_assert_str_eq(increment(rows[i].delta, 0, 0), rows[i].change);
        ck_assert_int_eq(result.counter, rows[i].outcome);
        ck_assert_int_eq(result.outcome, is_done ? COMMAND_REPLACED : COMMAND_FAILED_CONDITION);
        ck_assert_uint_eq(result.key_revision, is_done ? last : last - 1);
        ck_assert_uint_eq(counter().revision, result.key_revision);
    }
}
END_TEST

START_TEST(an_increment_has_no_effect_before_its_format)
{
    apply_enveloped((struct command){.op = COMMAND_FORMAT, .format = FORMAT_QUEUED, .hash_key = {1, 2}});
    ck_assert_str_eq(increment(1, 0, 0), "");
    ck_assert_int_eq(result.outcome, COMMAND_FAILED_CONDITION);
}
END_TEST

START_TEST(only_an_increment_that_creates_its_key_sets_the_ttl)
{
    upgrade_to_newest();
    ck_assert_str_eq(increment(7, 90000, 1000), "n=7 ");
    ck_assert_int_eq(result.outcome, COMMAND_CREATED);
    ck_assert_str_eq(increment(1, 5000, 2000), "n=8 ");
    ck_assert_str_eq(increment(1, 0, 3000), "n=9 ");
    ck_assert_int_eq(result.sum, 9);
    ck_assert_uint_eq(counter().ttl_ms, 90000);
    ck_assert_uint_eq(counter().started_ms, 1000);
    ck_assert_uint_eq(counter().version, 3);

    apply_enveloped((struct command){.op = COMMAND_SET, .key = T("n"), .value = T("1")});
    ck_assert_str_eq(increment(1, 5000, 4000), "n=2 ");
    ck_assert_uint_eq(counter().ttl_ms, 0);
}
END_TEST

START_TEST(a_counter_keeps_its_lease_in_the_decider_and_the_applier)
{
    const struct command add_one = {.op = COMMAND_INCREMENT,
                                    .key = T("n"),
                                    .delta = 1,
                                    .ttl_ms = 5000,
                                    .has_envelope = true,
                                    .envelope.history_limit = UINT64_MAX};
    struct metadata metadata = {.format = FORMAT_COMPRESSED};
    struct changes *lists[2];

    upgrade_to_newest();
    TXN(grant(77));
    TXN({.kind = TXN_PUT, .key = T("n"), .value = T("1"), .lease = 77});

    struct entry *e = command_at(++last, 1, &add_one);
    ck_assert_uint_eq(kv_store_decide(s, &metadata, &e, 1, &result, &lists[0]), 1);
    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, &lists[1]), 0);
    for (unsigned k = 0; k < 2; k++) {
        struct key_change change;

        ck_assert(changes_next(lists[k], &(size_t){0}, &change));
        ck_assert(view_equal(change.record.value, T("2")));
        ck_assert_uint_eq(change.record.lease, 77);
        ck_assert_uint_eq(change.record.ttl_ms, 0);
        ck_assert_uint_eq(change.grant.revision, last - 2);
        changes_unref(lists[k]);
    }
    entry_unref(e);
}
END_TEST

/* ---- lists of changes ---- */

START_TEST(a_change_is_listed_with_its_number_and_the_previous_record)
{
    upgrade_format();
    TXN(PUT("a", "1"), PUT("b", "2"));
    tells_previous = true;
    ck_assert_str_eq(set("a", 0), "a=v #0 was 1@2 since 2 version 1 ");
    ck_assert_str_eq(TXN({.kind = TXN_PUT, .key = T("b"), .keeps_value = true}, PUT("bb", "3")),
                     "b=2 #0 was 2@2 since 2 version 1 bb=3 #1 ");
    ck_assert_str_eq(delete_prefix("b"), "-b #0 was 2@4 since 2 version 2 -bb #1 was 3@4 since 4 version 1 ");
    tells_previous = false;
}
END_TEST

/* By the last result, and by reads of a key and of a lease before and after the commit. */
static void expect_revision(raft_index revision)
{
    ck_assert_uint_eq(result.store_revision, revision);
    for (unsigned i = 0; i < 4; i++) {
        struct kv_as_of as_of = {};
        struct record r;

        if (i == 2)
            ck_assert_uint_eq(position()->metadata.store_revision, revision);
        if (i % 2 == 0)
            (void)kv_store_get(s, T("a"), &value, &r, &as_of);
        else
            (void)kv_store_get_lease(s, grant(77).key, &value, &r, &as_of);
        ck_assert_uint_eq(as_of.store_revision, revision);
        ck_assert_uint_eq(as_of.applied, last);
    }
}

START_TEST(a_lease_raises_the_revision_only_by_its_keys)
{
    upgrade_format();
    set("a", 0);
    transfer(); /* the recent changes do not know the revision then */
    TXN(grant(77));
    expect_revision(2);
    revoke_lease(77);
    expect_revision(2);
    TXN(grant(77));
    TXN({.kind = TXN_PUT, .key = T("a"), .lease = 77});
    expect_revision(last);
    ck_assert_str_eq(revoke_lease(77), "-lease -a ");
    expect_revision(last);
    TXN(grant(OLD_LEASE_RAISING_ID));
    expect_revision(last);
}
END_TEST

START_TEST(each_key_of_a_long_entry_counts_as_progress)
{
    uint64_t before = 0;

    upgrade_format();
    TXN(PUT("a", "1"), PUT("b", "2"), PUT("c", "3"), PUT("d", "4"));
    before = kv_store_steps(s);
    TXN((struct txn_step){.kind = TXN_DELETE, .key = T("a"), .end = T("z")});
    ck_assert_uint_ge(kv_store_steps(s), before + 4);
}
END_TEST

static uint64_t pieces_of_large_commit(void)
{
    static uint8_t large[1000 * 1000];

    apply((struct command){.op = COMMAND_SET, .key = T("a"), .value = view_of(large, sizeof large)});
    const uint64_t before = kv_store_steps(s);
    ck_assert_int_eq(kv_store_commit(s), 0);
    return kv_store_steps(s) - before;
}

START_TEST(an_urgent_commit_is_not_flushed_in_small_pieces)
{
    upgrade_format();
    ck_assert_uint_gt(pieces_of_large_commit(), 4);
    kv_store_set_urgent(s, true);
    ck_assert_uint_eq(pieces_of_large_commit(), 1);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, attributes_begin_with_the_format_upgrade);
    tcase_add_test(t, a_format_upgrade_that_is_rolled_back_can_be_repeated);
    tcase_add_test(t, the_index_has_the_keys_with_a_time_to_live);
    tcase_add_test(t, comparisons_choose_the_steps_before_any_runs);
    tcase_add_test(t, each_attribute_can_be_compared);
    tcase_add_test(t, a_prefix_is_deleted);
    tcase_add_test(t, too_many_changes_are_made_but_not_listed);
    tcase_add_test(t, a_key_that_a_bulk_write_repeats_changes_once);
    tcase_add_test(t, a_lease_takes_its_keys_with_it);
    tcase_add_test(t, a_read_shows_what_the_steps_before_it_have_done);
    tcase_add_test(t, entries_and_read_transactions_give_the_same_ranges);
    tcase_add_test(t, a_transaction_that_lacks_something_says_what_and_does_nothing);
    tcase_add_test(t, a_read_transaction_has_its_own_revision_and_the_keys_of_a_lease);
    tcase_add_test(t, the_decider_lists_the_lease_and_the_time_as_the_applier_does);
    tcase_add_test(t, the_decider_knows_whether_the_lease_of_a_put_exists);
    tcase_add_test(t, the_decider_answers_as_the_applier_does);
    tcase_add_test(t, a_batch_ends_before_its_outputs_would_overflow);
    tcase_add_test(t, an_increment_adds_to_a_number_and_refuses_anything_else);
    tcase_add_test(t, an_increment_has_no_effect_before_its_format);
    tcase_add_test(t, only_an_increment_that_creates_its_key_sets_the_ttl);
    tcase_add_test(t, a_counter_keeps_its_lease_in_the_decider_and_the_applier);
    tcase_add_test(t, a_change_is_listed_with_its_number_and_the_previous_record);
    tcase_add_test(t, a_lease_raises_the_revision_only_by_its_keys);
    tcase_add_test(t, each_key_of_a_long_entry_counts_as_progress);
    tcase_add_test(t, an_urgent_commit_is_not_flushed_in_small_pieces);
}

int main(void)
{
    return run_tests("kv_command", setup, teardown, add);
}
