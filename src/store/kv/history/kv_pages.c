#include "store/kv/history/kv_pages.h"

#include <stdcountof.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/err.h"
#include "store/kv/kv_bookmarks.h"
#include "store/kv/kv_private.h"

struct kv_page {
    struct kv_read_txn *txn;
    struct page_query query;
    struct kv_replay *replay;
    struct page_start after; /* the change that was given last */
    bool has_change;         /* the last call of kv_page_next has given one */
};

/* ---- the revision of a time, which each page of a search asks for ---- */

enum err kv_history_revision_at(struct kv_read_txn *t, struct budget *budget, uint64_t time_ms, raft_index *out)
{
    const struct view name = view_of(&time_ms, sizeof time_ms); /* shorter than that of any page */
    struct bookmark b = kv_bookmarks_take_named(t->store->history_bookmarks, name, kv_version_of(t));
    const enum err err = kv_history_search_time(t, budget, time_ms, &b.search, out);

    b.made_in = kv_version_of(t);
    if (b.search.last != 0)
        kv_bookmarks_add_named(t->store->history_bookmarks, name, b);
    return err;
}

/* ---- bookmarks of pages ---- */

/* All that decides which change a start means, and which rows a cursor has in its window. */
static struct bytes name_of(const struct page_query *q, struct page_start start)
{
    const struct history_choice c = q->rows.filter != NULL ? q->rows.filter->choice : (struct history_choice){};
    const uint64_t numbers[] = {start.revision, start.passed, c.kinds, q->selects != NULL};
    const struct view parts[] = {q->rows.keys.key, q->rows.keys.end, c.prefix, c.more_prefixes, c.user, q->selects_id};
    struct bytes name = {.limit = BYTES_NO_LIMIT};

    bytes_append(&name, numbers, sizeof numbers);
    for (size_t i = 0; i < countof(parts); i++) {
        bytes_append(&name, &parts[i].size, sizeof parts[i].size);
        bytes_append(&name, parts[i].data, parts[i].size);
    }
    return name;
}

/* NULL: there is none that fits. */
static struct kv_replay *take_cursor(struct kv_read_txn *t, struct budget *budget, const struct page_query *q)
{
    bytes_auto_t name = name_of(q, q->start);
    const struct bookmark b = kv_bookmarks_take_named(t->store->history_bookmarks, bytes_view(&name), kv_version_of(t));

    if (b.replay != NULL && kv_replay_resume(b.replay, t, budget, &q->rows))
        return b.replay;
    kv_replay_close(b.replay);
    return NULL;
}

static void leave_cursor(struct kv_page *p)
{
    bytes_auto_t name = name_of(&p->query, kv_page_following(p));

    kv_replay_suspend(p->replay);
    kv_bookmarks_add_named(p->txn->store->history_bookmarks, bytes_view(&name),
                           (struct bookmark){.made_in = kv_version_of(p->txn), .replay = p->replay});
}

/* ---- a page ---- */

static enum err next_shown(const struct page_query *q, struct kv_replay *replay, struct history_change *out)
{
    enum err err = 0;

    do
        err = kv_replay_next(replay, out);
    while (err == 0 && q->selects != NULL && !q->selects(q->context, out->record.key));
    return err;
}

/* Lowers *end to the start of the page. The changes that it passes are read without values. */
static enum err walk_to_start(struct kv_read_txn *t, struct budget *budget, const struct page_query *q,
                              struct history_position *end)
{
    const struct history_query revision = {.keys = q->rows.keys,
                                           .begin = {q->start.revision, 0},
                                           .end = {q->start.revision + 1, 0},
                                           .filter = q->rows.filter,
                                           .newest_first = true};
    struct history_change change = {.position = revision.end};
    struct kv_replay *replay = kv_replay_open(t, budget, &revision);
    enum err err = 0;

    for (uint64_t i = 0; i < q->start.passed && err == 0; i++)
        err = next_shown(q, replay, &change);
    kv_replay_close(replay);
    if (err == ERR_NOT_FOUND)
        change.position = revision.begin;
    else if (err != 0)
        return err;
    if (history_position_compare(change.position, *end) < 0)
        *end = change.position;
    return 0;
}

enum err kv_page_open(struct kv_read_txn *t, struct budget *budget, const struct page_query *query,
                      struct kv_page **out)
{
    const bool is_later_page = query->start.revision != 0;
    struct kv_replay *replay = is_later_page ? take_cursor(t, budget, query) : NULL;

    if (replay == NULL) {
        struct history_query rows = query->rows;
        const enum err err = is_later_page ? walk_to_start(t, budget, query, &rows.end) : 0;

        if (err != 0)
            return err;
        replay = kv_replay_open(t, budget, &rows);
    }
    *out = xmalloc(sizeof **out);
    **out = (struct kv_page){.txn = t, .query = *query, .replay = replay, .after = query->start};
    return 0;
}

enum err kv_page_next(struct kv_page *p, struct history_change *out)
{
    const enum err err = next_shown(&p->query, p->replay, out);

    p->has_change = err == 0;
    if (err != 0)
        return err;
    if (out->position.revision != p->after.revision)
        p->after = (struct page_start){.revision = out->position.revision};
    p->after.passed++;
    return 0;
}

bool kv_page_rest(const struct kv_page *p, struct history_position *rest)
{
    return kv_replay_rest(p->replay, rest);
}

struct page_start kv_page_following(const struct kv_page *p)
{
    CHECK(p->has_change);
    return (struct page_start){.revision = p->after.revision, .passed = p->after.passed - 1};
}

void kv_page_close(struct kv_page *p)
{
    if (p == NULL)
        return;
    if (p->has_change)
        leave_cursor(p);
    else
        kv_replay_close(p->replay);
    free(p);
}
