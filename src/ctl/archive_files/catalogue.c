#include "ctl/archive_files/catalogue.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "store/disk/file.h"
#include "wire/metadata.h"

/* ---- entries ---- */

static void append_entry(struct catalogue *c, const struct archive_name *name)
{
    if (c->count == c->capacity) {
        c->capacity += c->capacity / 2 + 1;
        c->entries = xrealloc(c->entries, c->capacity * sizeof *c->entries);
    }
    c->entries[c->count++] =
        (struct catalogue_entry){.name = *name, .reach = name->last, .has_data = name->count > 0, .fd = -1};
}

static int compare_entries(const void *first, const void *second)
{
    const struct catalogue_entry *a = first;
    const struct catalogue_entry *b = second;

    return archive_name_compare(&a->name, &b->name);
}

static enum err read_names(struct catalogue *c, DIR *directory)
{
    for (;;) {
        struct archive_name name;

        errno = 0;
        const struct dirent *file = readdir(directory);
        if (file == NULL)
            return errno == 0 ? 0 : err_from_errno(errno);
        if (archive_name_parse(file->d_name, &name))
            append_entry(c, &name);
    }
}

enum err catalogue_read(struct catalogue *c, struct why *why)
{
    struct catalogue fresh = {.directory = c->directory};
    DIR *directory = opendir(c->directory);

    if (directory == NULL)
        return file_failed(why, "open", c->directory);

    const enum err err = file_explain(why, read_names(&fresh, directory), "read", c->directory);
    closedir(directory);
    if (err != 0) {
        catalogue_clear(&fresh);
        return err;
    }
    if (fresh.count > 0)
        qsort(fresh.entries, fresh.count, sizeof *fresh.entries, compare_entries);
    catalogue_clear(c);
    *c = fresh;
    return 0;
}

void catalogue_add(struct catalogue *c, const struct archive_name *name)
{
    append_entry(c, name);

    const struct catalogue_entry added = c->entries[c->count - 1];
    size_t at = c->count - 1;
    while (at > 0 && compare_entries(&c->entries[at - 1], &added) > 0) {
        c->entries[at] = c->entries[at - 1];
        at--;
    }
    c->entries[at] = added;
}

struct catalogue_entry *catalogue_find(struct catalogue *c, const struct archive_name *name)
{
    for (size_t i = c->count; i-- > 0;) {
        const int order = archive_name_compare(&c->entries[i].name, name);

        if (order == 0)
            return &c->entries[i];
        if (order < 0)
            break;
    }
    return NULL;
}

void catalogue_remove(struct catalogue *c, const struct archive_name *name)
{
    struct catalogue_entry *e = catalogue_find(c, name);

    if (e == NULL)
        return;
    CHECK(e->fd < 0);
    c->count--;
    memmove(e, e + 1, (size_t)(c->entries + c->count - e) * sizeof *e);
}

bool catalogue_series_has_ended(const struct catalogue *c, const struct archive_name *name)
{
    return !archive_name_shares_series(&c->entries[c->count - 1].name, name);
}

int catalogue_open_file(const struct catalogue *c, const struct catalogue_entry *e)
{
    if (e->fd >= 0)
        return dup(e->fd);
    return open(archive_name_path(c->directory, &e->name).text, O_RDONLY | O_CLOEXEC);
}

void catalogue_clear(struct catalogue *c)
{
    for (size_t i = 0; i < c->count; i++) {
        if (c->entries[i].fd >= 0)
            close(c->entries[i].fd);
    }
    free(c->entries);
    *c = (struct catalogue){.directory = c->directory};
}

/* ---- periods ---- */

struct walk {
    const struct catalogue *catalogue;
    struct periods periods;
    /* The change file so far that leads furthest in its series, or NULL. A base backup is taken
     * while a change file is open, so that file sorts before the base backup, but also continues
     * it. */
    const struct catalogue_entry *furthest;
};

static const struct archive_name *name_of_period(const struct walk *w, const struct period *p)
{
    return &w->catalogue->entries[p->first_base].name;
}

/* Returns the period that the file begins in, or NULL. */
static struct period *find_continued(const struct walk *w, const struct catalogue_entry *e)
{
    if (w->periods.count == 0)
        return NULL;

