/* env_salvage.h -- reads the rows of a corrupt environment, without letting LMDB follow its page
 * numbers. Private to store/.
 *
 * Rows come in no particular order and may be corrupt, so the caller must verify each of them. With
 * LMDB 1.0, whose pages raftd cannot read, a table ends at the first error of a cursor. */
#ifndef STORE_LMDB_ENV_SALVAGE_H
#define STORE_LMDB_ENV_SALVAGE_H

#include "store/lmdb/env.h"

struct env_salvage;

/* Finds the table of each page. `r` must stay open, and nothing may write to the file. ERR_CORRUPT:
 * the meta page or the record of a table cannot be read. */
int env_salvage_open(struct env *e, struct env_reader *r, struct env_salvage **out);
void env_salvage_close(struct env_salvage *s); /* NULL is fine */

/* Free pages contain obsolete rows with valid checksums. Either the tree or the list of free pages
 * may be wrong about which pages are in use. */
enum env_pages {
    ENV_PAGES_LINKED,   /* those that the table's tree refers to */
    ENV_PAGES_NOT_FREE, /* those that are not listed as free, even if no tree refers to them */
    ENV_PAGES_CERTAIN   /* those that are both */
};
/* Whether the list of free pages is complete, and agrees with all trees. */
bool env_salvage_trusts_free_list(const struct env_salvage *s);

struct env_row {
    struct view key, value; /* the value is empty if it cannot be read */
    bool may_be_foreign;    /* it may belong to another table, but not to a lookalike */
};

struct env_salvage_visit {
    unsigned table;
    enum env_pages pages;
    /* One bit for each table whose rows the caller cannot tell from those of `table`. Pages that
     * may belong to one of them are left out, except with ENV_PAGES_LINKED. */
    uint32_t lookalikes;
    void *context;
    int (*on_row)(void *context, const struct env_row *row); /* an error ends the visit */
    /* The tree is corrupt for the keys from..end; an empty bound is open. May be NULL. */
    void (*on_gap)(void *context, struct view from, struct view end);
};
/* Returns 0 or the error of on_row. A table that the file's format lacks is empty. */
int env_salvage_table(const struct env_salvage *s, const struct env_salvage_visit *visit);

#endif
