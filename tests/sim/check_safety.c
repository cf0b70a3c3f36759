/* check_safety.c -- the rules that must never be broken, checked from outside: on disks, stores and
 * messages, not by what a core reports.
 *
 * Sections in brackets are those of the Raft paper. Election safety, leader append-only, log
 * matching, leader completeness and state machine safety are its figure 3. The other rules are
 * durability before acknowledgement, one membership change at a time, and that terms and indexes do
 * not decrease. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/codec.h"
#include "sim.h"

#define N(m) ((m)->slot + 1)

/* ---- what is known ---- */

void checker_clear(struct checker *c)
{
    free(c->facts);
    free(c->variants);
    free(c->terms);
    free(c->proposals);
    for (unsigned i = 0; i < SIM_KEYS_MAX; i++)
        free(c->keys[i].versions);
    memset(c, 0, sizeof *c);
}

static struct fact *fact(struct checker *c, raft_index index)
{
    while (index >= c->facts_capacity) {
        uint64_t old = c->facts_capacity;

        c->facts_capacity = old == 0 ? 1024 : 2 * old;
        c->facts = xrealloc(c->facts, c->facts_capacity * sizeof *c->facts);
        memset(c->facts + old, 0, (c->facts_capacity - old) * sizeof *c->facts);
    }
    return &c->facts[index];
}

static struct term_fact *term_fact(struct checker *c, raft_term term)
{
    while (term >= c->terms_capacity) {
        uint64_t old = c->terms_capacity;

        c->terms_capacity = old == 0 ? 256 : 2 * old;
        c->terms = xrealloc(c->terms, c->terms_capacity * sizeof *c->terms);
        memset(c->terms + old, 0, (c->terms_capacity - old) * sizeof *c->terms);
    }
    return &c->terms[term];
}

static struct variant *variant_slot(struct checker *c, raft_index index, raft_term term)
{
    uint64_t i = sim_mix(index, term) & (c->variants_capacity - 1);

    while (c->variants[i].index != 0 && (c->variants[i].index != index || c->variants[i].term != term))
        i = (i + 1) & (c->variants_capacity - 1);
    return &c->variants[i];
}

static void variants_grow(struct checker *c)
{
    struct variant *old = c->variants;
    uint64_t count = c->variants_capacity;

    c->variants_capacity = count == 0 ? 4096 : 2 * count;
    c->variants = xcalloc(c->variants_capacity, sizeof *c->variants);
    for (uint64_t i = 0; i < count; i++)
        if (old[i].index != 0)
            *variant_slot(c, old[i].index, old[i].term) = old[i];
    free(old);
}

static struct variant *variant(struct checker *c, raft_index index, raft_term term)
{
    if (2 * c->variants_count >= c->variants_capacity)
        variants_grow(c);
    return variant_slot(c, index, term);
}

/* ---- the log on disk ---- */

/* Terms do not decrease, and a vote stays for its term [5.2]. */
static void check_hard_state(struct log_store *s, const struct raft_hard_state *hard)
{
    struct machine *m = s->machine;
    struct world *w = m->world;

    if (hard->term < s->hard.term)
        sim_fail(w, "term", "m%u's term on disk decreases from %" PRIu64 " to %" PRIu64, N(m), s->hard.term,
                 hard->term);
    if (hard->term == s->hard.term && s->hard.vote != 0 && hard->vote != s->hard.vote)
        sim_fail(w, "vote", "m%u votes for %" PRIu64 " and then for %" PRIu64 " in term %" PRIu64, N(m), s->hard.vote,
                 hard->vote, hard->term);
    if (hard->vote != 0)
        term_fact(&w->checker, hard->term)->vote[m->slot] = (unsigned)hard->vote;
}

static unsigned voters_that_differ(const struct members *a, const struct members *b)
{
    unsigned count = 0;

    for (unsigned i = 0; i < b->count; i++) {
        bool voter = b->list[i].role == RAFT_VOTER;
        bool found = false;

        for (unsigned j = 0; j < a->count; j++)
            found = found || (a->list[j].id == b->list[i].id && a->list[j].role == RAFT_VOTER);
        count += voter && !found;
    }
    return count;
}

