#include "net/resolver.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/thread.h"

struct name {
    char host[sizeof((struct address *)NULL)->host];
    struct ip_addresses addresses;
    int error;                    /* from getaddrinfo, for the last completed look-up */
    bool is_pending;              /* a thread is looking the name up */
    unsigned waiters;             /* callers of resolver_find */
    uint64_t started_ms;          /* when the latest look-up began */
    uint64_t unresolved_since_ms; /* 0: the latest look-up has succeeded */
    uint64_t kept_until_ms;
};

/* `lock` is a leaf, and is not held during a look-up. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t completed;
    struct name names[RESOLVER_NAMES_MAX];
} cache = {.lock = PTHREAD_MUTEX_INITIALIZER, .completed = PTHREAD_COND_INITIALIZER};

/* ---- getaddrinfo ---- */

/* Returns getaddrinfo's code. localhost is the loopback interface even if /etc/hosts lacks it, and
 * needs no name server [RFC 6761, 6.3]. For a NULL name, getaddrinfo returns the loopback
 * addresses, or with AI_PASSIVE the wildcard addresses. */
static int query(const char *host, int flags, struct ip_addresses *out)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV | flags};
    const bool is_localhost = host != NULL && strcasecmp(host, "localhost") == 0;
    struct addrinfo *list = NULL;
    const int error = getaddrinfo(is_localhost ? NULL : host, "0", &hints, &list);

    if (error != 0)
        return error == EAI_SYSTEM && err_lacks_resources(errno) ? EAI_MEMORY : error;
    *out = (struct ip_addresses){};
    for (const struct addrinfo *a = list; a != NULL && out->count < RESOLVER_ADDRESSES_MAX; a = a->ai_next)
        memcpy(&out->all[out->count++], a->ai_addr, MIN(a->ai_addrlen, sizeof out->all[0]));
    freeaddrinfo(list);
    return 0;
}

static enum err err_of(int error)
{
    return error == EAI_MEMORY ? ERR_NO_RESOURCES : ERR_RESOLVE;
}

static void set_port(struct ip_addresses *addresses, uint16_t port)
{
    for (union ip_address *a = addresses->all; a < addresses->all + addresses->count; a++) {
        if (a->any.sa_family == AF_INET)
            a->v4.sin_port = htons(port);
        else
            a->v6.sin6_port = htons(port);
    }
}

enum err resolver_query(const char *host, uint16_t port, struct ip_addresses *out)
{
    const int error = query(host, host == NULL ? AI_PASSIVE : 0, out);

    if (error != 0)
        return err_of(error);
    set_port(out, port);
    return 0;
}

/* Resolving localhost is not free: getaddrinfo opens sockets to sort its two addresses. */
static bool needs_look_up(const char *host)
{
    struct ip_addresses ignored;

    return strcasecmp(host, "localhost") != 0 && query(host, AI_NUMERICHOST, &ignored) != 0;
}

static void *look_up(void *name)
{
    struct name *n = name;
    struct ip_addresses found = {};
    const int error = query(n->host, 0, &found);

    pthread_mutex_lock(&cache.lock);
    if (error == 0 || clock_now_ms() >= n->kept_until_ms)
        n->addresses = found;
    if (error == 0)
        n->unresolved_since_ms = 0;
    n->error = error;
    n->is_pending = false;
    pthread_cond_broadcast(&cache.completed);
    pthread_mutex_unlock(&cache.lock);
    return NULL;
}

/* ---- the cache; these functions need the lock ---- */

static struct name *find_name(const char *host)
{
    for (struct name *n = cache.names; n < cache.names + RESOLVER_NAMES_MAX; n++)
        if (strcasecmp(n->host, host) == 0)
            return n;
    return NULL;
}

/* A new name replaces the one with the oldest look-up. Returns NULL if all names are in use. */
static struct name *find_or_add_name(const char *host, uint64_t now)
{
    struct name *chosen = find_name(host);

