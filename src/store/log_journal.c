#include "store/log_journal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/failpoint.h"
#include "base/text.h"
#include "store/file.h"

#define FILE_NAME      "journal"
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

struct log_journal {
    char path[PATH_MAX];
    int fd;
    bool failed, unsure;
    struct log_journal_id id;
    uint64_t generation;
    uint64_t sequence; /* of the next record */
    uint32_t end;      /* end of the present generation's records, in its half */
    uint8_t *block;    /* aligned; a whole record is written from here, and read into it */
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

    return flags >= 0 && (flags & O_DIRECT) != 0 && fcntl(fd, F_SETFL, flags & ~O_DIRECT) == 0;
}

static int fill_with_zeros(int fd)
{
    static const uint8_t zeros[64 << 10];
    int err = 0;

    for (size_t at = 0; at < FILE_SIZE && err == 0; at += sizeof zeros)
        err = file_write(fd, at, zeros, sizeof zeros);
    if (err == 0 && fsync(fd) != 0)
        err = err_from_errno(errno);
    return err;
}

int log_journal_make(const char *directory, struct why *why)
{
    char path[PATH_MAX];
    int fd = -1;
    int err = path_join(path, sizeof path, directory, FILE_NAME);

    if (err != 0)
        return why_set(why, err, "%s: the name is too long", directory);
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    err = fd < 0 ? err_from_errno(errno) : fill_with_zeros(fd);
    if (fd >= 0)
        close(fd);
    if (err == 0)
        err = dir_sync(directory);
    return err == 0 ? 0 : why_set(why, err, "cannot make %s: %s", path, err_text(err));
}

/* Uses O_DIRECT if the file system can: a write is then one request to the disk and one flush. */
static int open_file(struct log_journal *j, const char *directory, bool read_only, struct why *why)
{
    const int flags = O_CLOEXEC | (read_only ? O_RDONLY : O_WRONLY | O_DSYNC | O_DIRECT);
    struct stat st;

    if (path_join(j->path, sizeof j->path, directory, FILE_NAME) != 0)
        return why_set(why, ERR_TOO_LONG, "%s: the name is too long", directory);
    j->fd = open(j->path, flags);
    if (j->fd < 0 && errno == EINVAL)
        j->fd = open(j->path, flags & ~O_DIRECT);
    if (j->fd < 0)
        return why_set(why, errno == ENOENT ? ERR_CORRUPT : err_from_errno(errno), "cannot open %s: %s", j->path,
                       strerror(errno));
    if (fstat(j->fd, &st) != 0 || st.st_size != (off_t)FILE_SIZE)
        return why_set(why, ERR_CORRUPT, "%s is damaged: it should have %u bytes", j->path, FILE_SIZE);
    return 0;
}

int log_journal_open(const char *directory, struct log_journal_id id, bool read_only, struct log_journal **out,
                     struct why *why)
{
    struct log_journal *j = xmalloc(sizeof *j);
    int err;

    *j = (struct log_journal){.fd = -1, .id = id, .generation = id.checkpointed + 1};
    j->block = xaligned(BLOCK, record_size(JOURNAL_RECORD_MAX));
    err = open_file(j, directory, read_only, why);
    if (err == 0)
        *out = j;
    else
        log_journal_close(j);
    return err;
}

void log_journal_close(struct log_journal *j)
{
    if (j == NULL)
        return;
    if (j->fd >= 0)
        close(j->fd);
    free(j->block);
    free(j);
}

/* ---- replay ---- */

static int read_half(const struct log_journal *j, uint64_t generation, uint8_t *data)
{
    /* without O_DIRECT, so that nothing must be aligned */
    int fd = open(j->path, O_RDONLY | O_CLOEXEC);
    int err = fd < 0 ? err_from_errno(errno) : file_read(fd, half_offset(generation), data, JOURNAL_HALF_SIZE);

    if (fd >= 0)
        close(fd);
    return err;
}

/* The result of looking for a record. */
enum found {
    FOUND_RECORD,
    /* older data, or a record that a crash left incomplete and that was never acknowledged */
    FOUND_NONE,
    FOUND_DAMAGE /* data that raftd never wrote */
};

