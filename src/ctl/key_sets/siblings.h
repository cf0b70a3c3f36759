/* siblings.h -- notices that the prefix "app" also selects a sibling of app, such as app-dev/.
 *
 * That is probably unwanted if app itself is a key or a directory, or if the sibling is a
 * directory. It is not if "job" selects only the keys job1 and job2. A prefix that ends with
 * punctuation has no siblings. */
#ifndef CTL_KEY_SETS_SIBLINGS_H
#define CTL_KEY_SETS_SIBLINGS_H

#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/io/key_names.h"

/* Set only `prefix`. */
struct siblings {
    const struct operand *prefix;
    bool is_whole_name;                 /* the prefix seems to name a key or directory */
    bool continues_with[UINT8_MAX + 1]; /* the bytes that follow the prefix in any sibling */
    struct key_names changed;
};

typedef void siblings_noter(struct siblings *s, struct view key);
/* Pass any key to the first function, and those that will change to the second. Keys without the
 * prefix are ignored. */
void siblings_note(struct siblings *s, struct view key);
void siblings_note_changed(struct siblings *s, struct view key);
/* Passes the cluster's keys to `note`, as of `revision`, or the current keys if that is 0. */
void siblings_note_listing(struct siblings *s, struct client *client, long revision, siblings_noter *note);
/* Objects to the change (consent.h) if it includes an unwanted sibling. */
void siblings_object(const struct siblings *s, const struct arguments *args);

#endif
