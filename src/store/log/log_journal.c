#include "store/log/log_journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "store/disk/file.h"
#include "store/log/limits.h"
#include "wire/entry.h"

#define FILE_NAME      "/journal"
#define FILE_SIZE      (2 * JOURNAL_HALF_SIZE)
#define BLOCK          4096u /* alignment that O_DIRECT needs on nearly any disk */
#define SECTOR         512u  /* a disk writes one completely or not at all */
#define SECTOR_PAYLOAD 504u  /* the rest is a checksum */
#define HEADER_SIZE    88u
#define CHECKSUM_SIZE  8u
#define MAGIC          UINT64_C(0x6c6e6a6474666172) /* "raftdjnl" */

struct header {
    uint64_t checksum, magic, generation, salt, sequence;
    struct raft_hard_state hard;
    struct raft_pos base;
    raft_index first;
    uint32_t count, size;
};

static void walk_header(struct codec *c, struct header *h)
{
    codec_u64(c, &h->checksum);
    codec_u64(c, &h->magic);
    codec_u64(c, &h->generation);
    codec_u64(c, &h->salt);
    codec_u64(c, &h->sequence);
    codec_u64(c, &h->hard.term);
    codec_u64(c, &h->hard.vote);
    codec_u64(c, &h->base.index);
    codec_u64(c, &h->base.term);
    codec_u64(c, &h->first);
    codec_u32(c, &h->count);
    codec_u32(c, &h->size);
}

static uint32_t sectors_of(uint64_t bytes)
{
    return (uint32_t)((HEADER_SIZE + bytes + SECTOR_PAYLOAD - 1) / SECTOR_PAYLOAD);
}

static uint32_t record_size(uint64_t bytes)
{
    return (sectors_of(bytes) * SECTOR + BLOCK - 1) / BLOCK * BLOCK;
}

/* Returns the offset of the applied position in the content of a record with so many bytes of
 * entries, or 0 if it does not fit. */
static uint32_t applied_offset(uint32_t bytes)
{
    const uint32_t offset = record_size(bytes) / SECTOR * SECTOR_PAYLOAD - (uint32_t)sizeof(struct log_applied_bytes);

    return offset >= HEADER_SIZE + bytes ? offset : 0;
}

static uint64_t half_offset(uint64_t generation)
{
    return generation % 2 * JOURNAL_HALF_SIZE;
}

/* ---- the file ---- */

/* Gives up O_DIRECT, if the disk wants a larger alignment or a short write left an unaligned
 * rest. */
static bool leave_direct(int fd)
{
    int flags = fcntl(fd, F_GETFL);

    if (flags < 0 || (flags & O_DIRECT) == 0)
        return false;
    return fcntl(fd, F_SETFL, flags & ~O_DIRECT) == 0;
}

enum err log_journal_make(const char *directory, struct why *why)
{
    static uint8_t zeros[FILE_SIZE]; /* not const, which would take space in the program's file */
    const struct path path = path_add(directory, FILE_NAME);
    enum err err = file_save(path.text, zeros, sizeof zeros);

    if (err == 0)
        err = dir_sync(directory);
    return file_explain(why, err, "make", path.text);
}

enum err log_journal_flush(const char *directory, struct why *why)
{
    const struct path path = path_add(directory, FILE_NAME);
    const int fd = open(path.text, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    enum err err = 0;

    if (fd < 0)
        return errno == ENOENT ? 0 : file_failed(why, "read", path.text);
    err = file_explain(why, file_result(fdatasync(fd)), "flush", path.text);
    /* After a failed flush, Linux keeps the data in the page cache but never writes it. */
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    close(fd);
    return err;
}

/* Uses O_DIRECT if the file system can: a write is then one request to the disk and one flush. */
enum err log_journal_open(struct log_journal *j, const char *directory, struct why *why)
{
    const struct path path = path_add(directory, FILE_NAME);

