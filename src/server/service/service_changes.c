/* service_changes.c -- reads changes of the history one by one, the newest first, in one read
 * transaction of the store. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "server/service/limits.h"
#include "server/service/long_read.h"
#include "server/service/service_history.h"
#include "store/kv/kv_history.h"

struct service_changes {
    struct long_read read;
    const struct service_changes_query *query;
    struct history_filter filter; /* of a search */
    raft_index first;             /* the least revision that it may give */
    struct kv_replay *replay;
    struct service_page rest; /* begins with the next change, if that is of the same revision */
    int err;                  /* that has ended them; ERR_NOT_FOUND: all were given */
};

static struct history_place start_of(uint64_t revision)
{
    return (struct history_place){.revision = revision};
}

static const struct history_filter *filter_of(const struct service_changes *c)
{
    return c->query->is_search ? &c->filter : NULL;
}

static int next_shown(struct service_changes *c, struct kv_replay *replay, struct history_change *out)
{
    const struct service_changes_query *q = c->query;
    int err = 0;

    do
        err = kv_replay_next(replay, out);
    while (err == 0 && q->shows != NULL && !q->shows(q->context, out->record.key));
    return err;
}

/* The place before which the changes of a page are. Those that it passes are read without
 * values. */
static int find_end_of_page(struct service_changes *c, struct service_page page, struct history_place *end)
{
    const struct history_query revision = {.keys = c->query->keys,
                                           .begin = start_of(page.revision),
                                           .end = start_of(page.revision + 1),
                                           .filter = filter_of(c),
                                           .newest_first = true};
    struct history_change change = {.place = revision.end};
    struct kv_replay *replay = NULL;
    int err = 0;

    if (page.passed == PAGE_ALL_PASSED) {
        *end = revision.begin;
        return 0;
    }
    replay = kv_replay_open(c->read.txn, c->read.budget, &revision);
    for (uint64_t i = 0; i < page.passed && err == 0; i++)
        err = next_shown(c, replay, &change);
    kv_replay_close(replay);
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    *end = err == 0 ? change.place : revision.begin;
    return 0;
}

static void end_after(struct history_query *query, uint64_t revision)
{
    if (query->end.revision > revision)
        query->end = start_of(revision + 1);
}

/* A search may ask for more than the history has: "since yesterday" begins at the floor. */
static bool narrow_to_search(struct service_changes *c, struct history_query *query, struct service_result *r)
{
    const struct service_changes_query *q = c->query;

    query->rows_max = SERVICE_SEARCH_ROWS;
    if (q->until.kind != MOMENT_PRESENT) {
        if (!long_read_find_moment(&c->read, q->until, r))
            return false;
        end_after(query, r->at);
    }
    if (q->since.kind == MOMENT_PRESENT)
        return true;
    if (long_read_find_moment(&c->read, q->since, r))
        query->begin.revision = MAX(query->begin.revision, r->at + 1);
    else if (r->code == SERVICE_GONE)
        r->code = SERVICE_OK;
    return r->code == SERVICE_OK;
}

static bool open_replay(struct service_changes *c, struct service_result *r)
{
    const struct service_changes_query *q = c->query;
    struct history_query query = {.keys = q->keys,
                                  .begin = start_of(q->revision),
                                  .end = HISTORY_END,
                                  .filter = filter_of(c),
                                  .newest_first = true,
                                  .with_values = q->with_values,
                                  .with_previous = q->with_previous};

    if (q->revision != 0 && !long_read_has_changes_of(q->revision, r))
        return false;
    if (q->page.revision != 0) {
        if (!long_read_has_changes_of(q->page.revision, r))
            return false;
        if (!long_read_check(&c->read, find_end_of_page(c, q->page, &query.end), view_of(NULL, 0), r))
            return false;
    }
    if (q->revision != 0)
        end_after(&query, q->revision);
    if (q->is_search && !narrow_to_search(c, &query, r))
        return false;
    c->first = MAX(query.begin.revision, r->metadata.first);
    c->replay = kv_replay_open(c->read.txn, c->read.budget, &query);
    return true;
}

/* A stale member that lacked it would leave changes out. */
static uint64_t index_needed(const struct service_changes_query *q)
{
    if (q->revision != 0)
        return q->revision;
    return q->page.passed != PAGE_ALL_PASSED ? q->page.revision : 0;
}

void service_changes_open(struct node *n, const struct service_changes_query *query, struct service_changes **out,
                          struct service_result *r)
{
    struct service_changes *c = xcalloc(1, sizeof *c);

    c->query = query;
    c->rest = query->page;
    history_filter_init(&c->filter, &query->choice);
    if (long_read_await(&c->read, n, query->consistency, index_needed(query), r) && open_replay(c, r))
        *out = c;
    else
        (void)service_changes_close(c);
}

bool service_changes_next(struct service_changes *c, struct history_change *out)
{
    struct service_result ignored;

    if (c->err != 0)
        return false;
    /* The budget does not count the time that a slow client takes. */
    c->err = budget_has_ended(c->read.budget) ? ERR_TIMEOUT : next_shown(c, c->replay, out);
    if (!long_read_check(&c->read, c->err, view_of(NULL, 0), &ignored))
        return false;
    if (out->place.revision != c->rest.revision)
        c->rest = (struct service_page){.revision = out->place.revision};
    c->rest.passed++;
    return true;
}

struct service_page service_changes_page(const struct service_changes *c)
{
    CHECK(c->rest.passed > 0);
    return (struct service_page){.revision = c->rest.revision, .passed = c->rest.passed - 1};
}

bool service_changes_rest(const struct service_changes *c, struct service_page *out)
{
    struct history_place end;

    if (c->err != ERR_NOT_FOUND || !kv_replay_rest(c->replay, &end) || end.revision <= c->first)
        return false;
    CHECK(end.number == 0);
    *out = (struct service_page){.revision = end.revision, .passed = PAGE_ALL_PASSED};
    return true;
}

bool service_changes_close(struct service_changes *c)
{
    const bool has_failed = c->err != 0 && c->err != ERR_NOT_FOUND;

    kv_replay_close(c->replay);
    history_filter_clear(&c->filter);
    long_read_close(&c->read);
    free(c);
    return !has_failed;
}
