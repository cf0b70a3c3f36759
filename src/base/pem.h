/* pem.h -- finds the corruption in a file of certificates and keys that OpenSSL has refused. Its
 * own errors name no place, and are the same for a file that has none. */
#ifndef BASE_PEM_H
#define BASE_PEM_H

#include "base/err.h"

/* Whether a block of this regular file is corrupt. *why then has its line and the remedy. */
bool pem_find_corruption(const char *path, struct why *why);

#endif
