/* test_recording.c -- inputs are read as they were written, even from a corrupt file. */
#include "wire/recording.h"

#include <string.h>

#include "../suite.h"
#include "base/err.h"
#include "wire/limits.h"

static uint8_t buffer[RECORDING_BLOCK_MAX];
static struct recording_block block = {.data = buffer};
static struct recording_input room;
static uint64_t state[RAFT_STATE_MAX];

static struct raft_config config = {.count = 2,
                                    .members = {{.id = 7, .role = RAFT_VOTER}, {.id = 8, .role = RAFT_LEARNER}}};
static const struct raft_head heads[] = {{.term = 3, .type = RAFT_COMMAND},
                                         {.term = 3, .type = RAFT_COMMAND},
                                         {.term = 4, .type = RAFT_NOOP},
                                         {.term = 4, .type = RAFT_CONFIG, .config = &config}};

/* An input of each verb, its numbers made of `seed`, with an append that has entries of two terms
 * and a configuration. */
static void write_inputs(uint64_t seed)
{
    const struct raft_message message = {.type = RAFT_APPEND_ENTRIES,
                                         .from = seed << 40,
                                         .to = 2,
                                         .term = 4,
                                         .append = {.prev = {seed, 3}, .commit = seed / 2, .count = 4, .heads = heads}};
    const struct raft_write write = {.hard = {seed, 1}, .reset = true, .first = seed, .last = UINT64_MAX};

    for (enum raft_verb verb = RAFT_DO_TICK; verb < RAFT_VERB_END; verb++) {
        const struct raft_input in = {.verb = verb,
                                      .now = 1000 + seed,
                                      .peer = seed * seed,
                                      .pos = {seed, 4},
                                      .index = UINT64_MAX - seed,
                                      .amount = RAFT_CONFIG,
                                      .config = &config,
                                      .message = &message,
                                      .write = &write};

        ck_assert(recording_has_space(&block));
        recording_input(&block, (uint32_t)(verb * seed), &in);
    }
}

static void check_heads(const struct raft_message *m)
{
    for (unsigned i = 0; i < 4; i++) {
        ck_assert_uint_eq(m->append.heads[i].term, heads[i].term);
        ck_assert_uint_eq(m->append.heads[i].type, heads[i].type);
    }
    ck_assert_uint_eq(m->append.heads[3].config->members[1].id, 8);
}

static void read_inputs(struct recording_reader *r, uint64_t seed)
{
    const struct raft_input *in = &room.input;

    for (enum raft_verb verb = RAFT_DO_TICK; verb < RAFT_VERB_END; verb++) {
        ck_assert_int_eq(recording_next(r, &room), 0);
        ck_assert_uint_eq(in->verb, verb);
        ck_assert_uint_eq(room.digest, verb * seed);
        ck_assert(in->now == 1000 + seed || in->now == 0);
        ck_assert(in->peer == seed * seed || in->peer == 0);
        ck_assert(in->pos.index == seed || in->pos.index == 0);
        ck_assert(in->index == UINT64_MAX - seed || in->index == 0);
        if (in->message != NULL) {
            ck_assert_uint_eq(in->message->from, seed << 40);
            ck_assert_uint_eq(in->message->append.prev.index, seed);
            ck_assert_uint_eq(in->message->append.count, 4);
            ck_assert_int_eq(in->message->append.heads != NULL, verb == RAFT_DO_RECEIVE);
            if (in->message->append.heads != NULL)
                check_heads(in->message);
        }
        ck_assert(in->write == NULL || in->write->last == UINT64_MAX);
        ck_assert(in->config == NULL || in->config->members[0].id == 7);
        ck_assert_int_eq(in->config != NULL, verb == RAFT_DO_PROPOSE || verb == RAFT_DO_INSTALLED);
    }
}

