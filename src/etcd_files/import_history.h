/* import_history.h -- turns the changes that etcd has not compacted into the history of a dump
 * (wire/history.h).
 *
 * A history must have no gaps. If raftd cannot represent a change, its revision and all earlier
 * revisions are therefore left out. etcd records neither the time nor the user of a change, so each
 * revision gets the time of the import, and IMPORT_HISTORY_CLIENT as its client.
 *
 * The errors are those of sorter.h. The first error is kept, and returned by later calls. */
#ifndef ETCD_FILES_IMPORT_HISTORY_H
#define ETCD_FILES_IMPORT_HISTORY_H

#include "base/err.h"
#include "wire/dump.h"

#define IMPORT_HISTORY_CLIENT "etcd"

struct import_change {
    /* position.number only orders the changes within a revision, so the numbers may have gaps. */
    struct history_position position;
    enum key_event kind;
    /* True if an earlier change in the same revision has already changed this key. */
    bool is_repeated;
    /* The record that the change replaced. It is all zeros if the key did not exist, and
     * HISTORY_UNKNOWN_RECORD if etcd no longer has the record. Even then, old.key is set. The key
     * and the value must stay valid until import_history_free. */
    struct record old;
};

struct import_history;

/* Creates an empty history. `scratch` and `sort_memory` are passed to sorter_new. */
enum err import_history_new(const char *scratch, size_t sort_memory, struct import_history **out);
void import_history_free(struct import_history *h); /* `h` may be NULL */

/* Adds a change. Changes may be added in any order. */
void import_history_add(struct import_history *h, const struct import_change *change);
/* Leaves `revision` and all earlier revisions out of the history. Changes of those revisions that
 * are added afterwards take no temporary space. */
void import_history_exclude(struct import_history *h, uint64_t revision);

struct import_history_bounds {
    uint64_t compact_revision; /* etcd's compact revision; 0 if etcd has never compacted */
    uint64_t bytes;            /* the maximum size of the history */
};

/* Selects the newest revisions that fit within `bounds`, and describes them in *m, the dump's
 * metadata. *m must not describe any history yet. Call this after adding the last change. */
enum err import_history_finish(struct import_history *h, struct import_history_bounds bounds, struct metadata *m);
/* Encodes the next change as a history row of the dump. Returns ERR_NOT_FOUND if none is left. */
enum err import_history_encode_next(struct import_history *h, struct dump_encoder *encoder);

#endif
