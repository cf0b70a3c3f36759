/* env_salvage.h -- reads the rows of a corrupt LMDB file. It parses the pages itself, because LMDB
 * may crash on a corrupt page number. Private to store/.
 *
 * Rows come in no particular order and may be corrupt, so the caller must verify each of them.
 * raftd cannot parse the pages of LMDB 1.0. With that version it reads each table through an LMDB
 * cursor, and loses the rows after the cursor's first error. */
#ifndef STORE_LMDB_ENV_SALVAGE_H
#define STORE_LMDB_ENV_SALVAGE_H

#include "base/err.h"
#include "store/lmdb/env.h"

struct env_salvage;

/* Works out which table each page of the file belongs to. The read transaction `r` must stay open,
 * and nothing may write to the file. Returns ERR_CORRUPT if LMDB's meta page, or the record that
 * describes a table, cannot be read. */
enum err env_salvage_open(struct env *e, struct env_reader *r, struct env_salvage **out);
void env_salvage_close(struct env_salvage *s); /* `s` may be NULL */

/* Selects the pages to read. In an intact file, each page is either in a table's B-tree or in
 * LMDB's list of free pages. In a corrupt file, either structure may be wrong. Checksums cannot
 * tell which one is right, because free pages contain obsolete rows whose checksums are still
 * valid. */
enum env_pages {
    ENV_PAGES_LINKED,   /* pages that the table's tree refers to */
    ENV_PAGES_NOT_FREE, /* pages that are not listed as free, even if no tree refers to them */
    ENV_PAGES_CERTAIN   /* pages that are both linked and not free */
};
/* Returns whether the list of free pages could be read completely, and agrees with all B-trees. */
bool env_salvage_trusts_free_list(const struct env_salvage *s);

struct env_row {
    struct view key, value; /* the value is empty if it cannot be read */
    /* True if the row may belong to another table, because it is uncertain which table owns the
     * row's page. Such a row never comes from a table in env_salvage_visit.lookalikes, except with
     * ENV_PAGES_LINKED. */
    bool may_be_foreign;
};

struct env_salvage_visit {
    unsigned table;
    enum env_pages pages;
    /* A bit mask of the other tables whose rows the caller cannot distinguish from those of
     * `table`. Bit N stands for table N. A page that may belong to one of these tables is therefore
     * skipped, except with ENV_PAGES_LINKED. */
    uint32_t lookalikes;
    void *context;
    enum err (*on_row)(void *context, const struct env_row *row); /* an error ends the visit */
    /* Called for each key range from..end in which the table's B-tree is corrupt, so that rows may
     * be missing. An empty `from` or `end` means that the range has no bound on that side. This
     * callback may be NULL. */
    void (*on_gap)(void *context, struct view from, struct view end);
};
/* Calls visit->on_row for each row of the table. Returns 0, or the error that on_row returned. If
 * the table does not exist in the file's format, it is treated as empty. */
enum err env_salvage_table(const struct env_salvage *s, const struct env_salvage_visit *visit);

#endif
