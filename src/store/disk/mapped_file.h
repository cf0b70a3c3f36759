/* mapped_file.h -- reads many small, scattered pieces of a file without a system call for each.
 *
 * The results are those of file_read: an unreadable page gives an error, and does not end the
 * process. The file must not change while it is mapped. */
#ifndef STORE_DISK_MAPPED_FILE_H
#define STORE_DISK_MAPPED_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct mapped_file {
    int fd;
    uint8_t *base; /* NULL if the file is not mapped; each read is then a system call */
    size_t size;   /* of the mapping */
};

/* Maps the file if all of it is in the page cache. The caller keeps `fd` open until
 * mapped_file_close. The process must have called guard_install (lmdb/guard.h). */
void mapped_file_open(struct mapped_file *f, int fd);
void mapped_file_close(struct mapped_file *f); /* *f may be all zero */
/* Reads all `size` bytes, or returns ERR_CORRUPT or ERR_IO. */
enum err mapped_file_read(const struct mapped_file *f, uint64_t offset, void *out, size_t size);

/* For the handler of SIGBUS, which must have SA_NODEFER. If this thread is in mapped_file_read, the
 * call continues there. Otherwise it returns. */
void mapped_file_handle_fault(void);

#endif
