#include "wire/auth/auth_lists.h"

#include <stdlib.h>

#include "base/check.h"
#include "wire/auth/auth.h"

/* A name is ordered as a permission with that key would be. */
struct item {
    struct auth_permission order;
    struct view bytes;
};

static bool take_item(enum auth_list_kind kind, struct view *rest, struct item *out)
{
    const struct view before = *rest;
    bool is_taken;

    out->order = (struct auth_permission){.access = AUTH_READ};
    if (kind == AUTH_LIST_OF_NAMES)
        is_taken = auth_names_take(rest, &out->order.key);
    else
        is_taken = auth_permissions_take(rest, &out->order);
    out->bytes = view_of(before.data, before.size - rest->size);
    return is_taken;
}

static int compare_items(const void *a, const void *b)
{
    return auth_permission_compare(&((const struct item *)a)->order, &((const struct item *)b)->order);
}

/* Walks through two lists side by side. */
struct merge {
    enum auth_list_kind kind;
    struct view sorted;
    struct item *others; /* sorted, too */
    size_t count, next;
};

enum side { IN_NEITHER, IN_SORTED, IN_OTHERS, IN_BOTH };

static struct merge merge_begin(enum auth_list_kind kind, struct view sorted, struct view others)
{
    struct merge m = {.kind = kind, .sorted = sorted};
    struct item item;

    for (struct view rest = others; take_item(kind, &rest, &item);)
        m.count++;
    m.others = xcalloc(m.count + 1, sizeof *m.others);
    for (size_t i = 0; i < m.count; i++)
        CHECK(take_item(kind, &others, &m.others[i]));
    qsort(m.others, m.count, sizeof *m.others, compare_items);
    return m;
}

/* Takes the least item that is left, from each list that has it. IN_NEITHER: both have ended. */
static enum side merge_next(struct merge *m, struct item *out)
{
    struct view rest = m->sorted;
    const bool has_sorted = take_item(m->kind, &rest, out);
    int order = 1; /* of the next of `sorted` against the next of `others` */

    if (m->next == m->count && !has_sorted)
        return IN_NEITHER;
    if (has_sorted)
        order = m->next < m->count ? compare_items(out, &m->others[m->next]) : -1;
    if (order <= 0)
        m->sorted = rest;
    if (order < 0)
        return IN_SORTED;
    *out = m->others[m->next];
    while (m->next < m->count && compare_items(out, &m->others[m->next]) == 0)
        m->next++;
    return order == 0 ? IN_BOTH : IN_OTHERS;
}

void auth_lists_join(enum auth_list_kind kind, struct view sorted, struct view others, struct bytes *out)
{
    struct merge m = merge_begin(kind, sorted, others);
    struct item item;

    while (merge_next(&m, &item) != IN_NEITHER)
        bytes_append(out, item.bytes.data, item.bytes.size);
    free(m.others);
}

bool auth_lists_subtract(enum auth_list_kind kind, struct view sorted, struct view others, struct bytes *out)
{
    struct merge m = merge_begin(kind, sorted, others);
    bool has_all = true;
    struct item item;

    for (enum side side = merge_next(&m, &item); side != IN_NEITHER; side = merge_next(&m, &item)) {
        if (side == IN_SORTED)
            bytes_append(out, item.bytes.data, item.bytes.size);
        if (side == IN_OTHERS)
            has_all = false;
    }
    free(m.others);
    return has_all;
}
