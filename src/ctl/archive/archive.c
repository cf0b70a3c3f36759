/* The subcommand archive: the lock of the directory, the main loop, and the removal of expired
 * files. archiver.h describes the other parts. */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "ctl/archive/archiver.h"
#include "ctl/archive/proofs.h"
#include "ctl/archive/reports.h"
#include "ctl/archive/retention.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "store/disk/file.h"

struct archiver {
    struct catalogue catalogue;
    bool has_catalogue; /* the directory has been read */
    int lock;
    int signals;
    uint64_t keep_ms;
    struct change_stream stream;
    struct bases bases;
    struct uploads uploads;
    struct proofs proofs;
    struct reports reports;

    uint64_t chores_ms, rescan_ms, metrics_ms; /* when each is due, by clock_now_ms */
    struct archive_metrics published;
    bool has_published;
    struct why problem;
};

/* ---- the lock ---- */

/* The node exporter must reach archive.prom, so the new directories are readable, as under the
 * systemd unit. The other files are private. An existing directory keeps its mode. */
static void make_directory(const char *directory)
{
    struct path part;
    struct why why;

    for (const char *end = directory; *end != '\0';) {
        end = strchrnul(end + 1, '/');
        snprintf(part.text, sizeof part.text, "%.*s", (int)(end - directory), directory);

        const bool is_new = access(part.text, F_OK) != 0;
        if (dir_make_with_parents(part.text, &why) != 0)
            errx(EXIT_LOCAL_ERROR, "%s", why.text);
        if (is_new)
            (void)chmod(part.text, 0755);
    }
}

/* Child processes do not inherit a lock of fcntl, so it ends at once with kill -9. */
static int lock_directory(const char *directory)
{
    const struct path path = path_add(directory, "/archive.lock");
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    const int fd = open(path.text, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0)
        err(EXIT_LOCAL_ERROR, "%s", path.text);
    if (fcntl(fd, F_SETLK, &lock) == 0)
        return fd;
    if (errno != EAGAIN && errno != EACCES)
        err(EXIT_LOCAL_ERROR, "cannot lock %s", path.text);
    errx(EXIT_REFUSED, "another raftctl archive is writing to %s: stop it, or use another directory", directory);
}

/* Without its lock file, the directory has been emptied or replaced, and is open to others. */
static void exit_if_lock_is_lost(const struct archiver *a)
{
    const struct path path = path_add(a->catalogue.directory, "/archive.lock");
    struct stat held, named;

    if (fstat(a->lock, &held) != 0)
        return;

    const bool is_found = stat(path.text, &named) == 0;
    const bool is_lost = is_found ? named.st_ino != held.st_ino : errno == ENOENT;
    if (is_lost)
        errx(EXIT_LOCAL_ERROR, "%s was removed or replaced: start raftctl archive again", path.text);
}

/* ---- chores ---- */

static void rescan(struct archiver *a)
{
    struct why why;

    a->rescan_ms = clock_now_ms() + ARCHIVE_RESCAN_MS;
    a->uploads.has_missed_file = false;
    if (catalogue_read(&a->catalogue, &why) != 0) {
        archiver_report(&a->problem, why.text);
        a->rescan_ms = clock_now_ms() + ARCHIVE_RETRY_MS;
        return;
    }
    a->has_catalogue = true;
}

static struct archive_metrics measure(const struct archiver *a, const struct periods *periods)
{
    struct archive_metrics m = {.base_failures = a->bases.failures};

    uploads_describe(&a->uploads, &m);
    proofs_describe(&a->proofs, &m);
    if (periods->count == 0)
        return m;

    const struct period *newest = &periods->all[periods->count - 1];
    m.newest = newest->end;
    m.oldest_ms = periods->all[0].begin.time_ms;
    m.oldest_revision = periods->all[0].begin.revision;
    m.base_ms = a->catalogue.entries[newest->last_base].name.last.time_ms;
    m.gaps = periods->count - 1;
    return m;
}

static void publish(struct archiver *a, const struct archive_metrics *m)
{
    struct why why;

    if (clock_now_ms() < a->metrics_ms)
        return;
    if (a->has_published && memcmp(m, &a->published, sizeof *m) == 0)
        return;
    a->metrics_ms = clock_now_ms() + ARCHIVE_METRICS_MS;
    a->has_published = archive_metrics_write(a->catalogue.directory, m, &why) == 0;
    a->published = *m;
    if (!a->has_published)
        archiver_report(&a->problem, why.text);
}

static bool remove_file(struct archiver *a, const struct archive_name *name)
{
    const struct path path = archive_name_path(a->catalogue.directory, name);
    struct why why;

    if (file_explain(&why, file_remove(path.text), "remove", path.text) != 0) {
        archiver_report(&a->problem, why.text);
        return false;
    }
    if (uploads_is_waiting(&a->uploads, name))
        warnx("%s has expired before it was uploaded", path.text);
    return true;
}

static bool lacks_space(const struct archiver *a)
{
    return a->stream.write_problem.text[0] != '\0' || a->bases.lacks_space;
}

/* Until a watch has begun, the newest period may be that of a lost cluster. On a full disk a watch
 * or a series' first base backup may be impossible, and the expired files must then make room. */
static bool may_remove(const struct archiver *a, const struct period *newest)
{
    if (lacks_space(a))
        return true;
    return a->stream.has_begun && change_stream_continues(&a->stream, newest);
}

/* A proof needs the previous base backup, but new files need space more. */
static uint64_t time_to_keep(const struct archiver *a)
{
    if (lacks_space(a))
        return a->keep_ms;
    return a->keep_ms + proofs_grace_ms(&a->proofs);
}

