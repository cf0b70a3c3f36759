/* One request to one server: the options of libcurl, and the reading of the response. */
#include "ctl/client/http.h"

#include <curl/curl.h>
#include <inttypes.h>
#include <limits.h>
#include <openssl/ssl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/chain.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/pem.h"
#include "base/text.h"
#include "ctl/client/fields.h"
#include "ctl/client/host_names.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"

/* A request while libcurl works on it. */
struct transfer {
    CURL *curl;
    const struct http_server *server;
    const struct http_request *request;
    struct bytes *body;
    uint64_t active_at_ms; /* when bytes were last sent, or while_waiting has last returned */
    bool stream_has_begun;
    char error[CURL_ERROR_SIZE];
};

[[gnu::format(printf, 2, 0)]]
static void add_to_path(struct http_request *r, const char *format, va_list args)
{
    const size_t length = r->own_path != NULL ? strlen(r->own_path) : 0;
    char *more = NULL;
    const int added = vasprintf(&more, format, args);

    CHECK(added >= 0);
    r->own_path = xrealloc(r->own_path, length + (size_t)added + 1);
    memcpy(r->own_path + length, more, (size_t)added + 1);
    r->path = r->own_path;
    free(more);
}

void http_set_path(struct http_request *r, const char *format, ...)
{
    va_list args;

    CHECK(r->path == NULL);
    va_start(args, format);
    add_to_path(r, format, args);
    va_end(args);
}

void http_add_to_path(struct http_request *r, const char *format, ...)
{
    va_list args;

    CHECK(r->own_path != NULL);
    va_start(args, format);
    add_to_path(r, format, args);
    va_end(args);
}

void http_request_clear(struct http_request *r)
{
    free(r->own_path);
    r->own_path = NULL;
    r->path = NULL;
}

void http_set_if_match(struct http_request *r, uint64_t etag)
{
    snprintf(r->condition, sizeof r->condition, "If-Match: \"%" PRIu64 "\"", etag);
}

void http_set_if_none_match(struct http_request *r, uint64_t etag)
{
    snprintf(r->condition, sizeof r->condition, "If-None-Match: \"%" PRIu64 "\"", etag);
}

void http_set_if_absent(struct http_request *r)
{
    snprintf(r->condition, sizeof r->condition, "If-None-Match: *");
}

void http_fail(struct http_response *response, enum contact contact, const char *format, ...)
{
    struct http_response failed = {.contact = contact}; /* an argument may point into *response */
    va_list args;

    va_start(args, format);
    vsnprintf(failed.why.text, sizeof failed.why.text, format, args);
    va_end(args);
    *response = failed;
}

bool http_is_success(const struct http_response *response)
{
    return response->status / 100 == 2;
}

bool http_is_client_error(const struct http_response *response)
{
    return response->status / 100 == 4;
}

/* ---- the response ---- */

