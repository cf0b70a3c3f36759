/* If the disks of all members are rolled back, the cluster keeps its id, and gives out the same
 * revisions again. A watch would then resume, and join two histories into a state that never
 * existed. So the archive's last change must also be the last one in the cluster's history, up to
 * the revision that the archive has reached. That change may be known only from a base backup. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/timestamp.h"
#include "ctl/archive/archiver.h"
#include "ctl/archive_files/change_line.h"
#include "ctl/client/fields.h"
#include "wire/metadata.h"

/* Returns the newest file of the writer's series that has a change, or NULL if there is none, or
 * if it is missing. */
static const struct archive_name *find_last_file(const struct change_writer *w)
{
    const struct catalogue *c = w->catalogue;

    if (w->flushed.changes > 0)
        return &w->name;
    for (size_t i = c->count; i-- > 0;) {
        const struct archive_name *name = &c->entries[i].name;

        if (name->kind == ARCHIVE_CLOSED && name->count > 0 && archive_name_shares_series(name, &w->name))
            return name->last.revision >= w->name.first ? name : NULL;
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

/* ---- what the archive has ---- */

struct expectation {
    uint64_t reached;            /* the archive has all changes up to this revision */
    uint64_t revision;           /* that of the last one; 0: unknown */
    uint64_t first_ms, last_ms;  /* the bounds of its time */
    bool may_be_without_changes; /* the revision may be the cluster's first */
};

static const struct archive_name *find_last_base(const struct change_writer *w)
{
    const struct catalogue *c = w->catalogue;

    for (size_t i = c->count; i-- > 0;) {
        const struct archive_name *name = &c->entries[i].name;

        if (name->kind == ARCHIVE_BASE && archive_name_shares_series(name, &w->name))
            return name;
    }
    return NULL;
}

/* A base backup can be ahead of the watch. Members of 0.8.0 could send a change with a time
 * slightly before that in their history. */
static struct expectation find_expectation(const struct change_writer *w)
{
    const struct archive_point change = find_last_change(w);
    const struct archive_name *base = find_last_base(w);
    struct expectation e = {.reached = w->flushed.point.revision,
                            .revision = change.time_ms != 0 ? change.revision : 0,
                            .first_ms = change.time_ms,
                            .last_ms = change.time_ms + METADATA_DISORDER_MS};

    if (base == NULL)
        return e;

    const bool is_ahead = base->first > e.reached;
    const bool stands_alone = find_last_file(w) == NULL && base->last.revision >= w->name.first;
    if (is_ahead || stands_alone)
        e = (struct expectation){.reached = e.reached,
                                 .revision = base->first,
                                 .last_ms = base->last.time_ms,
                                 .may_be_without_changes = base->count == 0};
    e.reached = MAX(e.reached, base->last.revision);
    return e;
}

/* ---- what the cluster has ---- */

/* A refusal proves nothing, because the permissions may change again before the watch begins. */
static enum continuity continuity_after_failure(const struct client *client, enum outcome outcome)
{
    if (client->response.status == HTTP_GONE)
        return CONTINUITY_PRESUMED;
    return outcome == OUTCOME_REFUSED ? CONTINUITY_REFUSED : CONTINUITY_UNAVAILABLE;
}

static enum outcome get(struct client *client, struct request *r)
{
    const enum outcome outcome = client_request(client, r);

    http_request_clear(&r->http);
    return outcome;
}

/* The history has no change up to the archive's end. That is right only if it has been
 * compacted. */
static enum continuity check_compaction(const struct expectation *e, struct client *client)
{
    struct request r = {.http.wants = WANTS_LINES};

    if (e->may_be_without_changes || e->revision == 1)
        return CONTINUITY_PRESUMED;
    http_set_path(&r.http, "/db/?at=%" PRIu64 "&limit=1", e->revision - 1);

    const enum outcome outcome = get(client, &r);
    return outcome == OUTCOME_DONE ? CONTINUITY_BROKEN : continuity_after_failure(client, outcome);
}

/* A search by revision would omit the keys that the user may not read. This request fails
 * instead. */
static enum continuity check_last_change(const struct expectation *e, struct client *client)
{
    struct request r = {.http.wants = WANTS_LINES};
    uint64_t time_ms = 0;

    http_set_path(&r.http, "/history/?before=%" PRIu64 "&keys&limit=1", e->reached + 1);

    const enum outcome outcome = get(client, &r);
    if (outcome != OUTCOME_DONE)
        return continuity_after_failure(client, outcome);

    json_auto_t *lines = fields_parse_lines(&client->body);
    const json_t *change = json_array_get(lines, 0);
    if (!field_exists(change, "etag"))
        return check_compaction(e, client);
    if ((uint64_t)field_number(change, "etag") != e->revision)
        return CONTINUITY_BROKEN;
    (void)timestamp_parse(view_of_text(field_text(change, "time")), &time_ms, NULL);
    return e->first_ms <= time_ms && time_ms <= e->last_ms ? CONTINUITY_PRESUMED : CONTINUITY_BROKEN;
}

enum continuity continuity_check(const struct change_writer *w, struct client *client)
{
    const struct expectation e = find_expectation(w);

    if (e.revision == 0)
        return CONTINUITY_PRESUMED;

    const enum outcome outcome = client_request(client, &(struct request){.http.path = "/db/?limit=1"});
    if (outcome != OUTCOME_DONE)
        return continuity_after_failure(client, outcome);
    if (client->response.index < e.reached)
        return CONTINUITY_BEHIND;
    return check_last_change(&e, client);
}
