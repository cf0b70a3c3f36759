/* archive.prom, for the textfile collector of Prometheus's node exporter. It has times instead of
 * ages, so an alert also fires if the archiver has stopped, or cannot write the file. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "ctl/archive/archiver.h"
#include "store/disk/file.h"

struct gauge {
    const char *name;
    uint64_t value;
    const char *help;
};

/* The label tells the archives of one machine apart. */
static void append_label(struct bytes *out, const char *directory)
{
    char *absolute = realpath(directory, NULL);

    bytes_append_text(out, "{directory=\"");
    text_percent_encode(out, view_of_text(absolute != NULL ? absolute : directory));
    bytes_append_text(out, "\"}");
    free(absolute);
}

static void append_gauges(struct bytes *out, const char *directory, const struct archive_metrics *m)
{
    const struct gauge gauges[] = {
        {"raftd_archive_newest_timestamp_seconds", m->newest.time_ms / 1000, "The newest moment that can be rebuilt."},
        {"raftd_archive_newest_revision", m->newest.revision, "The revision of that moment."},
        {"raftd_archive_oldest_timestamp_seconds", m->oldest_ms / 1000, "The oldest moment that can be rebuilt."},
        {"raftd_archive_gaps", m->gaps, "Gaps between the oldest and the newest moment."},
        {"raftd_archive_base_timestamp_seconds", m->base_ms / 1000, "The time of the newest base."},
        {"raftd_archive_base_failures", m->base_failures, "Failed attempts to take a base since the last success."},
        {"raftd_archive_uploads_waiting", m->uploads_waiting, "Closed files that -command has yet to upload."},
        {"raftd_archive_uploads_oldest_timestamp_seconds", m->oldest_waiting_ms / 1000,
         "The time of the oldest of those files, or 0."},
        {"raftd_archive_proof_timestamp_seconds", m->proof_ms / 1000, "When the proven base was last confirmed, or 0."},
        {"raftd_archive_proven_revision", m->proven.revision, "The revision of the newest proven base, or 0."},
        {"raftd_archive_disproved_revision", m->disproved_revision, "The revision at which a proof has failed, or 0."},
    };
    bytes_auto_t label = {.limit = BYTES_NO_LIMIT};

    append_label(&label, directory);
    for (const struct gauge *g = gauges; g < gauges + countof(gauges); g++)
        bytes_printf(out, "# HELP %s %s\n# TYPE %s gauge\n%s%.*s %" PRIu64 "\n", g->name, g->help, g->name, g->name,
                     (int)label.size, (const char *)label.data, g->value);
}

/* Unlike the archive's other files, this one has no secrets, and another user must read it. */
static enum err write_readable(const char *path, struct view text)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    enum err err = file_result(fd);

    if (err != 0)
        return err;
    (void)fchmod(fd, 0644);
    err = file_write(fd, 0, text.data, text.size);
    close(fd);
    return err;
}

enum err archive_metrics_write(const char *directory, const struct archive_metrics *m, struct why *why)
{
    const struct path path = path_add(directory, "/archive.prom");
    const struct path draft = path_add(path.text, ".new");
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    append_gauges(&text, directory, m);
    enum err err = write_readable(draft.text, bytes_view(&text));
    if (err == 0)
        err = file_result(rename(draft.text, path.text));
    return file_explain(why, err, "write", path.text);
}
