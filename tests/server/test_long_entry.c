/* A long entry costs the leader no term, although it is slow to write and to decode. */
#include <stdatomic.h>
#include <stdlib.h>

#include "../filler.h"
#include "../suite.h"
#include "node_test.h"
#include "server/tasks/limits.h"
#include "wire/entry_pieces.h"

/* The linker sends the calls of these two functions here (Makefile.inc). */
typedef int decode(struct bytes *collected, struct view append, struct incoming *in);
decode real_decode __asm__("__real_entry_pieces_decode_append");
decode slow_decode __asm__("__wrap_entry_pieces_decode_append");
typedef void long_write(struct raft *r, raft_time more_ms);
long_write real_long_write __asm__("__real_raft_long_write");
long_write noted_long_write __asm__("__wrap_raft_long_write");

static atomic_uint decodings;
static _Atomic raft_time last_more_ms;

int slow_decode(struct bytes *collected, struct view append, struct incoming *in)
{
    decodings++;
    sleep_ms(2 * ELECTION_MS + ELECTION_MS / 2);
    return real_decode(collected, append, in);
}

void noted_long_write(struct raft *r, raft_time more_ms)
{
    last_more_ms = more_ms;
    real_long_write(r, more_ms);
}

static uint64_t term_of(struct server *s)
{
    struct service_stamp stamp;

    service_stamp(s->node, &stamp);
    return stamp.term;
}

START_TEST(the_leader_stays_while_its_followers_decode)
{
    const size_t size = WRITER_BYTES_MAX + 10 * WRITER_BYTES_A_MS;
    uint8_t *value = xcalloc(size, 1);
    const struct service_write write = {.op = SERVICE_SET, .key = view_of_text("a"), .value = view_of(value, size)};
    uint64_t term = 0;

    fill_incompressible(value, size, 1);
    start_three();
    set_until_accepted(&servers[0], "a", "short");
    term = term_of(&servers[0]);
    service_write(servers[0].node, &write, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    ck_assert_uint_eq(term_of(&servers[0]), term);
    ck_assert_uint_gt(decodings, 0);
    ck_assert_uint_eq(last_more_ms, 10);
    free(value);
    end_test();
}
END_TEST

TEST_MAIN("long entry", the_leader_stays_while_its_followers_decode)
