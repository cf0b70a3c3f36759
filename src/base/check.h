/* check.h -- assertions that stay on in releases.
 *
 * CHECK is for programmer errors; errors that can occur in correct operation are returned as an
 * enum err (err.h). */
#ifndef BASE_CHECK_H
#define BASE_CHECK_H

#ifdef NDEBUG
#error "raftd keeps its assertions: build without NDEBUG"
#endif

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* Aborts the process if the condition is false, after printing the file, line and condition. */
#define CHECK(condition)                                                                                               \
    do {                                                                                                               \
        if (!(condition))                                                                                              \
            check_failed(#condition, __FILE__, __LINE__);                                                              \
    } while (0)

/* Prints a line on stderr and exits with status 1. Use it for errors that no caller can handle,
 * such as running out of memory. */
#define DIE(...) check_die(__VA_ARGS__)

/* Checks the result of a library call that fails only for lack of memory or, in OpenSSL, because
 * its algorithm is disabled. Neither is a programming error, so if the condition is false, the
 * process exits as with DIE instead of aborting. */
#define CHECK_ALLOC(condition)                                                                                         \
    do {                                                                                                               \
        if (!(condition))                                                                                              \
            check_alloc_failed(#condition);                                                                            \
    } while (0)

[[noreturn]]
void check_alloc_failed(const char *condition);
[[noreturn]]
void check_failed(const char *condition, const char *file, int line);
[[gnu::format(printf, 1, 2), noreturn]]
void check_die(const char *format, ...);

/* The index of the log entry that this thread is applying, or 0. If an entry makes the process
 * crash, it may crash every member at every start, so the operator needs its index. */
extern thread_local uint64_t check_entry;
#define CHECK_ENTRY_ADVICE "if all members fail there, see raftd-recovery(7) on: raftd recover -before "
/* Writes a line to stderr that names the entry being applied (check_entry), if there is one. A
 * signal handler may call this function. */
void check_name_entry(void);

/* These functions allocate memory, or end the process if they cannot. Release it with free(). */
void *xmalloc(size_t size);
void *xcalloc(size_t count, size_t size);
void *xrealloc(void *old, size_t size);
/* `size` must be a multiple of `alignment`. */
void *xaligned(size_t alignment, size_t size);
char *xstrdup(const char *text);

#endif
