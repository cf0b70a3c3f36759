/* manifest.h -- the record of exported files, which limits what export -prune may remove.
 *
 * Each prefix has its own manifest, so several exports can share a directory. A file is identified
 * by its name and checksum, so a file that someone else has edited or replaced is not removed. */
#ifndef CTL_FILES_MANIFEST_H
#define CTL_FILES_MANIFEST_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "ctl/files/directory.h"

struct manifest {
    struct directory *directory;
    uint64_t id;
    json_t *known;   /* the files of this and earlier exports */
    json_t *current; /* the files of this export */
};

void manifest_open(struct manifest *m, struct directory *directory, const struct operand *prefix);
bool manifest_has(const struct manifest *m, const struct directory_entry *entry);
/* Adds a file to this export. Call it before writing the file. A file to which someone else has
 * already given this value is not added. */
void manifest_add(struct manifest *m, struct view name, struct view value);
/* Saves both the old and the new files in the manifest, in case the export fails. Call it before
 * changing any file. */
void manifest_prepare(const struct manifest *m);
/* Saves only the files of this export, and frees the manifest. */
void manifest_commit(struct manifest *m);

#endif
