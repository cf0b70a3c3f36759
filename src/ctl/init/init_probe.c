#include "ctl/init/init_probe.h"

#include <err.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/client/fields.h"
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

/* The body of the response replaces *cluster. */
static struct http_response ask(const struct probe *p, struct question q, struct bytes *cluster)
{
    char address[ADDRESS_MAX];
    const struct http_server server = {.address = address_format(&q.member->address, address, sizeof address),
                                       .look_up_ms = MIN(p->timeout_ms, CLIENT_RESPONSE_MS),
                                       .tls = true,
                                       .ca_file = q.trust->path,
                                       .cert_file = q.client->path};
    const struct http_request get = {.path = "/cluster", .limit_ms = MIN(p->timeout_ms, CLIENT_RESPONSE_MS)};
    struct http_response response;

    http_perform(&server, &get, &response, cluster);
    return response;
}

static enum probe_result unmet(struct why *why, const char *text)
{
    why_printf(why, "%s", text);
    return PROBE_UNMET;
}

static enum probe_result unchecked(struct why *why, const struct http_response *r)
{
    why_printf(why, "cannot be checked: %s", r->why.text);
    return r->contact == CONTACT_NOT_SENT || r->contact == CONTACT_LOST ? PROBE_UNREACHABLE : PROBE_UNMET;
}

static bool has_directory(const struct machines *listed, const json_t *member)
{
    char address[ADDRESS_MAX];

    for (const struct machine *m = listed->all; m < listed->all + listed->count; m++) {
        if (strcmp(address_format(&m->address, address, sizeof address), field_text(member, "client")) == 0)
            return true;
        if (strcmp(m->name, field_text(member, "name")) == 0)
            return true;
    }
    return false;
}

static enum probe_result check_membership(const struct machines *listed, const struct bytes *body, struct why *why)
{
    json_auto_t *cluster = fields_parse(body);
    const json_t *members = json_object_get(cluster, "members");

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (!has_directory(listed, member)) {
            why_printf(why, "is in a cluster with %s, which has no directory", field_text(member, "name"));
            return PROBE_UNLISTED;
        }
    }
    return PROBE_MET;
}

struct round {
    const struct probe *p;
    const struct machines *members;
    struct credentials c;
    struct bytes body;
};

static enum probe_result check_member(struct round *round, const struct machine *m, struct why *why)
{
    const struct probe *p = round->p;
    const struct credentials *c = &round->c;
    struct http_response r = ask(p, (struct question){m, &c->both_cas, &c->new_client}, &round->body);

    if (r.status == HTTP_UNAUTHORIZED)
        return unmet(why, "refuses the user " LAYOUT_ADMIN " with a certificate of the new CA: give it its " LAYOUT_CA);
    if (r.status != HTTP_OK)
        return unchecked(why, &r);
    if (check_membership(round->members, &round->body, why) != PROBE_MET)
        return PROBE_UNLISTED;
    if (p->goal == PROBE_TRUSTS_NEW)
        return PROBE_MET;

    r = ask(p, (struct question){m, &c->new_ca, &c->new_client}, &round->body);
    if (r.contact == CONTACT_UNUSABLE)
        return unmet(why, "still presents a certificate of the old CA");
    if (r.status != HTTP_OK)
        return unchecked(why, &r);
    if (p->goal == PROBE_PRESENTS_NEW)
        return PROBE_MET;

    r = ask(p, (struct question){m, &c->new_ca, &c->old_client}, &round->body);
    if (r.status == HTTP_OK)
        return unmet(why, "still accepts certificates of the old CA");
    if (r.status != HTTP_UNAUTHORIZED)
        return unchecked(why, &r);
    return PROBE_MET;
}

/* ---- all members ---- */

static enum probe_result await_member(struct round *round, const struct machine *m, uint64_t until_ms)
{
    struct why why;
    enum probe_result result = check_member(round, m, &why);

    while (result != PROBE_MET && clock_now_ms() < until_ms) {
        usleep(INIT_PROBE_PAUSE_US);
        result = check_member(round, m, &why);
    }
    if (result != PROBE_MET)
        warnx("%s %s", m->name, why.text);
    return result;
}

enum probe_result probe_members(const struct probe *p, const struct machines *members)
{
    struct round round = {.p = p,
                          .members = members,
                          .c = {.both_cas = open_trust(p->new_ca, p->old_ca),
                                .new_ca = open_trust(p->new_ca, NULL),
                                .old_client = open_client(p->old_ca),
                                .new_client = open_client(p->new_ca)},
                          .body.limit = BYTES_NO_LIMIT};
    const uint64_t until_ms = clock_now_ms() + p->timeout_ms;
    enum probe_result worst = PROBE_MET;

    for (const struct machine *m = members->all; m < members->all + members->count; m++) {
        const enum probe_result result = await_member(&round, m, until_ms);

        worst = MAX(worst, result);
    }
    bytes_clear(&round.body);
    close(round.c.both_cas.fd);
    close(round.c.new_ca.fd);
    close(round.c.old_client.fd);
    close(round.c.new_client.fd);
    return worst;
}
