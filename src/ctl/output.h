/* output.h -- standard output. If any of it is lost, these end the process with EXIT_LOCAL_ERROR,
 * so that a script does not go on with half a value. */
#ifndef CTL_OUTPUT_H
#define CTL_OUTPUT_H

#include "base/bytes.h"

void output_write(const struct bytes *data); /* and flushes */
/* It notices the failure of an earlier printf, too. main calls it after the subcommand. */
void output_flush(void);

static inline const char *output_keys_word(long count)
{
    return count == 1 ? "key" : "keys";
}

#endif
