/* old_forms.h -- checks what entries and dumps of store formats 3 and 4 may contain. They are read
 * by the decoders of the current format, which would accept data that such a store has no tables
 * for. */
#ifndef WIRE_OLD_OLD_FORMS_H
#define WIRE_OLD_OLD_FORMS_H

#include <stdbool.h>

#include "wire/record.h"
#include "wire/txn.h"

/* These functions return whether an entry without an envelope may contain a given valid step, or a
 * given record of a SET_MANY or RESTORE_PART. */
bool old_entry_can_have_step(const struct txn_step *step);
bool old_entry_can_have_record(const struct record *r);
/* Returns whether the dump of a store in `format` may contain the record. */
bool old_dump_can_have(unsigned format, const struct record *r);

#endif
