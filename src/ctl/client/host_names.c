/* getaddrinfo cannot be interrupted. The server's resolver (net/resolver.h) leaves it running in a
 * thread, which raftctl cannot afford because it forks. So each look-up runs in a child process,
 * which continues after the request has given up, and whose result serves a later request. */
#include "ctl/client/host_names.h"

#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <resolv.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/address.h"
#include "base/check.h"
#include "base/clock.h"
#include "ctl/limits.h"
#include "store/disk/file.h"

struct look_up {
    int error;                               /* of getaddrinfo */
    uint64_t expires_ms;                     /* 0 after an error */
    char entry[CLIENT_NAME_ENTRY_MAX_BYTES]; /* "HOST:PORT:IP,IP", or "" */
};
static_assert(sizeof(struct look_up) <= PIPE_BUF, "one read returns the whole result");

struct host_name {
    char address[ADDRESS_MAX]; /* HOST:PORT */
    struct look_up last;
    uint64_t began_ms;
    pid_t child;  /* of the running look-up, or 0 */
    pid_t parent; /* of that child; a fork of raftctl inherits the cache, but not the child */
    int result_fd;
};

static struct host_name cache[CLIENT_SERVERS_MAX];
/* True from a look-up that was not ready in time until a name is resolved. */
static bool are_name_servers_silent;

/* ---- one look-up ---- */

/* Unlike the variable RES_OPTIONS, _res affects neither later look-ups nor the user's jobs. */
static int look_up_briefly(const char *host, struct addrinfo **out)
{
    if (res_init() != 0)
        return EAI_SYSTEM;
    const int timeout_s = _res.retrans;
    const int attempts = _res.retry;

    _res.retrans = CLIENT_NAME_SERVER_TIMEOUT_S;
    _res.retry = 1;
    const int error = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, out);
    _res.retrans = timeout_s;
    _res.retry = attempts;
    return error;
}

static void append_ip(struct look_up *result, const char *address, const struct addrinfo *found)
{
    const size_t used = strlen(result->entry);
    const size_t room = sizeof result->entry - used;
    char ip[NI_MAXHOST];

    if (getnameinfo(found->ai_addr, found->ai_addrlen, ip, sizeof ip, NULL, 0, NI_NUMERICHOST) != 0)
        return;
    if (strchr(ip, '%') != NULL) /* an entry cannot have the zone of a link-local address */
        return;
    const int size = snprintf(result->entry + used, room, found->ai_family == AF_INET6 ? "%s%c[%s]" : "%s%c%s",
                              used == 0 ? address : "", used == 0 ? ':' : ',', ip);
    if ((size_t)size >= room)
        result->entry[used] = '\0';
}

static void look_up(const char *address, const char *host, struct look_up *out)
{
    const uint64_t began_ms = clock_now_ms();
    struct addrinfo *list = NULL;

    memset(out, 0, sizeof *out);
    out->error = look_up_briefly(host, &list);
    if (out->error != 0)
        out->error = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list);
    if (out->error != 0)
        return;
    for (const struct addrinfo *found = list; found != NULL; found = found->ai_next)
        append_ip(out, address, found);
    freeaddrinfo(list);

    const uint64_t took_ms = clock_now_ms() - began_ms;
    out->expires_ms = began_ms + took_ms + MIN(CLIENT_NAME_REUSE_FACTOR * took_ms, CLIENT_NAME_REUSE_MAX_MS);
}

/* ---- the child ---- */

/* The child must neither run raftctl's signal handlers, nor keep its pipes and file locks open. */
[[noreturn]]
static void run_child(const struct host_name *name, const char *host, int result_fd)
{
    struct look_up result;
    sigset_t all;

    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != name->parent)
        _exit(1);
    if (file_redirect(STDIN_FILENO, result_fd) != 0)
        _exit(1);
    closefrom(STDIN_FILENO + 1);
    look_up(name->address, host, &result);
    _exit(write(STDIN_FILENO, &result, sizeof result) < 0);
}

