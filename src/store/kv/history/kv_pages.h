/* kv_pages.h -- paginates the changes in the history, newest first.
 *
 * Each page leaves its cursor for the next page in a cache entry, called a bookmark
 * (kv_bookmarks.h). The next page continues from that cursor, so reading all pages costs only as
 * much as one long read. A page that finds no bookmark returns the same changes, but first has to
 * scan the newer changes, which earlier pages have returned. The rules of kv_history.h apply. */
#ifndef STORE_KV_HISTORY_KV_PAGES_H
#define STORE_KV_HISTORY_KV_PAGES_H

#include <stdint.h>

#include "base/err.h"
#include "store/kv/history/kv_history.h"

/* The position at which a page starts. The page starts among the changes of `revision`, and skips
 * the first `passed` of them. Only changes that match the query are counted. */
struct page_start {
    raft_index revision; /* 0: start with the newest change */
    uint64_t passed;
};

/* All data that the query points to must outlive the page. */
struct page_query {
    /* The changes to list. rows.newest_first must be true, and rows.wants must be NULL. */
    struct history_query rows;
    /* An optional predicate that selects among the keys. */
    bool (*selects)(void *context, struct view key);
    void *context;
    /* Bytes that identify the predicate `selects` in bookmarks. Two queries may have the same bytes
     * only if their predicates select the same keys. */
    struct view selects_id;
    struct page_start start;
};

struct kv_page;
enum err kv_page_open(struct kv_read_txn *t, struct budget *budget, const struct page_query *query,
                      struct kv_page **out);
/* kv_page_next reads the page's next change, like kv_replay_next. kv_page_rest returns whether more
 * changes may remain, like kv_replay_rest. */
enum err kv_page_next(struct kv_page *p, struct history_change *out);
bool kv_page_rest(const struct kv_page *p, struct history_position *rest);
/* Returns the start of the following page, which begins with the change that kv_page_next has just
 * returned. */
struct page_start kv_page_following(const struct kv_page *p);
void kv_page_close(struct kv_page *p); /* `p` may be NULL */

#endif
