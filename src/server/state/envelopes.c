#include "server/state/envelopes.h"

#include "wire/old_lease.h"
#include "wire/txn.h"

/* Records of a SET_MANY or a restore are not looked at: their proposers wait for the format. */
static bool needs_envelope(const struct command *c)
{
    if (c->op == COMMAND_FORMAT)
        return c->format >= FORMAT_HISTORY; /* the history begins at its time */
    if (c->op == COMMAND_TXN)
        return txn_has_long_key(c->value);
    return c->op > COMMAND_EXPIRE || c->key.size > OLD_KEY_MAX;
}

struct entry *envelopes_entry(const struct envelopes *e, const struct command *c)
{
    struct command command = *c;

    command.has_envelope = c->has_envelope || atomic_load(&e->in_use) || needs_envelope(c);
    if (command.has_envelope) {
        command.envelope.origin.time_ms = e->wall_ms(e->clock);
        command.envelope.history_room = UINT64_MAX; /* until shared_propose amends it */
    }
    return command_entry(&command);
}
