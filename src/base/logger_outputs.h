/* logger_outputs.h -- the destinations of log lines: stderr, stdout and files. Only logger.c uses
 * this module, and any thread may call it. */
#ifndef BASE_LOGGER_OUTPUTS_H
#define BASE_LOGGER_OUTPUTS_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* Replaces the outputs, as logger_set_outputs describes. */
void logger_outputs_set(const char *list);
/* Returns whether `fd` is connected to the systemd journal. */
bool logger_outputs_is_journal(int fd);
/* Returns whether all outputs are connected to the systemd journal. */
bool logger_outputs_are_journal(void);
/* Writes whole lines to each output, and waits for stdout or stderr until clock_now_ms reaches
 * *give_up_at. After that time, they receive only what they accept immediately. A file can block
 * for longer. Returns the first error of a file, and sets *why. */
enum err logger_outputs_write(struct view lines, const _Atomic uint64_t *give_up_at, struct why *why);
/* Returns the path of a file on which a write hangs, or NULL. */
const char *logger_outputs_hanging_file(void);

#endif
