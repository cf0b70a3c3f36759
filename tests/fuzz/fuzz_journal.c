/* The log's journal on a disk that fails: all records are read back in their order, except that a
 * crash may tear the last one. A changed bit is detected anywhere. Forged records with correct
 * checksums break nothing. */
#include "base/checksum.h"
#include "base/codec.h"
#include "choices.h"
#include "fuzz.h"
#include "scratch.h"
#include "store/log/limits.h"
#include "store/log/log_journal.h"

#define BLOCK          4096u
#define SECTOR         512u
#define SECTOR_PAYLOAD 504u
#define HEADER_SIZE    88u
#define SALT           12345
#define RECORDS_MAX    512
#define ENTRIES_MAX    4

struct journal_record {
    uint64_t generation;
    uint32_t at, used; /* bytes: its offset in its half, and its size in whole sectors */
    struct raft_hard_state hard;
    raft_index first, last;
    uint64_t content; /* a checksum of its entries */
};

static struct world {
    struct choices in;
    int fd;
    struct log_journal journal;
    uint64_t checkpointed;
    struct journal_record records[RECORDS_MAX]; /* that are not in the tables yet */
    unsigned count, replayed;
    uint32_t end; /* of the current generation */
    raft_index last;
    raft_term term;
    uint8_t before[JOURNAL_RECORD_MAX]; /* the earlier content of the last record's place */
    uint32_t dirty[2];                  /* bytes of each half that are not zero any more */
    bool forged, over;
} w;

static off_t place(uint64_t generation, uint32_t at)
{
    return (off_t)(generation % 2 * JOURNAL_HALF_SIZE + at);
}

static void note_written(uint64_t generation, uint32_t end)
{
    if (w.dirty[generation % 2] < end)
        w.dirty[generation % 2] = end;
}

/* The file as log_journal_make leaves it, without writing all of it for each run. */
static void clean(void)
{
    static const uint8_t zeros[JOURNAL_HALF_SIZE];

    for (unsigned half = 0; half < 2; half++)
        CHECK(pwrite(w.fd, zeros, w.dirty[half], place(half, 0)) == (ssize_t)w.dirty[half]);
}

/* ---- writing ---- */

static uint64_t content_of(struct entry *const *entries, unsigned count)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < count; i++)
        sum = checksum(entries[i]->bytes, entries[i]->size, sum);
    return sum;
}

static struct entry *choose_entry(raft_index index)
{
    static const uint32_t sizes[] = {0, 1, 10, 200, BLOCK - HEADER_SIZE - ENTRY_HEADER_SIZE, BLOCK, 3000, 7000};
    uint32_t size = sizes[choose(&w.in, 8)];
    struct entry *e = entry_new(size == 0 ? RAFT_NOOP : RAFT_COMMAND, size);

    memset(entry_payload_buffer(e), (int)index, size);
    entry_finish(e);
    entry_stamp(e, (struct raft_pos){index, w.term});
    return e;
}

static uint32_t end_of(const struct journal_record *r)
{
    return r->at + (r->used + BLOCK - 1) / BLOCK * BLOCK;
}

static void forget_settled(void)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < w.count; i++)
        if (w.records[i].generation > w.checkpointed)
            w.records[kept++] = w.records[i];
    w.count = kept;
}

/* A checkpoint moves the other half into the tables, and that half is written next. */
static void begin_generation(void)
{
    w.checkpointed = w.journal.generation - 1;
    forget_settled();
    log_journal_next(&w.journal);
    w.end = 0;
}

static void append(void)
{
    struct entry *entries[ENTRIES_MAX];
    struct log_write write = {.entries = entries};
    unsigned count = choose(&w.in, ENTRIES_MAX + 1);
    uint64_t bytes = 0;
    uint32_t used;
    struct journal_record *r;

    if (w.count == RECORDS_MAX)
        return;
    w.term += choose(&w.in, 8) == 7;
    write.hard = (struct raft_hard_state){w.term, choose(&w.in, 3)};
    write.first = w.last + 1 - (w.last > 0 && choose(&w.in, 8) == 7);
    write.last = write.first + count - 1;
    for (unsigned i = 0; i < count; i++) {
        entries[i] = choose_entry(write.first + i);
        bytes += entries[i]->size;
    }
    if (!log_journal_has_space(&w.journal, bytes))
        begin_generation();
    used = (uint32_t)((HEADER_SIZE + bytes + SECTOR_PAYLOAD - 1) / SECTOR_PAYLOAD * SECTOR);
    CHECK(pread(w.fd, w.before, used, place(w.journal.generation, w.end)) == (ssize_t)used);
    CHECK(log_journal_append(&w.journal, &write, (struct raft_pos){0, 0}) == 0);
    r = &w.records[w.count++];
    *r = (struct journal_record){.generation = w.journal.generation,
                                 .at = w.end,
                                 .used = used,
                                 .hard = write.hard,
                                 .first = write.first,
                                 .last = write.last,
                                 .content = content_of(entries, count)};
    w.end = end_of(r);
    note_written(r->generation, w.end);
    w.last = write.last;
    for (unsigned i = 0; i < count; i++)
        entry_unref(entries[i]);
}

/* ---- reading it again ---- */

static enum err take(void *, uint64_t generation, const struct log_write *write, struct raft_pos base)
{
    const struct journal_record *r = &w.records[w.replayed++];

