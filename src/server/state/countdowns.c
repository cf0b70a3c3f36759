#include "server/state/countdowns.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/mutants.h"
#include "base/search_tree.h"
#include "server/state/shared.h"
#include "wire/txn.h"

enum countdown_state {
    COUNTDOWN_RUNNING,
    /* The key was incremented before the search found it. It has its full time until the search
     * tells how much is left. */
    COUNTDOWN_PROVISIONAL,
    COUNTDOWN_OVERDUE /* T10 */
};

struct countdown {
    struct record_name name; /* first, so that a tree can compare countdowns with names */
    raft_index revision;
    /* None of the entries before this one has replaced or deleted that revision. 0: this is not
     * known, since a search has found the key. */
    raft_index holds_before;
    /* The revision of the last write, or countdowns.unlisted + 1 if a search has found the key. */
    raft_index confirmed;
    raft_time end, ttl_ms;
    enum countdown_state state;
    bool is_long;
    LIST_ENTRY(countdown) in_slot;
    TAILQ_ENTRY(countdown) by_confirmation;
    uint8_t bytes[]; /* of the key */
};

raft_term countdowns_term(const struct shared *s)
{
    const raft_term term = raft_current_term(s->raft);

    if (BROKEN(COUNTDOWNS_STAY) && s->countdowns.term != 0)
        return s->countdowns.term;
    if (!raft_is_leader(s->raft) || !format_upgrade_is_within_window(s))
        return 0;
    if (!bootstrap_is_complete(s)) /* no client can renew an imported lease yet */
        return 0;
    if (s->countdowns.term == term || BROKEN(SEARCH_TOO_SOON))
        return term;
    return raft_term_at(s->raft, raft_applied_index(s->raft)) == term ? term : 0;
}

static bool are_of_term(const struct shared *s, raft_term term)
{
    return countdowns_term(s) == term && s->countdowns.term == term;
}

void **countdowns_reset(struct shared *s, raft_term term)
{
    void **old = s->countdowns.trees;
    const struct elapsed old_counter = s->countdowns.elapsed;

    bytes_clear(&s->countdowns.deferred);
    s->countdowns =
        (struct countdowns){.term = term, .deferred.limit = BYTES_NO_LIMIT, .renewals = s->countdowns.renewals};
    TAILQ_INIT(&s->countdowns.all);
    if (BROKEN(ELAPSED_ACROSS_TERMS))
        s->countdowns.elapsed = old_counter;
    if (term != 0 && !BROKEN(NO_SEARCH))
        s->countdowns.search_at = raft_applied_index(s->raft);
    return old;
}

void countdowns_free(void **trees)
{
    if (trees == NULL)
        return;
    for (unsigned i = 0; i < COUNTDOWNS_TREES; i++)
        if (trees[i] != NULL)
            tdestroy(trees[i], free);
    free(trees);
}

/* ---- the table and the wheel ---- */

static void **tree_of(struct countdowns *c, struct view key)
{
    if (c->trees == NULL)
        c->trees = xcalloc(COUNTDOWNS_TREES, sizeof(void *));
    return &c->trees[checksum(key.data, key.size, 0) % COUNTDOWNS_TREES];
}

static int compare_names(const void *a, const void *b)
{
    return record_name_compare(*(const struct record_name *)a, *(const struct record_name *)b);
}

static struct countdown *find(struct countdowns *c, struct record_name name)
{
    struct countdown **found = tfind(&name, tree_of(c, name.key), compare_names);

    return found != NULL ? *found : NULL;
}

static uint64_t tick_after(raft_time time)
{
    return time / COUNTDOWNS_SLOT_MS + 1;
}

static struct countdown_list *slot_of(struct countdowns *c, uint64_t tick)
{
    return &c->slots[tick % COUNTDOWNS_SLOTS];
}

/* A countdown for a key that has none. It is in the table, but not in the wheel. */
static struct countdown *add(struct countdowns *c, raft_time now, struct record_name name)
{
    struct countdown *k = xmalloc(sizeof *k + name.key.size);

    k->is_long = false;
    k->confirmed = 0;
    TAILQ_INSERT_HEAD(&c->all, k, by_confirmation);
    k->name = name;
    k->name.key.data = memcpy(k->bytes, name.key.data, name.key.size);
    if (tsearch(k, tree_of(c, k->name.key), compare_names) == NULL)
        DIE("out of memory");
    if (c->count == 0) /* an empty wheel has stood still */
        c->next_tick = tick_after(now);
    c->count++;
    return k;
}

