#include "etcd_files/import_stream.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "etcd_files/bbolt.h"
#include "etcd_files/limits.h"
#include "store/disk/file.h"

/* Refuses a stream that has brought far more than the pages that its meta pages count. */
static int check_length(const struct dump_file *copy, struct why *why)
{
    const uint64_t size = dump_file_size(copy);
    struct bbolt file;

    if (size <= IMPORT_UNUSED_BYTES)
        return 0;
    if (!bbolt_init(&file, dump_file_descriptor(copy), UINT64_MAX))
        return why_set(why, file.err, "%s", file.why.text);
    if ((size - IMPORT_UNUSED_BYTES) / 2 > file.pages * file.page_size)
        return why_set(why, ERR_CORRUPT,
                       "the input continues far beyond the %" PRIu64
                       " bytes of its pages: send only the snapshot, or specify its file",
                       file.pages * file.page_size);
    return 0;
}

int import_stream_copy(struct reader *stream, struct dump_file *copy, const char *scratch, struct why *why)
{
    int err = dump_file_create_nameless(copy);

    while (err == 0 && reader_has(stream, 1)) {
        (void)reader_has(stream, IMPORT_COPY_BYTES); /* the last piece is shorter */
        err = dump_file_write(copy, dump_file_size(copy), reader_take(stream, stream->rest.size));
        if (err == 0 && stream->err == 0)
            stream->err = check_length(copy, &stream->why);
    }
    if (err != 0)
        return why_set(why, err, "it cannot be copied to a temporary file in %.200s: %s", path_parent(scratch).text,
                       strerror(err == ERR_NO_SPACE ? ENOSPC : errno));
    *why = stream->why;
    return stream->err;
}
