/* test_input.c -- the state of a member as numbers, and its inputs as values: complete, so that a
 * replay is exact. */
#include "raft/core.h"
#include "raft/input.h"

#include "world.h"

static uint64_t numbers[RAFT_STATE_MAX], others[RAFT_STATE_MAX];

/* ---- states ---- */

/* All ring buffers and lists are full. */
static void fill(struct raft *r)
{
    r->terms.count = RAFT_TERM_RUNS_MAX;
    r->ready_count = RAFT_READY_MAX;
    r->peer_count = RAFT_PEERS_MAX;
    r->committed.config.count = r->latest.config.count = RAFT_MEMBERS_MAX;
    for (unsigned i = 0; i < RAFT_PEERS_MAX; i++)
        r->peers[i].window.count = RAFT_WINDOW_MESSAGES_MAX;
}

/* Finds a difference between `a` and `b` that is not padding, which would be shorter than eight
 * bytes and before a number of eight bytes. */
static size_t first_gap(const uint8_t *a, const uint8_t *b, size_t from, size_t to)
{
    size_t length = 0;

    for (size_t at = from; at < to; at++) {
        length = a[at] != b[at] ? length + 1 : 0;
        if (length == sizeof(uint64_t))
            return at + 1 - length;
    }
    return to;
}

/* Finds a new field of struct raft or struct progress that state.c does not save: loading does not
 * write it. */
START_TEST(saved_state_has_every_field)
{
    struct raft *r = raft_new(1, 1, ELECTION, HEARTBEAT);
    struct raft *zeros = raft_new(1, 1, ELECTION, HEARTBEAT), *ones = raft_new(1, 1, ELECTION, HEARTBEAT);
    size_t count = 0;

    fill(r);
    count = raft_save(r, numbers, NULL);
    ck_assert_uint_le(count, RAFT_STATE_MAX);
    memset(zeros, 0, sizeof *zeros);
    memset(ones, 1, sizeof *ones); /* which is a bool, too */
    ck_assert(raft_load(zeros, numbers, count));
    ck_assert(raft_load(ones, numbers, count));

    ck_assert_uint_eq(first_gap((uint8_t *)zeros, (uint8_t *)ones, 0, offsetof(struct raft, event_head)),
                      offsetof(struct raft, event_head));
    raft_free(r);
    raft_free(zeros);
    raft_free(ones);
}
END_TEST

START_TEST(a_loaded_member_behaves_like_the_saved_one)
{
    struct raft *r = a_leader(.self = 1, .term = 4, .voters = 3, .log = "1123");
    struct raft *again = raft_new(9, 9, 2, 1);
    size_t count = raft_save(r, numbers, NULL);

    ck_assert(raft_load(again, numbers, count));
    for (unsigned i = 0; i < 100; i++) {
        const struct raft_input propose = {.verb = RAFT_DO_PROPOSE, .now = now, .amount = RAFT_COMMAND};
        const struct raft_input tick = {.verb = RAFT_DO_TICK, .now = now += 7};

        ck_assert_uint_eq(raft_digest(r), raft_digest(again));
        raft_repeat(r, i % 3 == 0 ? &propose : &tick);
        raft_repeat(again, i % 3 == 0 ? &propose : &tick);
    }

    ck_assert_uint_eq(raft_save(r, numbers, NULL), raft_save(again, others, NULL));
    ck_assert_mem_eq(numbers, others, count * sizeof *numbers);
    raft_free(r);
    raft_free(again);
}
END_TEST

START_TEST(invalid_states_are_refused)
{
    struct raft *r = a_leader(.self = 1, .term = 4, .voters = 3, .log = "1123");
    const char *names[RAFT_STATE_MAX];
    size_t count = raft_save(r, numbers, names);

    for (size_t i = 0; i < count; i++) {
        struct raft *again = raft_new(9, 9, 2, 1);

        ck_assert(!raft_load(again, numbers, i));
        if (strstr(names[i], "count") != NULL) {
            memcpy(others, numbers, count * sizeof *numbers);
            others[i] = 1000000;
            ck_assert(!raft_load(again, others, count));
        }
        raft_free(again);
    }
    raft_free(r);
}
END_TEST

/* ---- inputs ---- */

static unsigned heard[RAFT_VERB_END];

static void on_input(void *context, const struct raft *, const struct raft_input *in)
{
    ck_assert_ptr_eq(context, heard);
    heard[in->verb]++;
}

static unsigned all_heard(void)
{
    unsigned all = 0;

    for (unsigned i = 0; i < RAFT_VERB_END; i++)
        all += heard[i];
    return all;
}

/* A verb that calls another is one input, not two: else the replay would do the second one
 * twice. */
START_TEST(the_tap_sees_each_input_once)
{
    const struct raft_message nothing = {.to = 2}, offer = {.type = RAFT_SNAPSHOT, .from = 2, .to = 1, .term = 9};
    struct raft_config config = config_of(3, 0);
    struct raft_taken taken;
    struct raft_write write;
    raft_index first, last;
    struct raft *r = a_follower(.self = 1, .term = 3, .voters = 3, .log = "1123");

    raft_listen(r, on_input, heard);
    raft_tick(r, now);
    raft_receive(r, now, &offer, &taken);
    raft_propose(r, now, RAFT_COMMAND, NULL);
    raft_read(r, now);
    raft_transfer(r, now, 0);
    raft_set_full(r, true);
    raft_contact(r, now, 2);
    raft_link_lost(r, now, 2);
    raft_offered(r, now, 2, 9, (struct raft_pos){1, 1});
    raft_next_write(r, now, &write);
    raft_long_write(r, 1);
    raft_write_failed(r, now);
    raft_next_write(r, now, &write);
    raft_wrote(r, now, &write);
    raft_next_apply(r, &first, &last);
    raft_applied(r, now, last);
    raft_sending(r, now, &nothing, 0);
    raft_unreachable(r, now, 2);
    raft_compact(r, 0, 0);
    raft_installed(r, now, (struct raft_pos){20, 9}, &config, 1);
    raft_listen(r, NULL, NULL); /* while entry 21, a revision bump, comes to be applied */
    receive(r, append(.from = 2, .term = 9, .prev = at(20, 9), .terms = "9", .commit = 21));
    write_all(r);
    raft_next_apply(r, &first, &last);
    raft_listen(r, on_input, heard);
    raft_bumped(r, now, last + RAFT_BUMP_MIN);

    for (unsigned i = 1; i < RAFT_VERB_END; i++)
        ck_assert_msg(heard[i] == 1 + (i == RAFT_DO_NEXT_WRITE), "verb %u was heard %u times", i, heard[i]);
    ck_assert_uint_eq(all_heard(), RAFT_VERB_END);
    raft_listen(r, NULL, NULL);
    raft_tick(r, now);
    ck_assert_uint_eq(all_heard(), RAFT_VERB_END);
    raft_free(r);
}
END_TEST

TEST_MAIN("input", saved_state_has_every_field, a_loaded_member_behaves_like_the_saved_one, invalid_states_are_refused,
          the_tap_sees_each_input_once)
