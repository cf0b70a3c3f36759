#include "store/lmdb/guard.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdcountof.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "store/disk/mapped_file.h"
#include "store/lmdb/limits.h"

static _Atomic(struct guarded_file *) watched[GUARDS_MAX];
thread_local struct guarded_file *guard_at_work;

/* Everything below may run in a signal handler, so it makes only system calls. */

static void put(int fd, const char *text)
{
    ssize_t written = write(fd, text, strlen(text));

    (void)written; /* an error cannot be reported */
}

/* Uses a single write, so that the logger's thread cannot insert a line between the parts. */
static void put_line(const char *const *parts, size_t count)
{
    char line[2 * PATH_MAX];
    size_t used = 0;

    for (size_t i = 0; i < count; i++) {
        const size_t size = strnlen(parts[i], sizeof line - 1 - used);

        memcpy(line + used, parts[i], size);
        used += size;
    }
    line[used] = '\0';
    put(STDERR_FILENO, line);
}

void guard_end(const struct guarded_file *g, const char *what)
{
    const char *const line[] = {"raftd: ", g->path, " cannot be used: ", what, "; ", g->advice, "\n"};
    int fd = g->marker_path != NULL ? open(g->marker_path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600) : -1;

    if (fd >= 0) {
        put(fd, g->text);
        (void)fsync(fd);
    }
    put_line(line, countof(line));
    check_name_entry();
    _exit(EXIT_FAILURE);
}

static const struct guarded_file *guard_of(const void *address)
{
    for (unsigned i = 0; i < GUARDS_MAX; i++) {
        const struct guarded_file *g = atomic_load(&watched[i]);

        if (g != NULL && g->base != NULL && (uintptr_t)address - (uintptr_t)g->base < g->size)
            return g;
    }
    return NULL;
}

static void on_fault(int number, siginfo_t *info, void *)
{
    const struct guarded_file *g = guard_at_work != NULL ? guard_at_work : guard_of(info->si_addr);

    if (number != SIGBUS) {
        if (guard_at_work != NULL)
            guard_end(guard_at_work, "it has an invalid page");
        /* Not caused by a corrupt file: a bug ends as usual, with a core dump if enabled. */
        (void)signal(number, SIG_DFL);
        return;
    }
    mapped_file_handle_fault();
    if (g != NULL)
        guard_end(g, "it cannot be read: the disk is failing, or the file was truncated or is corrupt");
    put(STDERR_FILENO, "raftd: a file of DATADIR cannot be read: the disk is failing, or the file was truncated; "
                       "restore DATADIR, or join again with another DATADIR\n");
    _exit(EXIT_FAILURE);
}

void guard_install(void)
{
    struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO};

    sigemptyset(&action.sa_mask);
    (void)sigaction(SIGSEGV, &action, NULL);
    (void)sigaction(SIGFPE, &action, NULL); /* LMDB divides by the page size in the file */
    action.sa_flags |= SA_NODEFER;          /* for mapped_file_handle_fault */
    (void)sigaction(SIGBUS, &action, NULL);
}

void guard_replace(struct guarded_file *old, struct guarded_file *fresh)
{
    for (unsigned i = 0; i < GUARDS_MAX; i++) {
        struct guarded_file *expected = old;

        if (atomic_compare_exchange_strong(&watched[i], &expected, fresh))
            return;
    }
}
