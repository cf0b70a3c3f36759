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

/* Whether a follower has made the leap before its leader. */
static bool acknowledges_leap(const struct leap *leap, const struct raft_message *m)
{
    return m->type == RAFT_APPENDED && m->appended.ok && m->appended.index >= leap->to;
}

struct raft_message leap_translate(const struct shared *s, const struct raft_message *m)
{
    struct raft_message for_core = *m;

    if (!leap_is_pending(s))
        return for_core;
    /* The core would refuse the append, and might name an index below a no-op that it has
     * acknowledged: the leader would take this member for an old copy. */
    if (shows_leap(&s->leap, m)) {
        for_core.append.prev = s->leap.entry;
        for_core.append.commit = s->leap.entry.index;
        for_core.append.count = 0;
    }
    /* The core would not hear the follower, so a leader that cannot leap could not hand over to it.
     * It may count for the no-ops that it lacks, since it votes for no log that has not leaped. */
    if (acknowledges_leap(&s->leap, m))
        for_core.appended.index = raft_last_index(s->raft);
    return for_core;
}
