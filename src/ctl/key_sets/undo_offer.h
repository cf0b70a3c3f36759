/* undo_offer.h -- tells the user how to undo a change, after checking with a dry run that the undo
 * would work. */
#ifndef CTL_KEY_SETS_UNDO_OFFER_H
#define CTL_KEY_SETS_UNDO_OFFER_H

#include "ctl/args/operand.h"
#include "ctl/ctl.h"

/* Prints `done`, a sentence about the change at `revision`, followed by the undo command or the
 * reason why there is none. The change has already succeeded, so a failed dry run is not an error.
 * `prefix` is the common prefix of the changed keys, and may be NULL. */
void undo_offer(struct ctl *ctl, const char *done, long revision, const struct operand *prefix);

#endif
