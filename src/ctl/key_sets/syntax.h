/* syntax.h -- notices a value that does not have the format that its key's name announces: .json,
 * .yaml or .yml. Any bytes are a valid value, so the result is only a warning. */
#ifndef CTL_KEY_SETS_SYNTAX_H
#define CTL_KEY_SETS_SYNTAX_H

#include "base/err.h"
#include "wire/record.h"

/* Returns true if the value does not parse. *fault then says "not valid JSON, at line 3: ...", and
 * never quotes the value. */
bool syntax_find_fault(const struct record *pair, struct why *fault);
/* Prints the warning to standard error, after any pending output. */
void syntax_warn(struct view key, const struct why *fault);

#endif
