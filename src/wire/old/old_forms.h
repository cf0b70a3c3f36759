/* old_forms.h -- what entries and dumps of the store formats 3 and 4 can contain. Their decoders
 * are those of the present format, and would let pass more than such a store has tables for. */
#ifndef WIRE_OLD_OLD_FORMS_H
#define WIRE_OLD_OLD_FORMS_H

#include <stdbool.h>

#include "wire/record.h"
#include "wire/txn.h"

/* In an entry without an envelope: a valid step, and a record of a SET_MANY or RESTORE_PART. */
bool old_entry_can_have_step(const struct txn_step *step);
bool old_entry_can_have_record(const struct record *r);
/* In the dump of a store of that format. */
bool old_dump_can_have(unsigned format, const struct record *r);

#endif
