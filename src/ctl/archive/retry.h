/* retry.h -- the handling of failures that all parts of the archiver share. */
#ifndef CTL_ARCHIVE_RETRY_H
#define CTL_ARCHIVE_RETRY_H

#include "base/backoff.h"
#include "base/err.h"

/* Prints a message unless it repeats *last, which then holds it. */
void archiver_report(struct why *last, const char *message);

#endif
