#include "ctl/rebuild/change_check.h"

#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "ctl/archive_files/change_file.h"
#include "ctl/archive_files/change_line.h"
#include "ctl/io/exit_status.h"

/* A crash can leave anything after the last checkpoint of an open file, and an archiver may be
 * writing there. */
static bool has_read_all_flushed(const struct change_file *file, const struct catalogue_entry *e)
{
    if (e->name.kind != ARCHIVE_OPEN || e->hides_changes)
        return false;
    return file->verified.end != 0 && file->verified.point.revision >= e->reach.revision;
}

static void check_end(struct change_file *file, const struct archive_name *name)
{
    const struct checkpoint *last = &file->verified;

    if (last->end == 0 || last->point.revision < name->last.revision || last->point.time_ms < name->last.time_ms)
        (void)reader_fail(file->in, ERR_CORRUPT, "the file is truncated");
    else if (last->point.revision != name->last.revision || last->changes != name->count)
        (void)reader_fail(file->in, ERR_CORRUPT, "its changes do not match its name");
    else if (last->end != file->in->received)
        (void)reader_fail(file->in, ERR_CORRUPT, "it continues after its last checkpoint");
}

static void read_changes(struct change_file *file, const struct catalogue_entry *e)
{
    struct change_line *change = xmalloc(sizeof *change);
    enum change_file_item item = ITEM_CHECKPOINT;

    change_line_init(change);
    while (item != ITEM_NONE && file->in->err == 0 && !has_read_all_flushed(file, e)) {
        struct view line;

        item = change_file_next(file, &line);
        if (item == ITEM_CHANGE && !change_line_parse(change, line))
            (void)reader_fail(file->in, ERR_CORRUPT, "it is not a valid change");
    }
    if (item == ITEM_NONE && file->in->err == 0)
        check_end(file, &e->name);
    change_line_clear(change);
    free(change);
}

static void read_checksums(struct change_file *file, const struct catalogue_entry *e)
{
    change_file_verify(file);
    if (file->in->err == 0)
        check_end(file, &e->name);
}

static void check_with(struct catalogue *c, size_t entry,
                       void (*read_file)(struct change_file *, const struct catalogue_entry *))
{
    struct catalogue_entry *e = &c->entries[entry];
    const struct path path = archive_name_path(c->directory, &e->name);
    const int fd = catalogue_open_file(c, e);
    struct change_file file;

    if (fd < 0 && errno == EACCES)
        err(EXIT_LOCAL_ERROR, "%s", path.text);
    if (fd < 0) {
        warn("%s", path.text);
        e->health = FILE_UNUSABLE;
        return;
    }
    change_file_init(&file, fd, &e->name);
    read_file(&file, e);
    if (file.in->err != 0) {
        warnx("%s, %s", path.text, file.in->why.text);
        e->health = file.verified.end != 0 ? FILE_CUT : FILE_UNUSABLE;
        e->reach = file.verified.point;
    }
    change_file_clear(&file);
    close(fd);
}

void change_check_file(struct catalogue *c, size_t entry)
{
    check_with(c, entry, read_changes);
}

void change_check_checksums(struct catalogue *c, size_t entry)
{
    CHECK(c->entries[entry].name.kind == ARCHIVE_CLOSED);
    check_with(c, entry, read_checksums);
}
