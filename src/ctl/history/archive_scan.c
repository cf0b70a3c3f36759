#include "ctl/history/archive_scan.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "ctl/archive_files/archive_open.h"
#include "ctl/io/exit_status.h"
#include "ctl/rebuild/change_check.h"
#include "store/disk/file.h"

void archive_scan_open(struct archive_scan *s, const char *directory, uint64_t cluster)
{
    *s = (struct archive_scan){.fd = -1, .loaded.limit = BYTES_NO_LIMIT};
    archive_open(&s->catalogue, directory, cluster);
    s->is_verified = xcalloc(s->catalogue.count, sizeof *s->is_verified);
    change_line_init(&s->change);
}

void archive_scan_close(struct archive_scan *s)
{
    change_line_clear(&s->change);
    bytes_clear(&s->loaded);
    if (s->fd >= 0)
        close(s->fd);
    free(s->is_verified);
    catalogue_clear(&s->catalogue);
}

/* ---- files ---- */

static struct path path_of(const struct archive_scan *s, size_t entry)
{
    return archive_name_path(s->catalogue.directory, &s->catalogue.entries[entry].name);
}

void archive_scan_report(struct archive_scan *s, size_t entry, const char *fault)
{
    warnx("%s, %s", path_of(s, entry).text, fault);
    s->has_found_corruption = true;
}

/* Returns -1, with errno set, if the file cannot be opened. It may have expired meanwhile. */
static int descriptor_of(struct archive_scan *s, size_t entry)
{
    if (s->catalogue.entries[entry].fd >= 0)
        return s->catalogue.entries[entry].fd;
    if (s->fd >= 0 && s->open_entry == entry)
        return s->fd;
    if (s->fd >= 0)
        close(s->fd);

    const struct path path = path_of(s, entry);
    s->open_entry = entry;
    s->fd = open(path.text, O_RDONLY | O_CLOEXEC);
    if (s->fd < 0 && errno == EACCES)
        err(EXIT_LOCAL_ERROR, "%s", path.text);
    return s->fd;
}

/* A file of which nothing is valid keeps its place in the timeline, and reaches its beginning. */
static void verify_closed_file(struct archive_scan *s, size_t entry)
{
    struct catalogue_entry *e = &s->catalogue.entries[entry];

    change_check_checksums(&s->catalogue, entry);
    if (e->health == FILE_PRESUMED_WHOLE)
        return;
    if (e->health == FILE_UNUSABLE)
        e->reach = (struct archive_point){e->name.first, 0};
    e->health = FILE_CUT;
    s->has_found_corruption = true;
}

/* archive_open has verified the open files, and has reported their errors. */
uint64_t archive_scan_reach(struct archive_scan *s, size_t entry)
{
    const struct catalogue_entry *e = &s->catalogue.entries[entry];

    if (e->name.kind == ARCHIVE_CLOSED && !s->is_verified[entry])
        verify_closed_file(s, entry);
    s->is_verified[entry] = true;
    return e->reach.revision;
}

/* ---- changes in their order ---- */

void archive_scan_begin(struct archive_scan *s, size_t entry, struct revisions wanted)
{
    const struct catalogue_entry *e = &s->catalogue.entries[entry];
    const uint64_t reach = archive_scan_reach(s, entry);
    const bool has_changes = e->name.kind != ARCHIVE_BASE && e->has_data && MAX(wanted.after, e->name.first) < reach;

    s->wanted = (struct revisions){wanted.after, has_changes ? MIN(wanted.last, reach) : 0};
    s->place.entry = (uint32_t)entry;
    change_file_init(&s->file, has_changes ? descriptor_of(s, entry) : -1, &e->name);
}

[[noreturn]]
static void exit_after_change(const struct archive_scan *s, size_t entry)
{
    errx(EXIT_REFUSED, "%s has changed or expired during the search: try again", path_of(s, entry).text);
}

[[noreturn]]
static void exit_at_invalid_change(struct archive_scan *s)
{
    (void)reader_fail(s->file.in, ERR_CORRUPT, "the line is not a valid change");
    errx(EXIT_REFUSED, "%s, %s", path_of(s, s->place.entry).text, s->file.in->why.text);
}

bool archive_scan_next_key(struct archive_scan *s)
{
    while (s->file.verified.point.revision < s->wanted.last) {
        const enum change_file_item item = change_file_next(&s->file, &s->line);

        if (item == ITEM_NONE)
            exit_after_change(s, s->place.entry);
        if (item == ITEM_CHECKPOINT)
            continue;
        if (!change_line_parse_key(&s->change, s->line))
            exit_at_invalid_change(s);
        s->place.offset = s->file.in->offset - s->line.size;
        s->place.size = (uint32_t)s->line.size;
        return true;
    }
    return false;
}

bool archive_scan_complete(struct archive_scan *s)
{
    if (!change_line_parse(&s->change, s->line))
        exit_at_invalid_change(s);
    return s->change.record.revision > s->wanted.after && s->change.record.revision <= s->wanted.last;
}

bool archive_scan_next(struct archive_scan *s)
{
    while (archive_scan_next_key(s)) {
        if (archive_scan_complete(s))
            return true;
    }
    return false;
}

void archive_scan_end(struct archive_scan *s)
{
    change_file_clear(&s->file);
}

/* ---- one change ---- */

void archive_scan_load(struct archive_scan *s, struct line_place place)
{
    CHECK(place.size > 0);
    bytes_reset(&s->loaded);

    uint8_t *text = bytes_reserve(&s->loaded, place.size);
    if (file_read(descriptor_of(s, place.entry), place.offset, text, place.size) != 0)
        exit_after_change(s, place.entry);
    s->line = view_of(text, place.size);
    if (!change_line_parse(&s->change, s->line))
        exit_after_change(s, place.entry);
}
