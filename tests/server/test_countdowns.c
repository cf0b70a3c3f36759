/* test_countdowns.c -- the countdowns of a leader and its expirer, on the real store; and the limit
 * of the history. */
#include "../suite.h"
#include "server_test.h"

static struct test_member m;
static void *expirer;

static void commit(void)
{
    run_all(&m);
    deliver_ack(&m, 2, status_of(&m).last);
    run_all(&m);
}

static raft_index write_command(struct command c)
{
    raft_index index = shared_propose(&m.s, m.now, command_entry(&c), NULL);

    ck_assert_uint_ne(index, 0);
    commit();
    return index;
}

static struct record set(uint64_t ttl_ms)
{
    struct record r = {.key = view_of_text("k"), .ttl_ms = ttl_ms};

    r.revision = write_command((struct command){.op = COMMAND_SET_TTL, .key = r.key, .ttl_ms = ttl_ms});
    return r;
}

/* Whether the expirer proposes an entry at that time. */
static bool expires_at(raft_time now)
{
    raft_index last = status_of(&m).last;

    m.now = now;
    deliver_ack(&m, 2, last);
    for (unsigned i = 0; run_task(&m, &expirer_ops, 0, expirer); i++)
        ck_assert_uint_lt(i, 10);
    return status_of(&m).last > last;
}

static bool renew(const struct record *r)
{
    return countdowns_renew(&m.s, m.now, status_of(&m).term, r, status_of(&m).applied);
}

/* The revision that a renewal takes from the countdown; 0: it has to read the store. */
static raft_index recalled(struct view key)
{
    struct record r = {.revision = 0};

    return countdowns_recall(&m.s, status_of(&m).applied, key, &r) ? r.revision : 0;
}

static void begin(void)
{
    lead_with_entries(&m, 0);
    expirer = task_job_new(&expirer_ops, &(struct task_context){.kv = m.kv});
    write_command((struct command){.op = COMMAND_FORMAT, .format = 4});
    ck_assert(!expires_at(m.now));
}

static void end(void)
{
    task_job_free(&expirer_ops, expirer);
    member_destroy(&m);
}

START_TEST(a_key_outlives_turns_of_the_wheel)
{
    struct record r;

    begin();
    r = set(3600000);
    ck_assert(!expires_at(m.now + 3000000));
    ck_assert(renew(&r));
    ck_assert(!expires_at(m.now + 3600000));
    ck_assert(expires_at(m.now + COUNTDOWNS_SLOT_MS));
    ck_assert(!renew(&r)); /* its deletion is under way */
    ck_assert(kv_store_has_client_data(m.kv));
    commit();
    ck_assert(!kv_store_has_client_data(m.kv));
    end();
}
END_TEST

static struct renewal renewal_of(struct view key, raft_index revision)
{
    return (struct renewal){.name.key = key,
                            .command = {.op = COMMAND_SET, .condition = COMMAND_IF_REVISION, .expected = revision}};
}

START_TEST(a_renewal_that_waits_keeps_its_key)
{
    struct renewal waiting;
    struct record r;

    begin();
    r = set(1000);
    waiting = renewal_of(r.key, r.revision);
    countdowns_renewal_begins(&m.s, &waiting);
    ck_assert(!expires_at(m.now + 3000));
    ck_assert(!expires_at(m.now + 3000));
    /* The expirer does not run while it waits for the applier, but the client may try again. */
    m.now += 3000;
    countdowns_renewal_fails(&m.s, m.now, &waiting);
    ck_assert(!expires_at(m.now + 1000));
    ck_assert(expires_at(m.now + COUNTDOWNS_SLOT_MS));
    end();
}
END_TEST

START_TEST(a_renewal_of_another_revision_keeps_nothing)
{
    struct renewal waiting;
    struct record r;

    begin();
    r = set(1000);
    waiting = renewal_of(r.key, r.revision - 1);
    countdowns_renewal_begins(&m.s, &waiting);
    ck_assert(expires_at(m.now + 1000 + COUNTDOWNS_SLOT_MS));
    countdowns_renewal_ends(&m.s, &waiting);
    end();
}
END_TEST

