/* certificates.h -- certificates for tests, made on the spot. */
#ifndef TESTS_NET_CERTIFICATES_H
#define TESTS_NET_CERTIFICATES_H

/* Makes a certificate and returns the path of a file with it and its key, which only this process
 * can open. `issuer`: the file of a CA; NULL makes one. `names`:
 * "DNS:localhost,IP:127.0.0.1". It ends in ends_s seconds, or has ended. */
const char *certificate_make(const char *issuer, const char *names, long ends_s);

#endif
