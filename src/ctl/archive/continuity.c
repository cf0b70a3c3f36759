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
#include "base/checksum.h"
#include "base/timestamp.h"
#include "ctl/archive/archiver.h"
#include "ctl/archive_files/change_line.h"
#include "ctl/client/fields.h"
#include "ctl/rebuild/base_file.h"
#include "wire/metadata.h"

/* Returns the newest file of the writer's series that has a change, or NULL if there is none, or
 * if it is missing. */
static const struct archive_name *find_last_file(const struct change_writer *w)
{
    const struct catalogue *c = w->catalogue;
    uint64_t continued = w->name.first;

    if (w->flushed.changes > 0)
        return &w->name;
    for (size_t i = c->count; i-- > 0;) {
        const struct archive_name *name = &c->entries[i].name;

        if (name->kind != ARCHIVE_CLOSED || !archive_name_shares_series(name, &w->name))
            continue;
        if (name->last.revision < continued)
            return NULL;
        if (name->count > 0)
            return name;
        continued = name->first;
    }
    return NULL;
}

/* Returns all zeros if the file cannot be read. No watch is running, so it ends at a checkpoint. */
static struct archive_point read_last_change(struct change_file *file)
{
    struct change_line *change = xmalloc(sizeof *change);
    bytes_auto_t last = {.limit = BYTES_NO_LIMIT};
    struct archive_point point = {};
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
    return point;
}

static struct archive_point find_last_change(const struct change_writer *w)
{
    const struct archive_name *name = find_last_file(w);
    struct change_file file;

    if (name == NULL)
        return (struct archive_point){};

    const int fd = open(archive_name_path(w->catalogue->directory, name).text, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return (struct archive_point){};
    change_file_init(&file, fd, name);

    const struct archive_point last = read_last_change(&file);
    change_file_clear(&file);
    close(fd);
    return last;
}

/* ---- what the archive has ---- */

struct expectation {
    struct catalogue *catalogue;
    uint64_t reached; /* the archive has all changes up to this revision */
    /* The last of them is known from a change file, from a base backup, or not at all. */
    struct archive_point change; /* all zeros: not from a change file */
    const struct catalogue_entry *base;
};

static const struct catalogue_entry *find_last_base(const struct change_writer *w)
{
    const struct catalogue *c = w->catalogue;

    for (size_t i = c->count; i-- > 0;) {
        const struct catalogue_entry *e = &c->entries[i];

        if (e->name.kind == ARCHIVE_BASE && archive_name_shares_series(&e->name, &w->name))
            return e;
    }
    return NULL;
}

static struct expectation find_expectation(const struct change_writer *w)
{
    const struct catalogue_entry *base = find_last_base(w);
    struct expectation e = {.catalogue = w->catalogue, .reached = w->flushed.point.revision};

    if (base != NULL) {
        const bool is_ahead = base->name.first > e.reached;
        const bool stands_alone = find_last_file(w) == NULL && base->name.last.revision >= w->name.first;

        e.base = is_ahead || stands_alone ? base : NULL;
        e.reached = MAX(e.reached, base->name.last.revision);
    }
    if (e.base == NULL)
        e.change = find_last_change(w);
    return e;
}

/* ---- requests ---- */

/* A refusal proves nothing, because the permissions may change again before the watch begins. */
static enum continuity continuity_after_failure(const struct client *client, enum outcome outcome)
{
    if (client->response.status == HTTP_GONE)
        return CONTINUITY_PRESUMED;
    if (client->response.status == HTTP_BAD_REQUEST) /* the keys have not reached the revision */
        return CONTINUITY_BROKEN;
    return outcome == OUTCOME_REFUSED ? CONTINUITY_REFUSED : CONTINUITY_UNAVAILABLE;
}

static enum outcome get(struct client *client, struct request *r)
{
    const enum outcome outcome = client_request(client, r);

    http_request_clear(&r->http);
    return outcome;
}

/* Sets *out to the history's last change up to `revision`, unless there is none. A search by
 * revision would omit the keys that the user may not read, whereas this request fails. */
static enum outcome get_last_change(struct client *client, uint64_t revision, struct archive_point *out)
{
    struct request r = {.http.wants = WANTS_LINES};

    http_set_path(&r.http, "/history/?before=%" PRIu64 "&keys&limit=1", revision + 1);

    const enum outcome outcome = get(client, &r);
    if (outcome != OUTCOME_DONE)
        return outcome;

