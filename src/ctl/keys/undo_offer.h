/* undo_offer.h -- the command that takes a change back, for the last line of a subcommand. */
#ifndef CTL_KEYS_UNDO_OFFER_H
#define CTL_KEYS_UNDO_OFFER_H

#include "ctl/client/client.h"

/* Ends the line, with that command if the history has the revision. */
void undo_offer_end_line(struct client *client, long revision);

#endif
