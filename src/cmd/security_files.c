#include "cmd/security_files.h"

#include <stdcountof.h>
#include <time.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/logger.h"
#include "cmd/run.h"
#include "net/http_call.h"
#include "net/peer_tls.h"
#include "net/tls.h"

/* The files of all options -tls-*. */
struct tls_read {
    struct tls_context *server, *trust; /* NULL: there is no such option */
    struct tls_info facts;
};

/* Leaves *out unchanged without -tls-ca. */
static enum err read_trust(const struct options *o, struct tls_context **out, struct why *why)
{
    if (o->tls_ca == NULL)
        return 0;
    return tls_context_new(&(struct tls_files){.ca = o->tls_ca}, out, why);
}

/* Leaves *out unchanged without -tls-cert. */
static enum err read_server(const struct options *o, struct tls_context **out, struct why *why)
{
    const struct tls_files files = {.certificate = o->tls_cert,
                                    .key = o->tls_key,
                                    .allows_exposed_key = o->etcd.tolerates_weak_tls,
                                    .client_ca = o->tls_client_ca,
                                    .policy = o->tls_policy};

    if (o->tls_cert == NULL)
        return 0;
    return tls_context_new(&files, out, why);
}

static enum err read_tls(struct security_files *f, struct tls_read *out, struct why *why)
{
    const struct options *o = f->options;
    struct tls_context *trust = NULL, *server = NULL;
    enum err err = 0;

    file_watch_record_read(&f->client.watch);
    f->client.reload_at_s = 0;
    err = read_trust(o, &trust, why);
    if (err == 0)
        err = read_server(o, &server, why);
    if (err != 0) {
        tls_context_free(trust);
        return err;
    }
    *out = (struct tls_read){.server = server, .trust = trust, .facts = tls_info_of(o, server, trust)};
    return 0;
}

/* Takes the contexts over. */
static void use_tls(struct security_files *f, const struct tls_read *files)
{
    start_check_certificate(f->options, files->server);
    http_call_trust(files->trust);
    tls_context_free(f->tls);
    f->tls = files->server;
    f->client.dates = files->facts.dates;
    f->tls_info = files->facts;
}

static enum err load_tls(struct security_files *f, struct why *why)
{
    struct tls_read files;
    const enum err err = read_tls(f, &files, why);

    if (err == 0)
        use_tls(f, &files);
    return err;
}

/* Other members would reject the certificate if *unsuitable receives a text. */
static enum err read_peer_tls(struct security_files *f, struct tls_context **out, struct validity *dates,
                              struct why *unsuitable, struct why *why)
{
    file_watch_record_read(&f->peer.watch);
    f->peer.reload_at_s = 0;
    const enum err err = peer_tls_load(f->options, out, why);

    if (err != 0)
        return err;
    const enum err verdict = peer_tls_check_own(*out, f->options, dates, unsuitable);

    /* A list that revokes this member's certificate still applies to the other certificates. */
    if (verdict == 0 || verdict == ERR_REFUSED)
        return 0;
    /* A suitable certificate is not replaced by one that is not. */
    const bool has_suitable = peer_tls_is_enabled() && f->peer_unsuitable.text[0] == '\0';
    if (f->options->etcd.tolerates_weak_tls && !has_suitable)
        return 0;
    tls_context_free(*out);
    return why_set(why, ERR_INVALID, "%s", unsuitable->text);
}

static enum err load_peer_tls(struct security_files *f, struct why *why)
{
    struct tls_context *tls = NULL;
    struct why unsuitable = {};
    const enum err err = read_peer_tls(f, &tls, &f->peer.dates, &unsuitable, why);

    if (err != 0)
        return err;
    peer_tls_use(tls);
    f->peer_unsuitable = unsuitable;
    if (unsuitable.text[0] != '\0')
        log_warn("peer certificate unsuitable: error=\"%s\"", unsuitable.text);
    return 0;
}

static enum err load_secret(struct security_files *f, struct why *why)
{
    file_watch_record_read(&f->secret_file);
    return secret_load(f->options->secret, &f->secret, why);
}

static enum err load_users(struct security_files *f, struct why *why)
{
    file_watch_record_read(&f->users_file);
    return users_load(f->users, f->options->users, f->users_hash, why);
}

enum err security_files_init(struct security_files *f, const struct options *o, struct why *why)
{
    const struct peer_tls_options *peer = &o->peer_tls;