/* For a countdown that is not in the wheel. `end` is not before the slot c->next_tick. */
static void wind_up(struct countdowns *c, struct countdown *k, raft_time end)
{
    k->state = COUNTDOWN_RUNNING;
    k->end = end;
    LIST_INSERT_HEAD(slot_of(c, tick_after(k->end)), k, in_slot);
}

/* Like wind_up. The key's deletion is proposed in the first slot after `end`. */
static void make_overdue(struct countdowns *c, struct countdown *k, raft_time end)
{
    c->next_tick = MIN(c->next_tick, tick_after(end));
    wind_up(c, k, end);
    k->state = COUNTDOWN_OVERDUE;
}

static void confirm(struct countdowns *c, struct countdown *k, raft_index index)
{
    k->confirmed = index;
    TAILQ_REMOVE(&c->all, k, by_confirmation);
    TAILQ_INSERT_TAIL(&c->all, k, by_confirmation);
}

static bool has_long_time(const struct shared *s, const struct record *r)
{
    return r->ttl_ms > s->short_ttl_ms;
}

/* Returns the countdown for the record, which the caller winds up. `k`: the one that its key has,
 * or NULL. */
static struct countdown *assign(struct shared *s, struct countdown *k, raft_time now, const struct record *r)
{
    struct countdowns *c = &s->countdowns;

    if (k != NULL)
        LIST_REMOVE(k, in_slot);
    else
        k = add(c, now, record_name_of(r));
    k->revision = r->revision;
    k->ttl_ms = r->ttl_ms;
    c->long_count -= k->is_long;
    k->is_long = has_long_time(s, r);
    c->long_count += k->is_long;
    return k;
}

static raft_time ttl_begins_at(const struct shared *s, raft_time now)
{
    return s->membership.latest.count > 1 ? MAX(now, s->self.etcd_renews_until) : now; /* T9 */
}

/* Gives the record its full time. */
static struct countdown *start(struct shared *s, struct countdown *k, raft_time now, const struct record *r,
                               raft_index holds_before)
{
    k = assign(s, k, now, r);
    k->holds_before = holds_before;
    wind_up(&s->countdowns, k, ttl_begins_at(s, now) + r->ttl_ms);
    return k;
}

static void end(struct countdowns *c, struct countdown *k)
{
    CHECK(c->count > 0);
    LIST_REMOVE(k, in_slot);
    TAILQ_REMOVE(&c->all, k, by_confirmation);
    tdelete(k, tree_of(c, k->name.key), compare_names);
    c->count--;
    c->long_count -= k->is_long;
    free(k);
}

/* ---- long times ---- */

/* After countdowns have begun or ended. */
static void run_counter_if_needed(struct shared *s, raft_time now)
{
    if (s->countdowns.long_count > 0 || BROKEN(ELAPSED_WITHOUT_NEED))
        elapsed_start(s, now);
    else
        elapsed_stop(s);
}

/* Of a record that has no countdown yet. */
static uint64_t stored_left_ms(const struct shared *s, raft_time now, const struct record *r)
{
    const uint64_t times_from_ms = BROKEN(RESTORED_TIME_GOES_ON) ? 0 : s->store.metadata.times_from_ms;
    const uint64_t started_ms = MAX(r->started_ms, times_from_ms);
    const uint64_t counter_ms = elapsed_now_ms(s, now);

    if (!has_long_time(s, r) && !BROKEN(SHORT_TIME_GOES_ON))
        return r->ttl_ms;
    if (counter_ms < started_ms || BROKEN(LONG_TTL_RESTARTS))
        return r->ttl_ms;
    return r->ttl_ms - MIN(counter_ms - started_ms, r->ttl_ms);
}

/* ---- countdowns that have outlived their keys ---- */

/* The fixed part of an item of countdowns.deferred. The key precedes it. */
struct deferred_end {
    raft_index revision; /* of the change that deleted the key or removed its TTL */
    uint32_t key_size;
    uint32_t is_lease;
};

static void defer_end(struct countdowns *c, const struct record *r)
{
    const struct deferred_end item = {r->revision, (uint32_t)r->key.size, r->is_lease};

    bytes_append(&c->deferred, r->key.data, r->key.size);
    bytes_append(&c->deferred, &item, sizeof item);
}

