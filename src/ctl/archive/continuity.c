/* If the disks of all members are rolled back, the cluster keeps its id, and gives out the same
 * revisions again. A watch would then resume, and join two histories into a state that never
 * existed. So the archive's last change is first looked up in the cluster's history. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/timestamp.h"
#include "ctl/archive/archiver.h"
#include "ctl/archive_files/change_line.h"
#include "ctl/client/fields.h"

/* Returns the newest file of the writer's series that has a change, or NULL. */
static const struct archive_name *find_last_file(const struct change_writer *w)
{
    const struct catalogue *c = w->catalogue;

    if (w->flushed.changes > 0)
        return &w->name;
    for (size_t i = c->count; i-- > 0;) {
        const struct archive_name *name = &c->entries[i].name;

        if (name->kind == ARCHIVE_CLOSED && name->count > 0 && archive_name_shares_series(name, &w->name))
            return name;
    }
    return NULL;
}

/* Returns all zeros if the file cannot be read. No watch is running, so it ends at a checkpoint. */
static struct archive_point read_last_change(struct change_file *file)
{
    struct change_line *change = xmalloc(sizeof *change);
    struct bytes last = {.limit = BYTES_NO_LIMIT};
    struct archive_point point = {.revision = 0};
    enum change_file_item item = ITEM_CHECKPOINT;

    while (item != ITEM_NONE) {
        struct view line;

        item = change_file_next(file, &line);
        if (item != ITEM_CHANGE)
            continue;
        bytes_reset(&last);
        bytes_append(&last, line.data, line.size);
    }
    change_line_init(change);
    if (file->in->err == 0 && last.size > 0 && change_line_parse(change, bytes_view(&last)))
        point = (struct archive_point){change->record.revision, change->time_ms};
    change_line_clear(change);
    free(change);
    bytes_clear(&last);
    return point;
}

static struct archive_point find_last_change(const struct change_writer *w)
{
    const struct archive_name *name = find_last_file(w);
    struct change_file file;

    if (name == NULL)
        return (struct archive_point){.revision = 0};

    const int fd = open(archive_name_path(w->catalogue->directory, name).text, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return (struct archive_point){.revision = 0};
    change_file_init(&file, fd, name);

    const struct archive_point last = read_last_change(&file);
    change_file_clear(&file);
    close(fd);
    return last;
}

enum continuity continuity_check(const struct change_writer *w, struct client *client)
{
    const struct archive_point last = find_last_change(w);
    struct request r = {.http.wants = WANTS_LINES};

    if (last.time_ms == 0)
        return CONTINUITY_PRESUMED;
    http_set_path(&r.http, "/history/?revision=%" PRIu64 "&keys&limit=1", last.revision);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    if (outcome == OUTCOME_NOT_APPLIED)
        return CONTINUITY_UNCHECKED;
    if (outcome != OUTCOME_DONE) /* it is compacted, or the watch will get the same error */
        return CONTINUITY_PRESUMED;

    json_auto_t *lines = fields_parse_lines(&client->body);
    if (lines == NULL)
        return CONTINUITY_PRESUMED;

    const char *time = field_text(json_array_get(lines, 0), "time");
    return strcmp(time, timestamp_of(last.time_ms).text) == 0 ? CONTINUITY_PRESUMED : CONTINUITY_BROKEN;
}
