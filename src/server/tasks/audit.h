/* audit.h -- logs which user has deleted many keys, performed an undo or a restore, or compacted
 * the history.
 *
 * The log line is derived from the applied entry, which names its user and client. Every member
 * therefore logs it, whichever API received the request, and even if the client did not wait for
 * the response. */
#ifndef SERVER_TASKS_AUDIT_H
#define SERVER_TASKS_AUDIT_H

#include "wire/command.h"
#include "wire/entry.h"

/* Logs an applied entry if it needs an audit line, which most entries do not. The applier calls it
 * without the mutex. */
void audit_entry(const struct entry *e, const struct command_result *result);

#endif