    *f = (struct security_files){
        .options = o,
        .users = users_new(),
        .secret_file.paths = {o->secret},
        .users_file.paths = {o->users},
        .client = {.watch.paths = {o->tls_cert, o->tls_key, o->tls_ca, o->tls_client_ca, o->tls_policy.rules.crl},
                   .path = o->tls_cert,
                   .options = o->etcd.names_etcd_flags ? "the client TLS flags" : "-tls-*"},
        .peer = {.watch.paths = {peer->cert, peer->key, peer->ca, peer->rules.crl},
                 .path = peer->cert,
                 .options = o->etcd.names_etcd_flags ? "--peer-*" : "-peer-*"},
    };
    if (o->tls_client_ca != NULL && !o->tls_policy.ignores_common_name)
        users_take_certificates(f->users, f->users_hash);
    if (o->tls_policy.trusts_plain_clients)
        users_trust_plain_clients(f->users);
    return o->users != NULL ? load_users(f, why) : 0;
}

void security_files_clear(struct security_files *f)
{
    peer_tls_use(NULL);
    tls_context_free(f->tls);
    users_free(f->users);
}

enum err security_files_load(struct security_files *f, struct why *why)
{
    enum err err = f->options->secret != NULL ? load_secret(f, why) : 0;

    if (err == 0 && f->peer.path != NULL)
        err = load_peer_tls(f, why);
    if (f->options->peer_tls.is_self_signed)
        peer_tls_use(peer_tls_generate());
    return err == 0 ? load_tls(f, why) : err;
}

struct why security_files_check(const struct options *o, struct verify *v)
{
    struct security_files f;
    struct tls_context *trust = NULL;
    struct why why = {};

    if (security_files_init(&f, o, &why) != 0)
        verify_error(v, "%s", why.text);
    if (o->secret != NULL && load_secret(&f, &why) != 0)
        verify_error(v, "%s", why.text);
    if (!o->generates_tls_cert && read_server(o, &f.tls, &why) != 0)
        verify_error(v, "%s", why.text);
    if (f.tls != NULL)
        start_check_certificate(o, f.tls);
    if (read_trust(o, &trust, &why) != 0)
        verify_error(v, "%s", why.text);
    if (f.peer.path != NULL && load_peer_tls(&f, &why) != 0)
        verify_error(v, "%s", why.text);
    tls_context_free(trust);
    security_files_clear(&f);
    return f.peer_unsuitable;
}

/* ---- conditions ---- */

/* After a reload of the files of `option`, which has failed if *why has a text. */
static void report_reload(struct node *n, enum condition refused, const char *option, const struct why *why)
{
    struct why message = {};

    if (why->text[0] != '\0')
        why_printf(&message, "a file given by %s was rejected, and would prevent the next start; correct it: %s",
                   option, why->text);
    node_set_condition(n, refused, message.text);
}

static void report_users(struct security_files *f, struct node *n)
{
    report_reload(n, CONDITION_USERS_FILE_REFUSED, advice("-users"), &f->users_refusal);
    node_set_condition(n, CONDITION_DOUBTFUL_PERMISSION, users_file_warning(f->users).text);
}

static void report_dates(const struct security_files *f, struct node *n)
{
    tls_info_report(&f->tls_info, f->options, time(NULL), n);
    if (f->peer.path != NULL)
        tls_info_report_peer(f->peer.dates, f->peer.path, time(NULL), n);
}

/* Under raftd's own name, such a file is not loaded. */
static void report_exposed_key(const struct options *o, struct node *n)
{
    const char *const keys[] = {o->tls_key != NULL ? o->tls_key : o->tls_cert,
                                o->peer_tls.key != NULL ? o->peer_tls.key : o->peer_tls.cert, o->peer_tls.key_for_etcd};
    struct why message = {};

    if (!o->etcd.tolerates_weak_tls)
        return;
    for (size_t i = 0; i < countof(keys) && message.text[0] == '\0'; i++)
        if (keys[i] != NULL && tls_key_is_exposed(keys[i]))
            why_printf(&message, "other users can read or change the key %s; set its mode to 0600 or 0640", keys[i]);
    if (node_set_condition(n, CONDITION_KEY_FILE_EXPOSED, message.text))
        log_warn("key file exposed: error=\"%s\"", message.text);
}

static void report_certificates(const struct security_files *f, struct node *n)
{
    report_dates(f, n);
    report_exposed_key(f->options, n);
    node_set_condition(n, CONDITION_PEER_CERTIFICATE_UNSUITABLE, f->peer_unsuitable.text);
}

void security_files_report(struct security_files *f, struct node *n)
{
    if (f->options->ineffective_protection != NULL)
        node_set_condition(n, CONDITION_INEFFECTIVE_PROTECTION, f->options->ineffective_protection);
    report_certificates(f, n);
    report_users(f, n);
}

/* ---- reloading ---- */

/* Reads the file of -secret again. If it is invalid, the old secret stays in use. */
static void reload_secret(struct security_files *f, struct node *n)
{
    struct why why = {};

    if (f->options->secret == NULL)
        return;
    const enum err err = load_secret(f, &why);
    report_reload(n, CONDITION_SECRET_FILE_REFUSED, advice("-secret"), &why);
    if (err != 0) {
        log_error("the old secret stays in use: error=\"%s\"", why.text);
        return;
    }
    node_set_secret(n, &f->secret);
    log_info("the secret was read again: file=%s secrets=%u", f->options->secret, f->secret.count);
}

