/* library.h -- checks the LMDB library that the process has loaded, and distinguishes its release
 * series.
 *
 * LMDB 0.9 and 1.0 have the same API, but neither reads the files of the other. */
#ifndef STORE_LMDB_LIBRARY_H
#define STORE_LMDB_LIBRARY_H

#include <stdint.h>

#include "base/err.h"

/* Bytes at the start of a page that a value cannot use. */
#define LMDB_0_9_PAGE_HEADER 16u
#define LMDB_1_0_PAGE_HEADER 24u
uint64_t library_page_header(void);
/* The offset of the transaction id in a meta page, after the page header. */
#define LMDB_META_TXN_ID 128u

/* Tests the undocumented behaviour that raftd relies on, in an in-memory environment. Returns
 * ERR_INTERNAL if the library cannot be used. The test passes if the system denies the resources
 * for it. */
int library_check(struct why *why);

/* Examines an environment that LMDB refuses to open. Returns ERR_FORMAT if the other release series
 * wrote it. */
int library_check_file(const char *path, struct why *why);

#endif
