#include "cmd/tls_info.h"

#include <stddef.h>

#include "base/err.h"
#include "base/logger.h"
#include "cmd/limits.h"

struct tls_info tls_info_of(const struct options *o, struct tls_context *server, const struct tls_context *trust)
{
    struct tls_info f = {};

    if (server != NULL) {
        f.dates.begin_s = tls_context_begin(server);
        f.dates.end_s = tls_context_expiry(server);
        f.is_for_other_host = !tls_context_is_for(server, o->host);
    }
    if (o->tls_client_ca != NULL)
        f.of_clients = tls_context_ca_validity(server);
    if (trust != NULL)
        f.of_members = tls_context_ca_validity(trust);
    return f;
}

static bool ends_soon(int64_t end_s, int64_t now_s)
{
    return end_s != 0 && end_s <= now_s + CERTIFICATE_WARNING_S;
}

static const char *verb_for(int64_t end_s, int64_t now_s)
{
    return end_s <= now_s ? "expired" : "expires";
}

static void report_certificate(const struct tls_info *f, const struct options *o, int64_t now_s, struct node *n)
{
    struct why invalid = {}, ending = {}, other_host = {};

    if (now_s < f->dates.begin_s)
        why_printf(&invalid,
                   "clients reject the certificate, which is not valid before %s; check the clock, or replace %s",
                   tls_info_time(f->dates.begin_s).text, o->tls_cert);
    else if (f->dates.end_s <= now_s)
        why_printf(&invalid, "clients reject the certificate, which expired at %s; renew %s and its chain",
                   tls_info_time(f->dates.end_s).text, o->tls_cert);
    else if (ends_soon(f->dates.end_s, now_s))
        why_printf(&ending, "the certificate expires at %s; renew %s and its chain", tls_info_time(f->dates.end_s).text,
                   o->tls_cert);
    if (f->is_for_other_host)
        why_printf(&other_host,
                   "the certificate is not valid for %s, so clients that are redirected here reject it; issue a "
                   "certificate for that host, or set %s to a name in %s",
                   o->host, options_client_host_option(o), o->tls_cert);
    if (node_set_condition(n, CONDITION_CERTIFICATE_INVALID, invalid.text))
        log_error("clients refuse the certificate: file=%s begin=%s end=%s", o->tls_cert,
                  tls_info_time(f->dates.begin_s).text, tls_info_time(f->dates.end_s).text);
    if (node_set_condition(n, CONDITION_CERTIFICATE_ENDS, ending.text))
        log_warn("clients refuse the certificate from its end on: file=%s end=%s to-do=\"renew it and its chain\"",
                 o->tls_cert, tls_info_time(f->dates.end_s).text);
    node_set_condition(n, CONDITION_CERTIFICATE_OTHER_HOST, other_host.text);
}

/* Any CA in this file may be the only one of some client. */
static void report_client_ca(const struct tls_ca_validity *a, const char *path, int64_t now_s, struct node *n)
{
    struct why message = {};

    if (ends_soon(a->first_end_s, now_s))
        why_printf(
            &message,
            "the client CA %s %s at %s, which invalidates the certificates that it signed; renew it, or remove it "
            "from %s if no client needs it",
            a->first_name.text, verb_for(a->first_end_s, now_s), tls_info_time(a->first_end_s).text, path);
    if (node_set_condition(n, CONDITION_CLIENT_CA_EXPIRES, message.text))
        log_warn("an authority of clients ends: file=%s name=%s end=%s", path, a->first_name.text,
                 tls_info_time(a->first_end_s).text);
}

/* This file may be the system's bundle, in which some CA has always ended. */
static void report_member_ca(const struct tls_ca_validity *a, const char *path, int64_t now_s, struct node *n)
{
    struct why message = {};

    if (ends_soon(a->last_end_s, now_s))
        why_printf(&message, "the last CA in -tls-ca %s at %s, and joining requires a valid CA; renew %s",
                   verb_for(a->last_end_s, now_s), tls_info_time(a->last_end_s).text, path);
    if (node_set_condition(n, CONDITION_MEMBER_CA_EXPIRES, message.text))
        log_warn("the last authority of members ends: file=%s end=%s", path, tls_info_time(a->last_end_s).text);
}

void tls_info_report(const struct tls_info *f, const struct options *o, int64_t now_s, struct node *n)
{
    if (o->tls_cert != NULL)
        report_certificate(f, o, now_s, n);
    if (o->tls_client_ca != NULL)
        report_client_ca(&f->of_clients, o->tls_client_ca, now_s, n);
    if (o->tls_ca != NULL)
        report_member_ca(&f->of_members, o->tls_ca, now_s, n);
}

void tls_info_report_peer(struct validity dates, const char *path, int64_t now_s, struct node *n)
{
    struct why invalid = {}, expiring = {};

    if (now_s < dates.begin_s)
        why_printf(
            &invalid,
            "the peer certificate or its CA is not valid before %s, so new peer connections fail; check the clock, "
            "or replace %s",
            tls_info_time(dates.begin_s).text, path);
    else if (dates.end_s <= now_s)
        why_printf(&invalid,
                   "the peer certificate or its CA expired at %s, so new peer connections fail; renew %s or the CA",
                   tls_info_time(dates.end_s).text, path);
    else if (ends_soon(dates.end_s, now_s))
        why_printf(&expiring, "the peer certificate or its CA expires at %s; renew %s or the CA",
                   tls_info_time(dates.end_s).text, path);
    if (node_set_condition(n, CONDITION_PEER_CERTIFICATE_INVALID, invalid.text))
        log_error("peer certificate invalid: error=\"%s\"", invalid.text);
    if (node_set_condition(n, CONDITION_PEER_CERTIFICATE_EXPIRES, expiring.text))
        log_warn("peer certificate expires soon: file=%s expires=%s", path, tls_info_time(dates.end_s).text);
}