static bool sector_is_sound(const struct log_journal *j, const uint8_t *sector)
{
    static const uint8_t zeros[SECTOR];

    return codec_get_u64(sector + SECTOR_PAYLOAD) == checksum(sector, SECTOR_PAYLOAD, j->id.salt) ||
           memcmp(sector, zeros, SECTOR) == 0;
}

/* Copies the content of the record's sectors to j->block. False: a checksum is wrong. */
static bool read_sectors(struct log_journal *j, const uint8_t *record, const struct header *h)
{
    for (uint32_t i = 0; i < sectors_of(h->size); i++) {
        if (!sector_is_sound(j, record + i * SECTOR))
            return false;
        memcpy(j->block + i * SECTOR_PAYLOAD, record + i * SECTOR, SECTOR_PAYLOAD);
    }
    return true;
}

static enum found find_record(struct log_journal *j, const uint8_t *half, uint32_t at, uint64_t generation,
                              struct header *h)
{
    struct codec c = codec_decoder(view_of(half + at, HEADER_SIZE));

    if (!sector_is_sound(j, half + at))
        return FOUND_DAMAGE;
    walk_header(&c, h);
    if (h->magic != MAGIC || h->generation != generation || h->salt != j->id.salt || h->size > JOURNAL_RECORD_MAX ||
        record_size(h->size) > JOURNAL_HALF_SIZE - at)
        return FOUND_NONE;
    if (!read_sectors(j, half + at, h))
        return FOUND_DAMAGE;
    return checksum(j->block + CHECKSUM_SIZE, HEADER_SIZE - CHECKSUM_SIZE + h->size, 0) == h->checksum ? FOUND_RECORD
                                                                                                       : FOUND_NONE;
}

/* Decodes the entries of a record whose checksum is right; an error means that raftd wrote
 * nonsense. The caller releases what is in `entries` in any case. */
static int decode_entries(const uint8_t *record, const struct header *h, struct entry **entries)
{
    struct view in = view_of(record + HEADER_SIZE, h->size);

    for (unsigned i = 0; i < h->count; i++)
        if (entry_decode(&in, &entries[i]) != 0 || entry_pos(entries[i]).index != h->first + i)
            return ERR_CORRUPT;
    return in.size == 0 ? 0 : ERR_CORRUPT;
}

static int hand_over_record(const uint8_t *record, const struct header *h, log_journal_take *take, void *context)
{
    struct entry **entries = NULL;
    struct log_write w = {.hard = h->hard, .first = h->first, .last = h->first + h->count - 1};
    int err;

    if (h->count > h->size / ENTRY_HEADER_SIZE || h->first == 0 || h->first > ENTRY_POSITION_LIMIT)
        return ERR_CORRUPT;
    entries = xcalloc(h->count + 1, sizeof(struct entry *));
    w.entries = entries;
    err = decode_entries(record, h, entries);
    if (err == 0)
        err = take(context, h->generation, &w, h->base);
    for (unsigned i = 0; i < h->count && entries[i] != NULL; i++)
        entry_unref(entries[i]);
    free(entries);
    return err;
}

/* Whether a newer record follows. Only the last record written can be incomplete, so everything
 * after one must be older. */
static bool newer_record_follows(struct log_journal *j, const uint8_t *half, uint32_t at, uint64_t generation)
{
    struct header h;

    for (; at < JOURNAL_HALF_SIZE; at += BLOCK)
        if (find_record(j, half, at, generation, &h) == FOUND_RECORD && h.sequence >= j->sequence)
            return true;
    return false;
}

/* Replays a generation, and sets j->end to where the next record goes. `first`: it is the oldest
 * one to be replayed, so it may begin with any sequence number. */
static int replay_half(struct log_journal *j, uint64_t generation, bool first, uint8_t *half, log_journal_take *take,
                       void *context, struct why *why)
{
    uint32_t at = 0;
    unsigned number = 0;
    enum found found = FOUND_NONE;
    struct header h;
    int err = read_half(j, generation, half);

    while (err == 0 && at < JOURNAL_HALF_SIZE) {
        found = find_record(j, half, at, generation, &h);
        if (found != FOUND_RECORD || (h.sequence != j->sequence && !(first && number == 0)))
            break;
        err = hand_over_record(j->block, &h, take, context);
        at += record_size(h.size);
        j->sequence = h.sequence + 1;
        number++;
    }
    if (err == 0 && (found == FOUND_DAMAGE || newer_record_follows(j, half, at, generation)))
        err = ERR_CORRUPT;
    if (err != 0)
        return why_set(why, err, "%s is damaged: record %u of generation %llu: %s", j->path, number,
                       (unsigned long long)generation, err_text(err));
    if (number > 0) {
        j->generation = generation;
        j->end = at;
    }
    return 0;
}

