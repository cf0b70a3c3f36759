/* erase.h -- compact -erase: previews an erasure, requests it, and waits for all members. */
#ifndef CTL_HISTORY_ERASE_H
#define CTL_HISTORY_ERASE_H

#include <stdint.h>

#include "ctl/ctl.h"

/* Returns the exit status, which is EXIT_DONE only if every member has finished. */
int erase_up_to(struct ctl *ctl, uint64_t revision);

#endif
