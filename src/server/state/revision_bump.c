#include "server/state/revision_bump.h"

#include "server/state/shared.h"
#include "wire/command.h"

void revision_bump_record_entry(struct shared *s, const struct entry *e)
{
    const raft_index to = command_bump_of(e);

    if (to != 0)
        s->bump = (struct revision_bump){.entry = entry_pos(e), .to = to};
}

bool revision_bump_is_pending(const struct shared *s)
{
    const struct raft_pos entry = s->bump.entry;

    return entry.index > s->store.applied && raft_term_at(s->raft, entry.index) == entry.term;
}

bool revision_bump_is_next(const struct shared *s)
{
    return s->bump.entry.index == s->store.applied + 1 && revision_bump_is_pending(s);
}

/* The leader that proposed the revision bump appends nothing before it has made it. So no other log
 * has an entry of its term at such an index. */
static bool shows_bump(const struct revision_bump *bump, const struct raft_message *m)
{
    return m->type == RAFT_APPEND_ENTRIES && m->append.prev.term == bump->entry.term &&
           m->append.prev.index >= bump->to;
}

/* Whether a follower has made the revision bump before its leader. */
static bool acknowledges_bump(const struct revision_bump *bump, const struct raft_message *m)
{
    return m->type == RAFT_APPEND_ENTRIES_RESPONSE && m->append_response.ok && m->append_response.index >= bump->to;
}

struct raft_message revision_bump_translate(const struct shared *s, const struct raft_message *m)
{
    struct raft_message for_core = *m;

    if (!revision_bump_is_pending(s))
        return for_core;
    /* The core would refuse the append, and might name an index below a no-op that it has
     * acknowledged: the leader would take this member for an old copy. */
    if (shows_bump(&s->bump, m)) {
        for_core.append.prev = s->bump.entry;
        for_core.append.commit = s->bump.entry.index;
        for_core.append.count = 0;
    }
    /* The core would not hear the follower, so a leader that cannot perform the bump could not hand
     * over to it. It may count for the no-ops that it lacks, since it votes for no log that has not
     * jumped. */
    if (acknowledges_bump(&s->bump, m))
        for_core.append_response.index = raft_last_index(s->raft);
    return for_core;
}
