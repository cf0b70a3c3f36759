/* flush.c -- writes the pages of an LMDB commit to the disk piece by piece before they are flushed.
 *
 * A flush hands megabytes to the disk at once, and the next write of the log's journal, for which
 * clients wait, queues behind all of them. LMDB has no call between its writes and its flush, so
 * this function takes the place of libc's, which it then calls. It is alone in its file so that a
 * test can link its own. */
#include <dlfcn.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "store/file.h"

#define PIECES_MAX 4096u /* of a large file; one without changed pages takes a microsecond */

int fdatasync(int fildes)
{
    uint64_t piece = file_flush.size / PIECES_MAX > file_flush.piece ? file_flush.size / PIECES_MAX : file_flush.piece;
    void *found = dlsym(RTLD_NEXT, "fdatasync");
    int (*flush)(int) = NULL;

    CHECK(found != NULL);
    memcpy(&flush, &found, sizeof flush); /* ISO C has no conversion for it */
    /* The kernel reports a lost write once: the flush would not do so again. */
    for (uint64_t at = 0; at < file_flush.size; at += piece) {
        file_pace();
        if (file_write_out(fildes, at, piece) != 0)
            return -1;
    }
    return flush(fildes);
}