START_TEST(inputs_come_back)
{
    const struct recording_head head = {
        .run = 5, .first = 6, .wall_ns = 7, .hash = 8, .version = "9", .members = view_of("ab", 2), .numbers = 3};
    const uint64_t numbers[3] = {0, 127, UINT64_MAX};
    struct recording_reader r;
    struct recording_head back;
    struct view found;
    size_t skipped = 0;

    recording_begin(&block, &head, numbers);
    for (uint64_t seed = 1; seed < 100; seed++)
        write_inputs(seed);
    ck_assert_int_eq(recording_find(recording_end(&block), &skipped, &found), 0);
    ck_assert_int_eq(recording_open(&r, found, &back, state), 0);

    ck_assert_uint_eq(skipped, 0);
    ck_assert_uint_eq(back.run, 5);
    ck_assert_uint_eq(back.first, 6);
    ck_assert_uint_eq(back.wall_ns, 7);
    ck_assert_uint_eq(back.hash, 8);
    ck_assert_str_eq(back.version, "9");
    ck_assert(view_equal(back.members, head.members));
    ck_assert_mem_eq(state, numbers, sizeof numbers);
    for (uint64_t seed = 1; seed < 100; seed++)
        read_inputs(&r, seed);
    ck_assert_int_eq(recording_next(&r, &room), ERR_NOT_FOUND);
}
END_TEST

/* The most entries, each with the largest configuration, after the largest state. */
START_TEST(the_largest_input_fits_into_a_new_block)
{
    static uint8_t members[16384];
    static struct raft_head most[RAFT_APPEND_MAX];
    const struct raft_message message = {.type = RAFT_APPEND_ENTRIES,
                                         .append = {.count = RAFT_APPEND_MAX, .heads = most}};
    const struct raft_input in = {.verb = RAFT_DO_RECEIVE, .now = UINT64_MAX / 2, .message = &message};
    const struct recording_head head = {.members = view_of(members, sizeof members), .numbers = RAFT_STATE_MAX};
    struct raft_config large[2] = {{.count = RAFT_MEMBERS_MAX}, {.count = RAFT_MEMBERS_MAX}};

    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        large[0].members[i] = (struct raft_member){.id = UINT64_MAX / 2, .role = RAFT_VOTER};
        large[1].members[i] = (struct raft_member){.id = 1, .role = RAFT_LEARNER};
    }
    for (unsigned i = 0; i < RAFT_APPEND_MAX; i++)
        most[i] = (struct raft_head){.term = i % 2 * (UINT64_MAX / 2), .type = RAFT_CONFIG, .config = &large[i % 2]};
    memset(state, 0xff, sizeof state);
    recording_begin(&block, &head, state);

    ck_assert(recording_has_space(&block));
    recording_input(&block, 0, &in);
    ck_assert_uint_le(recording_end(&block).size, RECORDING_BLOCK_MAX);
}
END_TEST

static size_t add_block(uint8_t *file, size_t at, uint64_t run)
{
    const struct recording_head head = {.run = run};
    struct view v;

    recording_begin(&block, &head, NULL);
    write_inputs(run);
    v = recording_end(&block);
    memcpy(file + at, v.data, v.size);
    return at + v.size;
}

/* A crash may truncate the last block, and the next process appends after it. */
START_TEST(invalid_bytes_between_blocks_are_skipped)
{
    static uint8_t file[65536];
    size_t first = add_block(file, 0, 1), second = add_block(file, first, 2), skipped = 0;
    struct view found;

    for (size_t cut = first; cut < second; cut++) {
        size_t end = add_block(file, cut, 3);

        ck_assert_int_eq(recording_find(view_of(file + first, end - first), &skipped, &found), 0);
        ck_assert_uint_eq(skipped, cut - first);
        ck_assert_ptr_eq(found.data, file + cut);
        ck_assert_int_eq(recording_find(view_of(file + first, end - first - 1), &skipped, &found), ERR_NOT_FOUND);
        add_block(file, first, 2);
    }
}
END_TEST

TEST_MAIN("record", inputs_come_back, the_largest_input_fits_into_a_new_block, invalid_bytes_between_blocks_are_skipped)
