/* guard.h -- ends the process with a message when LMDB fails on a corrupt file.
 *
 * LMDB checks no checksums and trusts the content of its pages: a flipped bit may cause an error
 * code, an assertion in LMDB, or a signal (SIGBUS also if a file was truncated or its disk cannot
 * read it). The process cannot go on then. A note tells the next start which file it was, and a
 * line on stderr tells the user what to do. */
#ifndef STORE_LMDB_GUARD_H
#define STORE_LMDB_GUARD_H

#include <stddef.h>

/* One memory-mapped file. The strings must live as long as it is watched. */
struct guarded_file {
    const char *path;
    const char *note; /* file to write `text` to; NULL: none */
    const char *text;
    const char *advice; /* what to do, for the line on stderr */
    const void *base;   /* of the mapping */
    size_t size;
};

/* Installs handlers for SIGBUS, and for SIGSEGV and SIGFPE caused by work on a guarded file; once a
 * process. */
void guard_install(void);
/* Watches `fresh` in the place of `old`; NULL is no file. Any thread; at most GUARDS_MAX files,
 * further ones are ignored. */
void guard_replace(struct guarded_file *old, struct guarded_file *fresh);
extern _Thread_local struct guarded_file *guard_at_work; /* that this thread uses, or NULL */
/* Writes the note and the line, and ends the process with status 1. */
_Noreturn void guard_end(const struct guarded_file *g, const char *what);

#endif
