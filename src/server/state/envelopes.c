#include "server/state/envelopes.h"

#include "wire/command_compression.h"

struct entry *envelopes_entry(const struct envelopes *e, const struct command *c)
{
    bytes_auto_t compressed = {.limit = BYTES_NO_LIMIT};
    struct command command = *c;

    if (atomic_load(&e->compresses))
        command_compress(&command, &compressed);
    command.has_envelope = true;
    command.envelope.origin.time_ms = e->wall_ms(e->clock);
    command.envelope.history_limit = UINT64_MAX; /* until shared_propose amends it */
    return command_entry(&command);
}
