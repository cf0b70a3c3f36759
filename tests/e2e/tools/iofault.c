/* iofault.c -- disk faults for a real process: preload it (LD_PRELOAD), and calls on the files of
 * IOF_PATH (a part of their paths) fail by rules.
 *
 *     IOF_RULES   a file of rules, one in each line: OPERATION:WHICH:ACTION. It is read again at
 *                 each call, so rules can change at any time.
 *     IOF_COUNT   a file of eight bytes with the number of calls so far, for tests that go through
 *                 all of them.
 *
 * OPERATION is one of:
 *     write       pwrite, write, writev
 *     sync        fsync, fdatasync
 *     fdatasync   fdatasync alone
 *     name        open that makes a file, rename, unlink, mkdir, rmdir, ftruncate
 *     any         any of these
 *     look        open, pread, read, which change nothing
 *     all         all of them
 *     resolve     realpath, which is not part of "all", is not counted, and can only be delayed
 *
 * WHICH is #N, the Nth of all these calls of the process, or *, each. ACTION is an errno by name
 * (EIO, ENOSPC); short (half is written or read; a call that cannot be done by half succeeds); kill
 * (the process is killed before the call); or delay and a number of milliseconds, which ends early
 * when the rule is removed. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define RULES_MAX  4096
#define SECTOR     512
#define DELAY_STEP 10 /* milliseconds between two checks whether a delay is over */

enum operation {
    OPERATION_WRITE,
    OPERATION_SYNC,
    OPERATION_FDATASYNC,
    OPERATION_NAME,
    OPERATION_LOOK,
    OPERATION_RESOLVE
};
enum rule_result { GO_ON, FAIL, HALF }; /* FAIL: errno is set */

static atomic_ullong *calls;

/* The function of libc that ours replaces. ISO C has no conversion for it. */
static void find_real(const char *name, void *function)
{
    void *symbol = dlsym(RTLD_NEXT, name);

    if (symbol == NULL)
        abort();
    memcpy(function, &symbol, sizeof symbol);
}

/* Calls the kernel directly, not our own functions. */
static int open_raw(const char *path, int flags)
{
    return (int)syscall(SYS_openat, AT_FDCWD, path, flags | O_CLOEXEC, 0600);
}

static uint64_t count_call(void)
{
    return atomic_fetch_add(calls, 1) + 1;
}

/* Runs before main, so there is only one thread. */
[[gnu::constructor]]
static void open_count(void)
{
    static atomic_ullong without_file;
    const char *path = getenv("IOF_COUNT");
    void *at = MAP_FAILED;
    int fd = path != NULL ? open_raw(path, O_RDWR) : -1;

    if (fd >= 0) {
        at = mmap(NULL, sizeof *calls, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        close(fd);
    }
    calls = at != MAP_FAILED ? at : &without_file;
}

/* ---- which files ---- */

static bool path_is_ours(const char *path)
{
    const char *part = getenv("IOF_PATH");

    return part != NULL && strstr(path, part) != NULL;
}

static bool fd_is_ours(int fd)
{
    char link[64], path[1024];
    ssize_t size = 0;

    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    size = readlink(link, path, sizeof path - 1);
    if (size <= 0)
        return false;
    path[size] = '\0';
    return path_is_ours(path);
}

/* ---- rules ---- */

static bool operation_matches(const char *name, enum operation op)
{
    if (op != OPERATION_RESOLVE && (strcmp(name, "all") == 0 || (strcmp(name, "any") == 0 && op != OPERATION_LOOK)))
        return true;
    switch (op) {
    case OPERATION_WRITE:
        return strcmp(name, "write") == 0;
    case OPERATION_SYNC:
        return strcmp(name, "sync") == 0;
    case OPERATION_FDATASYNC:
        return strcmp(name, "sync") == 0 || strcmp(name, "fdatasync") == 0;
    case OPERATION_NAME:
        return strcmp(name, "name") == 0;
    case OPERATION_LOOK:
        return strcmp(name, "look") == 0;
    case OPERATION_RESOLVE:
        return strcmp(name, "resolve") == 0;
    }
    return false;
}

static bool which_matches(const char *which, uint64_t number)
{
    return which[0] == '*' || (which[0] == '#' && strtoull(which + 1, NULL, 10) == number);
}

/* The action of the first rule that applies to this call; false: none. */
static bool find_rule(enum operation op, uint64_t number, char action[32])
{
    const char *path = getenv("IOF_RULES");
    char text[RULES_MAX], name[16], which[24];
    ssize_t size = 0;
    int fd = path != NULL ? open_raw(path, O_RDONLY) : -1;

    if (fd < 0)
        return false;
    size = read(fd, text, sizeof text - 1);
    close(fd);
    text[size > 0 ? size : 0] = '\0';
    for (char *rest = text, *line = NULL; (line = strtok_r(rest, "\n", &rest)) != NULL;)
        if (sscanf(line, "%15[^:]:%23[^:]:%31s", name, which, action) == 3 && operation_matches(name, op) &&
            which_matches(which, number))
            return true;
    return false;
}

static void delay(enum operation op, uint64_t number, unsigned long ms)
{
    char action[32];

    for (unsigned long waited = 0; waited < ms && find_rule(op, number, action); waited += DELAY_STEP)
        nanosleep(&(struct timespec){.tv_nsec = DELAY_STEP * 1000000L}, NULL);
}

static enum rule_result apply_rules(enum operation op)
{
    uint64_t number = count_call();
    char action[32];

    if (!find_rule(op, number, action))
        return GO_ON;
    if (strcmp(action, "kill") == 0)
        raise(SIGKILL);
    if (strcmp(action, "short") == 0)
        return op == OPERATION_WRITE || op == OPERATION_LOOK ? HALF : GO_ON;
    if (strncmp(action, "delay", 5) == 0) {
        delay(op, number, strtoul(action + 5, NULL, 10));
        return GO_ON;
    }
    errno = strcmp(action, "ENOSPC") == 0 ? ENOSPC : EIO;
    return FAIL;
}

static enum rule_result apply_rules_fd(int fd, enum operation op)
{
    return fd_is_ours(fd) ? apply_rules(op) : GO_ON;
}

static enum rule_result apply_rules_path(const char *path, enum operation op)
{
    return path_is_ours(path) ? apply_rules(op) : GO_ON;
}

/* ---- in the place of libc's ---- */

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    ssize_t (*real)(int, const void *, size_t, off_t);
    enum rule_result v = apply_rules_fd(fd, OPERATION_WRITE);

    find_real("pwrite", &real);
    if (v == HALF) /* disks write a sector as a whole, and the journal relies on that */
        n = n % SECTOR == 0 && offset % SECTOR == 0 ? n / 2 / SECTOR * SECTOR : n / 2;
    return v == FAIL ? -1 : real(fd, buf, n, offset);
}