/* Takes the last item. Their order does not matter, because each names its revision. */
static void end_one_deferred(struct countdowns *c)
{
    struct deferred_end item;
    struct countdown *k = NULL;

    memcpy(&item, c->deferred.data + c->deferred.size - sizeof item, sizeof item);
    c->deferred.size -= sizeof item + item.key_size;
    if (item.revision <= c->unlisted) /* a restore may have brought back an older revision */
        return;
    k = find(c, (struct record_name){view_of(c->deferred.data + c->deferred.size, item.key_size), item.is_lease != 0});
    if (k != NULL && k->revision < item.revision)
        end(c, k);
}

/* Whether neither the search nor a write has shown the key since the last unlisted entry. */
static bool is_unconfirmed(const struct countdowns *c, const struct countdown *k)
{
    return k != NULL && k->confirmed <= c->unlisted;
}

/* Ends a limited number of them. It waits for the search, which confirms the other countdowns, and
 * may still find keys that are already deleted. */
static void end_obsolete(struct countdowns *c)
{
    unsigned left = COUNTDOWNS_ENDED_MAX;

    if (c->search_at != 0)
        return;
    for (; left > 0 && is_unconfirmed(c, TAILQ_FIRST(&c->all)); left--)
        end(c, TAILQ_FIRST(&c->all));
    for (; left > 0 && c->deferred.size > 0; left--)
        end_one_deferred(c);
    if (c->deferred.size == 0 || c->count == 0)
        bytes_clear(&c->deferred);
}

/* ---- changes of keys ---- */

/* Whether the record is a later state of its key than the one that countdown `k` is for. */
static bool supersedes(const struct countdowns *c, const struct record *r, const struct countdown *k)
{
    if (r->revision >= k->revision)
        return r->revision > k->revision;
    /* As a rule the search has read the record before the key was set again. But a restore gives
     * its keys the revisions of its parts, which may be lower than that of a key that it
     * replaces. */
    return k->revision < c->unlisted;
}

static void note_set(struct shared *s, raft_time now, const struct record *r, raft_index holds_before)
{
    struct countdown *k = find(&s->countdowns, record_name_of(r));

    if (k == NULL || supersedes(&s->countdowns, r, k))
        k = start(s, k, now, r, holds_before);
    confirm(&s->countdowns, k, r->revision);
}

/* Returns a time in the slot that the expirer serves next, which is due. */
static raft_time before_all_others(const struct countdowns *c, raft_time now)
{
    const raft_time due = MIN(c->next_tick * COUNTDOWNS_SLOT_MS, now);

    return due - MIN(due, COUNTDOWNS_SLOT_MS);
}

/* The key has a new revision, but the same deadline. A countdown for the previous revision is right
 * even if it is unconfirmed, and may have a renewal that the search would miss. */
static void note_increment(struct shared *s, raft_time now, const struct key_change *change, raft_index holds_before)
{
    const struct record *r = &change->record;
    struct countdowns *c = &s->countdowns;
    struct countdown *k = find(c, record_name_of(r));
    const bool is_known = k != NULL && (k->revision == change->previous.revision || !is_unconfirmed(c, k));

    if (is_known && !supersedes(c, r, k))
        return; /* the search has seen this change */
    if (is_known && k->state != COUNTDOWN_OVERDUE) {
        k->revision = r->revision;
    } else if (c->search_at != 0) {
        k = start(s, k, now, r, holds_before);
        k->state = COUNTDOWN_PROVISIONAL;
    } else {
        k = assign(s, k, now, r); /* its deletion has been proposed, and will fail */
        make_overdue(c, k, before_all_others(c, now));
    }
    k->holds_before = holds_before;
    confirm(c, k, r->revision);
}

/* The key was deleted, or set without a time to live. */
static void note_end(struct countdowns *c, struct record_name name)
{
    struct countdown *k = find(c, name);

    if (k != NULL)
        end(c, k);
}

