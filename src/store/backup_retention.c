#include "store/backup_retention.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"

#define DAY_MS UINT64_C(86400000)

static int compare_ages(const void *a, const void *b)
{
    const struct backup_file *one = a, *other = b;

    if (one->name.revision != other->name.revision)
        return one->name.revision < other->name.revision ? -1 : 1;
    if (one->name.serial != other->name.serial) /* users and leases change without a revision */
        return one->name.serial < other->name.serial ? -1 : 1;
    return (one->name.time_ms > other->name.time_ms) - (one->name.time_ms < other->name.time_ms);
}

void backup_retention_sort(struct backup_files *files)
{
    if (files->count > 0) /* qsort must not be given NULL */
        qsort(files->all, files->count, sizeof files->all[0], compare_ages);
}

size_t backup_retention_end(const struct backup_files *files, uint64_t revision)
{
    size_t end = files->count;

    while (end > 0 && files->all[end - 1].name.revision > revision)
        end--;
    return end;
}

static uint64_t day_of(const struct backup_file *file)
{
    return file->name.time_ms / DAY_MS;
}

/* Weeks begin on Monday, and 1970 began on a Thursday. */
static uint64_t week_of(const struct backup_file *file)
{
    return (day_of(file) + 3) / 7;
}

/* The files that one application of the rules counts. */
enum scope { SCOPE_ALL, SCOPE_SCHEDULED };

static bool is_in(enum scope scope, const struct backup_file *file)
{
    return scope == SCOPE_ALL || !file->is_extra;
}

static void keep_recent(const struct backup_files *files, enum scope scope, uint64_t count, enum backup_rank *ranks)
{
    const struct backup_name *newest = NULL;

    for (size_t i = files->count; i-- > 0;) {
        if (!is_in(scope, &files->all[i]))
            continue;
        if (newest == NULL)
            newest = &files->all[i].name;
        if (newest->keys == 0 && files->all[i].name.keys > 0) {
            ranks[i] = MAX(ranks[i], BACKUP_RECENT);
        } else if (count > 0) {
            ranks[i] = MAX(ranks[i], BACKUP_RECENT);
            count--;
        }
    }
}

/* An idle store writes no backup, so a period's first may already contain the mistake that ended
 * the idle time. Keeps the backup that was current until then. Its successor stays even if it is
 * empty, since only the pair shows that the gap is not one of expired files. */
static void keep_idle_state(const struct backup_files *files, size_t first, const struct backup_retention *rules,
                            enum backup_rank *ranks)
{
    size_t next = first;

    while (next > 0 && files->all[next - 1].name.keys == 0)
        next--;
    if (next == 0)
        return;
    const struct backup_name *before = &files->all[next - 1].name, *after = &files->all[next].name;

    if (after->serial == before->serial + 1 && after->time_ms > before->time_ms + 2 * rules->every_ms)
        ranks[next - 1] = ranks[next] = BACKUP_LONG_TERM;
}

/* The last periods are those of the newest data, not those with the latest dates. So a wrong date
 * takes one slot, however often it recurs, and expires like any other. */
static void keep_first_of_periods(const struct backup_files *files, enum scope scope,
                                  uint64_t (*period_of)(const struct backup_file *), uint64_t count,
                                  const struct backup_retention *rules, enum backup_rank *ranks)
{
    size_t *firsts = xcalloc(files->count + 1, sizeof *firsts);
    size_t used = 0;

    for (size_t i = files->count; i-- > 0;) {
        size_t slot = 0;

        if (!is_in(scope, &files->all[i]) || files->all[i].name.keys == 0)
            continue;
        while (slot < used && period_of(&files->all[firsts[slot]]) != period_of(&files->all[i]))
            slot++;
        if (slot == count)
            continue;
        firsts[slot] = i;
        if (slot == used)
            used++;
    }
    for (size_t slot = 0; slot < used; slot++) {
        ranks[firsts[slot]] = BACKUP_LONG_TERM;
        keep_idle_state(files, firsts[slot], rules, ranks);
    }
    free(firsts);
}

bool backup_retention_pins(const struct backup_retention *rules, const struct backup_name *name)
{
    return name->serial == rules->in_use || name->serial == rules->requested;
}

enum backup_rank *backup_retention_rank(const struct backup_files *files, const struct backup_retention *rules)
{
    const struct backup_files counted = {.all = files->all, .count = backup_retention_end(files, rules->revision)};
    enum backup_rank *ranks = xcalloc(files->count + 1, sizeof *ranks);

    CHECK(rules->recent > 0);
    for (enum scope scope = SCOPE_ALL; scope <= SCOPE_SCHEDULED; scope++) {
        keep_recent(&counted, scope, rules->recent, ranks);
        keep_first_of_periods(&counted, scope, day_of, rules->days, rules, ranks);
        keep_first_of_periods(&counted, scope, week_of, rules->weeks, rules, ranks);
    }
    for (size_t i = 0; i < counted.count; i++)
        if (files->all[i].is_extra)
            ranks[i] = MIN(ranks[i], BACKUP_EXTRA);
    for (size_t i = counted.count; i < files->count; i++)
        ranks[i] = BACKUP_RECENT;
    for (size_t i = 0; i < files->count; i++)
        if (backup_retention_pins(rules, &files->all[i].name))
            ranks[i] = BACKUP_PINNED;
    return ranks;
}
