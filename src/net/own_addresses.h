/* own_addresses.h -- finds the addresses of this machine to which a host name leads. A member that
 * trusts its network listens on those alone, and so stays closed to the machine's other networks.
 */
#ifndef NET_OWN_ADDRESSES_H
#define NET_OWN_ADDRESSES_H

#include "base/address.h"
#include "base/err.h"

/* Sets *out to the addresses at which connections to `host` arrive, and those of loopback. The
 * first is not a loopback address. It may wait for the resolver. Returns ERR_RESOLVE if they cannot
 * be determined. */
enum err own_addresses_find(const char *host, struct listen_hosts *out, struct why *why);

#endif
