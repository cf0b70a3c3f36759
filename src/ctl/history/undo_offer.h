/* undo_offer.h -- tells the user how to take a change back, after a dry run has shown that this
 * works. */
#ifndef CTL_HISTORY_UNDO_OFFER_H
#define CTL_HISTORY_UNDO_OFFER_H

#include "ctl/args/operand.h"
#include "ctl/ctl.h"

/* Prints the sentence `done` about the change of that revision, and after it the command, or why
 * there is none. The change is done, so no answer is an error. `prefix` is that of all its keys,
 * and may be NULL. */
void undo_offer(struct ctl *ctl, const char *done, long revision, const struct operand *prefix);

#endif
