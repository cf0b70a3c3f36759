/* audit.h -- logs who has deleted many keys, made an undo or a restore, or compacted the history.
 *
 * The line comes from the applied entry, which names its user and client. So every member has it,
 * whichever API has brought the request, and also if the client did not wait for the answer. */
#ifndef SERVER_TASKS_AUDIT_H
#define SERVER_TASKS_AUDIT_H

#include "wire/command.h"
#include "wire/entry.h"

/* For any applied entry; most have no line. The applier calls it without the lock. */
void audit_entry(const struct entry *e, const struct command_result *result);

#endif
