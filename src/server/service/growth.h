/* growth.h -- estimates by how much a change makes the store and the prefixes with a quota grow.
 *
 * The estimate compares the change with the keys that the store has now. Entries that are applied
 * in between can make it wrong, so it serves only for admission. */
#ifndef SERVER_SERVICE_GROWTH_H
#define SERVER_SERVICE_GROWTH_H

#include "base/quota.h"
#include "server/service/service.h"
#include "wire/record.h"

struct growth {
    struct service_growth net;
    quota_set of_some_key;       /* the prefixes in which at least one key grows */
    quota_set written, relieved; /* those in which a key is set, and in which one shrinks or goes */
};

/* Counts a key that changes from `before` to `after`. A record without a key stands for an absent
 * key. */
void growth_add(struct growth *g, const struct quota_list *list, const struct record *before,
                const struct record *after);
/* Looks up each key of an entry that sets keys; call it without the mutex. For a transaction with
 * branches, the result covers the branches that grow most. The deletion of a range or of a lease
 * counts as freeing nothing. */
struct growth growth_of_entry(struct node *n, const struct entry *e);
/* Returns the prefixes that grow as a whole. */
quota_set growth_of_prefixes(const struct growth *g);
void growth_accumulate(struct service_growth *sum, const struct service_growth *more);

#endif
