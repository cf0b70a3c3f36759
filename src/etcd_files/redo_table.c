#include "etcd_files/redo_table.h"

#include <byteswap.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/check.h"
#include "etcd_files/limits.h"
#include "store/disk/file.h"

#define FIRST_LEASE (UINT64_C(1) << 56) /* in the sort order */

struct redo_table {
    struct redo_row *rows; /* followed by one unused row, because a mapping cannot be empty */
    size_t count;

    /* Until redo_table_finish: */
    int fd, saved_errno;
    enum err err;
    struct bytes unwritten;
    size_t file_size;
    struct redo_name last;
    struct redo_name *reserved;
    size_t reserved_count, reserved_capacity, reserved_taken;
};

static int compare_names(const void *first, const void *second)
{
    const struct redo_name *a = first, *b = second;

    if (a->lease != b->lease)
        return bswap_64(a->lease) < bswap_64(b->lease) ? -1 : 1;
    return view_compare(a->key, b->key);
}

/* ---- building ---- */

static void note_result(struct redo_table *t, enum err err)
{
    if (t->err == 0) {
        t->err = err;
        t->saved_errno = errno;
    }
}

struct redo_table *redo_table_new(const char *scratch)
{
    struct redo_table *t = xmalloc(sizeof *t);

    *t = (struct redo_table){.fd = -1, .unwritten.limit = BYTES_NO_LIMIT};
    note_result(t, file_create_nameless(scratch, &t->fd));
    return t;
}

void redo_table_reserve(struct redo_table *t, struct redo_name name)
{
    if (t->reserved_count == t->reserved_capacity) {
        t->reserved_capacity = 2 * t->reserved_capacity + 16;
        t->reserved = xrealloc(t->reserved, t->reserved_capacity * sizeof name);
    }
    t->reserved[t->reserved_count++] = name;
}

static void flush(struct redo_table *t)
{
    note_result(t, file_write(t->fd, t->file_size, t->unwritten.data, t->unwritten.size));
    t->file_size += t->unwritten.size;
    bytes_reset(&t->unwritten);
}

static void write_row(struct redo_table *t, const struct redo_row *row)
{
    bytes_append(&t->unwritten, row, sizeof *row);
    t->last = row->name;
    t->count++;
    if (t->unwritten.size >= IMPORT_PIECE_BYTES)
        flush(t);
}

/* Writes the reserved rows that sort before `end`, or all of them if `end` is NULL. */
static void write_reserved(struct redo_table *t, const struct redo_name *end)
{
    if (t->count == 0 && t->reserved_count > 0)
        qsort(t->reserved, t->reserved_count, sizeof *t->reserved, compare_names);
    for (; t->reserved_taken < t->reserved_count; t->reserved_taken++) {
        const struct redo_name *name = &t->reserved[t->reserved_taken];

        if (end != NULL && compare_names(name, end) >= 0)
            return;
        if (compare_names(name, &t->last) > 0)
            write_row(t, &(struct redo_row){.name = *name});
    }
}

void redo_table_append(struct redo_table *t, const struct redo_row *row)
{
    write_reserved(t, &row->name);
    if (compare_names(&row->name, &t->last) <= 0)
        note_result(t, ERR_INVALID);
    write_row(t, row);
}

enum err redo_table_finish(struct redo_table *t)
{
    static const struct redo_row unused;
    void *map = NULL;

    write_reserved(t, NULL);
    bytes_append(&t->unwritten, &unused, sizeof unused);
    flush(t);
    errno = t->saved_errno;
    if (t->err != 0)
        return t->err;
    map = mmap(NULL, t->file_size, PROT_READ | PROT_WRITE, MAP_SHARED, t->fd, 0);
    if (map == MAP_FAILED)
        return err_from_errno(errno);
    t->rows = map;
    for (size_t i = 0; i < t->count; i++) {
        if (t->rows[i].lease != 0)
            redo_table_set_lease(t, &t->rows[i], t->rows[i].lease);
    }
    return 0;
}

void redo_table_free(struct redo_table *t)
{
    if (t->rows != NULL)
        munmap(t->rows, t->file_size);
    if (t->fd >= 0)
        close(t->fd);
    bytes_clear(&t->unwritten);
    free(t->reserved);
    free(t);
}

/* ---- access ---- */

/* Returns the first row that does not sort before the name. */
static struct redo_row *seek(const struct redo_table *t, struct redo_name name)
{
    size_t begin = 0, end = t->count;

    while (begin < end) {
        const size_t middle = begin + (end - begin) / 2;

        if (compare_names(&t->rows[middle].name, &name) < 0)
            begin = middle + 1;
        else
            end = middle;
    }
    return &t->rows[begin];
}

struct redo_rows redo_table_all(const struct redo_table *t)
{
    return (struct redo_rows){t->rows, t->rows + t->count};
}

struct redo_rows redo_table_range(const struct redo_table *t, struct view key, struct view end)
{
    struct redo_row *begin = seek(t, (struct redo_name){.key = key});

    if (view_equal(end, view_of("", 1)))
        return (struct redo_rows){begin, seek(t, (struct redo_name){.lease = FIRST_LEASE})};
    if (view_compare(key, end) < 0)
        return (struct redo_rows){begin, seek(t, (struct redo_name){.key = end})};
    if (end.size == 0 && key.size > 0 && view_equal(begin->name.key, key))
        return (struct redo_rows){begin, begin + 1};
    return (struct redo_rows){begin, begin};
}

struct redo_row *redo_table_row(const struct redo_table *t, struct redo_name name)
{
    struct redo_row *row = seek(t, name);

    CHECK(compare_names(&row->name, &name) == 0);
    return row;
}

struct redo_row *redo_table_lease(const struct redo_table *t, uint64_t id)
{
    struct redo_row *row = seek(t, (struct redo_name){.lease = id});

    return id != 0 && row->name.lease == id && row->exists ? row : NULL;
}

void redo_table_set_lease(const struct redo_table *t, struct redo_row *key, uint64_t id)
{
    struct redo_row *lease = redo_table_lease(t, id);

    if (key->previous != NULL)
        key->previous->next = key->next;
    if (key->next != NULL)
        key->next->previous = key->previous;
    key->lease = id;
    key->previous = lease;
    key->next = NULL;
    if (lease == NULL)
        return;
    key->next = lease->next;
    lease->next = key;
    if (key->next != NULL)
        key->next->previous = key;
}
