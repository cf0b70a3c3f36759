/* pem.h -- reads a file of certificates and keys for OpenSSL, and locates the corruption in one
 * that OpenSSL has rejected. Its errors give no line number, and do not distinguish corruption from
 * other causes. */
#ifndef BASE_PEM_H
#define BASE_PEM_H

#include "base/err.h"
#include "base/text_file.h"

struct bio_st;

/* Like text_file_load. PEM allows any bytes between its blocks, and DER is not changed. */
enum err pem_load(struct text_file *f, const char *path, struct why *why);
/* Returns false after an error, and for a pipe, which can be read only once. */
bool pem_load_regular(struct text_file *f, const char *path);
/* Returns a BIO that reads `text` without copying it. The caller frees it. */
struct bio_st *pem_new_reader(struct view text);

/* Returns whether a PEM block is corrupt. If so, it sets *why to the line number and the remedy. */
bool pem_find_corruption(struct view text, struct why *why);

#endif