    if (chosen != NULL)
        return chosen;
    for (struct name *n = cache.names; n < cache.names + RESOLVER_NAMES_MAX; n++) {
        const bool is_in_use = n->is_pending || n->waiters > 0 || now < n->kept_until_ms;

        if (!is_in_use && (chosen == NULL || n->started_ms < chosen->started_ms))
            chosen = n;
    }
    if (chosen == NULL)
        return NULL;
    *chosen = (struct name){};
    snprintf(chosen->host, sizeof chosen->host, "%s", host);
    return chosen;
}

static void start_look_up(struct name *n, uint64_t now)
{
    pthread_t thread;

    if (n->is_pending)
        return;
    if (now >= n->kept_until_ms && now >= n->started_ms + RESOLVER_UNUSED_MS)
        n->addresses.count = 0;
    n->started_ms = now;
    if (n->unresolved_since_ms == 0)
        n->unresolved_since_ms = now;
    n->is_pending = thread_start(&thread, "resolver", RESOLVER_STACK_BYTES, look_up, n) == 0;
    if (n->is_pending)
        pthread_detach(thread);
    else
        n->error = EAI_MEMORY;
}

static bool is_interrupted(struct socket_wait w)
{
    return poll(&(struct pollfd){.fd = w.wake, .events = POLLIN}, 1, 0) > 0;
}

/* The shortened wait counts from the start of the look-up, so a silent name server delays only the
 * connection that started it. */
static enum err await_addresses(struct name *n, struct socket_wait w, struct ip_addresses *out)
{
    uint64_t now = clock_now_ms();
    const uint64_t part_ms = (MAX(w.until_ms, now) - now) / RESOLVER_WAIT_PART;

    start_look_up(n, now);
    const uint64_t started_ms = n->started_ms;
    const uint64_t until_ms = n->addresses.count > 0 ? started_ms + part_ms : w.until_ms;

    while (n->is_pending && n->started_ms == started_ms && now < until_ms) {
        const struct timespec until = clock_timespec(MIN(until_ms, now + RESOLVER_INTERRUPT_MS) * 1000);

        if (is_interrupted(w))
            return ERR_CLOSED;
        n->waiters++;
        pthread_cond_clockwait(&cache.completed, &cache.lock, CLOCK_MONOTONIC, &until);
        n->waiters--;
        now = clock_now_ms();
    }
    if (n->addresses.count == 0)
        return err_of(n->error);
    *out = n->addresses;
    return 0;
}

/* ---- the interface to the cache ---- */

enum err resolver_find(const struct address *to, struct socket_wait w, struct ip_addresses *out)
{
    if (!needs_look_up(to->host))
        return resolver_query(to->host, to->port, out);
    pthread_mutex_lock(&cache.lock);
    struct name *n = find_or_add_name(to->host, clock_now_ms());
    const enum err err = n != NULL ? await_addresses(n, w, out) : ERR_NO_RESOURCES;
    pthread_mutex_unlock(&cache.lock);
    if (err == 0)
        set_port(out, to->port);
    return err;
}

void resolver_keep(const char *host)
{
    if (!needs_look_up(host))
        return;
    pthread_mutex_lock(&cache.lock);
    const uint64_t now = clock_now_ms();
    struct name *n = find_or_add_name(host, now);

    if (n != NULL) {
        n->kept_until_ms = now + RESOLVER_KEEP_MS;
        if (n->error != 0 || now >= n->started_ms + RESOLVER_REFRESH_MS)
            start_look_up(n, now);
    }
    pthread_mutex_unlock(&cache.lock);
}

struct resolver_status resolver_status(const char *host)
{
    struct resolver_status status = {};

    pthread_mutex_lock(&cache.lock);
    const struct name *n = find_name(host);

    if (n != NULL) {
        status.error = n->error != 0 ? gai_strerror(n->error) : NULL;
        status.unresolved_ms = n->unresolved_since_ms != 0 ? clock_now_ms() - n->unresolved_since_ms : 0;
        status.has_addresses = n->addresses.count > 0;
    }
    pthread_mutex_unlock(&cache.lock);
    return status;
}
