/* manifest.h -- the record of exported files, which limits what export -prune may remove.
 *
 * Each prefix has its own manifest, so several exports can share a directory. A file is identified
 * by its name and checksum, so a file that someone else has edited or replaced is not removed. */
#ifndef CTL_FILES_MANIFEST_H
#define CTL_FILES_MANIFEST_H

#include <jansson.h>
#include <stdint.h>

#include "ctl/files/directory.h"

struct manifest {
    struct directory *directory;
    uint64_t id;
    json_t *known;   /* the files of this and earlier exports */
    json_t *current; /* the files of this export */
};

/* Returns false if the manifest is corrupt. It then counts as empty. */
bool manifest_open(struct manifest *m, struct directory *directory, const struct operand *prefix);
bool manifest_has(const struct manifest *m, const struct directory_entry *entry);
/* Adds the file `name`, whose content will be `value`, to this export. Call it before writing the
 * file. The file is not added if it already has that content although no earlier export wrote it.
 * Such a file belongs to someone else, and must never be pruned. */
void manifest_add(struct manifest *m, struct view name, struct view value);
/* Reverts manifest_add for a file that is skipped. */
void manifest_remove(struct manifest *m, struct view name);
/* Writes a manifest that lists the files of both this export and earlier ones. If the export fails
 * halfway, a later export can then still prune all of them. Call it before changing any file. */
void manifest_prepare(const struct manifest *m);
/* Writes a manifest that lists only the files of this export, and frees the memory of *m. */
void manifest_commit(struct manifest *m);

#endif