/* Checks that the generation is empty, because the one before it is. */
static int expect_empty(struct log_journal *j, uint64_t generation, uint8_t *half, struct why *why)
{
    int err = read_half(j, generation, half);

    if (err == 0 && newer_record_follows(j, half, 0, generation))
        err = ERR_CORRUPT;
    return err == 0 ? 0
                    : why_set(why, err, "%s is damaged: generation %llu is missing", j->path,
                              (unsigned long long)(generation - 1));
}

int log_journal_replay(struct log_journal *j, log_journal_take *take, void *context, struct why *why)
{
    uint8_t *half = xmalloc(JOURNAL_HALF_SIZE);
    int err = replay_half(j, j->id.checkpointed + 1, true, half, take, context, why);

    if (err == 0 && j->end == 0)
        err = expect_empty(j, j->id.checkpointed + 2, half, why);
    else if (err == 0)
        err = replay_half(j, j->id.checkpointed + 2, false, half, take, context, why);
    free(half);
    return err;
}

/* ---- writing ---- */

uint64_t log_journal_generation(const struct log_journal *j)
{
    return j->generation;
}

bool log_journal_has_space(const struct log_journal *j, uint64_t bytes)
{
    return bytes <= JOURNAL_RECORD_MAX && record_size(bytes) <= JOURNAL_HALF_SIZE - j->end;
}

bool log_journal_failed(const struct log_journal *j)
{
    return j->failed;
}

bool log_journal_is_there(const struct log_journal *j)
{
    /* Not fstat: that reads the file's times, and then Linux gives the next write a new time, which
     * has to be flushed with it: some 50 us more for each write. */
    struct statx st;

    return statx(j->fd, "", AT_EMPTY_PATH, STATX_NLINK, &st) != 0 || st.stx_nlink > 0;
}

bool log_journal_unsure(const struct log_journal *j)
{
    return j->unsure;
}

void log_journal_next(struct log_journal *j)
{
    j->generation++;
    j->end = 0;
    j->unsure = false;
}

/* Spreads a record of that size over its sectors, from the end to the beginning, and adds their
 * checksums. */
static void add_sector_checksums(struct log_journal *j, uint32_t size)
{
    for (uint32_t i = size / SECTOR; i-- > 0;) {
        uint8_t *sector = j->block + i * SECTOR;

        memmove(sector, j->block + i * SECTOR_PAYLOAD, SECTOR_PAYLOAD);
        codec_put_u64(sector + SECTOR_PAYLOAD, checksum(sector, SECTOR_PAYLOAD, j->id.salt));
    }
}

/* Builds the record in j->block, with zeros up to the end of its last block. Returns its size. */
static uint32_t build_record(struct log_journal *j, const struct log_write *w, struct raft_pos base)
{
    struct header h = {.magic = MAGIC,
                       .generation = j->generation,
                       .salt = j->id.salt,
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
    walk_header(&c, &h);
    CHECK(codec_finish(&c) == 0);
    codec_put_u64(j->block, checksum(j->block + CHECKSUM_SIZE, HEADER_SIZE - CHECKSUM_SIZE + h.size, 0));
    add_sector_checksums(j, size);
    return size;
}

int log_journal_append(struct log_journal *j, const struct log_write *w, struct raft_pos base)
{
    uint32_t size = 0;
    int err;

    CHECK(!w->reset);
    if (j->failed)
        return ERR_IO;
    size = build_record(j, w, base);
    CHECK(size <= JOURNAL_HALF_SIZE - j->end);
    do
        err = file_write(j->fd, half_offset(j->generation) + j->end, j->block, size);
    while (err != 0 && errno == EINVAL && leave_direct(j->fd));
    if (err != 0) {
        j->unsure = err == ERR_NO_SPACE;
        j->failed = !j->unsure;
        return err == ERR_NO_SPACE ? err : ERR_IO;
    }
    FAILPOINT("journal-written");
    j->unsure = false;
    j->end += size;
    j->sequence++;
    return 0;
}
