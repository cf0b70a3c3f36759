/* secret.h -- the secret that the members of a cluster share, and the message authentication codes
 * (MACs) made with it [HMAC-SHA256, RFC 2104; libcrypto].
 *
 * At the beginning of a connection each end sends a nonce. From the nonces and the secret each
 * direction gets a key of its own, and a MAC covers the number of its frame. So a recorded frame is
 * invalid on another connection, at another position, and in the other direction. After the
 * handshake TLS takes over with the same key, since version 3 of the protocol. */
#ifndef NET_SECRET_H
#define NET_SECRET_H

#include <sys/uio.h>

#include "base/bytes.h"
#include "base/err.h"
#include "net/limits.h"

#define SECRET_KEY_SIZE 32
#define NONCE_SIZE      16
#define MAC_SIZE        16 /* half of the output of HMAC-SHA256 [RFC 2104, 5] */

/* A member sends with the first key, or the next one if that is refused, and accepts all. So a
 * cluster can change its secret without downtime. */
struct secret {
    unsigned count; /* 0: no secret */
    unsigned lines; /* lines of the file with a secret; there is one key more */
    uint8_t keys[SECRET_KEYS_MAX + 1][SECRET_KEY_SIZE];
};
/* Reads a file with one secret a line. Lines end with LF, CR or both. Ignored are empty lines,
 * comments ("#", maybe after blanks), the first and last line of a PEM file ("-----BEGIN ...") and
 * a byte-order mark. Release 0.1.0 took that mark for a part of the secret; so that both releases
 * understand each other, the last key is the first secret in the other form, with or without the
 * mark.
 *
 * ERR_PERMISSION: users other than the owner can read or write the file. ERR_NOT_FOUND,
 * ERR_INVALID, ERR_IO. *why says what to do. */
int secret_load(const char *path, struct secret *out, struct why *why);

struct nonces {
    uint8_t caller[NONCE_SIZE], called[NONCE_SIZE]; /* of the connecting and of the accepting end */
};
void nonce_make(uint8_t out[NONCE_SIZE]);

enum mac_side { MAC_CALLER = 1, MAC_CALLED = 2, MAC_REQUEST = 3 }; /* the maker of a MAC */

/* Makes or checks the MACs of one direction of a connection. */
struct mac {
    uint8_t key[SECRET_KEY_SIZE];
    uint64_t number; /* of the next frame */
};
void mac_begin(struct mac *m, const uint8_t key[SECRET_KEY_SIZE], const struct nonces *n, enum mac_side side);
/* One of these for each frame in order, with its bytes in any parts. */
void mac_make(struct mac *m, const struct iovec *parts, int count, uint8_t out[MAC_SIZE]);
bool mac_matches(struct mac *m, const struct iovec *parts, int count, const uint8_t mac[MAC_SIZE]);

/* An HTTP request has a connection of its own. A server that is asked for a reconfiguration
 * responds with a nonce, and the request is sent again with "NONCE MAC", both in hexadecimal
 * digits. */
#define NONCE_TEXT_MAX  (2 * NONCE_SIZE + 1)
#define REQUEST_MAC_MAX (2 * (NONCE_SIZE + MAC_SIZE) + 2)
struct authenticated_request {
    struct view method, target, body;
};
/* ERR_MALFORMED: `nonce` is not a nonce. */
int request_mac_make(const struct secret *secret, struct view nonce, const struct authenticated_request *r,
                     char out[REQUEST_MAC_MAX]);
/* Whether the MAC was made with one of the keys. Returns its nonce; the caller must check that it
 * was given out and not used before. */
bool request_mac_matches(const struct secret *secret, struct view mac, const struct authenticated_request *r,
                         uint8_t nonce[NONCE_SIZE]);

#endif
