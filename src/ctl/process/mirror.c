/* The mirror is a temporary file that only grows until it is dropped, so a reader's lock delays
 * only mirror_drop. The watch has details, because no other watch shows that a key has a lease. */
#include "ctl/process/mirror.h"

#include <err.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "ctl/archive_files/change_file.h"
#include "ctl/archive_files/change_line.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/spool.h"
#include "ctl/limits.h"
#include "wire/jsonl/json_line.h"
#include "wire/record.h"

/* It is in memory that the processes share. */
struct published {
    atomic_bool is_current;
    _Atomic uint64_t listing_size;
    _Atomic uint64_t size; /* of the listing and the changes of whole revisions */
    _Atomic uint64_t revision;
    _Atomic uint64_t required_revision;
};

struct mirror {
    struct spool file;
    struct published *published;

    /* Only the watcher uses these fields. */
    bool is_recording; /* from mirror_list until mirror_drop */
    uint64_t size;     /* of the file */
    struct change_line change;
    struct bytes buffer;
};

struct mirror *mirror_open(void)
{
    struct mirror *m = xcalloc(1, sizeof *m);

    spool_open(&m->file);
    m->published = mmap(NULL, sizeof *m->published, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (m->published == MAP_FAILED)
        err(EXIT_LOCAL_ERROR, "shared memory");
    if (fcntl(m->file.fd, F_SETFD, FD_CLOEXEC) != 0)
        err(EXIT_LOCAL_ERROR, "%s", m->file.name);
    change_line_init(&m->change);
    bytes_init(&m->buffer, BYTES_NO_LIMIT);
    return m;
}

/* Such a lock belongs to the process, not to the shared descriptor, and ends when it exits. */
static bool set_lock(const struct mirror *m, short type)
{
    return fcntl(m->file.fd, F_SETLKW, &(struct flock){.l_type = type, .l_whence = SEEK_SET}) == 0;
}

/* ---- the watcher ---- */

/* Returns whether the file is empty. */
static bool empty_file(struct mirror *m)
{
    if (!set_lock(m, F_WRLCK))
        return false;
    const bool is_empty = ftruncate(m->file.fd, 0) == 0;
    (void)set_lock(m, F_UNLCK);
    return is_empty;
}

void mirror_abandon(struct mirror *m)
{
    atomic_store(&m->published->is_current, false);
}

void mirror_drop(struct mirror *m)
{
    mirror_abandon(m);
    m->is_recording = false;
    m->size = 0;
    (void)empty_file(m);
}

static bool fits(const struct mirror *m, struct view data)
{
    return !m->file.is_in_memory || m->size + data.size <= (uint64_t)SPOOL_MEMORY_MAX_MIB << 20;
}

/* Unlike spool_append, it survives a full disk. */
static void append(void *mirror, struct view data)
{
    struct mirror *m = mirror;

    if (!m->is_recording)
        return;
    if (fits(m, data) && pwrite(m->file.fd, data.data, data.size, (off_t)m->size) == (ssize_t)data.size)
        m->size += data.size;
    else
        mirror_drop(m);
}

enum outcome mirror_list(struct mirror *m, struct client *client, const struct operand *prefix, long *revision)
{
    struct request r = {.http = {.wants = WANTS_LINES, .take = append, .context = m, .limit_ms = LISTING_SILENCE_MS}};

    CHECK(!m->is_recording);
    CHECK(!atomic_load(&m->published->is_current));
    m->is_recording = empty_file(m);
    http_set_path(&r.http, "/db/?prefix=%s", prefix->encoded);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    if (outcome != OUTCOME_DONE)
        return outcome;
    if (client->response.has_broken_off)
        return OUTCOME_NOT_APPLIED;
    atomic_store(&m->published->listing_size, m->size);
    *revision = (long)client->response.index;
    return OUTCOME_DONE;
}

static void take_change(struct mirror *m, struct view line)
{
    if (!change_line_parse(&m->change, line)) {
        mirror_drop(m);
        return;
    }
    if (m->change.is_deletion)
        m->change.record = (struct record){.key = m->change.record.key, .value = view_of_text("")};
    bytes_reset(&m->buffer);
    record_append(&m->buffer, &m->change.record);
    append(m, bytes_view(&m->buffer));
}

/* Returns false unless the line ends a revision. */
static bool parse_revision(struct mirror *m, struct view line, uint64_t *revision)
{
    static const char *const name = "revision";
    struct json_line_field field = {.kind = LINE_ABSENT};
    struct json_line parser = {.names = &name, .fields = &field, .count = 1, .known = 1};

    bytes_reset(&m->buffer);
    parser.texts = bytes_reserve(&m->buffer, line.size);
    if (!json_line_parse(&parser, line))
        return false;
    return json_line_number(&field, revision);
}

/* A reader loads the revision before the size, so its snapshot has at least that revision. */
static void publish(struct mirror *m, uint64_t revision)
{
    atomic_store(&m->published->size, m->size);
    atomic_store(&m->published->revision, revision);
    atomic_store(&m->published->is_current, true);
}

void mirror_take_line(struct mirror *m, struct view line)
{
    uint64_t revision = 0;

    if (!m->is_recording)
        return;
    if (change_file_is_change(line))
        take_change(m, line);
    else if (parse_revision(m, line, &revision))
        publish(m, revision);
    else
        mirror_drop(m);
}

bool mirror_is_overgrown(const struct mirror *m)
{
    const uint64_t listing_size = atomic_load(&m->published->listing_size);

    return m->size > listing_size + MAX(listing_size, MIRROR_CHANGES_MIN_BYTES);
}

/* ---- readers ---- */

static bool map_snapshot(struct mirror_snapshot *s, struct mirror *m)
{
    const struct published *p = m->published;

    if (!atomic_load(&p->is_current))
        return false;
    if (atomic_load(&p->revision) < atomic_load(&p->required_revision))
        return false;
    const size_t size = (size_t)atomic_load(&p->size);
    const size_t listing_size = (size_t)atomic_load(&p->listing_size);
    const uint8_t *data = view_of_text("").data;

    CHECK(listing_size <= size);
    if (size > 0)
        data = mmap(NULL, size, PROT_READ, MAP_SHARED, m->file.fd, 0);
    if (data == MAP_FAILED)
        return false;
    *s = (struct mirror_snapshot){m, view_of(data, listing_size), view_of(data + listing_size, size - listing_size)};
    return true;
}

bool mirror_snapshot_open(struct mirror_snapshot *s, struct mirror *m)
{
    if (!set_lock(m, F_RDLCK))
        return false;
    if (map_snapshot(s, m))
        return true;
    (void)set_lock(m, F_UNLCK);
    return false;
}

void mirror_snapshot_close(struct mirror_snapshot *s)
{
    const size_t size = s->lines.size + s->changes.size;

    if (size > 0)
        munmap((void *)(uintptr_t)s->lines.data, size);
    (void)set_lock(s->mirror, F_UNLCK);
}

void mirror_require(struct mirror *m, uint64_t revision)
{
    atomic_store(&m->published->required_revision, revision);
}
