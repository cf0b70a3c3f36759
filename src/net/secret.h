/* secret.h -- the secret that the members of a cluster share, and the message authentication codes
 * (MACs) computed with it [HMAC-SHA256, RFC 2104; libcrypto].
 *
 * At the start of a connection, each end sends a nonce. A separate key for each direction is
 * derived from the nonces and the secret, and each MAC covers its frame's sequence number. A
 * recorded frame is therefore invalid on another connection, at another position, or in the other
 * direction. Only the handshake uses MACs. Later frames are protected by TLS, with the secret as a
 * pre-shared key. */
#ifndef NET_SECRET_H
#define NET_SECRET_H

#include <sys/uio.h>

#include "base/bytes.h"
#include "base/err.h"
#include "net/limits.h"

#define SECRET_KEY_SIZE 32
#define NONCE_SIZE      16
#define MAC_SIZE        16 /* half of the output of HMAC-SHA256 [RFC 2104, 5] */

/* Each secret in the file yields one key. A member connects with the first key, and tries the next
 * key if the other end rejects it. It accepts connections with any of its keys. A cluster can
 * therefore change its secret without downtime. */
struct secret {
    unsigned count; /* the number of keys; 0 if there is no secret */
    uint8_t keys[SECRET_KEYS_MAX][SECRET_KEY_SIZE];
};
/* Reads a file with one secret per line (text_file.h). Lines end with LF, CR or both. It ignores
 * empty lines, comments ("#", optionally after blanks), and the BEGIN and END lines of a PEM file.
 *
 * Returns ERR_PERMISSION if the file's group can write it, or if other users have any access to it.
 * The other errors are ERR_NOT_FOUND, ERR_INVALID and ERR_IO. *why gives the remedy. */
enum err secret_load(const char *path, struct secret *out, struct why *why);

struct nonces {
    uint8_t caller[NONCE_SIZE], called[NONCE_SIZE]; /* from the connecting and the accepting end */
};
void nonce_make(uint8_t out[NONCE_SIZE]);

/* The party that computes a MAC: the connecting end, the accepting end, or the sender of an HTTP
 * request. */
enum mac_side { MAC_CALLER = 1, MAC_CALLED = 2, MAC_REQUEST = 3 };

/* Computes or verifies the MACs for one direction of a connection. */
struct mac {
    uint8_t key[SECRET_KEY_SIZE];
    uint64_t number; /* the sequence number of the next frame */
};
void mac_begin(struct mac *m, const uint8_t key[SECRET_KEY_SIZE], const struct nonces *n, enum mac_side side);
/* mac_make computes the MAC of the next frame, and mac_matches verifies it. Call one of them for
 * each frame, in order. The frame's bytes may be split into parts in any way. */
void mac_make(struct mac *m, const struct iovec *parts, int count, uint8_t out[MAC_SIZE]);
bool mac_matches(struct mac *m, const struct iovec *parts, int count, const uint8_t mac[MAC_SIZE]);

/* The secret also authenticates HTTP requests that change the membership. Each such request has its
 * own connection, so each needs a new nonce. The server rejects the first attempt and supplies the
 * nonce. The sender then repeats the request with the text "NONCE MAC", both in hexadecimal. */
#define NONCE_TEXT_MAX  (2 * NONCE_SIZE + 1)
#define REQUEST_MAC_MAX (2 * (NONCE_SIZE + MAC_SIZE) + 2)
struct authenticated_request {
    struct view method, target, body;
};
/* Writes "NONCE MAC" for the request to `out`. Returns ERR_MALFORMED if `nonce` is not a valid
 * nonce. */
enum err request_mac_make(const struct secret *secret, struct view nonce, const struct authenticated_request *r,
                          char out[REQUEST_MAC_MAX]);
/* Returns whether the MAC was computed with one of the secret's keys, and copies its nonce to
 * `nonce`. The caller must check that this member issued the nonce, and that the nonce has not been
 * used before. */
bool request_mac_matches(const struct secret *secret, struct view mac, const struct authenticated_request *r,
                         uint8_t nonce[NONCE_SIZE]);

#endif