static long status_of(CURL *curl)
{
    long status = 0;

    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

/* libcurl calls it with each piece of the body. `one` is always 1. */
static size_t receive(char *data, size_t one, size_t size, void *context)
{
    struct transfer *t = context;

    if (t->request->take != NULL && status_of(t->curl) == HTTP_OK) {
        t->stream_has_begun = true;
        t->request->take(t->request->context, view_of(data, size));
    } else {
        bytes_append(t->body, data, size);
    }
    return one * size;
}

static void note_waiting(struct transfer *t)
{
    const struct http_request *r = t->request;

    if (r->while_waiting == NULL || clock_now_ms() < t->active_at_ms + PROGRESS_POLL_MS)
        return;
    if (isatty(STDERR_FILENO))
        r->while_waiting(t->server, r->progress);
    t->active_at_ms = clock_now_ms();
}

static bool has_connected(CURL *curl)
{
    curl_off_t us = 0;

    curl_easy_getinfo(curl, CURLINFO_PRETRANSFER_TIME_T, &us);
    return us > 0;
}

/* libcurl calls it often, also while nothing moves. A total of 0 is not known. */
static int note_progress(void *context, curl_off_t to_receive, curl_off_t received, curl_off_t to_send, curl_off_t sent)
{
    struct transfer *t = context;
    struct progress *line = t->request->progress;

    if (t->stream_has_begun) {
        progress_update(line, (struct progress_count){(uint64_t)received, (uint64_t)to_receive});
    } else if (sent > 0 && (uint64_t)sent != line->count.done) {
        progress_update(line, (struct progress_count){(uint64_t)sent, (uint64_t)to_send});
        t->active_at_ms = clock_now_ms();
    } else if ((size_t)sent == t->request->body.size && has_connected(t->curl)) {
        note_waiting(t);
    }
    return 0;
}

/* The value of the header with this name, counted from 0; "" if there is none. */
static const char *nth_header(const struct transfer *t, const char *name, size_t n)
{
    struct curl_header *found = NULL;

    return curl_easy_header(t->curl, name, n, CURLH_HEADER, -1, &found) == CURLHE_OK ? found->value : "";
}

static const char *header(const struct transfer *t, const char *name)
{
    return nth_header(t, name, 0);
}

/* "17" in quotes, or W/"17" from a proxy that compresses. 0: there is none. */
static uint64_t parse_etag(const char *text)
{
    uint64_t etag = 0;

    sscanf(text, "%*[W/\"]%" SCNu64, &etag);
    return etag;
}

static void read_location(const char *url, struct http_response *response)
{
    struct view rest = view_of_text(url);

    response->leader_speaks_tls = text_skip(&rest, "https://");
    /* If the address is too long, the leader stays unknown. */
    if (response->leader_speaks_tls || text_skip(&rest, "http://"))
        (void)text_copy(response->leader, sizeof response->leader, text_cut(&rest, '/'));
}

/* The body of an error is {"error":CODE,"message":TEXT}, or the text alone. A "fault" is the
 * message without a line or parameter. */
static void read_error(const struct transfer *t, struct http_response *response)
{
    json_auto_t *error = fields_parse(t->body);
    const char *code = header(t, "Raftd-Error");
    struct view message = t->body->size > 0 ? bytes_view(t->body) : view_of_text("");

    if (field_has_text(error, "error") && field_has_text(error, "message")) {
        code = field_text(error, "error");
        message = view_of_text(field_text(error, field_has_text(error, "fault") ? "fault" : "message"));
    }
    snprintf(response->code, sizeof response->code, "%s", code);
    snprintf(response->cause, sizeof response->cause, "%s", header(t, "Raftd-Cause"));
    struct view line = text_cut(&message, '\n');
    (void)text_skip(&line, "raftd: ");
    (void)text_skip(&line, "etcdserver: ");
    response->why = visible_message(line); /* it may quote a user's text */
}

static void read_response(const struct transfer *t, const char *address, struct http_response *response)
{
    long status = status_of(t->curl);

    /* Every response of raftd has this header. A proxy's 503 does not promise that nothing was
     * written, as raftd's does. */
    if (header(t, "Raftd-Term")[0] == '\0') {
        http_fail(response, CONTACT_LOST, "%s: the response (status %ld) is not from raftd", address, status);
        return;
    }
    *response = (struct http_response){
        .contact = CONTACT_RESPONDED,
        .status = status,
        .etag = parse_etag(header(t, "ETag")),
        /* The first of these headers asks for a token. */
        .offers_secret = nth_header(t, "WWW-Authenticate", 1)[0] != '\0',
    };
    (void)text_u64(header(t, "Raftd-Index"), INT64_MAX, &response->index);
    (void)text_u64(header(t, "Raftd-At"), INT64_MAX, &response->at);
    (void)text_u64(header(t, "Raftd-Written"), INT64_MAX, &response->lines_written);
    (void)text_u64(header(t, "Raftd-Max-Value-Size"), INT64_MAX, &response->max_value_size);
    (void)text_u64(header(t, "Retry-After"), INT32_MAX, &response->retry_after_s);
    response->leaves_out_users = strcmp(header(t, "Raftd-Users"), "left-out") == 0;
    why_printf(&response->reason, "%s", header(t, "Raftd-Reason"));
    read_location(header(t, "Location"), response);
    if (!http_is_success(response))
        read_error(t, response);
}

/* A request is sent only after the TLS handshake. A wrong answer could apply a write twice, so two
 * of libcurl's figures must agree. */
static bool lacks_handshake(const struct transfer *t)
{
    curl_off_t handshake_us = -1;
    long sent_bytes = -1;

    curl_easy_getinfo(t->curl, CURLINFO_APPCONNECT_TIME_T, &handshake_us);
    curl_easy_getinfo(t->curl, CURLINFO_REQUEST_SIZE, &sent_bytes);
    return t->server->tls && handshake_us == 0 && sent_bytes == 0;
}

static enum contact contact_after(const struct transfer *t, CURLcode failure)
{
    if (failure == CURLE_PEER_FAILED_VERIFICATION || failure == CURLE_SSL_CACERT_BADFILE)
        return CONTACT_UNUSABLE;
    if (failure == CURLE_SSL_CERTPROBLEM) /* with the file of -cert or -key */
        return CONTACT_UNUSABLE;
    if (failure == CURLE_COULDNT_CONNECT || failure == CURLE_COULDNT_RESOLVE_HOST)
        return CONTACT_NOT_SENT;
    if (lacks_handshake(t))
        return CONTACT_NOT_SENT;
    return CONTACT_LOST;
}

static bool is_corrupt(const char *file, struct why *corruption)
{
    text_file_auto_t pem = {};

    return file != NULL && pem_load_regular(&pem, file) && pem_find_corruption(pem.text, corruption);
}

static void read_failure(const struct transfer *t, const struct http_server *server, CURLcode failure,
                         struct http_response *response)
{
    struct why corruption;

    if (failure == CURLE_PEER_FAILED_VERIFICATION && server->ca_file == NULL)
        http_fail(response, CONTACT_UNUSABLE, "%s: %s; specify the cluster's CA with -ca", server->address, t->error);
    else if (failure == CURLE_SSL_CACERT_BADFILE && is_corrupt(server->ca_file, &corruption))
        http_fail(response, CONTACT_UNUSABLE, "-ca %s: %s", server->ca_file, corruption.text);
    else if (failure == CURLE_SSL_CERTPROBLEM && is_corrupt(server->cert_file, &corruption))
        http_fail(response, CONTACT_UNUSABLE, "-cert %s: %s", server->cert_file, corruption.text);
    else
        http_fail(response, contact_after(t, failure), "%s: %s", server->address, t->error);
}

/* ---- the request ---- */

static CURLcode use_chain_verify(CURL *, void *ssl_context, void *unused)
{
    SSL_CTX_set_cert_verify_callback(ssl_context, chain_verify, unused);
    return CURLE_OK;
}

/* With another library for TLS, libcurl's context is no SSL_CTX. */
static bool curl_has_our_openssl(void)
{
    const char *library = curl_version_info(CURLVERSION_NOW)->ssl_version;
    char ours[32];

    snprintf(ours, sizeof ours, "OpenSSL/%d.", OPENSSL_VERSION_MAJOR);
    return library != NULL && view_starts_with(view_of_text(library), view_of_text(ours));
}

static bool set_blob(CURL *curl, CURLoption option, struct view text)
{
    struct curl_blob blob = {.data = (void *)(uintptr_t)text.data, .len = text.size, .flags = CURL_BLOB_COPY};

    return curl_easy_setopt(curl, option, &blob) == CURLE_OK;
}

/* libcurl cannot decode UTF-16, so it gets the text of such a file. Any other file it reads itself,
 * and only for a new connection. */
static void set_pem_file(CURL *curl, CURLoption of_path, CURLoption of_text, const char *path)
{
    text_file_auto_t pem = {};

    if (path != NULL && pem_load_regular(&pem, path) && unicode_is_utf16(pem.mark) && set_blob(curl, of_text, pem.text))
        return;
    curl_easy_setopt(curl, of_path, path);
}

/* Given a path, libcurl opens the file once for the certificate and again for the key, and these do
 * not match if a renewal replaces the file in between. Returns false if it cannot be read. */
static bool set_certificate_and_key(CURL *curl, const char *path)
{
    text_file_auto_t pem = {};

    return pem_load_regular(&pem, path) && pem.text.size > 0 && set_blob(curl, CURLOPT_SSLCERT_BLOB, pem.text);
}

static void set_certificate(CURL *curl, const struct http_server *server)
{
    const bool is_one_file = server->key_file == NULL || strcmp(server->key_file, server->cert_file) == 0;

    curl_easy_setopt(curl, CURLOPT_KEYPASSWD, ""); /* OpenSSL would ask at the terminal */
    if (is_one_file && curl_has_our_openssl() && set_certificate_and_key(curl, server->cert_file))
        return;
    set_pem_file(curl, CURLOPT_SSLCERT, CURLOPT_SSLCERT_BLOB, server->cert_file);
    set_pem_file(curl, CURLOPT_SSLKEY, CURLOPT_SSLKEY_BLOB, server->key_file);
}

/* A password goes with each request, because a login token could expire during a watch or a lock.
 * Members cache the passwords that they have verified. */
static void set_credentials(CURL *curl, const struct http_server *server)
{
    if (server->user != NULL) {
        curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BASIC);
        curl_easy_setopt(curl, CURLOPT_USERNAME, server->user);
        curl_easy_setopt(curl, CURLOPT_PASSWORD, server->password);
    } else {
        curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
        curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, server->token);
    }
}