static bool decode_members(const struct log_store *s, raft_index index, struct members *out)
{
    return index > s->base.index && index <= s->last &&
           members_decode(entry_payload(s->entries[index - s->base.index - 1].entry), out) == 0;
}

/* One change at a time, each by one voter [thesis 4.1]. */
static void check_config_entry(struct log_store *s, const struct entry *e, raft_index before)
{
    static struct members old, new;
    struct machine *m = s->machine;
    struct world *w = m->world;
    struct raft_pos pos = entry_pos(e);

    if (before == 0)
        return; /* the first configuration */
    if (before > w->checker.committed)
        sim_fail(w, "one change", "the configuration %" PRIu64 " follows that of %" PRIu64 ", which is not committed",
                 pos.index, before);
    else if (decode_members(s, before, &old) && members_decode(entry_payload(e), &new) == 0 &&
             voters_that_differ(&old, &new) + voters_that_differ(&new, &old) > 1)
        sim_fail(w, "one change", "the configuration %" PRIu64 " changes more than one voter", pos.index);
}

/* Log matching [5.3]: entries with the same index and term are equal, and so are all entries before
 * them. */
static void check_variant(struct log_store *s, const struct entry *e, uint64_t chain, raft_index *config)
{
    struct world *w = s->machine->world;
    struct raft_pos pos = entry_pos(e);
    struct variant *v = variant(&w->checker, pos.index, pos.term);

    if (v->index != 0) {
        if (v->chain != chain)
            sim_fail(w, "log matching", "m%u's entry %" PRIu64 " of term %" PRIu64 " differs from another member's",
                     N(s->machine), pos.index, pos.term);
        *config = v->config_before;
        return;
    }
    if (entry_type(e) == RAFT_CONFIG) {
        check_config_entry(s, e, *config);
        *config = pos.index;
    }
    w->checker.variants_count++;
    *v = (struct variant){pos.index, pos.term, chain, *config};
}

/* A committed entry stays on each disk whose member has acknowledged it. (A late write can bring an
 * entry to a disk that the member has truncated meanwhile. Others may commit that entry, and this
 * member may delete it.) */
static void check_truncation(struct log_store *s, const struct log_write *write)
{
    struct world *w = s->machine->world;
    raft_index *reported_durable = &s->machine->reported_durable;

    for (raft_index i = write->first; i <= *reported_durable && i <= s->last && i <= w->checker.committed; i++) {
        raft_term committed = fact(&w->checker, i)->term;

        if (disk_term_at(s, i) != committed)
            continue;
        if (i > write->last || entry_pos(write->entries[i - write->first]).term != committed)
            sim_fail(w, "leader completeness", "m%u deletes the committed entry %" PRIu64, N(s->machine), i);
    }
    if (*reported_durable >= write->first)
        *reported_durable = write->first - 1;
}

/* The base of a log must be committed. */
uint64_t check_chain(struct world *w, struct raft_pos pos)
{
    if (pos.index > w->checker.committed || fact(&w->checker, pos.index)->term != pos.term) {
        sim_fail(w, "log", "a log is reset after %" PRIu64 " of term %" PRIu64 ", which is not committed", pos.index,
                 pos.term);
        return 0;
    }
    return fact(&w->checker, pos.index)->chain;
}

/* A log is reset only after entries that the store holds durably. */
static void check_reset(struct log_store *s, const struct log_write *write)
{
    const struct machine *m = s->machine;

    if (m->kv.committed.applied.index < write->base.index)
        sim_fail(m->world, "log", "m%u's log is reset after %" PRIu64 ", its store is at %" PRIu64, N(m),
                 write->base.index, m->kv.committed.applied.index);
    if (write->first != write->base.index + 1)
        sim_fail(m->world, "log", "m%u's log is reset after %" PRIu64 " with %" PRIu64, N(m), write->base.index,
                 write->first);
    check_truncation(s, write);
}

/* A revision bump drops the entries after it, so these must be no-ops. */
static void check_after_bump(struct log_store *s, const struct log_write *write, raft_index index)
{
    const struct entry *before = NULL;

    if (entry_type(write->entries[index - write->first]) == RAFT_NOOP)
        return;
    for (raft_index i = index - 1; before == NULL || entry_type(before) == RAFT_NOOP; i--) {
        if (i < write->first && (write->reset || i <= s->base.index))
            return;
        before = i >= write->first ? write->entries[i - write->first] : disk_entry_at(s, i);
    }
    if (command_bump_of(before) != 0)
        sim_fail(s->machine->world, "revision bump", "m%u writes entry %" PRIu64 " after a revision bump",
                 N(s->machine), index);
}

