/* init_recipients.h -- finds or generates the keys to which uploads are encrypted. */
#ifndef CTL_INIT_INIT_RECIPIENTS_H
#define CTL_INIT_INIT_RECIPIENTS_H

#include "base/bytes.h"
#include "ctl/init/init_setup.h"

/* Appends the public keys of the file LAYOUT_RECIPIENTS in the form that age reads. Exits if the
 * file has anything else, because it goes to every member. */
void recipients_read(const struct setup *s, struct bytes *out);
/* The same, but if that file is missing, this adds it to the draft, with a new private key unless
 * there is one. Returns whether the top directory will have a private key. */
bool recipients_provide(struct setup *s, struct bytes *out);

#endif
