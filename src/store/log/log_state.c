#include "store/log/log_state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "store/log/log_store.h"
#include "wire/entry.h"

void log_state_clear(struct log_state *s)
{
    free(s->runs);
    free(s->configs);
}

void log_state_add(struct log_state *s, struct raft_pos pos, enum raft_entry_type type)
{
    if (s->run_count == 0 || s->runs[s->run_count - 1].term < pos.term) {
        s->runs = xrealloc(s->runs, (s->run_count + 1) * sizeof *s->runs);
        s->runs[s->run_count++] = pos;
    }
    if (type == RAFT_CONFIG) {
        s->configs = xrealloc(s->configs, (s->config_count + 1) * sizeof *s->configs);
        s->configs[s->config_count++] = pos.index;
    }
}

void log_state_keep(struct log_state *s, struct raft_pos base, raft_index last)
{
    unsigned runs = 0, configs = 0;

    for (unsigned i = 0; i < s->run_count; i++) {
        const raft_index first = MAX(s->runs[i].index, base.index + 1);
        const bool ends_before = i + 1 < s->run_count && s->runs[i + 1].index <= first;

        if (first <= last && !ends_before)
            s->runs[runs++] = (struct raft_pos){.index = first, .term = s->runs[i].term};
    }
    for (unsigned i = 0; i < s->config_count; i++)
        if (s->configs[i] > base.index && s->configs[i] <= last)
            s->configs[configs++] = s->configs[i];
    s->run_count = runs;
    s->config_count = configs;
    s->base = base;
    s->last = last;
}

/* The last entry that a write leaves as it is. */
static raft_index last_kept(const struct log_state *s, const struct log_write *w, struct raft_pos base)
{
    if (w->reset)
        return base.index;
    if (log_write_has_entries(w))
        return w->first - 1;
    return s->last;
}

void log_state_write(struct log_state *s, const struct log_write *w, struct raft_pos base)
{
    const raft_index kept = last_kept(s, w, base);

    s->hard = w->hard;
    if (w->reset || base.index != s->base.index || kept != s->last)
        log_state_keep(s, base, kept);
    for (raft_index i = w->first; i <= w->last; i++) {
        const struct entry *e = w->entries[i - w->first];

        CHECK(entry_pos(e).term >= log_term(s, s->last));
        log_state_add(s, entry_pos(e), entry_type(e));
        s->last = i;
    }
}

static bool fits(const struct log_state *s, const struct log_write *w, struct raft_pos base)
{
    if (w->hard.term < s->hard.term)
        return false;
    if (base.index < s->base.index || base.index > s->last)
        return false;
    if (!log_write_has_entries(w))
        return true;
    return w->first > base.index && w->first <= s->last + 1;
}

enum err log_state_check(const struct log_state *s, const struct log_write *w, struct raft_pos base, struct why *why)
{
    if (!fits(s, w, base))
        return why_set(why, ERR_CORRUPT,
                       "a write of entries %" PRIu64 " to %" PRIu64 " does not fit the log of %" PRIu64 " to %" PRIu64,
                       w->first, w->last, s->base.index + 1, s->last);
    for (raft_index i = w->first; i <= w->last; i++) {
        const raft_term before = i == w->first ? log_term(s, i - 1) : entry_pos(w->entries[i - w->first - 1]).term;
        const raft_term term = entry_pos(w->entries[i - w->first]).term;

        if (term < before)
            return why_set(why, ERR_CORRUPT, "entry %" PRIu64 ": its term is %" PRIu64 ", after %" PRIu64, i, term,
                           before);
    }
    return 0;
}