START_TEST(a_deposed_leader_renews_nothing_while_it_still_has_countdowns)
{
    struct raft_status status;
    struct record r;

    begin();
    r = set(1000);
    ck_assert(renew(&r));
    status = status_of(&m);
    deliver_append(&m, 2, status.term + 1, (struct raft_pos){status.last, status.term}, status.last, NULL, 0);
    ck_assert_uint_eq(m.s.countdowns.count, 1);
    ck_assert(!countdowns_renew(&m.s, m.now, status.term, &r, status.applied));
    ck_assert_uint_eq(recalled(r.key), 0);
    end();
}
END_TEST

START_TEST(a_countdown_knows_its_key_as_of_the_applied_index)
{
    struct record r, known;

    begin();
    r = set(5000);
    ck_assert(countdowns_recall(&m.s, r.revision, r.key, &known));
    ck_assert_uint_eq(known.revision, r.revision);
    ck_assert_uint_eq(known.ttl_ms, 5000);
    /* The store may show an entry that the countdowns have not been told of. */
    ck_assert(!countdowns_recall(&m.s, r.revision + 1, r.key, &known));
    write_command((struct command){.op = COMMAND_SET, .key = r.key});
    ck_assert_uint_eq(recalled(r.key), 0);
    set(5000);
    write_command((struct command){.op = COMMAND_DELETE, .key = r.key});
    ck_assert_uint_eq(recalled(r.key), 0);
    end();
}
END_TEST

/* The key may have been deleted between the search's read and the expirer's next lock. */
START_TEST(the_countdown_of_a_search_knows_its_key_after_a_current_read)
{
    struct record r;

    begin();
    r = set(5000);
    countdowns_free(countdowns_reset(&m.s, status_of(&m).term));
    ck_assert(!expires_at(m.now));
    ck_assert_uint_eq(m.s.countdowns.count, 1);
    ck_assert_uint_eq(recalled(r.key), 0);
    write_command((struct command){.op = COMMAND_SET, .key = view_of_text("other")});
    ck_assert(countdowns_renew(&m.s, m.now, status_of(&m).term, &r, r.revision));
    ck_assert_uint_eq(recalled(r.key), 0);
    ck_assert(renew(&r));
    ck_assert_uint_eq(recalled(r.key), r.revision);
    end();
}
END_TEST

START_TEST(a_countdown_that_outlives_its_key_knows_nothing)
{
    struct changes *sets = changes_new(1), *deletes = changes_new(1);
    struct record r;
    uint32_t i = 0;
    const struct view key = view_of(&i, sizeof i);

    begin();
    r = set(5000);
    for (i = 0; i < 20000; i++) {
        changes_add(sets, &(struct key_change){.record = {.key = key, .revision = 1, .ttl_ms = 5000}, .kind = KEY_SET},
                    NULL);
        changes_add(deletes,
                    &(struct key_change){.record = {.key = key, .revision = 1}, .kind = KEY_DELETED, .had_ttl = true},
                    NULL);
    }
    sets->last = deletes->last = r.revision;
    countdowns_note(&m.s, m.now, sets);
    i = 19999;
    ck_assert_uint_eq(recalled(key), 1);
    countdowns_note(&m.s, m.now, deletes);
    ck_assert_uint_gt(m.s.countdowns.count, 1); /* too many to end at once */
    ck_assert_uint_eq(recalled(key), 0);
    ck_assert(renew(&r));
    ck_assert_uint_eq(recalled(r.key), r.revision);
    /* Nor does a restore say which keys it deletes. */
    m.s.store.client_restores = true;
    write_command((struct command){.op = COMMAND_RESTORE_END,
                                   .restore_begin = write_command((struct command){.op = COMMAND_RESTORE_BEGIN})});
    ck_assert(!kv_store_has_client_data(m.kv));
    ck_assert_uint_eq(recalled(r.key), 0);
    changes_unref(sets);
    changes_unref(deletes);
    end();
}
END_TEST

