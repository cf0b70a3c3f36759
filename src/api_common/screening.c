/* A browser sends the requests of any page from inside the network that it is in. Two checks
 * protect against pages of other sites:
 *
 * - Such a page cannot change anything. Browsers state the origin of a request in Sec-Fetch-Site,
 *   older ones in Origin, which must then be the host that the request is sent to. Programs send
 *   neither and are not affected. A page from another port of the same host belongs to another
 *   site. Such a page cannot read anything either, because it gets no Access-Control headers. The
 *   exceptions are the console of another member, for some routes (api/page.c), and the origins
 *   that -cors lists (cors.c).
 * - DNS rebinding: a page can point its own host name at this machine after it was loaded, and then
 *   counts as the same site. It has no credentials, and fails a TLS handshake. A server without
 *   either defence therefore answers browsers only if they use its own names, or those that no
 *   other person can own: localhost, an address, or a name without a dot. Programs can use any
 *   name. etcd has no such check, so a server that is started as etcd makes it only on loopback. */
#include "api_common/screening.h"

#include <strings.h>

#include "api_common/context.h"
#include "api_common/cors.h"
#include "api_common/response.h"
#include "auth/users.h"
#include "base/address.h"
#include "base/advice.h"
#include "base/site.h"
#include "base/text.h"

/* The reason is for the log and the audit log, and the message is for the client. */
struct denial {
    int status;
    const char *code, *reason, *message;
};

static void deny(struct http_request *r, struct denial denial)
{
    r->denial = denial.reason;
    response_send_error(r, denial.status, denial.code, "%s", denial.message);
}

/* ---- pages of other sites ---- */

/* A browser adds its user's cached password or client certificate to a form's POST, which needs no
 * preflight. A token takes precedence over the certificate only if authentication is enabled. */
static bool may_have_visitor_credentials(const struct http_request *r)
{
    struct view authorization = r->head.fields.headers[HEADER_AUTHORIZATION];

    if (text_skip(&authorization, "Basic "))
        return true;
    if (authorization.size > 0 && users_auth_enabled(scratch_of(r)->api->users))
        return false;
    return http_request_certificate(r) != NULL;
}

bool screen_site(struct http_request *r)
{
    const struct site_headers headers = {.fetch_site = http_request_header(r, HEADER_SEC_FETCH_SITE),
                                         .origin = http_request_header(r, HEADER_ORIGIN),
                                         .host = http_request_header(r, HEADER_HOST)};

    if (site_is_same(headers))
        return true;
    if (!cors_allows(r))
        deny(r, (struct denial){403, "cross_site", "the Origin header is not allowed",
                                "cross-origin requests are not allowed"});
    else if (may_have_visitor_credentials(r))
        deny(r, (struct denial){403, "cross_site", "a cross-origin write needs a token",
                                "a cross-origin write cannot use a password or a client certificate: send "
                                "\"Authorization: Bearer TOKEN\""});
    else
        return true;
    return false;
}

/* ---- DNS rebinding ---- */

/* A name may end with the dot of the DNS root. */
static bool is_same_name(struct view a, struct view b)
{
    a = text_trim(a, ". ");
    b = text_trim(b, ". ");
    if (a.size == 0 || a.size != b.size)
        return false;
    return strncasecmp((const char *)a.data, (const char *)b.data, a.size) == 0;
}

/* `list` is separated by commas, and may be NULL. */
static bool lists_host(const char *list, const struct http_request *r)
{
    const char *header = http_request_header(r, HEADER_HOST);
    struct address given = {};

    if (list == NULL)
        return false;
    if (header != NULL)
        (void)address_parse_input(header, HTTP_PORT, &given);
    for (struct view rest = view_of_text(list); rest.size > 0;) {
        const struct view name = text_trim(text_cut(&rest, ','), " ");

        if (view_equal(name, view_of_text("*")) || is_same_name(name, view_of_text(given.host)))
            return true;
    }
    return false;
}

static bool has_foreign_host(const struct http_request *r)
{
    const struct api_options *o = &scratch_of(r)->api->options;
    const char *host = http_request_header(r, HEADER_HOST);

    if (host == NULL || !site_is_public_name(host))
        return false;
    return !lists_host(o->names.host, r) && !lists_host(o->names.bind, r) && !lists_host(o->names.listed, r);
}

static bool is_open_to_pages(const struct http_request *r)
{
    const struct api_context *api = scratch_of(r)->api;

    if (api->options.etcd.names_etcd_flags)
        return api->options.local_only || r->is_local_only;
    return !r->http->speaks_tls && !users_need_credentials(api->users);
}

static bool may_be_rebound(const struct http_request *r)
{
    return client_is_browser(r) && is_open_to_pages(r) && has_foreign_host(r);
}

static void refuse_rebound(struct http_request *r)
{
    const char *message = advice("the Host header has a name that is not this server's, as in a DNS rebinding attack: "
                                 "use its own name, its address or localhost, or list the name in -allowed-hosts");

    deny(r, (struct denial){403, "strange_host", "the Host header is not a name of this server", message});
}

/* ---- the head ---- */

static void refuse_fault(struct http_request *r)
{
    const struct http_head_error *fault = &r->head.error;

    if (fault->status == 400)
        response_send_invalid(r, "%s", fault->text);
    else
        response_send_error(r, fault->status, fault->status == 431 ? "head_too_large" : "bad_request", "%s",
                            fault->text);
}

static void refuse_without_tls(struct http_request *r)
{
    const char *host = http_request_header(r, HEADER_HOST);

    if (host == NULL)
        host = "";
    if (host[0] != '\0')
        response_add_location(r, true, host);
    r->response.closes = true;
    response_send_error(r, 400, "tls_required", "this port requires TLS: use https://%.300s", host);
}

static bool has_other_expectation(const struct http_request *r)
{
    return r->head.expects_continue && strcasecmp(http_request_header(r, HEADER_EXPECT), "100-continue") != 0;
}

/* The part would be stored as the whole value [RFC 9110 14.5]. */
static bool is_partial_upload(const struct http_request *r)
{
    const bool uploads = r->head.method == METHOD_POST || r->head.method == METHOD_PUT;

    return uploads && http_request_header(r, HEADER_CONTENT_RANGE) != NULL;
}

bool screen_head(struct http_request *r)
{
    if (r->head.error.text != NULL)
        refuse_fault(r);
    else if (r->head.fields.repeated != NULL)
        response_send_invalid(r, "two %s headers", r->head.fields.repeated);
    else if (has_other_expectation(r))
        response_send_error(r, 417, "bad_request", "only \"Expect: 100-continue\" is supported");
    else if (is_partial_upload(r))
        response_send_invalid(r, "Content-Range: partial uploads are not supported, send the whole value");
    else if (may_be_rebound(r))
        refuse_rebound(r);
    else if (r->lacks_tls)
        refuse_without_tls(r);
    else if (r->allowed_hosts != NULL && !lists_host(r->allowed_hosts, r))
        deny(r, (struct denial){421, "strange_host", "the Host header is not in --host-whitelist",
                                "the Host header is not in --host-whitelist: use a listed host, or https"});
    else
        return true;
    return false;
}

void screen_refuse_stopping(struct http_request *r)
{
    r->response.closes = true;
    response_send_error(r, 503, "stopping", "this server is stopping");
}

bool screen_stopping(struct http_request *r)
{
    if (atomic_load(&r->http->stage) != HTTP_STOPPING)
        return true;
    screen_refuse_stopping(r);
    return false;
}