/* Returns false if there is no process or descriptor to spare. */
static bool start_child(struct host_name *name, const char *host)
{
    int ends[2];

    CHECK(name->child == 0);
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;
    name->parent = getpid();
    const pid_t child = fork();
    if (child == 0)
        run_child(name, host, ends[1]);
    close(ends[1]);
    if (child < 0) {
        close(ends[0]);
        return false;
    }
    name->child = child;
    name->result_fd = ends[0];
    name->began_ms = clock_now_ms();
    return true;
}

static bool is_running(const struct host_name *name)
{
    return name->child != 0 && name->parent == getpid();
}

static void end_child(struct host_name *name)
{
    if (is_running(name)) {
        /* If another part of raftctl has reaped the child, its ID may belong to another process. */
        if (waitpid(name->child, NULL, WNOHANG) == 0) {
            kill(name->child, SIGKILL);
            waitpid(name->child, NULL, 0);
        }
        close(name->result_fd);
    }
    name->child = 0;
}

/* Takes the result of the running look-up if it arrives by `until_ms`. */
static void await_child(struct host_name *name, uint64_t until_ms)
{
    struct pollfd result = {.fd = name->result_fd, .events = POLLIN};

    for (;;) {
        const uint64_t now_ms = clock_now_ms();
        const uint64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 0;

        if (poll(&result, 1, (int)MIN(left_ms, INT_MAX)) > 0)
            break;
        if (left_ms == 0)
            return;
    }
    if (read(name->result_fd, &name->last, sizeof name->last) != (ssize_t)sizeof name->last)
        name->last = (struct look_up){.error = EAI_SYSTEM};
    end_child(name);
}

/* ---- the cache ---- */

/* A new name replaces the one that expires first. */
static struct host_name *find_or_add(const char *address)
{
    struct host_name *oldest = cache;

    for (struct host_name *name = cache; name < cache + CLIENT_SERVERS_MAX; name++) {
        if (strcmp(name->address, address) == 0)
            return name;
        if (MAX(name->last.expires_ms, name->began_ms) < MAX(oldest->last.expires_ms, oldest->began_ms))
            oldest = name;
    }
    end_child(oldest);
    memset(oldest, 0, sizeof *oldest);
    snprintf(oldest->address, sizeof oldest->address, "%s", address);
    return oldest;
}

/* Afterwards name->last is up to date, unless the look-up is still running. */
static void refresh(struct host_name *name, const char *host, uint64_t limit_ms)
{
    if (is_running(name))
        await_child(name, 0);
    if (clock_now_ms() < name->last.expires_ms)
        return;
    if (!is_running(name)) {
        end_child(name);
        if (!start_child(name, host)) {
            look_up(name->address, host, &name->last);
            return;
        }
    }
    await_child(name, name->began_ms + (are_name_servers_silent ? limit_ms / CLIENT_NAMES_PER_WAIT : limit_ms));
}

/* libcurl resolves IP addresses, localhost and its subdomains without a name server. */
static bool needs_name_server(const char *host)
{
    const char *last_dot = strrchr(host, '.');
    const char *last_label = last_dot != NULL ? last_dot + 1 : host;
    struct addrinfo *list = NULL;

    if (strcasecmp(last_label, "localhost") == 0)
        return false;
    if (getaddrinfo(host, NULL, &(struct addrinfo){.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM}, &list) != 0)
        return true;
    freeaddrinfo(list);
    return false;
}

enum err host_names_resolve(const char *address, uint64_t limit_ms, const char **entry, struct why *why)
{
    struct address parsed;

    if (address_parse(address, &parsed) != 0 || !needs_name_server(parsed.host)) {
        *entry = NULL;
        return 0;
    }
    struct host_name *name = find_or_add(address);
    refresh(name, parsed.host, limit_ms);
    if (is_running(name)) {
        are_name_servers_silent = true;
        return why_set(why, ERR_RESOLVE, "Could not resolve host: %s (no name server has responded)", parsed.host);
    }
    if (name->last.error != 0)
        return why_set(why, ERR_RESOLVE, "Could not resolve host: %s", parsed.host);
    are_name_servers_silent = false;
    *entry = name->last.entry[0] != '\0' ? name->last.entry : NULL;
    return 0;
}

void host_names_cancel(void)
{
    for (struct host_name *name = cache; name < cache + CLIENT_SERVERS_MAX; name++)
        end_child(name);
}
