/* env_salvage.h -- reads the rows of a corrupt environment, without letting LMDB follow its page
 * numbers. Private to store/.
 *
 * Rows come in no particular order and may be corrupt, so the caller must verify each of them. With
 * LMDB 1.0, whose pages raftd cannot read, a table ends at the first error of a cursor. */
#ifndef STORE_LMDB_ENV_SALVAGE_H
#define STORE_LMDB_ENV_SALVAGE_H

#include "store/lmdb/env.h"

struct env_salvage;

/* Determines the table of each page. `r` must stay open, and nothing may write to the file. Returns
 * ERR_CORRUPT if the meta page or the record of a table cannot be read. */
int env_salvage_open(struct env *e, struct env_reader *r, struct env_salvage **out);
void env_salvage_close(struct env_salvage *s); /* `s` may be NULL */

/* Selects the pages to read. Free pages contain obsolete rows with valid checksums, and either the
 * tree or the free list may be wrong about which pages are in use. */
enum env_pages {
    ENV_PAGES_LINKED,   /* pages that the table's tree refers to */
    ENV_PAGES_NOT_FREE, /* pages that are not listed as free, even if no tree refers to them */
    ENV_PAGES_CERTAIN   /* pages that are both linked and not free */
};
/* Returns whether the free list is complete, and agrees with all trees. */
bool env_salvage_trusts_free_list(const struct env_salvage *s);

struct env_row {
    struct view key, value; /* the value is empty if it cannot be read */
    /* The row may belong to another table, but not to one of the `lookalikes`. */
    bool may_be_foreign;
};

struct env_salvage_visit {
    unsigned table;
    enum env_pages pages;
    /* One bit for each table whose rows the caller cannot tell from those of `table`. Pages that
     * may belong to one of them are left out, except with ENV_PAGES_LINKED. */
    uint32_t lookalikes;
    void *context;
    int (*on_row)(void *context, const struct env_row *row); /* an error ends the visit */
    /* Reports that the tree is corrupt for the keys from..end, where an empty bound means
     * unbounded. This callback may be NULL. */
    void (*on_gap)(void *context, struct view from, struct view end);
};
/* Visits the rows of a table, and returns 0 or the error of on_row. A table that the file's format
 * lacks is treated as empty. */
int env_salvage_table(const struct env_salvage *s, const struct env_salvage_visit *visit);

#endif
