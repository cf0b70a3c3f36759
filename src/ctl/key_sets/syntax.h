/* syntax.h -- notices a value that does not have the format that its key's name announces: .json,
 * .yaml or .yml. base/value_syntax.h has the rules. */
#ifndef CTL_KEY_SETS_SYNTAX_H
#define CTL_KEY_SETS_SYNTAX_H

#include "base/err.h"
#include "ctl/args/arguments.h"
#include "wire/record.h"

/* Returns true if the value does not parse. *fault then says "not valid JSON, at line 3: ...", and
 * never quotes the value. */
bool syntax_find_fault(const struct record *pair, struct why *fault);
/* Objects (consent.h) if the value does not parse. A process names only the first such keys. */
void syntax_object_to_fault(const struct arguments *args, const struct record *pair);

#endif
