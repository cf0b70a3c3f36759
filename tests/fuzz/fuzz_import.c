/* The reader of etcd's snapshots. The input is the file; the target mends the checksums of its
 * heads. The corpus has pages of 128 bytes, so that a small input has trees of several levels. */
#include <string.h>

#include "base/check.h"
#include "base/codec.h"
#include "etcd_files/import.h"
#include "fuzz.h"
#include "scratch.h"
#include "store/disk/file.h"

#define HEAD_BEGIN   16u
#define PAGE_SIZE_AT 24u
#define CHECKSUM_AT  72u

struct outcome {
    int err;
    uint64_t hash, old_revisions;
};

static void mend_head(int fd, struct view file, uint64_t offset)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    uint8_t bytes[sizeof hash];

    if (offset + CHECKSUM_AT + sizeof bytes > file.size)
        return;
    for (unsigned i = HEAD_BEGIN; i < CHECKSUM_AT; i++)
        hash = (hash ^ file.data[offset + i]) * UINT64_C(0x100000001b3);
    codec_put_u64(bytes, hash);
    CHECK(file_write(fd, offset + CHECKSUM_AT, bytes, sizeof bytes) == 0);
}

static void check_progress(void *, enum import_step step, unsigned percent)
{
    CHECK(step <= IMPORT_KEYS && percent <= 100);
}

static void check_excess(void *, const struct record *r)
{
    CHECK(r->key.size > COMMAND_KEY_MAX);
}

static struct outcome read_file(int fd, size_t size, size_t sort_memory)
{
    struct import *i = import_new(&(struct import_options){.fd = fd,
                                                           .size = size,
                                                           .scratch = scratch_path("sorted"),
                                                           .sort_memory = sort_memory,
                                                           .on_progress = check_progress,
                                                           .on_over_limit = check_excess});
    const struct import_info *facts = import_info(i);
    struct reader *r = import_reader(i);
    struct outcome o;
    struct record record;

    dump_read_header(r);
    while (reader_next(r, &record))
        CHECK(record.revision <= facts->revision);
    o = (struct outcome){r->err, r->hash, facts->old_revisions};
    if (r->ended) {
        CHECK(r->keys == facts->keys && r->count == facts->keys + facts->leases);
    } else {
        /* The import finds each fault itself, and never makes a dump that the reader refuses. */
        CHECK(r->err == ERR_CORRUPT || r->err == ERR_FORMAT || r->err == ERR_TOO_LONG);
        CHECK(r->why.text[0] != '\0' && !view_starts_with(view_of_text(r->why.text), view_of_text("at byte")));
    }
    reader_free(r);
    import_free(i);
    return o;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct outcome one_run, many_runs;
    int fd = -1;

    CHECK(file_create_nameless(scratch_path("snapshot"), &fd) == 0);
    CHECK(file_write(fd, 0, data, size) == 0);
    mend_head(fd, view_of(data, size), 0);
    if (size >= CHECKSUM_AT)
        mend_head(fd, view_of(data, size), codec_get_u32(data + PAGE_SIZE_AT));
    one_run = read_file(fd, size, 1u << 20);
    many_runs = read_file(fd, size, 1);
    CHECK(one_run.err == many_runs.err);
    CHECK(one_run.hash == many_runs.hash && one_run.old_revisions == many_runs.old_revisions);
    close(fd);
    return 0;
}
