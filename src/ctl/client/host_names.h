/* host_names.h -- resolves the servers' host names although a name server does not respond.
 *
 * The C library waits five seconds for each silent name server, which is longer than the timeout
 * of a probe, and libcurl would repeat that look-up for every request. */
#ifndef CTL_CLIENT_HOST_NAMES_H
#define CTL_CLIENT_HOST_NAMES_H

/* Returns the addresses of HOST:PORT as an entry for CURLOPT_RESOLVE, which is valid until the next
 * call. Returns NULL if libcurl is to resolve the name itself, and to report any error. */
const char *host_names_resolve(const char *address);

#endif
