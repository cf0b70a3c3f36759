#include "server/incoming.h"

#include "base/err.h"
#include "base/failpoint.h"
#include "server/limits.h"
#include "server/state/shared.h"
#include "store/disk/dump_file.h"

void incoming_recover(struct shared *s, const char *path)
{
    uint64_t cluster = 0;
    struct raft_pos pos = {0, 0};
    enum err err = dump_file_peek(path, &cluster, &pos);

    if (err == ERR_NOT_FOUND)
        return;
    if (err == 0 && cluster == s->self.cluster && pos.index > raft_applied_index(s->raft))
        s->snapshot.incoming = (struct snapshot_in){.state = SNAPSHOT_LEFT, .id.pos = pos};
    else
        (void)dump_file_remove(path); /* if it cannot be removed, the next snapshot replaces it */
}

/* A new member has no log that needs the disk. For the others, the leader makes the pauses. */
enum dump_file_pace incoming_pace(const struct shared *s)
{
    if (raft_last_index(s->raft) != 0)
        return DUMP_FILE_OVERLAPS;
    if (s->snapshot.incoming.id.size > INCOMING_DEFERRED_MAX_BYTES)
        return DUMP_FILE_OVERLAPS;
    return DUMP_FILE_DEFERS;
}

enum err incoming_write(const char *path, const struct chunk *c, enum dump_file_pace pace)
{
    struct dump_file *f = dump_file_new(path);
    enum err err = c->offset == 0 ? dump_file_create(f) : 0;

    dump_file_set_pace(f, pace);
    if (err == 0)
        err = dump_file_write(f, c->offset, c->bytes);
    dump_file_free(f);
    FAILPOINT("chunk-written");
    return err;
}
