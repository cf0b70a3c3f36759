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
        if (has_had_data && name->serial > q->sent)
            all[count++] = upload_of(q, name);
    }
    free(q->all);
    q->all = all;
    q->count = count;
}

struct backup_upload *backup_queue_next(struct backup_queue *q)
{
    struct backup_upload *next = NULL;

    for (size_t i = 0; i < q->count; i++)
        if (!q->all[i].is_done && (next == NULL || q->all[i].failure < next->failure))
            next = &q->all[i];
    return next;
}

void backup_queue_succeeded(struct backup_queue *q, struct backup_upload *upload)
{
    upload->is_done = true;
    upload->failure = 0;
    q->highest_done = MAX(q->highest_done, upload->name.serial);
    q->sent = q->highest_done;
    for (size_t i = 0; i < q->count; i++)
        if (!q->all[i].is_done)
            q->sent = MIN(q->sent, q->all[i].name.serial - 1);
}

void backup_queue_failed(struct backup_queue *q, struct backup_upload *upload)
{
    upload->failure = ++q->failures;
    q->highest_failed = MAX(q->highest_failed, upload->name.serial);
}

bool backup_queue_has_failure(const struct backup_queue *q)
{
    for (size_t i = 0; i < q->count; i++)
        if (q->all[i].failure != 0)
            return true;
    return q->highest_failed > q->highest_done;
}
