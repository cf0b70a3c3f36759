/* spelling.h -- the names of an export, and how its directory lists their files.
 *
 * Some mounts ignore case and list every name in lower case. The file that was written as Host
 * then looks like the file of the key host, so collisions must be found before any file is written.
 * Elsewhere a name is listed as it is. directory_find_alias then finds its collisions with existing
 * files, and spellings_claim those with other new names. */
#ifndef CTL_FILES_SPELLING_H
#define CTL_FILES_SPELLING_H

#include <jansson.h>
#include <stddef.h>

#include "ctl/files/directory.h"

struct spelling {
    char *name;
    char *listed;
    const char *rival; /* the name that gets this name's file, or one of its directories; or NULL */
};

struct spellings {
    struct spelling *items;
    size_t count, capacity;
    json_t *claims; /* for spellings_claim; NULL if new names cannot collide by case */
};

/* Adds a valid name. Names must come in key order. */
void spellings_add(struct spellings *s, struct view name);
/* Sets `listed` and `rival`. Of colliding names, one that is listed unchanged has precedence,
 * because apply takes the file for that name's. */
void spellings_resolve(struct spellings *s, struct directory *directory);
/* Returns the item with this name, or else one in the directory with this name, or else NULL. */
const struct spelling *spellings_find(const struct spellings *s, struct view path);
/* Claims the paths of a name that will be written. Returns an earlier claim that the file system
 * takes for one of them, or an empty view. Only differences in case are foreseen. */
struct view spellings_claim(struct spellings *s, struct directory *directory, struct view name);
void spellings_clear(struct spellings *s);

#endif