void countdowns_record_changes(struct shared *s, raft_time now, const struct changes *changes)
{
    struct countdowns *c = &s->countdowns;
    struct key_change change;
    unsigned ends = 0;
    size_t at = 0;

    if (c->term == 0)
        return;
    end_obsolete(c);
    if (changes->unlisted != 0 && !BROKEN(RESTORE_NO_SEARCH)) {
        c->unlisted = changes->unlisted;
        c->search_at = changes->unlisted;
    }
    while (changes->has_ttl && changes_next(changes, &at, &change)) {
        if (change.keeps_deadline) {
            note_increment(s, now, &change, changes->last);
        } else if (change.record.ttl_ms != 0) {
            note_set(s, now, &change.record, changes->last);
        } else if (change.had_ttl) {
            ends++;
            if (ends <= COUNTDOWNS_ENDED_MAX)
                note_end(c, record_name_of(&change.record));
            if (ends > COUNTDOWNS_ENDED_MAX || c->search_at != 0)
                defer_end(c, &change.record);
        }
    }
    if (changes->unlisted != 0 || ends > COUNTDOWNS_ENDED_MAX)
        c->missed = changes->last;
    run_counter_if_needed(s, now);
}

void countdowns_found(struct shared *s, raft_time now, struct view records)
{
    struct countdowns *c = &s->countdowns;
    struct record r;

    CHECK(c->term != 0);
    while (record_take(&records, &r)) {
        const raft_time found_end = ttl_begins_at(s, now) + stored_left_ms(s, now, &r);
        struct countdown *k = find(c, record_name_of(&r));

        if (k == NULL || supersedes(c, &r, k)) {
            k = assign(s, k, now, &r);
            k->holds_before = 0;
            wind_up(c, k, found_end);
        } else if (k->state != COUNTDOWN_RUNNING) {
            LIST_REMOVE(k, in_slot);
            wind_up(c, k, found_end);
        }
        confirm(c, k, c->unlisted + 1);
    }
    run_counter_if_needed(s, now);
}

/* ---- requests of clients ---- */

/* More time is always safe, so this needs no majority. */
static void keep_key(struct countdowns *c, raft_time now, const struct renewal *r)
{
    struct countdown *k = c->count > 0 ? find(c, r->name) : NULL;
    struct command_result ignored;

    if (k == NULL || k->state == COUNTDOWN_OVERDUE || BROKEN(RENEWAL_KEEPS_NOTHING))
        return;
    if (!command_decide(&r->command, 0, k->revision, &ignored))
        return; /* a former holder of a lock must not keep that of the present one */
    LIST_REMOVE(k, in_slot);
    wind_up(c, k, MAX(k->end, now + k->ttl_ms));
}

void countdowns_renewal_begins(struct shared *s, struct renewal *r)
{
    if (r->waits)
        return;
    r->waits = true;
    LIST_INSERT_HEAD(&s->countdowns.renewals, r, link);
}

void countdowns_renewal_ends(struct shared *s, struct renewal *r)
{
    CHECK(r->waits);
    CHECK(!LIST_EMPTY(&s->countdowns.renewals));
    r->waits = false;
    LIST_REMOVE(r, link);
}

void countdowns_renewal_fails(struct shared *s, raft_time now, struct renewal *r)
{
    keep_key(&s->countdowns, now, r);
    countdowns_renewal_ends(s, r);
}

bool countdowns_recall(struct shared *s, raft_index index, struct view key, struct record *out)
{
    struct countdowns *c = &s->countdowns;
    const struct countdown *k = NULL;

    if (c->term != countdowns_term(s) || raft_applied_index(s->raft) < index)
        return false;
    k = find(c, (struct record_name){.key = key});
    if (k == NULL)
        return false;
    if (k->holds_before <= c->missed && !BROKEN(RECALL_ANY_COUNTDOWN))
        return false; /* the change that ended it may be among the missed ones */
    *out = (struct record){.key = key, .revision = k->revision, .ttl_ms = k->ttl_ms};
    return true;
}

bool countdowns_renew(struct shared *s, raft_time now, raft_term term, const struct record *r, raft_index as_of)
{
    /* A member that lost the lead before the read began has had it confirmed as a follower. */
    const bool still_leads = are_of_term(s, term);
    /* No entry was applied since the read, so the key is still as it was read. */
    const bool is_current = as_of >= raft_applied_index(s->raft);
    struct countdown *k = still_leads ? find(&s->countdowns, record_name_of(r)) : NULL;

    if (k == NULL || k->state == COUNTDOWN_OVERDUE || k->revision != r->revision)
        return BROKEN(RENEW_WITHOUT_COUNTDOWN);
    if (!BROKEN(RENEWAL_IGNORED))
        (void)start(s, k, now, r, is_current ? as_of + 1 : k->holds_before);
    return true;
}