void check_log_write(struct log_store *s, const struct log_write *write)
{
    struct world *w = s->machine->world;
    uint64_t chain = 0;
    raft_index config = 0;

    trace(w, TRACE_LOG_WRITE, s->machine, write->hard.term, write->hard.vote, write->first, write->last);
    check_hard_state(s, &write->hard);
    if (write->reset)
        check_reset(s, write);
    if (write->first > write->last)
        return;
    if (!write->reset && (write->first > s->last + 1 || write->first <= s->base.index)) {
        sim_fail(w, "log", "m%u writes %" PRIu64 " after %" PRIu64, N(s->machine), write->first, s->last);
        return;
    }
    if (!write->reset)
        check_truncation(s, write);
    chain = write->reset ? check_chain(w, write->base) : disk_chain_at(s, write->first - 1);
    if (write->first > 1)
        config =
            variant(&w->checker, write->first - 1, write->reset ? write->base.term : disk_term_at(s, write->first - 1))
                ->config_before;
    for (raft_index i = write->first; i <= write->last; i++) {
        const struct entry *e = write->entries[i - write->first];

        if (entry_pos(e).index != i || entry_pos(e).term > write->hard.term)
            sim_fail(w, "log", "m%u writes entry %" PRIu64 " of term %" PRIu64 " at %" PRIu64, N(s->machine),
                     entry_pos(e).index, entry_pos(e).term, i);
        chain = sim_mix(chain, codec_get_u64(e->bytes));
        check_variant(s, e, chain, &config);
        check_after_bump(s, write, i);
    }
}

/* ---- the store ---- */

/* The store is never ahead of the log on the same disk, and holds committed entries only (D3). */
void check_apply(struct kv_store *s, struct entry *const *entries, unsigned count)
{
    struct machine *m = s->machine;
    struct world *w = m->world;
    raft_index last = entry_pos(entries[count - 1]).index;

    if (entry_pos(entries[0]).index != s->now.applied.index + 1)
        sim_fail(w, "apply", "m%u applies %" PRIu64 " after %" PRIu64, N(m), entry_pos(entries[0]).index,
                 s->now.applied.index);
    if (last > w->checker.committed)
        sim_fail(w, "apply", "m%u applies %" PRIu64 ", committed is %" PRIu64, N(m), last, w->checker.committed);
    else if (last > m->log.last || disk_term_at(&m->log, last) != entry_pos(entries[count - 1]).term)
        sim_fail(w, "durability", "m%u applies %" PRIu64 " before its log has it on disk", N(m), last);
}

/* State machine safety [5.4.3]: the same entry at the same index, then the model's store. */
void check_applied(struct kv_store *s, const struct entry *e)
{
    struct machine *m = s->machine;
    struct world *w = m->world;
    struct raft_pos pos = entry_pos(e);
    struct fact *f = fact(&w->checker, pos.index);

    if (pos.index > w->checker.committed)
        return; /* check_apply has reported it */
    if (f->bump != 0 || command_bump_of(e) != 0)
        sim_fail(w, "revision bump", "m%u applies entry %" PRIu64 " instead of jumping", N(m), pos.index);
    else if (f->term != pos.term || (pos.index > m->log.base.index && f->chain != disk_chain_at(&m->log, pos.index)))
        sim_fail(w, "state machine safety", "m%u applies another entry %" PRIu64 " than was committed", N(m),
                 pos.index);
    else if (f->store_hash != (store_true_hash(&s->now) | 1))
        sim_fail(w, f->is_txn ? "all or nothing" : "state machine safety", "m%u's store differs after entry %" PRIu64,
                 N(m), pos.index);
    if (pos.index > w->checker.applied)
        w->checker.applied = pos.index;
}

/* The store jumps from the entry before a committed revision bump, and is the model's
 * afterwards. */
