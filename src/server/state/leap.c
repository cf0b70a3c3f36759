#include "server/state/leap.h"

#include "server/state/shared.h"
#include "wire/command.h"

void leap_note_entry(struct shared *s, const struct entry *e)
{
    const raft_index to = command_leap_of(e);

    if (to != 0)
        s->leap = (struct leap){.entry = entry_pos(e), .to = to};
}

bool leap_is_pending(const struct shared *s)
{
    const struct raft_pos entry = s->leap.entry;

    return entry.index > s->store.applied && raft_term_at(s->raft, entry.index) == entry.term;
}

bool leap_is_next(const struct shared *s)
{
    return s->leap.entry.index == s->store.applied + 1 && leap_is_pending(s);
}

/* The leader that proposed the leap appends nothing before it has made it. So no other log has an
 * entry of its term at such an index. */
static bool shows_leap(const struct leap *leap, const struct raft_message *m)
{
    return m->type == RAFT_APPEND && m->append.prev.term == leap->entry.term && m->append.prev.index >= leap->to;
}

/* The core would refuse the append, and might name an index below a no-op that it has acknowledged:
 * the leader would take this member for an old copy. */
struct raft_message leap_translate(const struct shared *s, const struct raft_message *m)
{
    struct raft_message heartbeat = *m;

    if (!shows_leap(&s->leap, m) || !leap_is_pending(s))
        return *m;
    heartbeat.append.prev = s->leap.entry;
    heartbeat.append.commit = s->leap.entry.index;
    heartbeat.append.count = 0;
    return heartbeat;
}
