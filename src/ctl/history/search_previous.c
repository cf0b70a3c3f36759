/* search_previous.c -- finds the records that the changes of a batch have replaced.
 *
 * It reads the segments backwards from the newest row. The previous record of a row is the last
 * change of its key before it. A base backup that precedes the rows has all that remain. */
#include <err.h>
#include <stdlib.h>

#include "base/check.h"
#include "ctl/history/search_rows.h"
#include "ctl/io/exit_status.h"
#include "store/disk/dump_file.h"
#include "wire/dump.h"
#include "wire/jsonl/jsonl.h"

/* The rows that need a previous record, by key and then in the order of time. */
struct pending {
    struct search_row **rows;
    size_t count;
    size_t *bases; /* the entries of the base backups */
    size_t base_count;
};

/* All changes of a revision are in one file. */
static bool follows(const struct search_row *row, uint64_t revision, struct line_place place)
{
    return row->revision != revision ? row->revision > revision : row->place.offset > place.offset;
}

static int compare_rows(const void *first, const void *second)
{
    const struct search_row *a = *(struct search_row *const *)first;
    const struct search_row *b = *(struct search_row *const *)second;

    if (a->key_hash != b->key_hash)
        return a->key_hash < b->key_hash ? -1 : 1;
    return follows(a, b->revision, b->place) - follows(b, a->revision, a->place);
}

static struct pending pending_of(const struct search_rows *r)
{
    const struct catalogue *c = &r->timeline->scan.catalogue;
    struct pending p = {.rows = xcalloc(r->count + 1, sizeof(struct search_row *)),
                        .bases = xcalloc(c->count, sizeof *p.bases)};

    for (size_t i = 0; i < c->count; i++) {
        if (c->entries[i].name.kind == ARCHIVE_BASE)
            p.bases[p.base_count++] = i;
    }
    for (size_t i = 0; i < r->count; i++) {
        if (r->all[i].source == PREVIOUS_UNKNOWN)
            p.rows[p.count++] = &r->all[i];
    }
    qsort(p.rows, p.count, sizeof(struct search_row *), compare_rows);
    return p;
}

/* Returns the first pending row of the key that follows that place, or NULL. */
static struct search_row *find_successor(const struct pending *p, uint64_t key_hash, uint64_t revision,
                                         struct line_place place)
{
    size_t begin = 0, end = p->count;

    while (begin < end) {
        const size_t middle = begin + (end - begin) / 2;
        const struct search_row *row = p->rows[middle];
        const bool is_later = row->key_hash != key_hash ? row->key_hash > key_hash : follows(row, revision, place);

        if (is_later)
            end = middle;
        else
            begin = middle + 1;
    }
    return begin < p->count && p->rows[begin]->key_hash == key_hash ? p->rows[begin] : NULL;
}

static struct search_row *find_first(const struct pending *p, uint64_t key_hash)
{
    return find_successor(p, key_hash, 0, (struct line_place){});
}

/* ---- in changes ---- */

static void search_segment(const struct pending *p, struct archive_scan *scan, const struct segment *s)
{
    archive_scan_begin(scan, s->entry, s->revisions);
    while (archive_scan_next_key(scan)) {
        const uint64_t key_hash = search_rows_hash_key(scan->change.record.key);

        if (find_first(p, key_hash) == NULL || !archive_scan_complete(scan))
            continue;

        struct search_row *row = find_successor(p, key_hash, scan->change.record.revision, scan->place);
        if (row == NULL)
            continue;

        const bool has_newer = row->source == PREVIOUS_IN_CHANGES && row->previous.entry != s->entry;
        if (!has_newer) {
            row->source = PREVIOUS_IN_CHANGES;
            row->previous = scan->place;
        }
    }
    archive_scan_end(scan);
}

/* ---- in a base backup ---- */