    j->fd = open(path.text, O_CLOEXEC | O_WRONLY | O_DSYNC | O_DIRECT);
    if (j->fd < 0 && errno == EINVAL)
        j->fd = open(path.text, O_CLOEXEC | O_WRONLY | O_DSYNC);
    if (j->fd >= 0)
        j->block = xaligned(BLOCK, record_size(JOURNAL_RECORD_MAX));
    return file_explain(why, file_result(j->fd), "open", path.text);
}

void log_journal_close(struct log_journal *j)
{
    if (j->block != NULL)
        close(j->fd);
    free(j->block);
}

/* ---- replay ---- */

struct replay {
    struct log_journal *j;
    struct path path;
    log_journal_take *take;
    void *context;
    struct header h;                                           /* of the record found last */
    uint8_t record[HEADER_SIZE + JOURNAL_RECORD_MAX + SECTOR]; /* the content of its sectors */
    uint8_t file[FILE_SIZE + 1];
};

/* The result of looking for a record. */
enum found {
    FOUND_RECORD,
    /* older data, or a record that a crash left incomplete and that was never acknowledged */
    FOUND_NONE,
    FOUND_CORRUPTION /* data that raftd never wrote */
};

static bool sector_is_sound(const struct log_journal *j, const uint8_t *sector)
{
    static const uint8_t zeros[SECTOR];

    return codec_get_u64(sector + SECTOR_PAYLOAD) == checksum(sector, SECTOR_PAYLOAD, j->salt) ||
           memcmp(sector, zeros, SECTOR) == 0;
}

/* Whether `h` can be the header of a record of that generation at `at`, rather than older data. */
static bool header_belongs(const struct log_journal *j, const struct header *h, uint64_t generation, uint32_t at)
{
    if (h->magic != MAGIC || h->generation != generation || h->salt != j->salt)
        return false;
    return h->size <= JOURNAL_RECORD_MAX && record_size(h->size) <= JOURNAL_HALF_SIZE - at;
}

/* The checksum of a record whose entries have `size` bytes. */
static uint64_t record_checksum(const uint8_t *record, uint32_t size)
{
    return checksum(record + CHECKSUM_SIZE, HEADER_SIZE - CHECKSUM_SIZE + size, 0);
}

static enum found find_record(struct replay *r, uint64_t generation, uint32_t at)
{
    const uint8_t *sector = r->file + half_offset(generation) + at;
    struct codec c = codec_decoder(view_of(sector, HEADER_SIZE));
    struct header *h = &r->h;

    walk_header(&c, h);
    if (!header_belongs(r->j, h, generation, at))
        return sector_is_sound(r->j, sector) ? FOUND_NONE : FOUND_CORRUPTION;
    for (uint32_t i = 0; i < sectors_of(h->size); i++, sector += SECTOR) {
        if (!sector_is_sound(r->j, sector))
            return FOUND_CORRUPTION;
        memcpy(r->record + i * SECTOR_PAYLOAD, sector, SECTOR_PAYLOAD);
    }
    return record_checksum(r->record, h->size) == h->checksum ? FOUND_RECORD : FOUND_NONE;
}

/* The record's checksum is right: if it does not decode, raftd wrote nonsense. */
static enum err hand_over_record(const struct replay *r, const struct header *h)
{
    struct view in = view_of(r->record + HEADER_SIZE, h->size);
    struct entry **entries = NULL;
    struct log_write w = {.hard = h->hard, .first = h->first, .last = h->first + h->count - 1};
    enum err err = 0;