    struct period *last = &w->periods.all[w->periods.count - 1];
    if (!archive_name_shares_series(name_of_period(w, last), &e->name))
        return NULL;
    return e->name.first <= last->end.revision ? last : NULL;
}

/* Returns whether the end of `e` is known to have been written after that of `other`, which has an
 * earlier name. At one revision, the open file is the newest, and closed files follow their names.
 * A base backup has no place in that order. */
static bool is_newer(const struct catalogue_entry *e, const struct catalogue_entry *other)
{
    if (e->reach.time_ms == 0) /* it has only its header */
        return false;
    if (e->reach.revision != other->reach.revision)
        return e->reach.revision > other->reach.revision;
    if (e->name.kind == ARCHIVE_OPEN)
        return true;
    return e->name.kind == ARCHIVE_CLOSED && other->name.kind == ARCHIVE_CLOSED;
}

/* A period ends at its newest time, not its highest, which may come from a wrong clock. */
static void extend(const struct walk *w, struct period *p, const struct catalogue_entry *e)
{
    const struct catalogue_entry *last = &w->catalogue->entries[p->last_file];

    if (e->reach.revision < p->end.revision)
        return;
    if (e->reach.revision == p->end.revision && last->name.kind == ARCHIVE_OPEN)
        return;

    const bool was_set_back = is_newer(e, last) && e->reach.time_ms + METADATA_DISORDER_MS < p->end.time_ms;
    const bool sets_time = was_set_back || e->reach.time_ms > p->end.time_ms;
    if (was_set_back)
        p->earliest_ms = MIN(p->earliest_ms, e->reach.time_ms);
    if (sets_time)
        p->end.time_ms = e->reach.time_ms;
    if (sets_time || e->reach.revision > p->end.revision)
        p->last_file = (size_t)(e - w->catalogue->entries);
    p->end.revision = e->reach.revision;
}

static enum gap_cause cause_of_gap(const struct walk *w, const struct archive_name *base)
{
    if (w->periods.count == 0)
        return GAP_NONE;

    const struct archive_name *earlier = name_of_period(w, &w->periods.all[w->periods.count - 1]);
    if (earlier->cluster != base->cluster)
        return GAP_OTHER_CLUSTER;
    return earlier->series_ms == base->series_ms ? GAP_OF_FILE : GAP_OF_WATCH;
}

static struct period *begin_period(struct walk *w, size_t index)
{
    const struct archive_name *base = &w->catalogue->entries[index].name;
    const struct period period = {.cluster = base->cluster,
                                  .begin = {base->first, base->last.time_ms},
                                  .end = base->last,
                                  .earliest_ms = base->last.time_ms,
                                  .first_base = index,
                                  .last_file = index,
                                  .gap = cause_of_gap(w, base)};

    w->periods.all = xrealloc(w->periods.all, (w->periods.count + 1) * sizeof period);
    w->periods.all[w->periods.count] = period;
    return &w->periods.all[w->periods.count++];
}

static void take_base(struct walk *w, size_t index)
{
    const struct catalogue_entry *base = &w->catalogue->entries[index];
    struct period *p = find_continued(w, base);

    if (p == NULL)
        p = begin_period(w, index);
    p->last_base = index;
    extend(w, p, base);
    if (w->furthest != NULL)
        extend(w, p, w->furthest);
}

static void take_changes(struct walk *w, const struct catalogue_entry *changes)
{
    struct period *p = find_continued(w, changes);

    if (p != NULL)
        extend(w, p, changes);
    if (w->furthest == NULL || is_newer(changes, w->furthest))
        w->furthest = changes;
}

struct periods catalogue_periods(const struct catalogue *c)
{
    struct walk w = {.catalogue = c};

    for (size_t i = 0; i < c->count; i++) {
        const struct catalogue_entry *e = &c->entries[i];

        if (w.furthest != NULL && !archive_name_shares_series(&w.furthest->name, &e->name))
            w.furthest = NULL;
        if (e->health == FILE_UNUSABLE)
            continue;
        if (e->name.kind == ARCHIVE_BASE)
            take_base(&w, i);
        else
            take_changes(&w, e);
    }
    for (size_t i = 0; i < w.periods.count; i++) {
        struct period *p = &w.periods.all[i];

        if (p->begin.time_ms > p->end.time_ms) /* its first base backup is from the future */
            p->begin.time_ms = p->earliest_ms;
    }
    return w.periods;
}
