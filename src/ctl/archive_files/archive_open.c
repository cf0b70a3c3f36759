#include "ctl/archive_files/archive_open.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ctl/archive_files/change_file.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

static bool has_changed_since(const char *directory, const struct stat *before)
{
    struct stat now;

    if (stat(directory, &now) != 0)
        return false;
    return now.st_mtim.tv_sec != before->st_mtim.tv_sec || now.st_mtim.tv_nsec != before->st_mtim.tv_nsec;
}

/* Returns false if a file was closed or added meanwhile, which readdir may or may not show. */
static bool read_names(struct catalogue *c)
{
    struct stat before;
    struct why why;

    if (stat(c->directory, &before) != 0)
        err(EXIT_LOCAL_ERROR, "%s", c->directory);
    if (catalogue_read(c, &why) != 0)
        errx(EXIT_LOCAL_ERROR, "%s", why.text);
    for (struct catalogue_entry *e = c->entries; e < c->entries + c->count; e++) {
        if (e->name.kind != ARCHIVE_OPEN)
            continue;

        const struct path path = archive_name_path(c->directory, &e->name);
        e->fd = open(path.text, O_RDONLY | O_CLOEXEC);
        if (e->fd < 0 && errno != ENOENT)
            err(EXIT_LOCAL_ERROR, "%s", path.text);
    }
    return !has_changed_since(c->directory, &before);
}

/* The name of an open file does not say how far it leads. */
static void measure_open_file(const struct catalogue *c, struct catalogue_entry *e)
{
    struct change_file file;

    change_file_init(&file, e->fd, &e->name);
    change_file_verify(&file);
    if (file.in->err != 0)
        warnx("%s, %s", archive_name_path(c->directory, &e->name).text, file.in->why.text);
    if (file.in->err == ERR_CORRUPT)
        e->hides_changes = change_file_continues_after_corruption(&file);
    else
        e->hides_changes = file.in->err != 0;
    if (file.verified.end != 0)
        e->reach = file.verified.point;
    e->has_data = file.verified.changes > 0 || e->hides_changes;
    change_file_clear(&file);
}

static void keep_cluster(struct catalogue *c, uint64_t cluster)
{
    size_t kept = 0;

    for (const struct catalogue_entry *e = c->entries; e < c->entries + c->count; e++) {
        if (e->name.cluster == cluster)
            c->entries[kept++] = *e;
        else if (e->fd >= 0)
            close(e->fd);
    }
    c->count = kept;
    if (kept == 0)
        errx(EXIT_UNMET, "the archive %s has no files of cluster %" PRIu64 ": -list shows its clusters", c->directory,
             cluster);
}

void archive_open(struct catalogue *c, const char *directory, uint64_t cluster)
{
    bool is_consistent = false;

    *c = (struct catalogue){.directory = directory};
    for (unsigned attempt = 0; attempt < REBUILD_LISTINGS_MAX && !is_consistent; attempt++)
        is_consistent = read_names(c);
    if (c->count == 0)
        errx(EXIT_UNMET, "%s is not an archive: it has no files of raftctl archive", directory);
    if (cluster != 0)
        keep_cluster(c, cluster);
    for (struct catalogue_entry *e = c->entries; e < c->entries + c->count; e++) {
        if (e->fd >= 0)
            measure_open_file(c, e);
    }
}