    if (h->count > h->size / ENTRY_HEADER_SIZE || h->first == 0 || h->first > ENTRY_POSITION_LIMIT)
        return ERR_CORRUPT;
    entries = xcalloc(h->count + 1, sizeof(struct entry *));
    w.entries = entries;
    for (unsigned i = 0; err == 0 && i < h->count; i++)
        if (entry_decode(&in, &entries[i]) != 0 || entry_pos(entries[i]).index != h->first + i)
            err = ERR_CORRUPT;
    if (in.size != 0)
        err = ERR_CORRUPT;
    if (err == 0)
        err = r->take(r->context, h->generation, &w, h->base);
    for (unsigned i = 0; i < h->count && entries[i] != NULL; i++)
        entry_unref(entries[i]);
    free(entries);
    return err;
}

/* Whether a newer record follows. Only the last record written can be incomplete, so everything
 * after one must be older. */
static bool newer_record_follows(struct replay *r, uint64_t generation, uint32_t at)
{
    for (; at < JOURNAL_HALF_SIZE; at += BLOCK)
        if (find_record(r, generation, at) == FOUND_RECORD && r->h.sequence >= r->j->sequence)
            return true;
    return false;
}

/* The oldest record of all may have any sequence number. */
static bool is_next_record(const struct log_journal *j, const struct header *h)
{
    return j->end == 0 || h->sequence == j->sequence;
}

/* Replays a generation, and moves the journal's end past each record. */
static enum err replay_half(struct replay *r, uint64_t generation, struct why *why)
{
    struct log_journal *j = r->j;
    uint32_t at = 0;
    unsigned number = 0;
    enum found found = FOUND_NONE;
    enum err err = 0;

    for (; err == 0 && at < JOURNAL_HALF_SIZE; number++) {
        found = find_record(r, generation, at);
        if (found != FOUND_RECORD || !is_next_record(j, &r->h))
            break;
        err = hand_over_record(r, &r->h);
        at += record_size(r->h.size);
        j->generation = generation;
        j->sequence = r->h.sequence + 1;
        j->end = at;
        if (applied_offset(r->h.size) != 0) {
            const uint8_t *content_end = r->file + half_offset(generation) + at - CHECKSUM_SIZE;

            memcpy(&j->applied, content_end - sizeof j->applied, sizeof j->applied);
        }
    }
    if (err == 0 && (found == FOUND_CORRUPTION || newer_record_follows(r, generation, at)))
        err = ERR_CORRUPT;
    if (err != 0)
        why_printf(why, "%s is corrupt: record %u of generation %llu: %s", r->path.text, number,
                   (unsigned long long)generation, err_text(err));
    return err;
}

enum err log_journal_replay(struct log_journal *j, const char *directory, struct log_journal_id id,
                            log_journal_take *take, void *context, struct why *why)
{
    struct replay *r = xmalloc(sizeof *r);
    int size;
    enum err err;

    *j = (struct log_journal){.salt = id.salt, .generation = id.checkpointed + 1};
    r->j = j;
    r->path = path_add(directory, FILE_NAME);
    r->take = take;
    r->context = context;
    size = file_load(r->path.text, r->file, sizeof r->file);
    if (size < 0)
        err = file_explain(why, size == ERR_NOT_FOUND ? ERR_CORRUPT : size, "read", r->path.text);
    else if (size != FILE_SIZE)
        err = why_set(why, ERR_CORRUPT, "%s is corrupt: it should have %u bytes", r->path.text, FILE_SIZE);
    else
        err = replay_half(r, id.checkpointed + 1, why);
    if (err == 0 && j->end != 0)
        err = replay_half(r, id.checkpointed + 2, why);
    else if (err == 0 && newer_record_follows(r, id.checkpointed + 2, 0))
        err = why_set(why, ERR_CORRUPT, "%s is corrupt: generation %llu is missing", r->path.text,
                      (unsigned long long)j->generation);
    free(r);
    return err;
}

/* ---- writing ---- */

bool log_journal_has_space(const struct log_journal *j, uint64_t bytes)
{
    return bytes <= JOURNAL_RECORD_MAX && record_size(bytes) <= JOURNAL_HALF_SIZE - j->end;
}

bool log_journal_is_linked(const struct log_journal *j)
{
    /* Not fstat: that reads the file's times, and then Linux gives the next write a new time, which
     * has to be flushed with it: some 50 us more for each write. */
    struct statx st;

    if (statx(j->fd, "", AT_EMPTY_PATH, STATX_NLINK, &st) != 0)
        return true; /* an error proves nothing */
    return st.stx_nlink > 0;
}

void log_journal_next(struct log_journal *j)
{
    j->generation++;
    j->end = 0;
    j->unsure = false;
}

/* Writes the first `size` bytes of j->block. */
static enum err write_block(struct log_journal *j, uint64_t offset, uint32_t size)
{
    const enum err err = file_write(j->fd, offset, j->block, size);

