/* http.h -- sends one request to one server, using libcurl. Retries and redirects are left to
 * client.h. */
#ifndef CTL_CLIENT_HTTP_H
#define CTL_CLIENT_HTTP_H

#include <stdint.h>

#include "base/address.h"
#include "base/bytes.h"
#include "base/err.h"
#include "ctl/io/progress.h"
#include "wire/command.h"

#define HTTP_HEADER_MAX 64
#define HTTP_CODE_MAX   32

enum http_status {
    HTTP_OK = 200,
    HTTP_CREATED = 201,
    HTTP_NOT_MODIFIED = 304,
    HTTP_TEMPORARY_REDIRECT = 307,
    HTTP_BAD_REQUEST = 400,
    HTTP_UNAUTHORIZED = 401,
    HTTP_FORBIDDEN = 403,
    HTTP_NOT_FOUND = 404,
    HTTP_CONFLICT = 409,
    HTTP_GONE = 410,
    HTTP_PRECONDITION_FAILED = 412,
    HTTP_TOO_MANY_REQUESTS = 429,
    HTTP_INTERNAL_ERROR = 500,
    HTTP_UNAVAILABLE = 503,
    HTTP_GATEWAY_TIMEOUT = 504,
    HTTP_INSUFFICIENT_STORAGE = 507
};

/* A server, and the settings for connecting to it. */
struct http_server {
    const char *address; /* HOST:PORT */
    uint64_t look_up_ms; /* how long to wait for the addresses of HOST, before the request begins */
    bool tls;
    const char *ca_file;   /* if NULL, the system's CAs are trusted */
    const char *cert_file; /* the client certificate, or NULL */
    const char *key_file;  /* if NULL, the key is in cert_file */
    const char *token;     /* if NULL, no token is sent */
    const char *user;      /* if NULL, no password is sent */
    const char *password;
};

enum http_accept {
    WANTS_JSON,
    WANTS_TEXT,
    WANTS_LINES /* JSON Lines */
};

struct http_request {
    const char *method;              /* NULL means GET */
    const char *path;                /* the path and query, if they are a constant */
    char *own_path;                  /* the path and query that http_set_path has built */
    char condition[HTTP_HEADER_MAX]; /* an If-Match or If-None-Match header line, or "" */
    struct view body;
    const char *body_type; /* the Content-Type, or NULL if the route does not require one */
    enum http_accept wants;
    bool asks_to_forward; /* true to send Raftd-Forward */
    bool asks_for_users;  /* true to send Raftd-Users */
    /* The progress line to update, or NULL. It counts the bytes of `body` that were sent or, for a
     * request without a body, the bytes of a streamed response. */
    struct progress *progress;
    /* If set, and standard error is a terminal, this function is called regularly between the end
     * of the request and the beginning of the response. It may send other requests. */
    void (*while_waiting)(const struct http_server *server, struct progress *progress);
    uint64_t limit_ms; /* the request's timeout, or a stream's idle timeout; 0 for none */
    /* If set, the body of a 200 response is streamed to this callback piece by piece. The stream
     * may be cut off at any byte. The callback is not told, so check the response's
     * `has_broken_off` afterwards. */
    void (*take)(void *context, struct view piece);
    void *context;
};

/* How far a request got. The values are ordered by how much they tell the user about a failure,
 * from least to most. */
enum contact {
    CONTACT_NOT_SENT, /* the request was not sent, so it had no effect */
    CONTACT_UNUSABLE, /* not sent, because the server is untrusted or lacks raftd's API */
    CONTACT_LOST,     /* the request may have arrived, but no response came from raftd */
    CONTACT_RESPONDED
};

struct http_response {
    enum contact contact;
    /* The message for the user: the server's error, or the reason why there is no response. */
    struct why why;

    /* The remaining fields are zero unless `contact` is CONTACT_RESPONDED. */
    long status;
    uint64_t etag;
    /* Raftd-Index: the revision at which the keys were listed. */
    uint64_t index;
    uint64_t at; /* Raftd-At: the revision of a historical read */
    /* Raftd-Written: how many input lines a bulk write has stored. */
    uint64_t lines_written;
    uint64_t retry_after_s; /* Retry-After */
    /* Raftd-Max-Value-Size: the member's limit, sent with a listing. */
    uint64_t max_value_size;
    bool leaves_out_users;     /* true if Raftd-Users says that a backup omits the users */
    bool has_broken_off;       /* true if a stream ended before its last byte */
    char code[HTTP_CODE_MAX];  /* the error code, such as "no_leader" */
    char cause[HTTP_CODE_MAX]; /* Raftd-Cause: a more specific code, or "" */
    struct why reason;         /* Raftd-Reason: which voters cannot be reached */
    /* True if a 401 response says that the cluster secret would also be accepted as credentials. */
    bool offers_secret;
    char leader[ADDRESS_MAX]; /* the HOST:PORT to which a 307 response redirects */
    bool leader_speaks_tls;
};

/* http_set_path and http_add_to_path allocate memory, which the caller must free with
 * http_request_clear. */
[[gnu::format(printf, 2, 3)]]
void http_set_path(struct http_request *r, const char *format, ...);
[[gnu::format(printf, 2, 3)]]
void http_add_to_path(struct http_request *r, const char *format, ...);
void http_request_clear(struct http_request *r);
/* These functions make the request conditional. http_set_if_match requires that the key has this
 * ETag, and http_set_if_none_match that it does not. http_set_if_absent requires that the key does
 * not exist. */
void http_set_if_match(struct http_request *r, uint64_t etag);
void http_set_if_none_match(struct http_request *r, uint64_t etag);
void http_set_if_absent(struct http_request *r);

/* Sends the request, and blocks until the response has ended. The response body replaces *body,
 * unless it is streamed. */
void http_perform(const struct http_server *server, const struct http_request *r, struct http_response *response,
                  struct bytes *body);

/* Sets *response to a failure with this `contact` and this message, and clears its other fields. */
[[gnu::format(printf, 3, 4)]]
void http_fail(struct http_response *response, enum contact contact, const char *format, ...);

bool http_is_success(const struct http_response *response);      /* 2xx */
bool http_is_client_error(const struct http_response *response); /* 4xx */

#endif
