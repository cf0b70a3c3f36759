/* client.h -- requests to a cluster: which server is asked, when a request is repeated, and what
 * its answer means. */
#ifndef CTL_CLIENT_CLIENT_H
#define CTL_CLIENT_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/address.h"
#include "base/bytes.h"

#include "ctl/client/http.h"
#include "ctl/client/token.h"
#include "ctl/limits.h"

#define CLIENT_READY_PATH "/readyz"

struct client_options {
    char servers[CLIENT_SERVERS_MAX][ADDRESS_MAX]; /* HOST:PORT */
    unsigned server_count;
    bool only_tls;                    /* nothing is sent to any member without TLS */
    const char *ca_file;              /* NULL: the system's CAs are trusted */
    const char *cert_file, *key_file; /* NULL: no certificate is shown; the key is with it */
    char token[TOKEN_SIZE];           /* "": there is none */
    const char *token_file;           /* it is read again when a member refuses the token */
    const char *invocation;           /* as in struct arguments */
    uint64_t timeout_ms;
    bool suggests_stale; /* the message for a read without a majority names -stale */
};

struct client {
    struct client_options options;
    unsigned current; /* the server that is asked next; it stays the same while it answers */
    bool has_reported_rate_limit;
    /* The result of the last request, until the next one. */
    struct http_answer answer;
    struct bytes body;
};

struct request {
    struct http_request http; /* its limit_ms is that of one attempt */
    bool at_most_once;        /* it is not sent again if it may have been applied */
    bool is_repeatable_write; /* it is sent again even then, since that has the same result */
    bool reads_past;          /* it has "at", so an answer without Raftd-At is unfit */
    bool is_part;             /* of a larger job: it waits for a rate limit, despite -timeout */
    uint64_t answer_ms;       /* an attempt gets at least so long, despite the deadline */
    uint64_t deadline_ms;     /* of clock_now_ms, for all attempts; 0: -timeout from now */
};

enum outcome {
    OUTCOME_DONE,
    OUTCOME_UNMET,       /* there is no such key, or the condition does not hold */
    OUTCOME_REFUSED,     /* the request is wrong or not allowed, or no server is fit */
    OUTCOME_NOT_APPLIED, /* there is no space, or the time is over */
    OUTCOME_UNKNOWN      /* only for a write: it may have been applied, or be so later */
};

void client_init(struct client *c, const struct client_options *options);
void client_clear(struct client *c);

/* Asks one server after the other, and follows each to the leader, until there is an outcome. If
 * the time ends first, c->answer is the failure that explains most. */
enum outcome client_ask(struct client *c, const struct request *r);
/* Ends the process with the message of c->answer and the exit status of the outcome, which is not
 * OUTCOME_DONE. */
_Noreturn void client_exit(const struct client *c, enum outcome outcome);
/* client_ask, and client_exit unless the outcome is OUTCOME_DONE. */
void client_ask_or_exit(struct client *c, const struct request *r);
/* Makes the next request begin at another server. */
void client_next_server(struct client *c);

struct member_address {
    const char *address; /* HOST:PORT */
    bool tls;
};
/* Asks one member, which need not be one of the servers. It retries only with a new token, or
 * after a rate limit that ends within -timeout. */
void client_ask_member(struct client *c, struct member_address member, const struct http_request *r);
/* How long a member may take for a request that it answers at once. */
uint64_t client_probe_ms(const struct client *c);

#endif
