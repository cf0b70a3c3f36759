/* client.h -- sends requests to a cluster: selects the server, decides when to retry, and
 * interprets the response. */
#ifndef CTL_CLIENT_CLIENT_H
#define CTL_CLIENT_CLIENT_H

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
    bool only_tls;                    /* if true, nothing is sent to any member without TLS */
    const char *ca_file;              /* if NULL, the system's CAs are trusted */
    const char *cert_file, *key_file; /* the client certificate and its key, or NULL */
    char token[TOKEN_SIZE];           /* "" if there is no token */
    const char *token_file;           /* read again when a member rejects the token */
    const char *user;                 /* the user that logs in with `password`, or NULL */
    char password[PASSWORD_SIZE];
    const char *password_file; /* read again when a member rejects the password; may be NULL */
    /* The start of a command line that selects this cluster. It replaces the word "raftctl" in
     * commands that are suggested to the user. */
    const char *invocation;
    uint64_t timeout_ms;
    bool suggests_stale; /* true to suggest -stale if a read finds no majority */
};

struct client {
    struct client_options options;
    /* Index of the server for the next request. It stays the same as long as that server
     * responds. */
    unsigned current;
    bool has_reported_rate_limit;
    /* A leader's address that raftctl cannot reach, or "". Instead of following a redirect to this
     * address, raftctl asks the follower to forward the request. */
    char unreachable_leader[ADDRESS_MAX];
    /* The response to the last request, and its body. They are valid until the next request. */
    struct http_response response;
    struct bytes body;
};

struct request {
    struct http_request http; /* its timeout, http.limit_ms, applies to each attempt */
    /* If true, there is no retry once the request may have been applied. */
    bool at_most_once;
    /* True for an idempotent write, which is retried even if it may have been applied. */
    bool is_repeatable_write;
    /* True if the request reads a past revision. The response is then accepted only if its Raftd-At
     * header confirms that the member has read a past revision. */
    bool reads_past;
    /* True if the request is one of a series that should not stop halfway, such as the pieces of an
     * import. After a rate limit error, raftctl then waits and retries, even beyond -timeout. */
    bool is_part;
    /* Minimum time that each attempt waits for its response, even beyond the deadline. */
    uint64_t response_ms;
    /* The clock_now_ms time at which retries end. If it is 0, they end after -timeout. */
    uint64_t deadline_ms;
};

enum outcome {
    OUTCOME_DONE,
    OUTCOME_UNMET,       /* there is no such key, or the condition does not hold */
    OUTCOME_REFUSED,     /* the request is invalid or not permitted, or no server is usable */
    OUTCOME_NOT_APPLIED, /* there is no free space, or the request timed out */
    OUTCOME_UNKNOWN      /* the write may have been applied, or may be applied later */
};

void client_init(struct client *c, const struct client_options *options);
void client_clear(struct client *c);

/* Reads the token file or the password file again, if there is one. */
enum token_change client_reread_credentials(struct client_options *options);

/* Tries the servers in turn, following redirects to the leader, until there is an outcome. After a
 * timeout, c->response holds the most informative failure. */
enum outcome client_request(struct client *c, const struct request *r);
/* Prints the message in c->response and exits with the status for `outcome`, which must not be
 * OUTCOME_DONE. */
[[noreturn]]
void client_exit(const struct client *c, enum outcome outcome);
/* Calls client_request, and then client_exit unless the outcome is OUTCOME_DONE. */
void client_request_or_exit(struct client *c, const struct request *r);
/* Returns whether the leader takes `dry-run` with POST /txn, POST /db/ and PUT /backup, as releases
 * after 0.9.0 do. It exits if there is no leader. */
bool client_can_predict(struct client *c);
/* Does the same for -dry-run, and tells the user if the prediction is missing. */
bool client_can_predict_or_warn(struct client *c);
/* Sends the dry run of `r`, whose path must be constant, for POST /txn or POST /db/. *growth is
 * empty for the first part of a change, and is then passed from each part to the next. */
enum outcome client_predict(struct client *c, const struct request *r, struct bytes *growth);
/* Requests `path`, which must be a route that lists the members, and exits on failure. A server
 * that is waiting to join knows no members, and one that still runs etcd lacks the route. In both
 * cases the other servers are tried. */
void client_request_members_or_exit(struct client *c, const char *path);
/* Makes the next request start with a different server. */
void client_next_server(struct client *c);

struct member_address {
    const char *address; /* HOST:PORT */
    bool tls;
};
/* Sends a request to one member, which need not be in the list of servers. Retries in only two
 * cases: if the credentials were rejected and their file has new ones, or if a rate limit ends
 * within -timeout. */
void client_request_member(struct client *c, struct member_address member, const struct http_request *r);
/* Returns a short timeout, for requests that a running member handles without waiting. It is a
 * fraction of -timeout, so that time is left to try other members. */
uint64_t client_probe_ms(const struct client *c);

#endif
