#include "wire/history_filter.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/codec.h"
#include "wire/limits.h"

const char *const change_kind_names[CHANGE_KINDS] = {"created", "changed", "deleted", "expired"};

enum change_kind change_kind_of(enum key_event event, raft_index old_revision)
{
    if (event == KEY_SET)
        return old_revision == 0 ? CHANGE_CREATED : CHANGE_CHANGED;
    return event == KEY_EXPIRED ? CHANGE_EXPIRED : CHANGE_DELETED;
}

/* ---- lists of prefixes ---- */

void history_prefixes_append(struct bytes *list, struct view prefix)
{
    struct codec c = codec_encoder(list);

    codec_view(&c, &prefix, COMMAND_KEY_MAX);
}

bool history_prefixes_take(struct view *rest, struct view *out)
{
    struct codec c = codec_decoder(*rest);
    struct view prefix = {};

    codec_view(&c, &prefix, COMMAND_KEY_MAX);
    if (c.err != 0)
        return false;
    *rest = c.in;
    *out = prefix;
    return true;
}

static size_t take_all(struct view *rest)
{
    struct view prefix;
    size_t count = 0;

    while (history_prefixes_take(rest, &prefix))
        count++;
    return count;
}

bool history_prefixes_are_valid(struct view list)
{
    return take_all(&list) < HISTORY_PREFIXES_MAX && list.size == 0;
}

/* ---- the filter ---- */

static int compare_views(const void *a, const void *b)
{
    return view_compare(*(const struct view *)a, *(const struct view *)b);
}

void history_filter_init(struct history_filter *f, const struct history_choice *choice)
{
    struct view rest = choice->more_prefixes;
    const size_t count = 1 + take_all(&rest);
    struct view *prefixes = xcalloc(count, sizeof *prefixes);
    size_t kept = 1;

    prefixes[0] = choice->prefix;
    rest = choice->more_prefixes;
    for (size_t i = 1; i < count; i++)
        CHECK(history_prefixes_take(&rest, &prefixes[i]));
    qsort(prefixes, count, sizeof *prefixes, compare_views);
    for (size_t i = 1; i < count; i++) {
        if (!view_starts_with(prefixes[i], prefixes[kept - 1]))
            prefixes[kept++] = prefixes[i];
    }
    *f = (struct history_filter){.choice = *choice, .prefixes = prefixes, .prefix_count = kept};
}

void history_filter_clear(struct history_filter *f)
{
    free(f->prefixes);
    *f = (struct history_filter){};
}

/* Only the last prefix that is not greater than the key can be its beginning. */
bool history_filter_has_key(const struct history_filter *f, struct view key)
{
    size_t begin = 0, end = f->prefix_count;

    while (end - begin > 1) {
        const size_t middle = begin + (end - begin) / 2;

        if (view_compare(f->prefixes[middle], key) <= 0)
            begin = middle;
        else
            end = middle;
    }
    return view_starts_with(key, f->prefixes[begin]);
}

bool history_filter_has_kind(const struct history_filter *f, const struct history_row *row)
{
    return f->choice.kinds == 0 || (f->choice.kinds & 1u << change_kind_of(row->kind, row->old.revision)) != 0;
}

bool history_filter_has_origin(const struct history_filter *f, const struct origin *origin)
{
    return f->choice.user.size == 0 || view_equal(origin->user, f->choice.user);
}
