#include "ctl/rebuild/users_gap.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "ctl/rebuild/base_file.h"
#include "ctl/rebuild/change_walk.h"
#include "ctl/rebuild/proof.h"
#include "wire/auth/auth_step.h"

/* ---- the entries that have changed keys ---- */

static bool narrow(void *users_gap, const struct change_line *change, const struct change_location *)
{
    struct users_gap *gap = users_gap;
    const raft_index revision = change->record.revision;

    if (revision > gap->plan.revision) {
        gap->last = revision - 1;
        return false;
    }
    if (gap->is_open && change->user.size > 0)
        gap->is_silent = false;
    if (revision == gap->known + 1)
        gap->known = revision;
    return true;
}

/* Returns false if a file is corrupt. */
static bool narrow_by_changes(struct catalogue *c, struct users_gap *gap)
{
    struct change_walk *walk = xmalloc(sizeof *walk);

    change_walk_init(walk, c, narrow, gap);
    change_walk_run(walk, (struct rebuild_plan){.base = gap->plan.base, .revision = gap->last}, gap->known);

    const bool is_intact = !walk->is_corrupt;
    change_walk_clear(walk);
    free(walk);
    return is_intact;
}

/* ---- the next base backup ---- */

static int compare_indexes(const void *first, const void *second)
{
    const raft_index a = *(const raft_index *)first;
    const raft_index b = *(const raft_index *)second;

    return (a > b) - (a < b);
}

/* One entry can write several records. */
static uint64_t count_entries_after(struct reader *base, raft_index last)
{
    bytes_auto_t found = {.limit = BYTES_NO_LIMIT};
    struct record r;
    uint64_t entries = 0;

    while (dump_read_auth(base, &r)) {
        if (r.revision > last)
            bytes_append(&found, &r.revision, sizeof r.revision);
    }
    if (found.size == 0)
        return 0;

    raft_index *indexes = (void *)found.data;
    const size_t count = found.size / sizeof *indexes;
    qsort(indexes, count, sizeof *indexes, compare_indexes);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || indexes[i] != indexes[i - 1])
            entries++;
    }
    return entries;
}

static bool has_all_changes_later(struct reader *base, const struct users_gap *gap)
{
    const struct auth_metadata *later = &base->header.metadata.auth;

    if (auth_state_of(later) == auth_state_of(&gap->auth))
        return true;
    if (later->is_on != gap->auth.is_on) /* which leaves no record */
        return false;

    const uint64_t entries = count_entries_after(base, gap->last);
    return entries > 0 && MAX(gap->auth.revision, AUTH_FIRST_REVISION) + entries == later->revision;
}

bool users_gap_has_no_change(struct catalogue *c, struct users_gap gap)
{
    struct base_file later;

    if (gap.is_silent && !gap.is_open)
        return true;
    if (!narrow_by_changes(c, &gap))
        return false;
    if (gap.is_silent || gap.known >= gap.last)
        return true;
    if (gap.later_base == c->count || c->entries[gap.later_base].health == FILE_UNUSABLE)
        return false;
    base_file_open(&later, c, gap.later_base);

    const bool has_no_change = has_all_changes_later(later.in, &gap) && later.in->err == 0;
    base_file_close(&later);
    return has_no_change;
}

/* ---- a revision within a base backup ---- */

/* Returns 0 for a corrupt file, whose error the rebuild reports. */
static uint64_t read_state(struct catalogue *c, size_t entry)
{
    struct base_file b;

    base_file_open(&b, c, entry);

    const uint64_t state = b.in->err == 0 ? auth_state_of(&b.in->header.metadata.auth) : 0;
    base_file_close(&b);
    return state;
}

/* A later removal leaves no trace, and admits nobody. */
static bool shows_change_after(struct catalogue *c, struct rebuild_plan plan)
{
    struct base_file b;

    base_file_open(&b, c, plan.base);

    const struct auth_metadata *auth = &b.in->header.metadata.auth;
    const bool was_just_disabled = !auth->is_on && auth->revision != 0 && auth->disabled_revision == auth->revision;
    const bool has_change = was_just_disabled || count_entries_after(b.in, plan.revision) > 0;
    base_file_close(&b);
    return has_change;
}

bool users_gap_choose_base(struct catalogue *c, const struct period *p, struct rebuild_plan *plan)
{
    size_t earlier = plan->base;

    while (c->entries[earlier].name.last.revision > plan->revision && earlier > p->first_base)
        CHECK(proof_find_previous(c, earlier, &earlier));
    if (earlier != plan->base && read_state(c, earlier) != read_state(c, plan->base))
        plan->base = earlier;
    return c->entries[earlier].name.last.revision <= plan->revision || !shows_change_after(c, *plan);
}
