/* kv_pages.h -- changes of the history, the newest first, for a client that reads them in pages.
 *
 * A page leaves its cursor in a bookmark (kv_bookmarks.h), so all pages together cost as much as
 * one long read. A page that finds none gives the same changes, but first walks over those that
 * it has to pass. The rules of kv_history.h apply. */
#ifndef STORE_KV_KV_PAGES_H
#define STORE_KV_KV_PAGES_H

#include <stdbool.h>
#include <stdint.h>

#include "store/kv/history/kv_history.h"

/* A page begins in that revision, after so many of the changes that the query shows. */
struct page_start {
    raft_index revision; /* 0: with the newest change */
    uint64_t passed;
};

/* All that it points to must outlive the page. */
struct page_query {
    struct history_query rows; /* newest_first, and without `wants` */
    /* NULL, or a further choice among the keys. */
    bool (*shows)(void *context, struct view key);
    void *context;
    struct view shows_id; /* equal only for queries whose `shows` chooses the same keys */
    struct page_start start;
};

struct kv_page;
int kv_page_open(struct kv_read_txn *t, struct budget *budget, const struct page_query *query, struct kv_page **out);
/* As kv_replay_next and kv_replay_rest. */
int kv_page_next(struct kv_page *p, struct history_change *out);
bool kv_page_rest(const struct kv_page *p, struct history_place *rest);
/* Of the following page, which begins with the change that kv_page_next has just given. */
struct page_start kv_page_following(const struct kv_page *p);
void kv_page_close(struct kv_page *p); /* NULL is fine */

#endif
