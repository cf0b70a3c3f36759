/* The decoder of recordings (raftd -record), and of the core's state in them. If the first byte is
 * odd the block gets a correct header, as no fuzzer would guess a checksum. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "fuzz.h"
#include "wire/limits.h"
#include "wire/recording.h"

static uint64_t state[RAFT_STATE_MAX], again[RAFT_STATE_MAX];

static void fix_header(uint8_t *block, size_t size)
{
    if (size < RECORDING_HEADER_SIZE)
        return;
    memcpy(block, "RFB1", 4);
    codec_put_u32(block + 4, (uint32_t)(size - RECORDING_HEADER_SIZE));
    codec_put_u64(block + 8,
                  checksum(block + RECORDING_HEADER_SIZE, size - RECORDING_HEADER_SIZE, codec_get_u64(block)));
}

/* Numbers that are accepted as a state are saved as the same numbers. */
static void check_state(size_t count)
{
    struct raft *r = raft_new(1, 0, 2, 1);

    if (raft_load(r, state, count)) {
        (void)raft_digest(r);
        count = raft_save(r, again, NULL);
        CHECK(raft_load(r, again, count));
        CHECK(raft_save(r, state, NULL) == count);
        CHECK(memcmp(state, again, count * sizeof *state) == 0);
    }
    raft_free(r);
}

/* Copies the inputs of a block to `to`, as far as they decode and fit. */
static void copy_inputs(struct view block, struct recording_block *to)
{
    static struct recording_input room;
    struct recording_reader r;
    struct recording_head head;

    if (recording_open(&r, block, &head, state) != 0)
        return;
    if (head.numbers > 0)
        check_state(head.numbers);
    recording_begin(to, &(struct recording_head){.run = 1}, NULL);
    while (recording_has_space(to) && recording_next(&r, &room) == 0)
        recording_input(to, room.digest, &room.input);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t buffers[2][RECORDING_BLOCK_MAX];
    static struct recording_block first = {.data = buffers[0]}, second = {.data = buffers[1]};
    uint8_t *copy = NULL;
    struct view block;
    size_t skipped = 0;

    if (size == 0)
        return 0;
    copy = malloc(size);
    CHECK(copy != NULL);
    memcpy(copy, data + 1, size - 1);
    if (data[0] & 1)
        fix_header(copy, size - 1);
    if (recording_find(view_of(copy, size - 1), &skipped, &block) == 0) {
        CHECK(skipped + block.size <= size - 1);
        first.size = 0;
        copy_inputs(block, &first);
        if (first.size > 0) {
            copy_inputs(recording_end(&first), &second);
            CHECK(view_equal(recording_end(&first), recording_end(&second)));
        }
    }
    free(copy);
    return 0;
}
