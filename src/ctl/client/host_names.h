/* host_names.h -- resolves the servers' host names in limited time, even with silent name servers.
 *
 * The C library waits five seconds for each silent name server, which is longer than the timeout
 * of a probe, and libcurl waits for the end of a look-up even after its own timeout.
 *
 * A look-up is a child process, so callers may get a SIGCHLD that is not about their own child. */
#ifndef CTL_CLIENT_HOST_NAMES_H
#define CTL_CLIENT_HOST_NAMES_H

#include <stdint.h>

#include "base/err.h"

/* Sets *entry to the addresses of HOST:PORT for CURLOPT_RESOLVE, which are valid until the next
 * call, or to NULL if libcurl is to resolve the host itself. Waits until the look-up has run for
 * `limit_ms` at most. The only error is ERR_RESOLVE. */
enum err host_names_resolve(const char *address, uint64_t limit_ms, const char **entry, struct why *why);
/* Ends the running look-ups. Call it before an exec, because the new program would inherit them. */
void host_names_cancel(void);

#endif
