#include "ctl/archive/upload_queue.h"

#include <stdlib.h>

#include "base/check.h"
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
    if (name->kind == ARCHIVE_BASE || !archive_name_shares_series(name, base))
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
        all[count++] = (struct upload){.name = *name, .state = UPLOAD_WAITING, .turn = ++q->turns};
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

struct upload *upload_queue_next_in(const struct upload_queue *q, enum upload_lane lane, uint64_t now_ms)
{
    const struct upload_retries *retries = &q->retries[lane];
    struct upload *next = NULL;

    for (size_t i = 0; i < q->count; i++) {
        struct upload *file = &q->all[i];

        if (upload_lane_of(file) != lane || file->state != UPLOAD_WAITING)
            continue;
        if (next == NULL || upload_retries_prefer(retries, file->failures, next->failures))
            next = file;
    }
    return next != NULL && now_ms >= upload_retries_due_ms(retries, next->failures) ? next : NULL;
}

struct upload *upload_queue_next(const struct upload_queue *q, uint64_t now_ms)
{
    struct upload *base = upload_queue_next_in(q, UPLOAD_BASES, now_ms);
    struct upload *other = upload_queue_next_in(q, UPLOAD_OTHERS, now_ms);

    if (base == NULL || other == NULL)
        return base != NULL ? base : other;
    return base->turn < other->turn ? base : other;
}

/* The lanes share the destination, so a success in one counts as a probe for the other. */
void upload_queue_succeeded(struct upload_queue *q, struct upload *file)
{
    CHECK(file->state == UPLOAD_WAITING);
    upload_retries_succeeded(&q->retries[upload_lane_of(file)], &file->failures);
    q->retries[UPLOAD_BASES].has_just_succeeded = q->retries[UPLOAD_OTHERS].has_just_succeeded = true;
    file->state = UPLOAD_DONE;
}

void upload_queue_failed(struct upload_queue *q, struct upload *file)
{
    CHECK(file->state == UPLOAD_WAITING);
    upload_retries_failed(&q->retries[upload_lane_of(file)], &file->failures, ARCHIVE_COMMAND_RETRY_MAX_MS);
    q->retries[UPLOAD_BASES].has_just_succeeded = q->retries[UPLOAD_OTHERS].has_just_succeeded = false;
    file->turn = ++q->turns;
}

void upload_queue_redirect(struct upload_queue *q)
{
    q->retries[UPLOAD_BASES] = q->retries[UPLOAD_OTHERS] = (struct upload_retries){};
    for (size_t i = 0; i < q->count; i++) {
        q->all[i].failures = (struct upload_failures){};
        if (q->all[i].state == UPLOAD_DONE)
            q->all[i].state = UPLOAD_FORMER;
    }
    recall_needed_changes(q);
}

/* ---- what the destination can rebuild ---- */

static bool is_hole(const struct upload *file, uint64_t now_ms)
{
    return file->failures.refused_ms != 0 && now_ms >= file->failures.refused_ms + ARCHIVE_HOLE_MS;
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
