/* preview.h -- shows the changes that raftctl apply, or the restore of a prefix, is about to make
 * (difference.h). Each key's change is printed as the key is processed, and the totals follow.
 * Without -diff, the preview lists at most PREVIEW_KEYS_MAX keys for each kind of change, and omits
 * long values. */
#ifndef CTL_KEY_SETS_PREVIEW_H
#define CTL_KEY_SETS_PREVIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/arguments.h"
#include "wire/record.h"

#define PREVIEW_HAS_TIME "it has a TTL or a lease"
#define PREVIEW_MASKED   "the value is masked; -show-secrets prints it"

/* The kind of change that is planned for a key. */
enum fate {
    FATE_CREATED,
    FATE_CHANGED,
    FATE_DELETED,
    FATE_SKIPPED,
    /* The key is already as wanted. Such keys are counted, but not listed. */
    FATE_UNCHANGED,
    /* The key stays, although -prune would delete it. Such keys are counted, but not listed. */
    FATE_KEPT,
    FATES
};

struct preview {
    const struct arguments *args;
    uint64_t counts[FATES];
    /* For -json: the listed keys as the items of a JSON array, one buffer for each kind of
     * change. */
    struct bytes named[FATE_UNCHANGED];
    struct bytes key; /* a buffer for the percent-encoded key */
};

/* Returns whether a preview must hide the value of this key, because its name suggests a secret. */
bool preview_masks(const struct arguments *args, struct view key);

void preview_init(struct preview *p, const struct arguments *args);
/* Shows a created or changed key. `current` is its current record, or all zero if the key is
 * new. */
void preview_set(struct preview *p, const struct record *next, const struct record *current);
void preview_delete(struct preview *p, const struct record *current);
void preview_skip(struct preview *p, struct view key, const char *reason);
void preview_count(struct preview *p, enum fate fate);
uint64_t preview_changes(const struct preview *p); /* keys created, changed or deleted */
void preview_end(const struct preview *p);
void preview_clear(struct preview *p);

#endif
