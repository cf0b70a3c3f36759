/* tls_info.h -- the validity periods and names of the certificates in use, and the conditions that
 * a member reports about them, such as an approaching expiry. Only the main thread may call these
 * functions. */
#ifndef CMD_TLS_INFO_H
#define CMD_TLS_INFO_H

#include <stdint.h>

#include "base/options.h"
#include "base/timestamp.h"
#include "net/tls.h"
#include "net/validity.h"
#include "server/node.h"

/* Times are in seconds since 1970, and are 0 if the corresponding file is not configured. */
struct tls_info {
    struct validity dates; /* the validity period of the certificate and its chain */
    bool is_for_other_host;
    struct tls_ca_validity of_clients, of_members;
};

/* Returns the information about the certificates in two TLS contexts. `server` holds -tls-cert and
 * -tls-client-ca, and `trust` holds -tls-ca. Either may be NULL. */
struct tls_info tls_info_of(const struct options *o, struct tls_context *server, const struct tls_context *trust);
/* Raises or clears the node's conditions about these certificates. */
void tls_info_report(const struct tls_info *f, const struct options *o, int64_t now_s, struct node *n);
/* Raises or clears the conditions about the -peer-cert certificate. `dates` is the period in which
 * both the certificate and its CA are valid. */
void tls_info_report_peer(struct validity dates, const char *path, int64_t now_s, struct node *n);

static inline struct timestamp tls_info_time(int64_t time_s)
{
    return timestamp_of(time_s > 0 ? 1000 * (uint64_t)time_s : 0);
}

#endif
