#include "ctl/archive/upload_queue.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "ctl/limits.h"

/* ---- the newest base backup ---- */

/* Returns the last base backup that the present destination has or will get, unless one of a later
 * revision went elsewhere. After a clock was set back, it need not have the last name. */
static const struct upload *find_present_base(const struct upload_queue *q)
{
    const struct archive_name *newest = NULL;

    for (size_t i = q->count; i-- > 0;) {
        const struct upload *file = &q->all[i];

        if (file->name.kind != ARCHIVE_BASE)
            continue;
        if (newest == NULL)
            newest = &file->name;
        if (!archive_name_shares_series(&file->name, newest) || file->name.last.revision < newest->last.revision)
            return NULL;
        if (file->state != UPLOAD_FORMER)
            return file;
    }
    return NULL;
}

static bool is_needed_after(const struct archive_name *name, const struct archive_name *base)
{
    if (name->kind != ARCHIVE_CLOSED || !archive_name_shares_series(name, base))
        return false;
    return name->last.revision > base->last.revision && name->last.revision > name->first;
}

/* Changes overtake a base backup, so some may have gone to the former destination. */
static void recall_needed_changes(struct upload_queue *q)
{
    const struct upload *base = find_present_base(q);

    if (base == NULL)
        return;
    for (size_t i = 0; i < q->count; i++) {
        if (q->all[i].state == UPLOAD_FORMER && is_needed_after(&q->all[i].name, &base->name))
            q->all[i].state = UPLOAD_WAITING;
    }
}

/* ---- the files ---- */

/* A clock that was set back gives a new file an early name, so a position would not suffice. */
bool upload_queue_update(struct upload_queue *q, const struct catalogue *c)
{
    struct upload *all = xcalloc(c->count + 1, sizeof *all);
    size_t count = 0, old = 0;
    bool has_added = false;

    for (size_t i = 0; i < c->count; i++) {
        const struct archive_name *name = &c->entries[i].name;

        if (name->kind == ARCHIVE_OPEN)
            continue;
        while (old < q->count && archive_name_compare(&q->all[old].name, name) < 0)
            old++;
        if (old < q->count && archive_name_compare(&q->all[old].name, name) == 0) {
            all[count++] = q->all[old++];
            continue;
        }
        all[count++] = (struct upload){.name = *name, .state = UPLOAD_WAITING};
        has_added = true;
    }
    free(q->all);
    q->all = all;
    q->count = count;
    recall_needed_changes(q);
    return has_added;
}

void upload_queue_clear(struct upload_queue *q)
{
    free(q->all);
    *q = (struct upload_queue){};
}

static int compare_with_upload(const void *name, const void *upload)
{
    const struct upload *file = upload;

    return archive_name_compare(name, &file->name);
}

struct upload *upload_queue_find(const struct upload_queue *q, const struct archive_name *name)
{
    if (q->count == 0)
        return NULL;
    return bsearch(name, q->all, q->count, sizeof *q->all, compare_with_upload);
}

/* ---- the order ---- */

/* Of the files that have not failed, the newest is the best probe: a destination that refuses to
 * replace objects may already have thousands of the older ones. */
static struct upload *longer_untried(struct upload *earlier, struct upload *later)
{
    return earlier != NULL && earlier->failure < later->failure ? earlier : later;
}

struct upload *upload_queue_next(const struct upload_queue *q, enum archive_kind kind, uint64_t now_ms)
{
    struct upload *oldest = NULL, *probe = NULL, *refused = NULL;

    if (now_ms < q->pause[kind].due_ms)
        return NULL;
    for (size_t i = 0; i < q->count; i++) {
        struct upload *file = &q->all[i];

        if (file->name.kind != kind || file->state != UPLOAD_WAITING)
            continue;
        if (file->refused_ms != 0) {
            refused = longer_untried(refused, file);
            continue;
        }
        if (oldest == NULL)
            oldest = file;
        probe = longer_untried(probe, file);
    }
    if (oldest != NULL)
        return q->pause[kind].delay_ms == 0 ? oldest : probe;
    return now_ms >= q->rotation[kind].due_ms ? refused : NULL;
}

void upload_queue_succeeded(struct upload_queue *q, struct upload *file)
{
    const enum archive_kind kind = file->name.kind;

    CHECK(file->state == UPLOAD_WAITING);
    if (file->refused_ms != 0)
        q->rotation[kind] = (struct backoff){};
    q->pause[kind] = (struct backoff){};
    q->has_just_succeeded = true;
    *file = (struct upload){.name = file->name, .state = UPLOAD_DONE};
}

/* The failure of a refused file says nothing about the destination, so it delays no other file. */
void upload_queue_failed(struct upload_queue *q, struct upload *file)
{
    const enum archive_kind kind = file->name.kind;
    const bool fails_alone = file->failure != 0 && q->has_just_succeeded;

    CHECK(file->state == UPLOAD_WAITING);
    file->failure = ++q->failures;
    q->has_just_succeeded = false;
    if (file->refused_ms != 0) {
        backoff_extend(&q->rotation[kind], ARCHIVE_COMMAND_RETRY_MAX_MS);
        return;
    }
    backoff_extend(&q->pause[kind], ARCHIVE_COMMAND_RETRY_MAX_MS);
    if (fails_alone)
        file->refused_ms = clock_now_ms();
}

void upload_queue_redirect(struct upload_queue *q, uint64_t destination)
{
    *q = (struct upload_queue){.all = q->all, .count = q->count, .destination = destination};
    for (size_t i = 0; i < q->count; i++) {
        struct upload *file = &q->all[i];

        *file = (struct upload){.name = file->name,
                                .state = file->state == UPLOAD_WAITING ? UPLOAD_WAITING : UPLOAD_FORMER};
    }
    recall_needed_changes(q);
}

/* ---- what the destination can rebuild ---- */

static bool is_hole(const struct upload *file, uint64_t now_ms)
{
    return file->refused_ms != 0 && now_ms >= file->refused_ms + ARCHIVE_HOLE_MS;
}

static size_t count_waiting_bases(const struct upload_queue *q)
{
    size_t count = 0;

    for (size_t i = 0; i < q->count; i++) {
        if (q->all[i].name.kind == ARCHIVE_BASE && q->all[i].state == UPLOAD_WAITING)
            count++;
    }
    return count;
}

/* A refused base backup is replaced only once, because the destination may refuse its size. */
bool upload_queue_needs_base(const struct upload_queue *q, uint64_t now_ms)
{
    const struct upload *base = find_present_base(q);

    if (base == NULL)
        return true;
    if (base->state == UPLOAD_WAITING)
        return is_hole(base, now_ms) && count_waiting_bases(q) == 1;
    for (size_t i = 0; i < q->count; i++) {
        if (is_hole(&q->all[i], now_ms) && is_needed_after(&q->all[i].name, &base->name))
            return true;
    }
    return false;
}

/* The destination has the periods that the uploaded files form on their own. */
struct archive_point upload_queue_reach(const struct upload_queue *q, uint64_t cluster)
{
    struct catalogue uploaded = {};
    struct archive_point reach = {};

    for (size_t i = 0; i < q->count; i++) {
        if (q->all[i].name.cluster == cluster && q->all[i].state == UPLOAD_DONE)
            catalogue_add(&uploaded, &q->all[i].name);
    }

    const struct periods periods = catalogue_periods(&uploaded);
    if (periods.count > 0)
        reach = periods.all[periods.count - 1].end;
    free(periods.all);
    catalogue_clear(&uploaded);
    return reach;
}
