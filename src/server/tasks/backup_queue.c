#include "server/tasks/backup_queue.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"

static struct backup_upload upload_of(const struct backup_queue *q, const struct backup_name *name)
{
    for (size_t i = 0; i < q->count; i++) {
        const struct backup_name *known = &q->all[i].name;

        if (known->serial == name->serial && known->time_ms == name->time_ms && known->revision == name->revision)
            return q->all[i];
    }
    return (struct backup_upload){.name = *name};
}

void backup_queue_update(struct backup_queue *q, const struct backup_directory *f, const struct backup_files *own)
{
    struct backup_upload *all = xcalloc(own->count + 1, sizeof *all);
    bool has_had_data = q->sent > 0;
    size_t count = 0;

    for (size_t i = 0; i < own->count; i++) {
        const struct backup_name *name = &own->all[i].name;

        if (!has_had_data)
            has_had_data = backup_directory_has_data(f, name);
        if (name->serial <= q->sent)
            continue;
        if (has_had_data || name->serial == q->requested) {
            all[count] = upload_of(q, name);
            all[count++].precedes_data = !has_had_data;
        }
    }
    free(q->all);
    q->all = all;
    q->count = count;
    q->has_had_data = has_had_data;
}

static struct backup_upload *find(const struct backup_queue *q, uint64_t serial)
{
    for (size_t i = 0; i < q->count; i++)
        if (q->all[i].name.serial == serial)
            return &q->all[i];
    return NULL;
}

static bool is_untried(const struct backup_upload *upload)
{
    return upload != NULL && !upload->is_done && upload->failures.last == 0;
}

struct backup_upload *backup_queue_next(const struct backup_queue *q, uint64_t *due_ms)
{
    struct backup_upload *requested = find(q, q->requested), *urgent = find(q, q->urgent), *next = NULL;

    *due_ms = 0;
    if (is_untried(requested))
        return requested;
    if (is_untried(urgent))
        return urgent;
    for (size_t i = 0; i < q->count; i++) {
        if (q->all[i].is_done)
            continue;
        if (next == NULL || upload_retries_prefer(&q->retries, q->all[i].failures, next->failures))
            next = &q->all[i];
    }
    *due_ms = next != NULL ? upload_retries_due_ms(&q->retries, next->failures) : UINT64_MAX;
    return next;
}

bool backup_queue_contains(const struct backup_queue *q, uint64_t serial)
{
    return find(q, serial) != NULL;
}

void backup_queue_succeeded(struct backup_queue *q, struct backup_upload *upload)
{
    uint64_t first_waiting = UINT64_MAX;

    upload->is_done = true;
    upload_retries_succeeded(&q->retries, &upload->failures);
    q->highest_done = MAX(q->highest_done, upload->name.serial);
    for (size_t i = 0; i < q->count; i++)
        if (!q->all[i].is_done)
            first_waiting = MIN(first_waiting, q->all[i].name.serial);
    for (size_t i = 0; i < q->count; i++)
        if (q->all[i].name.serial < first_waiting && !q->all[i].precedes_data)
            q->sent = MAX(q->sent, q->all[i].name.serial);
}

void backup_queue_failed(struct backup_queue *q, struct backup_upload *upload, uint64_t pause_max_ms)
{
    upload_retries_failed(&q->retries, &upload->failures, pause_max_ms);
    q->highest_failed = MAX(q->highest_failed, upload->name.serial);
}

bool backup_queue_has_failure(const struct backup_queue *q)
{
    for (size_t i = 0; i < q->count; i++)
        if (q->all[i].failures.last != 0)
            return true;
    return q->highest_failed > q->highest_done;
}
