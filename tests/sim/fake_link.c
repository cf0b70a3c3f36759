/* fake_link.c -- link.h on the simulated network: a TCP connection as a sender's thread sees it. */
#include "net/link.h"

#include <stdlib.h>

#include "base/check.h"
#include "sim.h"

struct link {
    unsigned from;
    struct conn *conn; /* NULL: not open */
    struct welcome welcomed;
};

struct link *link_new(void)
{
    struct link *l = xcalloc(1, sizeof *l);

    l->from = sim_world()->current->slot;
    return l;
}

void link_close(struct link *l)
{
    if (l->conn == NULL)
        return;
    conn_unref(sim_world(), l->conn);
    l->conn = NULL;
}

void link_free(struct link *l)
{
    if (l == NULL)
        return;
    link_close(l);
    free(l);
}

bool link_is_open(const struct link *l)
{
    return l->conn != NULL;
}

struct round_trip link_round_trip(const struct link *)
{
    return (struct round_trip){};
}

enum err link_open(struct link *l, const struct address *to, const struct hello *hello, int timeout_ms,
                   struct refusal *refusal)
{
    return net_connect(sim_world(), l->from, to, hello, timeout_ms, &l->conn, &l->welcomed, refusal);
}

const struct welcome *link_welcomed(const struct link *l)
{
    return &l->welcomed;
}

/* Refusals and resets that have arrived meanwhile. */
enum err link_check(struct link *l, struct refusal *refusal)
{
    const struct conn *c = l->conn;
    uint64_t now = sim_world()->now;

    if (c->refused_at <= now) {
        *refusal = c->refusal;
        link_close(l);
        return ERR_REFUSED;
    }
    if (c->broken_at <= now) {
        link_close(l);
        return ERR_CLOSED;
    }
    return 0;
}

int link_send_now(struct link *l, enum frame_type type, struct iovec *parts, int count, struct refusal *refusal)
{
    struct world *w = sim_world();
    enum err err = 0;

    CHECK(l->conn != NULL);
    CHECK(count >= 1 && count <= LINK_PARTS_MAX);
    err = link_check(l, refusal);
    if (err != 0)
        return err;
    net_transmit(w, l->conn, type, parts, count);
    if (net_send_wait(w, l->conn) > 0)
        return LINK_UNSENT;
    /* A full send buffer: the peer reads slowly. */
    return w->clog[l->from][l->conn->to] != 0 && sim_random_event(w, 200) ? LINK_UNSENT : 0;
}

/* The thread waits for the bandwidth, which exceeds LINK_RATE_MIN, or up to its deadline. */
enum err link_send_rest(struct link *l, int timeout_ms, struct refusal *)
{
    struct world *w = sim_world();

    if (net_send_wait(w, l->conn) > 0) {
        w->work_extra += net_send_wait(w, l->conn);
        return 0;
    }
    w->work_extra += sim_below(w, (uint64_t)timeout_ms * 1000);
    if (!sim_random_event(w, 300))
        return 0;
    link_close(l);
    return ERR_TIMEOUT;
}

enum err link_send(struct link *l, enum frame_type type, struct iovec *parts, int count, int timeout_ms,
                   struct refusal *refusal)
{
    int err = link_send_now(l, type, parts, count, refusal);

    return err == LINK_UNSENT ? link_send_rest(l, timeout_ms, refusal) : err;
}

void link_set_secret(struct link *, const struct secret *)
{
    /* The simulator forges no frames. */
}

void link_set_expectation(struct link *, const struct expectation *)
{
}

void link_interrupt(struct link *)
{
    /* No task waits in the simulator. */
}