static void set_server(CURL *curl, const struct http_server *server, const char *path)
{
    bytes_auto_t url = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&url, "%s://%s%s", server->tls ? "https" : "http", server->address, path);
    bytes_append_char(&url, '\0');
    curl_easy_setopt(curl, CURLOPT_URL, (const char *)url.data); /* libcurl copies it */
    curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);              /* "." and ".." are keys */
    curl_easy_setopt(curl, CURLOPT_PROXY, "");                   /* whatever the environment says */
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    set_credentials(curl, server);
    if (curl_has_our_openssl())
        curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, use_chain_verify);
    if (server->ca_file != NULL) {
        set_pem_file(curl, CURLOPT_CAINFO, CURLOPT_CAINFO_BLOB, server->ca_file);
        curl_easy_setopt(curl, CURLOPT_CAPATH, NULL); /* the system's CAs */
    }
    if (server->cert_file != NULL)
        set_certificate(curl, server);
}

static void set_limit(CURL *curl, const struct http_request *r)
{
    if (r->take == NULL) {
        curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)MIN(r->limit_ms, INT_MAX));
        return;
    }
    /* libcurl's name for silence is a speed below one byte a second. */
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, (long)(r->limit_ms / 1000));
}

/* A backup or a restore can be silent for minutes, and a proxy may send no probes of its own. */
static void set_keepalive(CURL *curl)
{
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPIDLE, (long)CLIENT_KEEPALIVE_S);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPINTVL, (long)CLIENT_KEEPALIVE_S);
}