ssize_t write(int fd, const void *buf, size_t n)
{
    ssize_t (*real)(int, const void *, size_t);
    enum rule_result v = apply_rules_fd(fd, OPERATION_WRITE);

    find_real("write", &real);
    return v == FAIL ? -1 : real(fd, buf, v == HALF ? n / 2 : n);
}

ssize_t writev(int fd, const struct iovec *iovec, int count)
{
    ssize_t (*real)(int, const struct iovec *, int);
    enum rule_result v = apply_rules_fd(fd, OPERATION_WRITE);

    find_real("writev", &real);
    return v == FAIL ? -1 : real(fd, iovec, v == HALF ? (count + 1) / 2 : count);
}

ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    ssize_t (*real)(int, void *, size_t, off_t);
    enum rule_result v = apply_rules_fd(fd, OPERATION_LOOK);

    find_real("pread", &real);
    return v == FAIL ? -1 : real(fd, buf, v == HALF ? (nbytes + 1) / 2 : nbytes, offset);
}

ssize_t read(int fd, void *buf, size_t nbytes)
{
    ssize_t (*real)(int, void *, size_t);
    enum rule_result v = apply_rules_fd(fd, OPERATION_LOOK);

    find_real("read", &real);
    return v == FAIL ? -1 : real(fd, buf, v == HALF ? (nbytes + 1) / 2 : nbytes);
}

int fdatasync(int fildes)
{
    int (*real)(int);

    find_real("fdatasync", &real);
    return apply_rules_fd(fildes, OPERATION_FDATASYNC) == FAIL ? -1 : real(fildes);
}

int fsync(int fd)
{
    int (*real)(int);

    find_real("fsync", &real);
    return apply_rules_fd(fd, OPERATION_SYNC) == FAIL ? -1 : real(fd);
}

int ftruncate(int fd, off_t length)
{
    int (*real)(int, off_t);

    find_real("ftruncate", &real);
    return apply_rules_fd(fd, OPERATION_NAME) == FAIL ? -1 : real(fd, length);
}

int open(const char *file, int oflag, ...)
{
    int (*real)(const char *, int, ...);
    mode_t mode = 0;
    va_list arguments;

    va_start(arguments, oflag);
    if ((oflag & O_CREAT) != 0)
        mode = va_arg(arguments, mode_t);
    va_end(arguments);
    find_real("open", &real);
    if (apply_rules_path(file, (oflag & O_CREAT) != 0 ? OPERATION_NAME : OPERATION_LOOK) == FAIL)
        return -1;
    return real(file, oflag, mode);
}

static char *resolve(const char *name, char *resolved)
{
    char *(*real)(const char *, char *);
    char action[32];

    find_real("realpath", &real);
    if (path_is_ours(name) && find_rule(OPERATION_RESOLVE, 0, action))
        delay(OPERATION_RESOLVE, 0, strtoul(action + strlen("delay"), NULL, 10));
    return real(name, resolved);
}

char *realpath(const char *name, char *resolved)
{
    return resolve(name, resolved);
}

/* A build with _FORTIFY_SOURCE calls this variant. */
char *checked_realpath(const char *name, char *resolved, size_t size) __asm__("__realpath_chk");
char *checked_realpath(const char *name, char *resolved, size_t)
{
    return resolve(name, resolved);
}

int rename(const char *old, const char *new)
{
    int (*real)(const char *, const char *);

    find_real("rename", &real);
    return apply_rules_path(new, OPERATION_NAME) == FAIL ? -1 : real(old, new);
}

int unlink(const char *name)
{
    int (*real)(const char *);

    find_real("unlink", &real);
    return apply_rules_path(name, OPERATION_NAME) == FAIL ? -1 : real(name);
}

int rmdir(const char *path)
{
    int (*real)(const char *);

    find_real("rmdir", &real);
    return apply_rules_path(path, OPERATION_NAME) == FAIL ? -1 : real(path);
}

int mkdir(const char *path, mode_t mode)
{
    int (*real)(const char *, mode_t);

    find_real("mkdir", &real);
    return apply_rules_path(path, OPERATION_NAME) == FAIL ? -1 : real(path, mode);
}