/* The earlier of two clocks counts, so one that jumps ahead expires nothing. Neither does time in
 * which the cluster is down. */
static void remove_expired(struct archiver *a, uint64_t newest_ms)
{
    struct catalogue *c = &a->catalogue;
    bool *has_expired = xcalloc(c->count + 1, sizeof *has_expired);
    const uint64_t until_ms = clock_now_ms() + ARCHIVE_REMOVAL_MS;
    size_t kept = 0;

    retention_select(c, (struct retention){.now_ms = MIN(clock_wall_ms(), newest_ms), .keep_ms = time_to_keep(a)},
                     has_expired);
    for (size_t i = 0; i < c->count; i++) {
        const bool is_due = has_expired[i] && clock_now_ms() < until_ms;

        if (is_due && remove_file(a, &c->entries[i].name))
            continue;
        c->entries[kept++] = c->entries[i];
    }
    c->count = kept;
    free(has_expired);
}

/* The base backup that was lost may have been the only one after a gap in the users. */
static void note_lost_file(struct archiver *a)
{
    a->bases.saved_users_state = 0;
    a->bases.pause = (struct backoff){};
    a->rescan_ms = 0;
}

static void do_chores(struct archiver *a)
{
    a->chores_ms = clock_now_ms() + ARCHIVE_CHORES_MS;
    exit_if_lock_is_lost(a);
    if (proofs_collect(&a->proofs))
        note_lost_file(a);
    if (bases_collect(&a->bases) || a->uploads.has_missed_file || clock_now_ms() >= a->rescan_ms)
        rescan(a);
    change_writer_update_catalogue(&a->stream.writer);
    if (a->has_catalogue)
        uploads_update(&a->uploads);

    const struct periods periods = catalogue_periods(&a->catalogue);
    const struct period *newest = periods.count > 0 ? &periods.all[periods.count - 1] : NULL;
    const struct archive_metrics metrics = measure(a, &periods);
    bases_tend(&a->bases, &a->stream, newest);
    reports_tend(&a->reports, &metrics, newest);
    uploads_tend(&a->uploads);
    proofs_tend(&a->proofs);
    publish(a, &metrics);
    if (may_remove(a, newest))
        remove_expired(a, metrics.newest.time_ms);
    free(periods.all);
}

/* ---- the loop ---- */

/* Returns a signal that ends the archiver, or 0. */
static int take_signal(struct archiver *a)
{
    struct signalfd_siginfo info;

    if (read(a->signals, &info, sizeof info) != sizeof info)
        return 0;
    if (info.ssi_signo != SIGCHLD)
        return (int)info.ssi_signo;
    a->chores_ms = 0;
    return 0;
}

static int run_until_signal(struct archiver *a)
{
    int ending = 0;

    while (ending == 0) {
        change_stream_tend(&a->stream);
        if (clock_now_ms() >= a->chores_ms)
            do_chores(a);

        struct pollfd inputs[] = {{.fd = a->stream.pipe, .events = POLLIN}, {.fd = a->signals, .events = POLLIN}};
        if (poll(inputs, countof(inputs), ARCHIVE_TICK_MS) <= 0)
            continue;
        if (inputs[0].revents != 0)
            change_stream_receive(&a->stream);
        if (inputs[1].revents != 0)
            ending = take_signal(a);
    }
    return ending;
}

/* SIGXFSZ is ignored, so that a limit on the size of files counts as a full disk. */
static int open_signals(void)
{
    const sigset_t signals = job_signals();

    signal(SIGCHLD, SIG_DFL);
    signal(SIGXFSZ, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    sigprocmask(SIG_BLOCK, &signals, NULL);

    const int fd = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (fd < 0)
        err(EXIT_LOCAL_ERROR, "signalfd");
    return fd;
}

int run_archive(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    struct archiver *a = xcalloc(1, sizeof *a);

    a->catalogue.directory = args->operands[0];
    a->keep_ms = args->keep_ms != 0 ? args->keep_ms : ARCHIVE_DEFAULT_KEEP_MS;
    if (args->every_ms != 0 && args->every_ms < ARCHIVE_EVERY_MIN_MS)
        errx(EXIT_USAGE, "-every takes a time of at least 1s");
    if (strcmp(a->catalogue.directory, "list") == 0 && access("list", F_OK) != 0)
        errx(EXIT_USAGE,
             "raftctl backup -archive DIR -list lists an archive; for a directory of this name, use ./list");
    if (a->keep_ms < ARCHIVE_DAY_MS / 24)
        warnx("warning: only the moments of the last %" PRIu64 " seconds are kept; a month is -keep 30d",
              a->keep_ms / 1000);
    setlinebuf(stderr); /* the messages of several processes must not interleave */
    make_directory(a->catalogue.directory);
    a->lock = lock_directory(a->catalogue.directory);
    a->signals = open_signals();
    change_stream_init(&a->stream, &ctl->client, &a->catalogue,
                       args->every_ms != 0 ? args->every_ms : ARCHIVE_DEFAULT_EVERY_MS);
    a->stream.closes_idle_files = args->upload_command != NULL;
    bases_init(&a->bases, &ctl->client, &a->catalogue, &a->uploads);
    uploads_init(&a->uploads, &a->catalogue, args->upload_command);
    proofs_init(&a->proofs, &ctl->client, &a->catalogue);
    reports_init(&a->reports, &a->stream, &a->uploads);

    const int ending = run_until_signal(a);
    reports_stop(&a->reports);
    change_stream_stop(&a->stream);
    bases_stop(&a->bases);
    uploads_stop(&a->uploads);
    proofs_stop(&a->proofs);
    catalogue_clear(&a->catalogue);
    free(a);
    job_exit_by_signal(ending);
}
