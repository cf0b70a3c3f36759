#include "server/service/creations.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"

void creations_init(struct creations *c)
{
    bytes_init(&c->list, BYTES_NO_LIMIT);
}

void creations_clear(struct creations *c)
{
    bytes_clear(&c->list);
}

void creations_add(struct creations *c, raft_index created)
{
    CHECK(created != 0);
    bytes_append(&c->list, &created, sizeof created);
}

static int compare_revisions(const void *first, const void *second)
{
    const raft_index a = *(const raft_index *)first, b = *(const raft_index *)second;

    return (a > b) - (a < b);
}

uint64_t creations_sort(struct creations *c)
{
    raft_index *list = (void *)c->list.data;
    const size_t count = c->list.size / sizeof *list;
    size_t different = 1;

    if (count == 0)
        return 0;
    qsort(list, count, sizeof *list, compare_revisions);
    for (size_t i = 1; i < count; i++) {
        if (list[i] != list[different - 1])
            list[different++] = list[i];
    }
    c->list.size = different * sizeof *list;
    return different;
}

/* Each later creation needs a revision of its own above this one. */
raft_index creations_place(const struct creations *c, raft_index created, raft_index last)
{
    const raft_index *list = (const void *)c->list.data;
    const size_t count = c->list.size / sizeof *list;
    size_t first_later = 0;

    CHECK(count <= last);
    for (size_t end = count; first_later < end;) {
        const size_t middle = (first_later + end) / 2;

        if (list[middle] <= created)
            first_later = middle + 1;
        else
            end = middle;
    }
    return MIN(created, last - (count - first_later));
}
