#include "server/state/countdowns.h"

#define entry hsearch_entry /* libc has a struct of that name, too */
#include <search.h>
#undef entry
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/mutants.h"
#include "server/state/shared.h"
#include "wire/txn.h"

/* Clocks of deleted keys that end at once. More would hold the lock for too long; they end when
 * their time is over, with a deletion that has no effect. */
#define ENDED_MAX 16384u
#define TREES     65536u /* a hash table that need not grow under the lock */

struct key_clock {
    struct view key; /* first, so that the tree compares clocks as views */
    raft_index etag;
    raft_index known; /* before this entry the store had the key so; 0: a search has found it */
    raft_time end, ttl_ms;
    LIST_ENTRY(key_clock) link;
    uint8_t bytes[];
};

raft_term countdowns_term(const struct shared *s)
{
    if (BROKEN(CLOCKS_STAY) && s->countdowns.term != 0)
        return s->countdowns.term;
    return s->changeover.done && raft_is_leader(s->raft) ? raft_current_term(s->raft) : 0;
}

void **countdowns_reset(struct shared *s, raft_term term)
{
    void **old = s->countdowns.trees;

    s->countdowns = (struct countdowns){.term = term,
                                        .search_at = term != 0 && !BROKEN(NO_SEARCH) ? raft_applied_index(s->raft) : 0};
    return old;
}

void countdowns_free(void **trees)
{
    for (unsigned i = 0; trees != NULL && i < TREES; i++)
        if (trees[i] != NULL)
            tdestroy(trees[i], free);
    free(trees);
}

static void **tree_of(struct countdowns *c, struct view key)
{
    if (c->trees == NULL)
        c->trees = xcalloc(TREES, sizeof(void *));
    return &c->trees[checksum(key.data, key.size, 0) % TREES];
}

static int compare_keys(const void *a, const void *b)
{
    return view_compare(*(const struct view *)a, *(const struct view *)b);
}

static struct key_clock *find(struct countdowns *c, struct view key)
{
    struct key_clock **found = tfind(&key, tree_of(c, key), compare_keys);

    return found != NULL ? *found : NULL;
}

/* `k`: the clock that the key has, or NULL. */
static void start(struct countdowns *c, struct key_clock *k, raft_time now, const struct record *r, raft_index known)
{
    if (k != NULL) {
        LIST_REMOVE(k, link);
    } else {
        k = xmalloc(sizeof *k + r->key.size);
        k->key = view_of(memcpy(k->bytes, r->key.data, r->key.size), r->key.size);
        if (tsearch(k, tree_of(c, k->key), compare_keys) == NULL)
            DIE("out of memory");
        c->slot = c->count++ == 0 ? now / COUNTDOWNS_SLOT_MS + 1 : c->slot;
    }
    k->etag = r->revision;
    k->known = known;
    k->ttl_ms = r->ttl_ms;
    k->end = now + r->ttl_ms;
    LIST_INSERT_HEAD(&c->slots[(k->end / COUNTDOWNS_SLOT_MS + 1) % COUNTDOWNS_SLOTS], k, link);
}

static void end(struct countdowns *c, struct key_clock *k)
{
    LIST_REMOVE(k, link);
    tdelete(k, tree_of(c, k->key), compare_keys);
    c->count--;
    free(k);
}

void countdowns_note(struct shared *s, raft_time now, const struct changes *changes)
{
    struct countdowns *c = &s->countdowns;
    struct key_change change;
    unsigned ended = 0;

    if (c->term == 0)
        return;
    if (changes->unlisted != 0 && !BROKEN(RESTORE_NO_SEARCH))
        c->search_at = c->unlisted = changes->unlisted;
    for (size_t at = 0; changes->has_ttl && changes_next(changes, &at, &change);) {
        const struct record *r = &change.record;
        bool ends = change.had_ttl && r->ttl_ms == 0 && ended++ < ENDED_MAX;
        struct key_clock *k = ends || r->ttl_ms != 0 ? find(c, r->key) : NULL;

        /* A search may find a key that was set since. A restore may bring a lower ETag. */
        if (r->ttl_ms != 0 && (k == NULL || k->etag < r->revision || (k->etag > r->revision && k->etag < c->unlisted)))
            start(c, k, now, r, changes->last);
        else if (ends && k != NULL)
            end(c, k);
    }
    if (changes->unlisted != 0 || ended > ENDED_MAX)
        c->missed = changes->last;
}

bool countdowns_recall(struct shared *s, raft_index index, struct view key, struct record *out)
{
    bool current = s->countdowns.term == countdowns_term(s) && raft_applied_index(s->raft) >= index;
    const struct key_clock *k = current ? find(&s->countdowns, key) : NULL;

    if (k == NULL || (k->known <= s->countdowns.missed && !BROKEN(RECALL_ANY_CLOCK)))
        return false;
    *out = (struct record){.key = key, .revision = k->etag, .ttl_ms = k->ttl_ms};
    return true;
}

bool countdowns_renew(struct shared *s, raft_time now, raft_term term, const struct record *r, raft_index as_of)
{
    /* A member that lost the lead before the read began has had it confirmed as a follower. */
    struct key_clock *k =
        countdowns_term(s) == term && s->countdowns.term == term ? find(&s->countdowns, r->key) : NULL;

    if (k == NULL || k->etag != r->revision)
        return BROKEN(RENEW_WITHOUT_CLOCK);
    if (!BROKEN(RENEWAL_IGNORED))
        start(&s->countdowns, k, now, r, as_of >= raft_applied_index(s->raft) ? as_of + 1 : k->known);
    return true;
}

/* A key without a clock is about to get one, or to be deleted. */
uint64_t countdowns_left_ms(struct shared *s, raft_time now, const struct record *r)
{
    const struct key_clock *k = find(&s->countdowns, r->key);

    if (s->countdowns.term != countdowns_term(s) || (k == NULL && s->countdowns.search_at != 0))
        return r->ttl_ms;
    return k != NULL && k->end > now ? k->end - now : 0;
}

void countdowns_expire(struct shared *s, raft_time now, unsigned most, struct bytes *steps)
{
    struct countdowns *c = &s->countdowns;
    struct key_clock *next = NULL;

    for (; c->count > 0 && c->slot * COUNTDOWNS_SLOT_MS <= now; c->slot++) {
        for (struct key_clock *k = LIST_FIRST(&c->slots[c->slot % COUNTDOWNS_SLOTS]); k != NULL; k = next) {
            next = LIST_NEXT(k, link);
            if (k->end >= now) /* in a later turn of the wheel */
                continue;
            if (most-- == 0)
                return;
            txn_append(steps,
                       &(struct txn_step){
                           .kind = TXN_COMPARE, .key = k->key, .operand = k->etag, .skip = !BROKEN(EXPIRE_ANY_ETAG)});
            txn_append(steps, &(struct txn_step){.kind = TXN_DELETE, .key = k->key});
            end(c, k);
        }
    }
}
