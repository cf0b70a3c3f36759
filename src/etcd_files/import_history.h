/* import_history.h -- turns the changes that etcd has not compacted into the history of a dump
 * (wire/history.h).
 *
 * The history is always complete from its first revision on. A change that it cannot represent
 * therefore excludes all earlier revisions too. etcd records neither the time nor the user of a
 * change, so each revision gets the time of the import, and IMPORT_HISTORY_CLIENT as its client.
 *
 * The first error is sticky. Errors are those of sorter.h. */
#ifndef ETCD_FILES_IMPORT_HISTORY_H
#define ETCD_FILES_IMPORT_HISTORY_H

#include "wire/dump.h"

#define IMPORT_HISTORY_CLIENT "etcd"

struct import_change {
    /* The numbers only order the changes of a revision, and may have gaps. */
    struct history_position position;
    enum key_event kind;
    bool is_repeated; /* the same revision has already changed the key */
    /* The record that the change replaced: all zeros if there was none, or HISTORY_UNKNOWN_RECORD.
     * Its `key` is always set. The key and the value must stay valid as long as the history. */
    struct record old;
};

struct import_history;

/* The arguments are those of sorter_new. */
int import_history_new(const char *scratch, size_t sort_memory, struct import_history **out);
void import_history_free(struct import_history *h); /* `h` may be NULL */

/* Adds a change, in any order. */
void import_history_add(struct import_history *h, const struct import_change *change);
/* Excludes `revision` and all earlier revisions. Their changes then need no temporary space. */
void import_history_exclude(struct import_history *h, uint64_t revision);

struct import_history_bounds {
    uint64_t compact_revision; /* etcd's; 0: it has never compacted */
    uint64_t bytes;            /* the maximum size of the history */
};

/* Selects the newest revisions within the bounds, and describes them in the metadata of the dump,
 * whose history must be empty. Call it after the last change. */
int import_history_finish(struct import_history *h, struct import_history_bounds bounds, struct metadata *m);
/* Encodes the next row. Returns ERR_NOT_FOUND after the last one. */
int import_history_encode_next(struct import_history *h, struct dump_encoder *encoder);

#endif
