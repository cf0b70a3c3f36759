/* library.h -- checks the LMDB library that the process has loaded, and distinguishes its release
 * series.
 *
 * LMDB 0.9 and 1.0 have the same API, but neither reads the files of the other. */
#ifndef STORE_LMDB_LIBRARY_H
#define STORE_LMDB_LIBRARY_H

#include <stdint.h>

#include "base/err.h"

/* The size of the header at the start of each page, in bytes, in LMDB 0.9 and in LMDB 1.0. */
#define LMDB_0_9_PAGE_HEADER 16u
#define LMDB_1_0_PAGE_HEADER 24u
uint64_t library_page_header(void);
/* The offset of the transaction id in a meta page, after the page header. */
#define LMDB_META_TXN_ID 128u

/* Tests the undocumented behaviour of LMDB that raftd relies on, with a temporary database in
 * memory. Returns ERR_INTERNAL if the library cannot be used. If the system denies the resources
 * for that database, the test is skipped, and the result is 0. */
enum err library_check(struct why *why);

/* Examines a database that LMDB refuses to open. Returns ERR_FORMAT if the file is from LMDB 0.9
 * and the library is 1.0, or the other way round. */
enum err library_check_file(const char *path, struct why *why);

#endif
