/* etcd_watches.h -- the watches of etcd_load, which must each receive one event per matching write.
 *
 * All watches share one stream. A wrong event or a cancelled watch ends the program. */
#ifndef BENCH_ETCD_WATCHES_H
#define BENCH_ETCD_WATCHES_H

#include "grpc_client.h"

struct watch_plan {
    unsigned prefixes; /* watches of one prefix each; the prefixes repeat after KINDS */
    unsigned keys;     /* watches of one key each, starting with key 0 */
    unsigned value_size;
};

void watches_create(struct grpc_channel *channel, struct watch_plan wanted);
bool watches_are_created(void);

/* Call it for each acknowledged write. The event may have arrived already. */
void watches_expect(unsigned key);
bool watches_have_all_events(void);

#endif
