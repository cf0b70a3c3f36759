#include "wire/revision_times.h"

#include <sys/param.h>

#include "base/err.h"
#include "wire/limits.h"
#include "wire/metadata.h"

enum err revision_times_step_back(const struct revision_times *times, struct revision_pair *n)
{
    *n = (struct revision_pair){.later = n->earlier};
    return times->find_before(times->context, n->later.revision, &n->earlier);
}

enum err revision_times_go_back_to(const struct revision_times *times, uint64_t time_ms, struct revision_pair *n)
{
    enum err err = 0;

    while (err == 0 && n->earlier.revision != 0 && n->earlier.time_ms > time_ms)
        err = revision_times_step_back(times, n);
    return err;
}

/* Whether the clock was behind for a moment, and came back between these two: shortly before them
 * it was set back from about the later one's time. *step is then that place; else ERR_NOT_FOUND. */
static enum err find_step_back(const struct revision_times *times, struct revision_pair n, struct revision_pair *step)
{
    const struct revision_pair back = n;

    if (back.later.time_ms - back.earlier.time_ms <= METADATA_DISORDER_MS)
        return ERR_NOT_FOUND;
    do {
        const enum err err = revision_times_step_back(times, &n);

        if (err != 0)
            return err;
        if (n.earlier.revision == 0 || n.earlier.time_ms + HISTORY_CLOCK_TRANSIENT_MS < back.earlier.time_ms)
            return ERR_NOT_FOUND;
    } while (n.earlier.time_ms <= n.later.time_ms);
    if (n.earlier.time_ms > back.later.time_ms || back.later.time_ms - n.earlier.time_ms > HISTORY_CLOCK_TRANSIENT_MS)
        return ERR_NOT_FOUND;
    *step = n;
    return 0;
}

/* A clock that was ahead and is then put right also steps back. But it has jumped forward by as
 * much before, and a time within such a gap keeps the later state: an undo to that deletes less. */
enum err revision_times_pass_clock_behind(const struct revision_times *times, uint64_t time_ms, struct revision_pair *n)
{
    struct revision_pair next = *n;
    uint64_t least_step_ms = UINT64_MAX; /* of those between `next` and *n */

    for (;;) {
        enum err err = find_step_back(times, next, &next);

        if (err != 0)
            return err == ERR_NOT_FOUND ? 0 : err;
        if (next.earlier.time_ms <= time_ms)
            return 0;
        least_step_ms = MIN(least_step_ms, next.earlier.time_ms - next.later.time_ms);
        err = revision_times_go_back_to(times, time_ms, &next);
        if (err != 0 || next.earlier.revision == 0)
            return err;
        if (next.later.time_ms - next.earlier.time_ms < least_step_ms) {
            *n = next;
            least_step_ms = UINT64_MAX;
        }
    }
}
