/* pem.h -- locates the corruption in a file of certificates and keys that OpenSSL has rejected.
 * OpenSSL's errors give no line number, and do not distinguish corruption from other causes. */
#ifndef BASE_PEM_H
#define BASE_PEM_H

#include "base/err.h"

/* Returns whether a PEM block in this regular file is corrupt. If so, it sets *why to the line
 * number and the remedy. */
bool pem_find_corruption(const char *path, struct why *why);

#endif
