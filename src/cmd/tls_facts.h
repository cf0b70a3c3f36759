/* tls_facts.h -- dates and names of the certificates that are in use, and the conditions that
 * follow from them as time passes. For the main thread. */
#ifndef CMD_TLS_FACTS_H
#define CMD_TLS_FACTS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/options.h"
#include "base/timestamp.h"
#include "net/tls.h"
#include "net/validity.h"
#include "server/node.h"

/* Times are in seconds since 1970, and 0 if there is no such file. */
struct tls_facts {
    struct validity dates; /* of the certificate with its chain */
    bool is_for_other_host;
    struct tls_ca_validity of_clients, of_members;
};

/* `server` has -tls-cert and -tls-client-ca, `trust` has -tls-ca. Either may be NULL. */
struct tls_facts tls_facts_of(const struct options *o, struct tls_context *server, const struct tls_context *trust);
/* Raises and clears the conditions. */
void tls_facts_report(const struct tls_facts *f, const struct options *o, int64_t now_s, struct node *n);
/* The same for -peer-cert, whose dates include those of its CA. */
void tls_facts_report_peer(struct validity dates, const char *path, int64_t now_s, struct node *n);

static inline struct timestamp tls_facts_time(int64_t time_s)
{
    return timestamp_of(time_s > 0 ? 1000 * (uint64_t)time_s : 0);
}

#endif
