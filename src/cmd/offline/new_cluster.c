#include "cmd/offline/new_cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "store/log/log_store.h"
#include "wire/metadata.h"

bool new_cluster_parse_above(const char *text, raft_index *above)
{
    if (text == NULL) {
        *above = 0;
        return true;
    }
    if (text_u64(text, METADATA_INDEX_ABOVE_MAX, above) == 0)
        return true;
    fprintf(stderr, "raftd: -above must be a decimal revision of at most %" PRIu64 ", not \"%.100s\"\n",
            METADATA_INDEX_ABOVE_MAX, text);
    return false;
}

/* The revision bump also starts from -above, so that any revision of an earlier cluster will do
 * there. */
raft_index new_cluster_first_index(raft_index last, raft_index above)
{
    return metadata_index_above(MAX(last, above), clock_wall_ms());
}

enum err new_cluster_write_log(const char *path, struct raft_pos base, struct why *why)
{
    const struct log_write w = {.hard = {.term = base.term}, .reset = true, .base = base, .first = 1, .last = 0};
    struct log_store *log = NULL;
    enum err err = log_store_open(path, LOG_MAX_SIZE, &log, why);

    if (err != 0)
        return err;
    err = log_store_write(log, &w);
    log_store_close(log);
    if (err != 0)
        return why_set(why, err, "the log cannot be written: %s", err_text(err));
    return 0;
}
