/* text_file.h -- turns the bytes of a file that a user has written into text. UTF-8, with or
 * without a byte-order mark, and UTF-16 with its mark, give the same result. No other encoding is
 * guessed.
 *
 * A file may contain a secret, so the module overwrites its buffers before it frees them, and its
 * messages never quote the text. They do not name the file either; the caller adds that. */
#ifndef BASE_TEXT_FILE_H
#define BASE_TEXT_FILE_H

#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/unicode.h"

enum text_file_rule {
    TEXT_FILE_STRICT,  /* the result must be UTF-8 without a NUL */
    TEXT_FILE_OR_BYTES /* for a file that may be binary: only UTF-16 must be valid */
};

struct text_file {
    struct view text; /* without the mark; a NUL follows it */
    enum unicode_mark mark;
    size_t invalid_line; /* after ERR_MALFORMED; the first line is 1 */
    struct bytes buffer;
};

void text_file_clear(struct text_file *f);
/* The type of a local file that is cleared when its scope ends. Initialize it with {}. */
#define text_file_auto_t [[gnu::cleanup(text_file_clear)]] struct text_file

/* Returns ERR_MALFORMED if the bytes are not text, or another error of unicode_convert. Clear *f
 * after an error, too. */
enum err text_file_decode(struct text_file *f, struct view bytes, enum text_file_rule rule, struct why *why);
/* These functions first read a file or a pipe to its end. They also return ERR_TOO_LONG if it has
 * more than `max` bytes, and the errors of open(2) and read(2). */
enum err text_file_read(struct text_file *f, int fd, size_t max, enum text_file_rule rule, struct why *why);
enum err text_file_load(struct text_file *f, const char *path, size_t max, enum text_file_rule rule, struct why *why);

#endif
