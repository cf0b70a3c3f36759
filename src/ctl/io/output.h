/* output.h -- writes to standard output. If any output is lost, these functions exit with
 * EXIT_LOCAL_ERROR, so that a script does not continue with half a value. */
#ifndef CTL_IO_OUTPUT_H
#define CTL_IO_OUTPUT_H

#include <stdint.h>

#include "base/bytes.h"

void output_write(const struct bytes *data); /* also flushes */
/* Flushes the output, and also detects the failure of an earlier printf. main calls it after the
 * subcommand. */
void output_flush(void);

/* A quantity in human-readable form. */
struct output_text {
    char text[48];
};
struct output_text output_keys(uint64_t count);   /* "1 key", "20 keys" */
struct output_text output_size(uint64_t bytes);   /* "512 B", "1.5 MiB" */
struct output_text output_time(uint64_t seconds); /* "1h30m", in the syntax of -ttl */

static inline const char *output_keys_word(long count)
{
    return count == 1 ? "key" : "keys";
}

#endif
