/* old_forms.h -- checks that entries and dumps of store formats 3 and 4 contain only what those
 * formats allow. The decoders of the current format also read these old entries and dumps. Without
 * the checks, they would accept data that a store of an old format cannot hold. */
#ifndef WIRE_OLD_OLD_FORMS_H
#define WIRE_OLD_OLD_FORMS_H

#include "wire/record.h"
#include "wire/txn.h"

/* These functions apply to commands in the old encoding, which has no struct envelope (command.h).
 * old_entry_can_have_step returns whether such a command may contain the transaction step, which
 * must be a valid step. old_entry_can_have_record returns whether a SET_MANY or RESTORE_PART in
 * that encoding may contain the record. */
bool old_entry_can_have_step(const struct txn_step *step);
bool old_entry_can_have_record(const struct record *r);
/* Returns whether the dump of a store in `format` may contain the record. */
bool old_dump_can_have(unsigned format, const struct record *r);

#endif
