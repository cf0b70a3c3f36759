/* service_secret.c -- how another server proves, with a request over HTTP, that it has -secret. It
 * gets a nonce, and repeats the request with a MAC of both. A nonce counts once, so a request that
 * was overheard cannot be replayed. */
#include <string.h>

#include "base/text.h"
#include "net/secret.h"
#include "server/node.h"
#include "server/service/service.h"

#define CHALLENGE_PREFIX "WWW-Authenticate: Raftd "

static_assert(sizeof CHALLENGE_PREFIX + 2 * NONCE_SIZE <= SERVICE_CHALLENGE_MAX, "a challenge fits");

/* The new nonce takes the place of the oldest. */
static void give_nonce(struct node *n, char challenge[SERVICE_CHALLENGE_MAX])
{
    struct shared *s = node_lock(n);
    uint8_t *nonce = n->nonces[n->nonces_given % NODE_NONCES];

    n->nonces_given++;
    nonce_make(nonce);
    text_hex(stpcpy(challenge, CHALLENGE_PREFIX), nonce, NONCE_SIZE);
    node_unlock(n, &s);
}

/* Whether this server gave out the nonce and it was not used yet. */
static bool take_nonce(struct node *n, const uint8_t nonce[NONCE_SIZE])
{
    static const uint8_t none[NONCE_SIZE] = {};
    struct shared *s = NULL;
    bool found = false;

    if (memcmp(nonce, none, NONCE_SIZE) == 0) /* it would match each empty place */
        return false;
    s = node_lock(n);
    for (unsigned i = 0; i < NODE_NONCES; i++) {
        if (memcmp(n->nonces[i], nonce, NONCE_SIZE) == 0) {
            memset(n->nonces[i], 0, NONCE_SIZE);
            found = true;
            break;
        }
    }
    node_unlock(n, &s);
    return found;
}

bool service_knows_secret(struct node *n, struct view method, struct view target, struct view body, struct view mac,
                          char challenge[SERVICE_CHALLENGE_MAX])
{
    const struct authenticated_request request = {method, target, body};
    struct secret secret = node_secret(n);
    uint8_t nonce[NONCE_SIZE];

    if (request_mac_matches(&secret, mac, &request, nonce) && take_nonce(n, nonce))
        return true;
    give_nonce(n, challenge);
    return false;
}
