/* check_bounds.c -- the memory that a member uses has a limit, whatever entries, peers and clients
 * send; and so has the time for which it overlooks a store that hangs.
 *
 * The core is one allocation, and raft_check checks its tables. Snapshots are files. Two things
 * could grow: the end of the log in memory, and the requests of waiting clients. */
#include <inttypes.h>

#include "../server/tail_bytes.h"
#include "sim.h"

/* The tail keeps a window of the entries on disk. The entries not yet on disk are limited by
 * tail_has_space, and by what one leader has in flight. */
static void check_tail(const struct machine *m)
{
    const struct tail *t = &m->shared.tail;
    uint64_t unfinished = 0;

    if (t->bytes <= TAIL_WINDOW_BYTES && t->last + 1 - t->first <= TAIL_ENTRIES_MAX / 2)
        return;
    unfinished = tail_bytes_from(t, m->seen.durable + 1);
    if (t->bytes - unfinished > TAIL_WINDOW_BYTES || unfinished > TAIL_UNFINISHED_BYTES)
        sim_fail(m->world, "memory", "m%u holds %" PRIu64 " bytes of entries, of which %" PRIu64 " are not on disk",
                 m->slot + 1, t->bytes, unfinished);
}

/* A request that was answered or abandoned must be forgotten. The operator's request may wait for
 * ever. */
static void check_requests(const struct machine *m)
{
    const struct requests *q = &m->shared.requests;

    if (m->clients == 0 && q->waiting > 1)
        sim_fail(m->world, "memory", "m%u remembers %u requests, and nobody waits", m->slot + 1, q->waiting);
    if (q->new_writes.list.first == NULL && (q->new_writes.count != 0 || q->new_writes.cost.logged != 0))
        sim_fail(m->world, "memory", "m%u counts %" PRIu64 " bytes of entries that it does not hold", m->slot + 1,
                 q->new_writes.cost.logged);
}

void check_bounds(const struct machine *m)
{
    check_tail(m);
    check_requests(m);
}

/* The timer may be late, so its looks are counted. The first two may see earlier progress. */
void check_stall(struct machine *m)
{
    if (m->world->now >= m->hung_store.until || m->shared.stall.poll_at == m->hung_store.poll_at)
        return;
    m->hung_store.poll_at = m->shared.stall.poll_at;
    m->hung_store.looks++;
    if (m->hung_store.looks > STALL_MS / STALL_POLL_MS + 2 && !stall_is_noticed(&m->shared))
        sim_fail(m->world, "stall", "m%u has not noticed that its store hangs", m->slot + 1);
}