START_TEST(a_restored_key_gets_a_countdown_although_its_revision_is_lower)
{
    struct bytes part = {.limit = 100};
    raft_index restore;

    begin();
    command_part_append(&part, &(struct record){.key = view_of_text("k"), .ttl_ms = 1000});
    m.s.store.client_restores = true; /* else the timer abandons it */
    restore = write_command((struct command){.op = COMMAND_RESTORE_BEGIN});
    write_command((struct command){.op = COMMAND_RESTORE_PART, .restore_begin = restore, .value = bytes_view(&part)});
    set(3600000);
    write_command((struct command){.op = COMMAND_RESTORE_END, .restore_begin = restore, .records = 1});
    ck_assert(!expires_at(m.now));
    ck_assert(expires_at(m.now + 1000 + COUNTDOWNS_SLOT_MS));
    commit();
    ck_assert(!kv_store_has_client_data(m.kv));
    bytes_clear(&part);
    end();
}
END_TEST

START_TEST(the_oldest_lists_of_changes_are_forgotten)
{
    static const uint8_t key[COMMAND_KEY_MAX];
    /* A list takes its struct, its key, and less than 64 bytes more. */
    const raft_index kept_after = 30000 - CHANGE_LISTS_BYTES_MAX / (sizeof(struct changes) + sizeof key + 64);
    struct changes *c;

    member_open(&m, 1, 3, CLOSED_PORT);
    for (raft_index i = 1; i <= 30000; i++) {
        c = changes_new(i);
        c->last = i;
        changes_add(c, &(struct key_change){.kind = KEY_DELETED, .record = {.key = {key, sizeof key}, .revision = i}},
                    NULL);
        change_lists_add(&m.s, changes_finish(c));
        changes_unref(c);
    }
    ck_assert_ptr_null(change_lists_after(&m.s, 30000 - CHANGE_LISTS_BYTES_MAX / sizeof key));
    ck_assert_ptr_null(change_lists_after(&m.s, 30000));
    c = change_lists_after(&m.s, kept_after);
    ck_assert_ptr_nonnull(c);
    ck_assert_uint_eq(c->first, kept_after + 1);
    changes_unref(c);
    member_destroy(&m);
}
END_TEST

/* Adds lists with a previous value of 64 KiB each. Returns how many are kept. */
static raft_index add_overwrites(unsigned count, bool are_read)
{
    static const uint8_t value[64u << 10];

    for (unsigned i = 0; i < count; i++) {
        const raft_index index = m.s.change_lists.last + 1;
        const struct key_change change = {.kind = KEY_DELETED,
                                          .record = {.key = view_of_text("k"), .revision = index},
                                          .previous = {.value = {value, sizeof value}, .revision = 1, .created = 1}};
        struct changes *c = changes_new(index);

        c->last = index;
        changes_add(c, &change, NULL);
        change_lists_add(&m.s, changes_finish(c));
        changes_unref(c);
        if (are_read)
            changes_unref(change_lists_after(&m.s, index - 1));
    }
    return m.s.change_lists.last - m.s.change_lists.base;
}

START_TEST(the_lists_of_changes_take_little_with_a_history_and_less_without_watches)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    m.s.store.marks = (struct marks){.store_revision = 1};
    ck_assert_uint_eq(add_overwrites(200, false), 200);

    marks_restart(&m.s.store.marks, 1, 0);
    ck_assert_uint_eq(add_overwrites(200, true), 63 + 2);
    ck_assert_uint_eq(add_overwrites(200, false), 3 + 2);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("countdowns", a_key_outlives_turns_of_the_wheel, a_renewal_that_waits_keeps_its_key,
          a_renewal_of_another_revision_keeps_nothing, a_deposed_leader_renews_nothing_while_it_still_has_countdowns,
          a_countdown_knows_its_key_as_of_the_applied_index,
          the_countdown_of_a_search_knows_its_key_after_a_current_read, a_countdown_that_outlives_its_key_knows_nothing,
          a_restored_key_gets_a_countdown_although_its_revision_is_lower,
          the_lists_of_changes_take_little_with_a_history_and_less_without_watches,
          the_oldest_lists_of_changes_are_forgotten)
