#include "server/state/envelopes.h"

struct entry *envelopes_entry(const struct envelopes *e, const struct command *c)
{
    struct command command = *c;

    command.has_envelope = true;
    command.envelope.origin.time_ms = e->wall_ms(e->clock);
    command.envelope.history_limit = UINT64_MAX; /* until shared_propose amends it */
    return command_entry(&command);
}