    json_auto_t *lines = fields_parse_lines(&client->body);
    const json_t *change = json_array_get(lines, 0);
    if (field_exists(change, "etag")) {
        out->revision = (uint64_t)field_number(change, "etag");
        (void)timestamp_parse(view_of_text(field_text(change, "time")), &out->time_ms, NULL);
    }
    return OUTCOME_DONE;
}

/* ---- the comparison with a change ---- */

/* Members of 0.8.0 could send a change with a time slightly before that in their history. */
static enum continuity check_change(const struct expectation *e, struct archive_point last, struct client *client)
{
    struct request r = {.http.wants = WANTS_JSON};

    if (last.revision != 0) {
        const bool has_time =
            e->change.time_ms <= last.time_ms && last.time_ms <= e->change.time_ms + METADATA_DISORDER_MS;

        return last.revision == e->change.revision && has_time ? CONTINUITY_PRESUMED : CONTINUITY_BROKEN;
    }

    /* The history may lack the change only if it has been compacted. */
    http_set_path(&r.http, "/db/?at=%" PRIu64 "&limit=1", e->change.revision - 1);

    const enum outcome outcome = get(client, &r);
    return outcome == OUTCOME_DONE ? CONTINUITY_BROKEN : continuity_after_failure(client, outcome);
}

/* ---- the comparison with a base backup ---- */

static uint64_t hash_of_revision(uint64_t revision)
{
    return checksum(&revision, sizeof revision, 0);
}

/* Sums the hashes of the keys' revisions. Returns false if the file is corrupt. */
static bool sum_base(const struct expectation *e, uint64_t *sum)
{
    struct base_file base;

    base_file_open(&base, e->catalogue, (size_t)(e->base - e->catalogue->entries));
    for (base_file_advance(&base); base.has_record && !base.record.is_lease; base_file_advance(&base))
        *sum += hash_of_revision(base.record.revision);

    const bool is_intact = base_file_finish(&base);
    base_file_close(&base);
    return is_intact;
}

/* Computes the same sum for the cluster's keys at `revision`. */
static enum outcome sum_cluster(struct client *client, uint64_t revision, uint64_t *sum)
{
    json_auto_t *page = NULL;

    do {
        struct request r = {.http.wants = WANTS_JSON};

        http_set_path(&r.http, "/db/?at=%" PRIu64, revision);
        if (page != NULL)
            http_add_to_path(&r.http, "&after=%s", field_text(page, "next"));

        const enum outcome outcome = get(client, &r);
        if (outcome != OUTCOME_DONE)
            return outcome;
        json_decref(page);
        page = fields_parse(&client->body);

        const json_t *items = json_object_get(page, "items");
        for (size_t i = 0; i < json_array_size(items); i++)
            *sum += hash_of_revision((uint64_t)field_number(json_array_get(items, i), "etag"));
    } while (field_has_text(page, "next"));
    return OUTCOME_DONE;
}

/* If the history's last change precedes the base backup's revision, later changes may have been
 * lost. But a restore or a compaction also makes a revision, so the keys must decide. */
static enum continuity check_base(const struct expectation *e, struct archive_point last, struct client *client)
{
    const struct archive_name *base = &e->base->name;
    uint64_t ours = 0;
    uint64_t theirs = 0;

    if (last.revision > base->first || last.time_ms > base->last.time_ms)
        return CONTINUITY_BROKEN;
    if (last.revision == base->first)
        return CONTINUITY_PRESUMED;

    const enum outcome outcome = sum_cluster(client, base->first, &theirs);
    if (outcome != OUTCOME_DONE)
        return continuity_after_failure(client, outcome);
    if (!sum_base(e, &ours)) /* the proof has it replaced */
        return CONTINUITY_PRESUMED;
    return ours == theirs ? CONTINUITY_PRESUMED : CONTINUITY_BROKEN;
}

enum continuity continuity_check(const struct change_writer *w, struct client *client)
{
    const struct expectation e = find_expectation(w);
    struct archive_point last = {};

    if (e.base == NULL && e.change.time_ms == 0)
        return CONTINUITY_PRESUMED;

    enum outcome outcome = client_request(client, &(struct request){.http.path = "/db/?limit=1"});
    if (outcome != OUTCOME_DONE)
        return continuity_after_failure(client, outcome);
    if (client->response.index < e.reached)
        return CONTINUITY_BEHIND;
    outcome = get_last_change(client, e.reached, &last);
    if (outcome != OUTCOME_DONE)
        return continuity_after_failure(client, outcome);
    return e.base != NULL ? check_base(&e, last, client) : check_change(&e, last, client);
}
