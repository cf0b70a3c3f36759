/* library.h -- checks the LMDB that the process has loaded, and tells its release lines apart.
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
#define LMDB_META_TXN_ID 128u /* its offset in a meta page, after the header */

/* Tests the undocumented behaviour that raftd relies on, in an environment in memory. ERR_INTERNAL:
 * the library cannot be used. If the system denies the resources for the test, it passes. */
int library_check(struct why *why);

/* For an environment that LMDB refuses to open. ERR_FORMAT: the other release line wrote it. */
int library_check_file(const char *path, struct why *why);

#endif