void check_bumped(struct kv_store *s, const struct entry *e)
{
    struct machine *m = s->machine;
    struct world *w = m->world;
    const struct raft_pos to = s->now.applied;
    const raft_index entry = entry_pos(e).index;
    const struct fact *f = fact(&w->checker, to.index);

    if (to.index > w->checker.committed || f->bump != entry || f->term != to.term)
        sim_fail(w, "revision bump", "m%u jumps to %" PRIu64 ", which is not committed", N(m), to.index);
    else if (s->committed.applied.index != entry - 1)
        sim_fail(w, "revision bump", "m%u jumps by entry %" PRIu64 " from %" PRIu64, N(m), entry,
                 s->committed.applied.index);
    else if (f->store_hash != (store_true_hash(&s->now) | 1))
        sim_fail(w, "state machine safety", "m%u's store differs after the revision bump to %" PRIu64, N(m), to.index);
    if (to.index > w->checker.applied)
        w->checker.applied = to.index;
}

/* An installed snapshot must equal what all members had at that index. */
void check_installed(struct kv_store *s)
{
    struct machine *m = s->machine;
    struct world *w = m->world;
    raft_index index = s->committed.applied.index;

    if (index > w->checker.applied || fact(&w->checker, index)->term != s->committed.applied.term)
        sim_fail(w, "state machine safety", "m%u installs a snapshot of %" PRIu64 ", which nobody has applied", N(m),
                 index);
    else if (fact(&w->checker, index)->store_hash != (store_true_hash(&s->committed) | 1))
        sim_fail(w, "state machine safety", "m%u's installed snapshot of %" PRIu64 " differs", N(m), index);
}

/* Member m has a correct store and is quarantined because of this mismatch. So the leader's hash in
 * it must be the correct one at its index: m's own store was wrong there, and was corrected since.
 * Whether the leader's store is correct by now does not matter. */
void check_mismatch(const struct machine *m, const struct machine *leader, const struct hash_mismatch *v)
{
    if (v->ours != fact(&m->world->checker, v->yours.index)->reported)
        sim_fail(m->world, "integrity", "m%u replaces a correct store by the corrupt one of m%u", N(m), N(leader));
}

/* ---- messages ---- */

static void check_acknowledgement(struct machine *m, const struct raft_message *out)
{
    struct world *w = m->world;
    struct machine *leader = machine_by_id(w, out->to);
    raft_index i = out->append_response.index;

    if (!out->append_response.ok || i <= m->kv.committed.applied.index)
        return; /* the store holds committed entries, whatever the log has */
    if (i > m->log.last) {
        sim_fail(w, "durability", "m%u acknowledges %" PRIu64 ", its disk ends at %" PRIu64, N(m), i, m->log.last);
        return;
    }
    if (leader == NULL || !leader->up || leader->seen.role != RAFT_LEADER || leader->seen.term != out->term ||
        i < m->log.base.index || i < leader->seen.base.index)
        return;
    if (i == m->log.base.index && i > leader->seen.last && revision_bump_is_pending(&leader->shared))
        return; /* m has jumped before its leader, and then lost its store */
    if (i > leader->seen.last || raft_term_at(leader->shared.raft, i) != disk_term_at(&m->log, i))
        sim_fail(w, "durability", "m%u acknowledges %" PRIu64 ", which its leader m%u has not like this", N(m), i,
                 N(leader));
}

/* Durability before acknowledgement [5.1, 5.2, thesis 3.8]: compares a message with the sender's
 * disk at the moment of sending. */
void check_message(struct machine *m, const struct raft_message *out)
{
    struct world *w = m->world;
    bool pre = (out->type == RAFT_REQUEST_VOTE && out->vote.pre) ||
               (out->type == RAFT_REQUEST_VOTE_RESPONSE && out->vote_response.pre);

    if (!pre && out->term > m->log.hard.term)
        sim_fail(w, "durability", "m%u sends a message in term %" PRIu64 ", its disk has %" PRIu64, N(m), out->term,
                 m->log.hard.term);
    switch (out->type) {
    case RAFT_REQUEST_VOTE:
        if (!pre && term_fact(&w->checker, out->term)->vote[m->slot] != m->id)
            sim_fail(w, "durability", "m%u asks for votes in term %" PRIu64 " without its own vote on disk", N(m),
                     out->term);
        break;
    case RAFT_REQUEST_VOTE_RESPONSE:
        if (!pre && out->vote_response.granted && term_fact(&w->checker, out->term)->vote[m->slot] != out->to)
            sim_fail(w, "durability", "m%u grants %" PRIu64 " its vote in term %" PRIu64 " before that is on disk",
                     N(m), out->to, out->term);
        break;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        check_acknowledgement(m, out);
        break;
    case RAFT_APPEND_ENTRIES:
    case RAFT_SNAPSHOT:
    case RAFT_READ_INDEX:
    case RAFT_READ_INDEX_RESPONSE:
    case RAFT_TIMEOUT_NOW:
        break;
    }
}

