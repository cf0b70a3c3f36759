/* init_ca.h -- the CA of raftctl init, and the certificates that it signs. All keys and
 * certificates are written as PEM. If OpenSSL fails, raftctl exits.
 *
 * One CA signs both member and client certificates. A certificate's purpose (its extended key
 * usage) keeps the two apart: a member's certificate is not accepted from a client, and a client's
 * is not accepted from a member. */
#ifndef CTL_INIT_INIT_CA_H
#define CTL_INIT_INIT_CA_H

#include <openssl/types.h>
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
    struct address all[INIT_SERVER_HOSTS_MAX]; /* the ports are ignored */
    unsigned count;
};

void ca_create(struct ca *a);
/* Loads the CA whose key is `key`, from among `certificates`. On ERR_INVALID, *why says whether the
 * key or the certificate is invalid. */
enum err ca_load(struct ca *a, struct view key, struct view certificates, struct why *why);
void ca_copy(struct ca *to, const struct ca *from);
void ca_clear(struct ca *a);

void ca_write_key(const struct ca *a, struct bytes *out);
void ca_write_certificate(const struct ca *a, struct bytes *out);
bool ca_lasts_until(const struct ca *a, time_t end);
bool ca_equal(const struct ca *a, const struct ca *b);

/* `certificates` is the text of a PEM file. */
bool ca_is_listed(const struct ca *a, struct view certificates);
/* Appends that text without the CA's certificate and the comments before it. */
void ca_unlist(const struct ca *a, struct view certificates, struct bytes *out);
/* Returns whether the CA has signed the first certificate. */
bool ca_has_signed(const struct ca *a, struct view certificates);

struct validity {
    time_t lifetime_s; /* the -ttl with which it was issued */
    bool has_expired;
};
/* Describes the first certificate. The result is all zeros if there is none. */
struct validity ca_read_validity(struct view certificates);

/* Each of these generates a key and a certificate for it that expires at `end`. It appends the
 * certificate to `out`, followed by the key. Both go in one file, so that they can be replaced
 * together atomically. */
void ca_certify_server(const struct ca *a, const char *name, const struct server_hosts *hosts, time_t end,
                       struct bytes *out);
void ca_certify_client(const struct ca *a, const char *name, time_t end, struct bytes *out);

#endif
