/* The time that a client gives its rpc, by the header grpc-timeout. */
#include <ctype.h>

#include "etcd/rpc/rpc.h"
#include "etcd/rpc/transport.h"

#define DIGITS_MAX 8
#define NS_PER_US  1000
#define US_PER_S   UINT64_C(1000000)

/* False: gRPC has no such unit. */
static bool to_microseconds(uint64_t amount, uint8_t unit, uint64_t *out)
{
    switch (unit) {
    case 'H':
        *out = amount * 3600 * US_PER_S;
        return true;
    case 'M':
        *out = amount * 60 * US_PER_S;
        return true;
    case 'S':
        *out = amount * US_PER_S;
        return true;
    case 'm':
        *out = amount * 1000;
        return true;
    case 'u':
        *out = amount;
        return true;
    case 'n':
        *out = amount / NS_PER_US;
        return true;
    default:
        return false;
    }
}

void rpc_set_timeout(struct rpc *r, struct view text)
{
    uint64_t amount = 0, timeout_us = 0;

    if (text.size < 2 || text.size > DIGITS_MAX + 1)
        return;
    for (size_t i = 0; i < text.size - 1; i++) {
        if (!isdigit(text.data[i]))
            return;
        amount = 10 * amount + (uint64_t)(text.data[i] - '0');
    }
    if (to_microseconds(amount, text.data[text.size - 1], &timeout_us))
        r->caller.deadline_us = r->execution.began_us + timeout_us;
}