/* The response may have been lost, so a candidate that repeats its request must get the same vote
 * again. This member's log has not grown meanwhile, because nobody leads, unless it has jumped. */
bool check_repeats_vote(const struct machine *m, const struct raft_message *in)
{
    if (in->type == RAFT_REQUEST_VOTE && m->seen.last > in->vote.last.index + RAFT_BUMP_MIN / 2)
        return false;
    return in->type == RAFT_REQUEST_VOTE && !in->vote.pre && in->term == m->seen.term && in->term == m->log.hard.term &&
           in->from == m->log.hard.vote && term_fact(&m->world->checker, in->term)->leader == 0;
}

/* ---- leaders ---- */

static bool is_voter(const struct raft_config *c, raft_id id)
{
    for (unsigned i = 0; i < c->count; i++)
        if (c->members[i].id == id)
            return c->members[i].role == RAFT_VOTER;
    return false;
}

static unsigned majority(const struct raft_config *c)
{
    unsigned voters = 0;

    for (unsigned i = 0; i < c->count; i++)
        voters += c->members[i].role == RAFT_VOTER;
    return voters / 2 + 1;
}

/* Leader completeness [5.4]: a leader has every entry that leaders of earlier terms committed. */
static void check_complete(struct machine *m, raft_term term)
{
    struct checker *c = &m->world->checker;
    raft_index i = c->committed;

    while (i > 0 && fact(c, i)->by >= term)
        i--;
    if (fact(c, i)->bump != 0) /* the revision bump's entry stands for the indexes that it passes */
        i = fact(c, i)->bump;
    if (i > m->seen.base.index && raft_term_at(m->shared.raft, i) != fact(c, i)->term)
        sim_fail(m->world, "leader completeness", "m%u leads term %" PRIu64 " without the committed entry %" PRIu64,
                 N(m), term, i);
}

/* Election safety [5.2]: one leader in a term, with the votes of a majority on disk. */
void check_leads(struct machine *m, const struct raft_status *now)
{
    struct world *w = m->world;
    struct term_fact *t = term_fact(&w->checker, now->term);
    const struct raft_config *config = raft_config_latest(m->shared.raft);
    unsigned votes = 0;

    if (t->leader != 0 && t->leader != N(m))
        sim_fail(w, "election safety", "m%u and m%u both lead term %" PRIu64, t->leader, N(m), now->term);
    t->leader = N(m);
    t->elected = fastest_clock(w);
    m->formats.elected_at = machine_ms(m);
    w->checker.leaders++;
    for (unsigned i = 0; i < w->machine_count; i++)
        votes += t->vote[i] == m->id && is_voter(config, w->machines[i].id);
    if (votes < majority(config))
        sim_fail(w, "election safety", "m%u leads term %" PRIu64 " with %u of %u votes", N(m), now->term, votes,
                 majority(config));
    check_complete(m, now->term);
}

/* ---- commit ---- */

static void check_quorum(struct machine *m, raft_index index, raft_term term)
{
    struct world *w = m->world;
    const struct raft_config *config = raft_config_latest(m->shared.raft);
    unsigned holders = 0;

    for (unsigned i = 0; i < w->machine_count; i++) {
        const struct log_store *s = &w->machines[i].log;

        holders += is_voter(config, w->machines[i].id) && (s->base.index >= index || disk_term_at(s, index) == term);
    }
    if (holders < majority(config))
        sim_fail(w, "durability", "m%u commits %" PRIu64 ", which %u of %u disks have", N(m), index, holders,
                 majority(config));
}

