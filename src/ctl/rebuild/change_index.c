#include "ctl/rebuild/change_index.h"

#include <err.h>
#include <errno.h>
#include <string.h>

#include "base/check.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

static_assert(COMMAND_KEY_MAX + sizeof(struct change_location) <= SORTER_PAIR_MAX, "the sorter takes any key");

static void exit_if_unsorted(struct change_index *x, enum err error)
{
    if (error == 0)
        return;

    const int cause = errno;
    progress_end(&x->walk.progress);
    errx(EXIT_LOCAL_ERROR, "a temporary file beside %s: %s", x->scratch, strerror(cause));
}

static bool add_change(void *change_index, const struct change_line *change, const struct change_location *location)
{
    struct change_index *x = change_index;
    const struct sorter_pair pair = {change->record.key, view_of(location, sizeof *location)};

    exit_if_unsorted(x, sorter_add(x->locations, pair));
    exit_if_unsorted(x, lease_index_add_grant(x->leases, change->record.lease, &change->grant));
    x->last = (struct archive_point){change->record.revision, change->time_ms};
    return true;
}

void change_index_build(struct change_index *x, struct catalogue *c, struct rebuild_plan plan,
                        struct lease_index *leases, const char *scratch)
{
    const struct archive_name *base = &c->entries[plan.base].name;

    *x = (struct change_index){.scratch = scratch, .leases = leases, .last = {base->first, base->last.time_ms}};
    change_walk_init(&x->walk, c, add_change, x);
    exit_if_unsorted(x, sorter_new(scratch, REBUILD_SORT_BYTES, &x->locations));
    change_walk_run(&x->walk, plan, base->last.revision);
    exit_if_unsorted(x, sorter_rewind(x->locations));
}

bool change_index_next(struct change_index *x)
{
    struct sorter_pair pair;
    struct change_location location;
    const enum err error = sorter_next(x->locations, &pair);

    if (error == ERR_NOT_FOUND)
        return false;
    exit_if_unsorted(x, error);
    CHECK(pair.value.size == sizeof location);
    memcpy(&location, pair.value.data, sizeof location);
    if (location.size > 0)
        return change_walk_read_again(&x->walk, &location);
    x->walk.change.is_deletion = true;
    x->walk.change.record = (struct record){.key = pair.key};
    return true;
}

void change_index_clear(struct change_index *x)
{
    change_walk_clear(&x->walk);
    sorter_free(x->locations);
}