bool countdowns_renewal_needs_entry(const struct shared *s, const struct record *r)
{
    return has_long_time(s, r) && !BROKEN(RENEWAL_UNLOGGED);
}

struct command countdowns_renewal_command(const struct record *r)
{
    return (struct command){.op = r->is_lease ? COMMAND_RENEW_LEASE : COMMAND_RENEW,
                            .condition = COMMAND_IF_REVISION,
                            .expected = r->revision,
                            .key = r->key};
}

bool countdowns_may_log_renewal(const struct shared *s, raft_term term)
{
    return are_of_term(s, term) || BROKEN(RENEWAL_IN_LATER_TERM);
}

bool countdowns_may_lack_renewals(const struct shared *s)
{
    if (!raft_is_leader(s->raft))
        return false;
    if (!are_of_term(s, raft_current_term(s->raft)))
        return true;
    return s->store.published < s->countdowns.search_at;
}

bool countdowns_is_overdue(struct shared *s, struct view key)
{
    struct countdowns *c = &s->countdowns;
    const struct countdown *k = c->count > 0 ? find(c, (struct record_name){.key = key}) : NULL;

    return k != NULL && k->state == COUNTDOWN_OVERDUE;
}

uint64_t countdowns_left_ms(struct shared *s, raft_time now, const struct record *r)
{
    const struct countdown *k = find(&s->countdowns, record_name_of(r));

    if (!are_of_term(s, raft_current_term(s->raft)))
        return stored_left_ms(s, now, r); /* the countdowns of this term are about to begin */
    /* The search is about to find the key, or else it is being deleted. */
    if (k == NULL)
        return s->countdowns.search_at != 0 ? stored_left_ms(s, now, r) : 0;
    return k->end > now ? k->end - now : 0;
}

void countdowns_visit_slot(const struct shared *s, uint64_t tick, countdown_visitor *visit, void *context)
{
    const struct countdown_list *slot = &s->countdowns.slots[tick % COUNTDOWNS_SLOTS];
    struct record r = {};

    for (const struct countdown *k = LIST_FIRST(slot); k != NULL; k = LIST_NEXT(k, in_slot)) {
        record_set_name(&r, k->name);
        r.ttl_ms = k->ttl_ms;
        visit(context, &r, k->end);
    }
}

/* ---- expiry ---- */

/* The steps that delete the key, unless it has another revision by the time they are applied. */
static void append_deletion(struct bytes *steps, const struct countdown *k)
{
    const uint16_t skip = BROKEN(EXPIRE_ANY_REVISION) ? 0 : 1;

    txn_append(steps, &(struct txn_step){.kind = TXN_COMPARE,
                                         .key = k->name.key,
                                         .is_lease = k->name.is_lease,
                                         .operand = k->revision,
                                         .skip = skip});
    txn_append(steps, &(struct txn_step){.kind = TXN_DELETE, .key = k->name.key, .is_lease = k->name.is_lease});
}

/* The key's deletion is about to be proposed. An overdue countdown lasts until it is applied. */
static void finish(struct countdowns *c, struct countdown *k, raft_time now)
{
    if (k->state != COUNTDOWN_OVERDUE) {
        end(c, k);
        return;
    }
    LIST_REMOVE(k, in_slot);
    make_overdue(c, k, now);
}

void countdowns_expire(struct shared *s, raft_time now, unsigned max, struct bytes *steps)
{
    struct countdowns *c = &s->countdowns;
    struct countdown *next = NULL;
    unsigned ended = 0;

    end_obsolete(c);
    for (const struct renewal *r = LIST_FIRST(&c->renewals); r != NULL; r = LIST_NEXT(r, link))
        keep_key(c, now, r);
    while (c->count > 0 && c->next_tick * COUNTDOWNS_SLOT_MS <= now) {
        for (struct countdown *k = LIST_FIRST(slot_of(c, c->next_tick)); k != NULL; k = next) {
            next = LIST_NEXT(k, in_slot);
            if (k->end >= now) /* it ends in a later turn of the wheel */
                continue;
            if (ended == max)
                return; /* the next call goes on in this slot */
            append_deletion(steps, k);
            finish(c, k, now);
            ended++;
        }
        c->next_tick++;
    }
    run_counter_if_needed(s, now);
}