/* The model takes a committed entry from any disk; check_quorum objects if none has it. Returns the
 * index at which the store is afterwards. */
static raft_index apply_to_model(struct world *w, raft_index index, struct fact *f)
{
    for (unsigned i = 0; i < w->machine_count; i++) {
        const struct entry *e = disk_entry_at(&w->machines[i].log, index);

        if (e != NULL && entry_pos(e).term == f->term) {
            model_apply(w, e, f);
            return command_bump_of(e) != 0 ? command_bump_of(e) : index;
        }
    }
    return index;
}

/* The next entry of the leader m is committed, and with a revision bump all indexes that it
 * passes. */
static void commit_next(struct machine *m, raft_term by)
{
    struct checker *c = &m->world->checker;
    const raft_index index = c->committed + 1;
    struct fact *f = fact(c, index);
    struct fact passed;

    f->term = raft_term_at(m->shared.raft, index);
    f->by = by;
    f->chain = variant(c, index, f->term)->chain;
    c->committed = apply_to_model(m->world, index, f);
    passed = *f;
    passed.bump = index;
    for (raft_index i = c->committed; i > index; i--)
        *fact(c, i) = passed;
}

/* Only a leader may raise the highest commit index; the others follow. */
void check_commit(struct machine *m, const struct raft_status *old, const struct raft_status *now)
{
    struct world *w = m->world;
    struct checker *c = &w->checker;
    raft_term term = raft_term_at(m->shared.raft, now->commit);
    /* A leader that removes itself steps down once that is committed [thesis 4.2.2]. */
    bool leads = now->role == RAFT_LEADER || (old->role == RAFT_LEADER && old->term == now->term);

    if (now->commit > c->committed && !leads) {
        sim_fail(w, "commit", "m%u commits %" PRIu64 ", no leader has committed more than %" PRIu64, N(m), now->commit,
                 c->committed);
        return;
    }
    if (now->commit > c->committed) {
        trace(w, TRACE_COMMIT, m, now->commit, now->term, 0, 0);
        check_quorum(m, now->commit, term);
        /* Only entries of the leader's own term are committed by counting; older ones with them
         * [5.4.2, figure 8]. */
        if (term != now->term)
            sim_fail(w, "commit", "m%u commits %" PRIu64 " of term %" PRIu64 " by counting in term %" PRIu64, N(m),
                     now->commit, term, now->term);
        while (c->committed < now->commit)
            commit_next(m, now->term);
        for (unsigned i = 0; i < w->machine_count; i++) {
            struct machine *other = &w->machines[i];

            if (other->up && other != m && other->seen.role == RAFT_LEADER && other->seen.term > now->term)
                check_complete(other, other->seen.term);
        }
    }
    if (now->commit > now->base.index && fact(c, now->commit)->bump == 0 && fact(c, now->commit)->term != term)
        sim_fail(w, "commit", "m%u commits another entry %" PRIu64 " than was committed", N(m), now->commit);
}

/* ---- a member, after each event ---- */

static void check_growth(struct machine *m, const struct raft_status *old, const struct raft_status *now)
{
    struct world *w = m->world;

    if (now->term < old->term)
        sim_fail(w, "term", "m%u's term decreases from %" PRIu64 " to %" PRIu64, N(m), old->term, now->term);
    if (now->commit < old->commit)
        sim_fail(w, "commit", "m%u's commit index decreases from %" PRIu64 " to %" PRIu64, N(m), old->commit,
                 now->commit);
    if (now->applied < old->applied)
        sim_fail(w, "apply", "m%u's applied index decreases from %" PRIu64 " to %" PRIu64, N(m), old->applied,
                 now->applied);
    if (now->applied > now->commit || now->applied > now->durable)
        sim_fail(w, "apply", "m%u has applied %" PRIu64 ", commit %" PRIu64 ", durable %" PRIu64, N(m), now->applied,
                 now->commit, now->durable);
    if (now->durable > m->log.last && now->durable > m->kv.committed.applied.index)
        sim_fail(w, "durability", "m%u counts %" PRIu64 " as durable, its disk ends at %" PRIu64, N(m), now->durable,
                 m->log.last);
    if (m->shared.store.published > m->kv.committed.applied.index && !m->shared.integrity.empty)
        sim_fail(w, "apply", "m%u reports %" PRIu64 " as readable, its store shows %" PRIu64, N(m),
                 m->shared.store.published, m->kv.committed.applied.index);
    /* Leader append-only [5.3]. */
    if (old->role == RAFT_LEADER && now->role == RAFT_LEADER && old->term == now->term && now->last < old->last)
        sim_fail(w, "leader append-only", "m%u leads and shortens its log", N(m));
    if (m->shared.tail.first <= m->shared.tail.last && m->shared.tail.last != now->last)
        sim_fail(w, "tail", "m%u's tail ends at %" PRIu64 ", its log at %" PRIu64, N(m), m->shared.tail.last,
                 now->last);
    if (m->shared.membership.latest_index != now->config_index)
        sim_fail(w, "tail", "m%u's directory is at %" PRIu64 ", its configuration at %" PRIu64, N(m),
                 m->shared.membership.latest_index, now->config_index);
}