    for (raft_index i = write->first; i <= write->last; i++)
        CHECK(entry_pos(write->entries[i - write->first]).index == i);
    if (w.forged)
        return 0;
    CHECK(w.replayed <= w.count);
    CHECK(generation == r->generation);
    CHECK(base.index == 0);
    CHECK(write->hard.term == r->hard.term && write->hard.vote == r->hard.vote);
    CHECK(write->first == r->first && write->last == r->last);
    CHECK(content_of(write->entries, (unsigned)(write->last + 1 - write->first)) == r->content);
    return 0;
}

/* After the end of the process. */
static enum err reopen(void)
{
    enum err err;

    log_journal_close(&w.journal);
    w.replayed = 0;
    err = log_journal_replay(&w.journal, scratch, (struct log_journal_id){w.checkpointed, SALT}, take, NULL, NULL);
    CHECK(err != 0 || log_journal_open(&w.journal, scratch, NULL) == 0);
    CHECK(err == 0 || err == ERR_CORRUPT);
    w.end = w.count == 0 ? 0 : end_of(&w.records[w.count - 1]); /* where writes continue */
    return err;
}

/* The entries of a torn record were never acknowledged. */
static void forget_last(void)
{
    w.last = w.records[--w.count].first - 1;
}

/* The power failed while the last record was written: any of its sectors may have the old
 * content. */
static void tear(void)
{
    const struct journal_record *r = &w.records[w.count - 1];
    uint8_t now[SECTOR];
    bool torn = false;

    for (uint32_t at = 0; at < r->used; at += SECTOR) {
        off_t where = place(r->generation, r->at + at);

        CHECK(pread(w.fd, now, SECTOR, where) == SECTOR);
        if (choose(&w.in, 2) == 0 || memcmp(now, w.before + at, SECTOR) == 0)
            continue;
        CHECK(pwrite(w.fd, w.before + at, SECTOR, where) == SECTOR);
        torn = true;
    }
    if (torn)
        forget_last();
    CHECK(reopen() == 0);
    CHECK(w.replayed == w.count);
}

static void corrupt_data(void)
{
    const struct journal_record *r = &w.records[choose_byte(&w.in) % w.count];
    off_t where = place(r->generation, r->at + (uint32_t)(choose_byte(&w.in) << 8 | choose_byte(&w.in)) % r->used);
    uint8_t byte;

    CHECK(pread(w.fd, &byte, 1, where) == 1);
    byte ^= (uint8_t)(1u << choose(&w.in, 8));
    CHECK(pwrite(w.fd, &byte, 1, where) == 1);
    CHECK(reopen() == ERR_CORRUPT);
    w.over = true;
}

/* A forged record where one may begin: its checksum is correct, the rest arbitrary. */
static void forge(void)
{
    uint8_t record[SECTOR] = {};
    uint32_t size = choose_byte(&w.in), at;
    uint64_t generation = w.journal.generation - 1 + choose(&w.in, 4);
    struct entry *e = choose_entry(choose_near(&w.in, w.last, ENTRY_POSITION_LIMIT));

    memcpy(record + 8, "raftdjnl", 8);
    codec_put_u64(record + 16, generation);
    codec_put_u64(record + 24, SALT);
    codec_put_u64(record + 32, choose_near(&w.in, w.count, UINT64_MAX));
    codec_put_u64(record + 40, choose_near(&w.in, w.term, UINT64_MAX));
    codec_put_u64(record + 72, choose(&w.in, 2) == 0 ? entry_pos(e).index : choose_u64(&w.in));
    codec_put_u32(record + 80, choose(&w.in, 4) != 3 ? 1 : (uint32_t)choose_u64(&w.in));
    codec_put_u32(record + 84, size);
    for (uint32_t i = 0; i < size; i++)
        record[HEADER_SIZE + i] = i < e->size ? e->bytes[i] : choose_byte(&w.in);
    entry_unref(e);
    codec_put_u64(record, checksum(record + 8, HEADER_SIZE - 8 + size, 0));
    codec_put_u64(record + SECTOR_PAYLOAD, checksum(record, SECTOR_PAYLOAD, SALT));
    at = choose(&w.in, 2) == 0 ? w.end % JOURNAL_HALF_SIZE : choose_byte(&w.in) % (JOURNAL_HALF_SIZE / BLOCK) * BLOCK;
    CHECK(pwrite(w.fd, record, SECTOR, place(generation, at)) == SECTOR);
    note_written(generation, at + BLOCK);
    w.forged = true;
}

static void step(void)
{
    unsigned what = choose(&w.in, 16);

    if (what == 0) {
        CHECK(reopen() == 0);
        CHECK(w.replayed == w.count);
    } else if (what == 1 && w.count > 0) {
        tear();
    } else if (what == 2 && w.count > 0) {
        corrupt_data();
    } else if (what == 3 && w.end > 0) {
        begin_generation();
    } else if (what == 4) {
        forge();
        forge();
        (void)reopen();
        w.over = true;
    } else {
        append();
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static int fd = -1;

    if (fd < 0) {
        const char *path = scratch_path("journal");

        CHECK(log_journal_make(scratch, NULL) == 0);
        fd = open(path, O_RDWR | O_CLOEXEC);
        CHECK(fd >= 0);
    }
    memset(&w, 0, sizeof w);
    w.in = (struct choices){data, size};
    w.fd = fd;
    w.term = 1;
    CHECK(reopen() == 0);
    while (w.in.left > 0 && !w.over)
        step();
    log_journal_close(&w.journal);
    clean();
    return 0;
}