    if (err != 0 && errno == EINVAL && leave_direct(j->fd))
        return file_write(j->fd, offset, j->block, size);
    return err;
}

static_assert(FILE_SIZE % JOURNAL_RECORD_MAX == 0, "the pieces of log_journal_clear fill the file");

enum err log_journal_clear(struct log_journal *j)
{
    enum err err = 0;

    CHECK(j->end == 0);
    memset(j->block, 0, JOURNAL_RECORD_MAX);
    for (uint64_t offset = 0; err == 0 && offset < FILE_SIZE; offset += JOURNAL_RECORD_MAX)
        err = write_block(j, offset, JOURNAL_RECORD_MAX);
    return err;
}

/* Spreads a record of that size over its sectors, from the end to the beginning, and adds their
 * checksums. */
static void add_sector_checksums(struct log_journal *j, uint32_t size)
{
    for (uint32_t i = size / SECTOR; i-- > 0;) {
        uint8_t *sector = j->block + i * SECTOR;

        memmove(sector, j->block + i * SECTOR_PAYLOAD, SECTOR_PAYLOAD);
        codec_put_u64(sector + SECTOR_PAYLOAD, checksum(sector, SECTOR_PAYLOAD, j->salt));
    }
}

/* Builds the record in j->block, with zeros up to the end of its last block. Returns its size. */
static uint32_t build_record(struct log_journal *j, const struct log_write *w, struct raft_pos base)
{
    struct header h = {.magic = MAGIC,
                       .generation = j->generation,
                       .salt = j->salt,
                       .sequence = j->sequence,
                       .hard = w->hard,
                       .base = base,
                       .first = w->first};
    struct bytes header = {.data = j->block, .capacity = HEADER_SIZE, .limit = HEADER_SIZE};
    struct codec c = codec_encoder(&header);
    uint32_t size = 0;

    for (raft_index i = w->first; i <= w->last; i++) {
        const struct entry *e = w->entries[i - w->first];

        CHECK(e->size <= JOURNAL_RECORD_MAX - h.size);
        memcpy(j->block + HEADER_SIZE + h.size, e->bytes, e->size);
        h.size += e->size;
        h.count++;
    }
    size = record_size(h.size);
    /* at least up to the last sector */
    memset(j->block + HEADER_SIZE + h.size, 0, size - HEADER_SIZE - h.size);
    if (applied_offset(h.size) != 0)
        memcpy(j->block + applied_offset(h.size), &j->applied, sizeof j->applied);
    walk_header(&c, &h);
    CHECK(codec_finish(&c) == 0);
    codec_put_u64(j->block, record_checksum(j->block, h.size));
    add_sector_checksums(j, size);
    return size;
}

enum err log_journal_append(struct log_journal *j, const struct log_write *w, struct raft_pos base)
{
    const uint64_t offset = half_offset(j->generation) + j->end;
    uint32_t size = 0;
    enum err err;

    CHECK(!w->reset);
    if (j->failed)
        return ERR_IO;
    size = build_record(j, w, base);
    CHECK(size <= JOURNAL_HALF_SIZE - j->end);
    err = write_block(j, offset, size);
    j->unsure = err == ERR_NO_SPACE;
    j->failed = err != 0 && !j->unsure;
    if (err != 0)
        return j->failed ? ERR_IO : err;
    FAILPOINT("journal-written");
    j->end += size;
    j->sequence++;
    return 0;
}
