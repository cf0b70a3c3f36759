#include "base/check.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/uio.h>
#include <unistd.h>

#define DIGITS_MAX 20 /* of a uint64_t */

thread_local uint64_t check_entry;

void check_name_entry(void)
{
    static char text[] = "raftd: that happened while an entry was applied; " CHECK_ENTRY_ADVICE;
    char end[DIGITS_MAX + 1] = {[DIGITS_MAX] = '\n'};
    size_t at = DIGITS_MAX;
    ssize_t written = 0;

    if (check_entry == 0)
        return;
    for (uint64_t rest = check_entry; rest > 0; rest /= 10)
        end[--at] = (char)('0' + rest % 10);
    written = writev(STDERR_FILENO, (struct iovec[]){{text, sizeof text - 1}, {end + at, sizeof end - at}}, 2);
    (void)written; /* an error cannot be reported */
}

void check_failed(const char *condition, const char *file, int line)
{
    dprintf(STDERR_FILENO, "raftd: %s:%d: assertion failed: %s\n", file, line, condition);
    check_name_entry();
    abort();
}

void check_die(const char *format, ...)
{
    char text[512];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    dprintf(STDERR_FILENO, "raftd: %s\n", text);
    check_name_entry();
    /* Not exit(): other threads are running, and atexit handlers would destroy what they use. */
    _exit(1);
}

void check_alloc_failed(const char *condition)
{
    DIE("out of memory in a library call (%s): raise the limits (ulimit -v, ulimit -d); if memory is available, "
        "check that the OpenSSL configuration permits SHA-256",
        condition);
}

static void *or_die(void *memory, size_t size)
{
    if (memory == NULL)
        DIE("out of memory: cannot allocate %zu bytes: raise the limits (ulimit -v, ulimit -d), or use fewer threads "
            "or smaller values",
            size);
    return memory;
}

/* malloc(0) may return NULL, which would look like an error: these allocate at least one byte. */
void *xmalloc(size_t size)
{
    return or_die(malloc(MAX(size, 1)), size);
}

void *xcalloc(size_t count, size_t size)
{
    return or_die(calloc(MAX(count, 1), MAX(size, 1)), size);
}

void *xrealloc(void *old, size_t size)
{
    if (old == NULL) /* realloc takes a long way to the same call */
        return xmalloc(size);
    return or_die(realloc(old, MAX(size, 1)), size);
}

void *xaligned(size_t alignment, size_t size)
{
    return or_die(aligned_alloc(alignment, size), size);
}

char *xstrdup(const char *text)
{
    return or_die(strdup(text), strlen(text) + 1);
}
