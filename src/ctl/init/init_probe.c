#include "ctl/init/init_probe.h"

#include <err.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/client/http.h"
#include "ctl/init/init_layout.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

/* ---- the credentials ---- */

struct memory_file {
    int fd;
    char path[sizeof "/proc/self/fd/2147483647"];
};

/* It clears `content`. */
static struct memory_file memory_file_open(struct bytes *content)
{
    struct memory_file f = {.fd = memfd_create("probe", MFD_CLOEXEC)};

    if (f.fd < 0 || write(f.fd, content->data, content->size) != (ssize_t)content->size)
        err(EXIT_LOCAL_ERROR, "cannot keep a certificate in memory");
    snprintf(f.path, sizeof f.path, "/proc/self/fd/%d", f.fd);
    bytes_clear(content);
    return f;
}

/* A short life would fail on a member whose clock is ahead. */
static struct memory_file open_client(const struct ca *issuer)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    ca_certify_client(issuer, LAYOUT_ADMIN, time(NULL) + INIT_DEFAULT_TTL_S, &text);
    return memory_file_open(&text);
}

/* `second` may be NULL. */
static struct memory_file open_trust(const struct ca *first, const struct ca *second)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    ca_write_certificate(first, &text);
    if (second != NULL)
        ca_write_certificate(second, &text);
    return memory_file_open(&text);
}

struct credentials {
    struct memory_file both_cas, new_ca, old_client, new_client;
};

/* ---- one member ---- */

struct question {
    const struct machine *member;
    const struct memory_file *trust, *client;
};

static struct http_response ask(const struct probe *p, struct question q)
{
    char address[ADDRESS_MAX];
    const struct http_server server = {.address = address_format(&q.member->address, address, sizeof address),
                                       .tls = true,
                                       .ca_file = q.trust->path,
                                       .cert_file = q.client->path};
    const struct http_request get = {.path = "/status", .limit_ms = MIN(p->timeout_ms, CLIENT_RESPONSE_MS)};
    struct bytes body = {.limit = BYTES_NO_LIMIT};
    struct http_response response;

    http_perform(&server, &get, &response, &body);
    bytes_clear(&body);
    return response;
}

static int check_member(const struct probe *p, const struct credentials *c, const struct machine *m, struct why *why)
{
    struct http_response r = ask(p, (struct question){m, &c->both_cas, &c->new_client});

    if (r.status == HTTP_UNAUTHORIZED)
        return why_set(why, ERR_REFUSED, "refuses the user " LAYOUT_ADMIN " with a certificate of the new CA");
    if (r.status != HTTP_OK)
        return why_set(why, ERR_REFUSED, "cannot be checked: %s", r.why.text);
    if (p->goal == PROBE_TRUSTS_NEW)
        return 0;

    r = ask(p, (struct question){m, &c->new_ca, &c->new_client});
    if (r.contact == CONTACT_UNUSABLE)
        return why_set(why, ERR_REFUSED, "still presents a certificate of the old CA");
    if (r.status != HTTP_OK)
        return why_set(why, ERR_REFUSED, "cannot be checked: %s", r.why.text);
    if (p->goal == PROBE_PRESENTS_NEW)
        return 0;

    r = ask(p, (struct question){m, &c->new_ca, &c->old_client});
    if (r.status == HTTP_OK)
        return why_set(why, ERR_REFUSED, "still accepts certificates of the old CA");
    if (r.status != HTTP_UNAUTHORIZED)
        return why_set(why, ERR_REFUSED, "cannot be checked: %s", r.why.text);
    return 0;
}

/* ---- all members ---- */

static bool await_member(const struct probe *p, const struct credentials *c, const struct machine *m, uint64_t until_ms)
{
    struct why why;

    while (check_member(p, c, m, &why) != 0) {
        if (clock_now_ms() >= until_ms) {
            warnx("%s %s", m->name, why.text);
            return false;
        }
        usleep(INIT_PROBE_PAUSE_US);
    }
    return true;
}

bool probe_members(const struct probe *p, const struct machines *members)
{
    const struct credentials c = {.both_cas = open_trust(p->new_ca, p->old_ca),
                                  .new_ca = open_trust(p->new_ca, NULL),
                                  .old_client = open_client(p->old_ca),
                                  .new_client = open_client(p->new_ca)};
    const uint64_t until_ms = clock_now_ms() + p->timeout_ms;
    bool have_all_passed = true;

    for (const struct machine *m = members->all; m < members->all + members->count; m++) {
        if (!await_member(p, &c, m, until_ms))
            have_all_passed = false;
    }
    close(c.both_cas.fd);
    close(c.new_ca.fd);
    close(c.old_client.fd);
    close(c.new_client.fd);
    return have_all_passed;
}
