/* guard.h -- ends the process with a message when LMDB fails on a corrupt file.
 *
 * LMDB checks no checksums and trusts the content of its pages: a flipped bit may cause an error
 * code, an assertion in LMDB, or a signal (SIGBUS also if a file was truncated or its disk cannot
 * read it). The process cannot continue after that. A marker file (`marker_path`) tells the next
 * start which file was corrupt, and a line on stderr tells the user what to do. */
#ifndef STORE_LMDB_GUARD_H
#define STORE_LMDB_GUARD_H

#include <stddef.h>

/* One memory-mapped file. The strings must remain valid while the file is guarded. */
struct guarded_file {
    const char *path;
    const char *marker_path; /* the path of the marker file, which receives `text`; NULL: none */
    const char *text;
    const char *advice; /* what the user should do, for the line on stderr */
    const void *base;   /* the start of the mapping */
    size_t size;
};

/* Installs signal handlers, once per process. They handle SIGBUS, and also SIGSEGV and SIGFPE in a
 * thread that is reading a guarded file (guard_at_work). */
void guard_install(void);
/* Stops guarding `old` and starts guarding `fresh`. Either may be NULL. Any thread may call it.
 * At most GUARDS_MAX files are guarded at a time, and further files are ignored. */
void guard_replace(struct guarded_file *old, struct guarded_file *fresh);
/* The guarded file whose pages this thread is reading, or NULL. */
extern thread_local struct guarded_file *guard_at_work;
/* Writes the marker file and the line on stderr, and exits with status 1. */
[[noreturn]]
void guard_end(const struct guarded_file *g, const char *what);

#endif
