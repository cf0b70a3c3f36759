/* preview.h -- shows the changes that raftctl apply, cp, mv or the restore of a prefix is about to
 * make (difference.h). Each key's change is printed as the key is processed, and the totals follow.
 * Without -diff, the preview lists at most PREVIEW_KEYS_MAX keys for each kind of change, with
 * their sizes. It prints no value then, because no rule recognizes every secret. */
#ifndef CTL_KEY_SETS_PREVIEW_H
#define CTL_KEY_SETS_PREVIEW_H

#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/arguments.h"
#include "ctl/io/diff.h"
#include "wire/record.h"

#define PREVIEW_HAS_TIME    "it has a TTL or a lease"
#define PREVIEW_IS_EXCLUDED "it matches -exclude"
#define PREVIEW_MASKED      "the value is masked; -show-secrets prints it"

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
    const char *counterpart; /* what a kept key lacks, such as "a file" */
    /* For cp and mv: the key from which preview_set's value comes. Its name can also mask it. */
    struct view original;
    uint64_t counts[FATES];
    /* For -json: the listed keys as the items of a JSON array, one buffer for each kind of
     * change. */
    struct bytes named[FATE_UNCHANGED];
    struct bytes key; /* a buffer for the percent-encoded key */
};

/* Returns whether the user has asked for values. */
bool preview_shows_values(const struct arguments *args);
/* Returns whether a preview must hide the value of this key, because its name suggests a secret. */
bool preview_masks(const struct arguments *args, struct view key);
/* These functions print the changed lines, or the beginning of a value in quotes. They mask the
 * secrets within the values (mask.h), unless -show-secrets is given. */
void preview_print_diff(const struct arguments *args, struct diff_texts values);
void preview_print_value(const struct arguments *args, struct view value);

void preview_init(struct preview *p, const struct arguments *args, const char *counterpart);
/* Shows a created or changed key. `current` is its current record, or all zero if the key is
 * new. */
void preview_set(struct preview *p, const struct record *next, const struct record *current);
void preview_delete(struct preview *p, const struct record *current);
/* Shows the deletion of a key whose value lives on under another name. */
void preview_move(struct preview *p, struct view key);
void preview_skip(struct preview *p, struct view key, const char *reason);
void preview_count(struct preview *p, enum fate fate);
uint64_t preview_changes(const struct preview *p); /* keys created, changed or deleted */
void preview_end(const struct preview *p);
void preview_clear(struct preview *p);

#endif
