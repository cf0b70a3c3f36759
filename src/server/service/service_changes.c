/* service_changes.c -- reads changes of the history one by one, the newest first, in one read
 * transaction of the store. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "server/service/limits.h"
#include "server/service/long_read.h"
#include "server/service/service_history.h"
#include "store/kv/history/kv_pages.h"
#include "wire/compression.h"

struct service_changes {
    struct long_read read;
    const struct service_changes_query *query;
    struct history_filter filter; /* of a search */
    raft_index first;             /* the least revision that it may give */
    struct kv_page *page;
    struct bytes value, previous; /* of the last change, if they had to be expanded */
    enum err err;                 /* that has ended them; ERR_NOT_FOUND: all were given */
};

static struct history_position start_of(uint64_t revision)
{
    return (struct history_position){.revision = revision};
}

static const struct history_filter *filter_of(const struct service_changes *c)
{
    return c->query->is_search ? &c->filter : NULL;
}

static void end_after(struct history_query *query, uint64_t revision)
{
    if (query->end.revision > revision)
        query->end = start_of(revision + 1);
}

/* A search may ask for more than the history has: "since yesterday" begins at the compact
 * revision. */
static bool narrow_to_search(struct service_changes *c, struct history_query *query, struct service_result *r)
{
    const struct service_changes_query *q = c->query;

    query->rows_max = SERVICE_SEARCH_ROWS;
    if (q->until.kind != AS_OF_CURRENT) {
        if (!long_read_resolve_as_of(&c->read, q->until, r))
            return false;
        end_after(query, r->at);
    }
    if (q->since.kind == AS_OF_CURRENT)
        return true;
    if (long_read_resolve_as_of(&c->read, q->since, r))
        query->begin.revision = MAX(query->begin.revision, r->at + 1);
    else if (r->code == SERVICE_COMPACTED)
        r->code = SERVICE_OK;
    return r->code == SERVICE_OK;
}

static bool open_page(struct service_changes *c, struct service_result *r)
{
    const struct service_changes_query *q = c->query;
    struct page_query page = {.rows = {.keys = q->keys,
                                       .begin = start_of(q->revision),
                                       .end = HISTORY_END,
                                       .filter = filter_of(c),
                                       .newest_first = true,
                                       .with_values = q->with_values,
                                       .with_previous = q->with_previous},
                              .selects = q->filter,
                              .context = q->context,
                              .selects_id = q->filter_id};

    if (q->revision != 0 && !long_read_has_changes_of(q->revision, r))
        return false;
    if (q->page.revision != 0) {
        if (!long_read_has_changes_of(q->page.revision, r))
            return false;
        if (q->page.passed == PAGE_ALL_PASSED)
            page.rows.end = start_of(q->page.revision);
        else
            page.start = (struct page_start){.revision = q->page.revision, .passed = q->page.passed};
    }
    if (q->revision != 0)
        end_after(&page.rows, q->revision);
    if (q->is_search && !narrow_to_search(c, &page.rows, r))
        return false;
    c->first = MAX(page.rows.begin.revision, r->metadata.first);
    return long_read_check(&c->read, kv_page_open(c->read.txn, c->read.budget, &page, &c->page), view_of(NULL, 0), r);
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
    bytes_init(&c->value, BYTES_NO_LIMIT);
    bytes_init(&c->previous, BYTES_NO_LIMIT);
    history_filter_init(&c->filter, &query->choice);
    if (long_read_await(&c->read, n, query->consistency, index_needed(query), r) && open_page(c, r))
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
    c->err = budget_has_ended(c->read.budget) ? ERR_TIMEOUT : kv_page_next(c->page, out);
    if (c->err == 0) {
        compression_expand(&out->record, &c->value);
        compression_expand(&out->previous, &c->previous);
    }
    return long_read_check(&c->read, c->err, view_of(NULL, 0), &ignored);
}

struct service_page service_changes_page(const struct service_changes *c)
{
    const struct page_start start = kv_page_following(c->page);

    return (struct service_page){.revision = start.revision, .passed = start.passed};
}

bool service_changes_rest(const struct service_changes *c, struct service_page *out)
{
    struct history_position end;

    if (c->err != ERR_NOT_FOUND || !kv_page_rest(c->page, &end) || end.revision <= c->first)
        return false;
    CHECK(end.number == 0);
    *out = (struct service_page){.revision = end.revision, .passed = PAGE_ALL_PASSED};
    return true;
}

bool service_changes_close(struct service_changes *c)
{
    const bool has_failed = c->err != 0 && c->err != ERR_NOT_FOUND;

    kv_page_close(c->page);
    history_filter_clear(&c->filter);
    long_read_close(&c->read);
    bytes_clear(&c->value);
    bytes_clear(&c->previous);
    free(c);
    return !has_failed;
}