/* A leader changes the membership only after it has committed the previous change and an entry of
 * its own term [thesis 4.1; Ongaro, raft-dev, July 2015]. */
static void check_proposed_config(struct machine *m, const struct raft_status *old, const struct raft_status *now)
{
    if (old->config_index > now->commit)
        sim_fail(m->world, "one change", "m%u proposes configuration %" PRIu64 ", that of %" PRIu64 " is not committed",
                 N(m), now->config_index, old->config_index);
    if (raft_term_at(m->shared.raft, now->commit) != now->term)
        sim_fail(m->world, "one change", "m%u proposes configuration %" PRIu64 " before it committed in term %" PRIu64,
                 N(m), now->config_index, now->term);
}

/* The member does not acknowledge truncated entries any more, though they stay on its disk until
 * the next write. Others may still commit them, or have committed them in a term later than `term`:
 * then this member was not counted. */
static void check_cut(struct machine *m, raft_index durable, raft_term term)
{
    struct world *w = m->world;

    for (raft_index i = durable + 1; i <= m->reported_durable && i <= m->log.last && i <= w->checker.committed; i++)
        if (disk_term_at(&m->log, i) == fact(&w->checker, i)->term && fact(&w->checker, i)->by <= term)
            sim_fail(w, "leader completeness", "m%u cuts off the committed entry %" PRIu64, N(m), i);
    m->reported_durable = durable;
}

void check_machine(struct machine *m)
{
    struct raft_status old = m->seen;
    struct raft_status now = raft_status(m->shared.raft);

    check_growth(m, &old, &now);
    m->seen = now;
    if (now.durable < old.durable)
        check_cut(m, now.durable, now.term);
    if (now.durable > m->reported_durable)
        m->reported_durable = now.durable;
    if (now.role == RAFT_LEADER && (old.role != RAFT_LEADER || old.term != now.term))
        check_leads(m, &now);
    if (now.role == RAFT_LEADER && old.role == RAFT_LEADER && old.term == now.term &&
        now.config_index > old.config_index)
        check_proposed_config(m, &old, &now);
    if (now.durable != old.durable && now.durable > now.base.index &&
        raft_term_at(m->shared.raft, now.durable) != disk_term_at(&m->log, now.durable))
        sim_fail(m->world, "durability", "m%u counts entry %" PRIu64 " as durable, its disk has another", N(m),
                 now.durable);
    if (now.commit != old.commit)
        check_commit(m, &old, &now);
}

/* A start must recover everything on disk, and its term must not be lower than the one on disk. */
void check_started(struct machine *m)
{
    struct raft_status now = raft_status(m->shared.raft);

    if (now.term < m->log.hard.term)
        sim_fail(m->world, "term", "m%u starts in term %" PRIu64 ", its disk knows %" PRIu64, N(m), now.term,
                 m->log.hard.term);
    if (now.last != m->log.last ||
        now.applied != (m->shared.integrity.empty ? m->log.base.index : m->kv.committed.applied.index))
        sim_fail(m->world, "start", "m%u starts with last %" PRIu64 " and applied %" PRIu64, N(m), now.last,
                 now.applied);
    m->seen = now;
    m->seen.role = RAFT_FOLLOWER;
    m->seen.commit = now.applied < now.commit ? now.applied : now.commit;
}
