/* init_ca.h -- the certificate authority of raftctl init, and the certificates that it
 * signs. All texts are PEM. A failure of OpenSSL ends the process.
 *
 * One CA signs for members and for clients. The purpose in a certificate keeps them apart:
 * a member's key admits nobody as a client, and a client's cannot pass for a member. */
#ifndef CTL_INIT_INIT_CA_H
#define CTL_INIT_INIT_CA_H

#include <openssl/types.h>
#include <stdbool.h>
#include <time.h>

#include "base/address.h"
#include "base/bytes.h"
#include "base/err.h"
#include "ctl/limits.h"

struct ca {
    EVP_PKEY *key;
    X509 *certificate;
};

/* The names and addresses by which clients may know a member. */
struct server_hosts {
    struct address all[INIT_SERVER_HOSTS_MAX]; /* the ports do not count */
    unsigned count;
};

void ca_create(struct ca *a);
/* ERR_INVALID: *why says which of the two is wrong. */
int ca_load(struct ca *a, struct view key, struct view certificate, struct why *why);
void ca_clear(struct ca *a);

void ca_write_key(const struct ca *a, struct bytes *out);
void ca_write_certificate(const struct ca *a, struct bytes *out);
bool ca_lasts_until(const struct ca *a, time_t end);

/* Each appends a certificate for a new key, and then that key: in one file the two are replaced at
 * the same moment. */
void ca_certify_server(const struct ca *a, const char *name, const struct server_hosts *hosts, time_t end,
                       struct bytes *out);
void ca_certify_client(const struct ca *a, const char *name, time_t end, struct bytes *out);

#endif