static void reload_users(struct security_files *f, struct node *n)
{
    struct why why = {};

    if (f->options->users == NULL)
        return;
    const enum err err = load_users(f, &why);
    f->users_refusal = why;
    report_users(f, n);
    if (err != 0) {
        log_error("the users stay as they were: %s", why.text);
        return;
    }
    node_set_users(n, f->users_hash);
    log_info("the users were read again: file=%s", f->options->users);
}

/* Whether the dates of a new certificate keep it from replacing the one in use. One that begins
 * later is read again then. */
static bool holds_back(struct certificate_files *c, struct validity next, struct why *message)
{
    const int64_t now_s = time(NULL);

    if (c->path == NULL || validity_includes(next, now_s))
        return false;
    if (next.end_s <= now_s) {
        why_printf(message,
                   "the new certificate %s or a certificate in its chain has expired, and the next start would use it; "
                   "replace it",
                   c->path);
        return true;
    }
    if (!validity_includes(c->dates, now_s))
        return false;
    c->reload_at_s = next.begin_s;
    why_printf(
        message,
        "the new certificate %s is not valid before %s, so no file given by %s is reloaded until then; do not restart "
        "this member earlier, or check the clock",
        c->path, tls_info_time(next.begin_s).text, c->options);
    return true;
}

/* Open connections keep the certificate that they began with. The revocation list comes first, here
 * and for peers, so that it applies even if another file is rejected. */
static void reload_tls(struct security_files *f, struct node *n, struct http *http)
{
    struct why refusal = {}, delay = {};
    struct tls_read files = {};

    if (f->options->tls_cert == NULL && f->options->tls_ca == NULL)
        return;
    if (http_reload_revocations(http, &refusal) != 0 || read_tls(f, &files, &refusal) != 0) {
        log_error("the old certificates stay in use: error=\"%s\"", refusal.text);
    } else if (holds_back(&f->client, files.facts.dates, &delay)) {
        log_error("the old certificates stay in use: error=\"%s\"", delay.text);
        tls_context_free(files.server);
        tls_context_free(files.trust);
    } else {
        use_tls(f, &files);
        if (f->tls != NULL)
            http_set_tls(http, f->tls);
        f->tls = NULL;
        log_info("the certificates were read again");
    }
    report_reload(n, CONDITION_TLS_FILES_REFUSED, f->client.options, &refusal);
    node_set_condition(n, CONDITION_CERTIFICATE_HELD_BACK, delay.text);
}

static void reload_peer_tls(struct security_files *f, struct node *n)
{
    struct tls_context *tls = NULL;
    struct validity dates;
    struct why unsuitable = {}, why = {};

    if (f->peer.path == NULL)
        return;
    if (peer_tls_reload_revocations(&why) != 0 || read_peer_tls(f, &tls, &dates, &unsuitable, &why) != 0) {
        report_reload(n, CONDITION_PEER_FILES_REJECTED, f->peer.options, &why);
    } else if (holds_back(&f->peer, dates, &why)) {
        node_set_condition(n, CONDITION_PEER_FILES_REJECTED, why.text);
        tls_context_free(tls);
    } else {
        peer_tls_use(tls);
        f->peer.dates = dates;
        f->peer_unsuitable = unsuitable;
        node_set_condition(n, CONDITION_PEER_FILES_REJECTED, "");
        log_info("peer certificates reloaded: file=%s expires=%s", f->peer.path, tls_info_time(dates.end_s).text);
        return;
    }
    log_error("the old peer certificates stay in use: error=\"%s\"", why.text);
}

void security_files_reload(struct security_files *f, struct node *n, struct http *http)
{
    reload_secret(f, n);
    reload_peer_tls(f, n);
    reload_tls(f, n, http);
    reload_users(f, n);
}

static bool needs_reload(struct certificate_files *c, uint64_t now_ms)
{
    const bool has_become_valid = c->reload_at_s != 0 && time(NULL) >= c->reload_at_s;

    return file_watch_is_renewed(&c->watch, now_ms) || has_become_valid;
}

void security_files_poll(struct security_files *f, struct node *n, struct http *http)
{
    const uint64_t now_ms = clock_now_ms();

    if (file_watch_is_renewed(&f->secret_file, now_ms))
        reload_secret(f, n);
    if (needs_reload(&f->peer, now_ms))
        reload_peer_tls(f, n);
    if (needs_reload(&f->client, now_ms))
        reload_tls(f, n, http);
    if (file_watch_is_renewed(&f->users_file, now_ms))
        reload_users(f, n);
    report_certificates(f, n);
}
