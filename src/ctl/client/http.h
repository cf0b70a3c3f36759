/* http.h -- one request to one server, on libcurl. It repeats nothing and follows no redirection:
 * client.h does that. */
#ifndef CTL_CLIENT_HTTP_H
#define CTL_CLIENT_HTTP_H

#include <stdbool.h>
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

/* A server, and how to speak to it. */
struct http_server {
    const char *address; /* HOST:PORT */
    bool tls;
    const char *ca_file;   /* NULL: the system's CAs are trusted */
    const char *cert_file; /* NULL: no certificate is shown */
    const char *key_file;  /* NULL: the key is in cert_file */
    const char *token;     /* NULL: none is sent */
};

enum http_wish {
    WANTS_JSON,
    WANTS_TEXT,
    WANTS_LINES /* of JSON */
};

struct http_request {
    const char *method;              /* NULL: GET */
    const char *path;                /* with the query: a constant, or ... */
    char *own_path;                  /* ... this, which http_set_path has made */
    char condition[HTTP_HEADER_MAX]; /* a line If-Match or If-None-Match, or "" */
    struct view body;
    const char *body_type; /* NULL: the route does not ask for it */
    enum http_wish wants;
    struct progress *progress; /* of the body, or else of a stream; NULL: none is shown */
    uint64_t limit_ms;         /* of the whole request, or of the silence in a stream; 0: none */
    /* If it is set, the body of a 200 is a stream: this function gets it piece by piece, and it
     * may end at any byte with no other sign than `has_broken_off`. */
    void (*take)(void *context, struct view piece);
    void *context;
};

/* How far a request has come, from the least telling to the most. */
enum contact {
    CONTACT_NOT_SENT, /* so it has had no effect */
    CONTACT_UNFIT,    /* not sent either: the server is not trusted, or lacks raftd's API */
    CONTACT_LOST,     /* it may have arrived, but no answer of raftd came back */
    CONTACT_ANSWERED
};

struct http_answer {
    enum contact contact;
    /* For the user: the message of an error, or why there is no answer. */
    struct why why;

    /* The rest is zero unless the contact is CONTACT_ANSWERED. */
    long status;
    uint64_t etag;
    uint64_t index;            /* Raftd-Index: the revision of a listing of the present */
    uint64_t at;               /* Raftd-At: the revision of a read of the past */
    uint64_t lines_written;    /* Raftd-Written, of a bulk write */
    uint64_t retry_after_s;    /* Retry-After */
    uint64_t max_value_size;   /* Raftd-Max-Value-Size, of a listing */
    bool leaves_out_users;     /* Raftd-Users, of a backup */
    bool has_broken_off;       /* a stream has ended before its last byte */
    char code[HTTP_CODE_MAX];  /* of an error, such as "no_leader" */
    char cause[HTTP_CODE_MAX]; /* Raftd-Cause; "": the code says all */
    struct why reason;         /* Raftd-Reason: which voters cannot be reached */
    bool offers_secret;        /* a 401 says that the members' secret would do, too */
    char leader[ADDRESS_MAX];  /* of a 307: HOST:PORT */
    bool leader_speaks_tls;
};

/* After these two the request needs http_request_clear. */
void http_set_path(struct http_request *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
void http_add_to_path(struct http_request *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
void http_request_clear(struct http_request *r);
/* The condition that the key has this ETag, or that it has not. */
void http_set_if_match(struct http_request *r, uint64_t etag);
void http_set_if_none_match(struct http_request *r, uint64_t etag);
void http_set_if_absent(struct http_request *r);

/* Blocks until the answer has ended. Its body replaces *body, unless it is a stream. */
void http_ask(const struct http_server *server, const struct http_request *r, struct http_answer *answer,
              struct bytes *body);

/* Makes *answer one that has no more than this contact and this sentence. */
void http_fail(struct http_answer *answer, enum contact contact, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

bool http_is_success(const struct http_answer *answer);      /* 2xx */
bool http_is_client_error(const struct http_answer *answer); /* 4xx */

#endif