static struct curl_slist *headers_new(const struct http_request *r)
{
    struct curl_slist *headers = NULL;

    switch (r->wants) {
    case WANTS_JSON:
        headers = curl_slist_append(headers, "Accept: application/json");
        break;
    case WANTS_LINES: /* and an error as JSON */
        headers = curl_slist_append(headers, "Accept: application/x-ndjson, application/json;q=0.5");
        break;
    case WANTS_TEXT:
        break;
    }
    if (r->body_type != NULL) {
        char line[HTTP_HEADER_MAX];

        snprintf(line, sizeof line, "Content-Type: %s", r->body_type);
        headers = curl_slist_append(headers, line);
    }
    if (r->condition[0] != '\0')
        headers = curl_slist_append(headers, r->condition);
    if (r->asks_to_forward)
        headers = curl_slist_append(headers, "Raftd-Forward: 1");
    if (r->asks_for_users)
        headers = curl_slist_append(headers, "Raftd-Users: included");
    return headers;
}

/* Each request has a connection of its own, because libcurl sends a request again if it fails on a
 * connection that was used before. A write could then be applied twice. */
static void transfer(const struct http_server *server, const char *resolved_name, const struct http_request *r,
                     struct http_response *response, struct bytes *body)
{
    struct transfer t = {
        .curl = curl_easy_init(),
        .server = server,
        .request = r,
        .body = body,
        .active_at_ms = clock_now_ms(),
    };
    struct curl_slist *headers = headers_new(r);
    struct curl_slist *resolved_names = resolved_name != NULL ? curl_slist_append(NULL, resolved_name) : NULL;

    set_server(t.curl, server, r->path);
    set_limit(t.curl, r);
    set_keepalive(t.curl);
    curl_easy_setopt(t.curl, CURLOPT_RESOLVE, resolved_names);
    curl_easy_setopt(t.curl, CURLOPT_CUSTOMREQUEST, r->method);
    curl_easy_setopt(t.curl, CURLOPT_HTTPHEADER, headers);
    if (r->body.size > 0) {
        curl_easy_setopt(t.curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)r->body.size);
        curl_easy_setopt(t.curl, CURLOPT_POSTFIELDS, r->body.data);
    }
    curl_easy_setopt(t.curl, CURLOPT_ERRORBUFFER, t.error);
    curl_easy_setopt(t.curl, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(t.curl, CURLOPT_WRITEDATA, &t);
    if (r->progress != NULL) {
        curl_easy_setopt(t.curl, CURLOPT_NOPROGRESS, 0L);
        curl_easy_setopt(t.curl, CURLOPT_XFERINFOFUNCTION, note_progress);
        curl_easy_setopt(t.curl, CURLOPT_XFERINFODATA, &t);
    }

    CURLcode result = curl_easy_perform(t.curl);
    if (result == CURLE_OK || t.stream_has_begun)
        read_response(&t, server->address, response);
    else
        read_failure(&t, server, result, response);
    response->has_broken_off = t.stream_has_begun && result != CURLE_OK;
    curl_easy_cleanup(t.curl);
    curl_slist_free_all(resolved_names);
    curl_slist_free_all(headers);
}

void http_perform(const struct http_server *server, const struct http_request *r, struct http_response *response,
                  struct bytes *body)
{
    const char *resolved_name = NULL;
    struct why why;

    bytes_reset(body);
    if (host_names_resolve(server->address, server->look_up_ms, &resolved_name, &why) != 0)
        http_fail(response, CONTACT_NOT_SENT, "%s: %s", server->address, why.text);
    else
        transfer(server, resolved_name, r, response, body);
}