static void copy_record(struct search_row *row, const struct record *record, struct spool *spool)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    jsonl_append_head(&line, record);
    jsonl_append_details(&line, &(struct key_change){.kind = KEY_SET, .record = *record});
    jsonl_append_value(&line, &(struct jsonl_value){.value = record->value}, SIZE_MAX);
    row->source = PREVIOUS_IN_SPOOL;
    row->previous = (struct line_place){.offset = spool->appended, .size = (uint32_t)line.size};
    spool_append(spool, bytes_view(&line));
}

static void read_base(const struct pending *p, struct reader *base, const struct archive_name *name,
                      struct spool *spool)
{
    struct record record;

    if (!dump_read_header(base))
        return;
    if (base->header.cluster != name->cluster || base->header.position.index != name->last.revision)
        (void)reader_fail(base, ERR_CORRUPT, "its header does not match its name");
    while (reader_next(base, &record)) {
        struct search_row *row = record.is_lease ? NULL : find_first(p, search_rows_hash_key(record.key));

        if (row != NULL && row->source == PREVIOUS_UNKNOWN)
            copy_record(row, &record, spool);
    }
}

static void forget_copies(const struct pending *p)
{
    for (size_t i = 0; i < p->count; i++) {
        if (p->rows[i]->source == PREVIOUS_IN_SPOOL)
            p->rows[i]->source = PREVIOUS_UNKNOWN;
    }
}

/* Only the end of a base backup shows that its records were intact. */
static bool search_base(const struct pending *p, struct archive_scan *scan, size_t entry, struct spool *spool)
{
    struct catalogue_entry *e = &scan->catalogue.entries[entry];
    const struct path path = archive_name_path(scan->catalogue.directory, &e->name);
    struct dump_file *file = dump_file_new(path.text);
    const enum err error = dump_file_open(file, NULL);

    if (error == ERR_PERMISSION)
        err(EXIT_LOCAL_ERROR, "%s", path.text);

    struct reader *base = dump_file_reader(file);
    base->err = error;
    read_base(p, base, &e->name, spool);
    if (base->err != 0) {
        archive_scan_report(scan, entry, base->why.text[0] != '\0' ? base->why.text : err_text(base->err));
        e->health = FILE_UNUSABLE;
        forget_copies(p);
    }
    reader_free(base);
    dump_file_free(file);
    return e->health != FILE_UNUSABLE;
}

/* No key that still lacks its previous record has changed in these revisions, so a base backup at
 * any of them has that record. Returns whether there is an intact one. */
static bool search_bases(const struct pending *p, struct timeline *t, struct revisions unchanged, struct spool *spool)
{
    for (size_t i = p->base_count; i-- > 0;) {
        const size_t entry = p->bases[i];
        const struct catalogue_entry *e = &t->scan.catalogue.entries[entry];

        if (e->health == FILE_UNUSABLE || e->name.last.revision >= t->replaced_at[entry])
            continue;
        if (e->name.last.revision < unchanged.after || e->name.first > unchanged.last)
            continue;
        if (search_base(p, &t->scan, entry, spool))
            return true;
    }
    return false;
}

/* ---- the whole ---- */

/* Lowers `count` until it ends with a row that lacks its previous record. */
static size_t count_to_oldest_unknown(const struct search_rows *r, size_t count)
{
    while (count > 0 && r->all[count - 1].source != PREVIOUS_UNKNOWN)
        count--;
    return count;
}

void search_rows_find_previous(struct search_rows *r, struct spool *spool)
{
    struct timeline *t = r->timeline;
    const struct pending p = pending_of(r);
    size_t count = count_to_oldest_unknown(r, r->count);

    for (size_t i = r->first_segment; count > 0; i++) {
        search_segment(&p, &t->scan, &t->segments[i]);
        count = count_to_oldest_unknown(r, count);
        if (count == 0)
            break;

        const struct revisions unchanged = {t->segments[i].revisions.after, r->all[count - 1].revision - 1};
        if (search_bases(&p, t, unchanged, spool) || !timeline_continues(t, i))
            break;
    }
    free(p.bases);
    free(p.rows);
}
