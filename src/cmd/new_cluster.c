#include "cmd/new_cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "store/kv_store.h"

#define NS_PER_MS 1000000
/* Half of the numbers that every parser of JSON keeps exact, which leaves room for many leaps. */
#define ABOVE_MAX (UINT64_C(1) << 52)

bool new_cluster_parse_above(const char *text, raft_index *above)
{
    if (text == NULL) {
        *above = 0;
        return true;
    }
    if (text_u64(text, ABOVE_MAX, above) == 0)
        return true;
    fprintf(stderr, "raftd: -above takes a revision, in digits and at most %" PRIu64 ", not \"%.100s\"\n", ABOVE_MAX,
            text);
    return false;
}

/* The same data may have made a cluster before, of which they have no trace. The clock puts this
 * cluster above that one, unless that has written more than one entry for each millisecond since.
 * The leap also starts from -above, so that any revision of an earlier cluster will do there. */
raft_index new_cluster_first_index(raft_index last, raft_index above)
{
    return MAX(last, above) + KV_INDEX_LEAP + clock_wall_ns() / NS_PER_MS;
}
