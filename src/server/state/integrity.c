#include "server/state/integrity.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/err.h"
#include "base/logger.h"
#include "base/mutants.h"
#include "base/text.h"
#include "server/state/shared.h"

/* ---- this member's store ---- */

static void note(struct integrity *g, raft_index index, uint64_t hash)
{
    struct hash_at at = {index, hash};

    g->last = at;
    g->recent[index % INTEGRITY_RECENT] = at;
    if (index % INTEGRITY_STEP == 0)
        g->checkpoints[index / INTEGRITY_STEP % INTEGRITY_CHECKPOINTS] = at;
}

/* The hash of this member's store at `index`, if it is known. */
static bool hash_at(const struct integrity *g, raft_index index, uint64_t *hash)
{
    const struct hash_at *recent = &g->recent[index % INTEGRITY_RECENT];
    const struct hash_at *checkpoint = &g->checkpoints[index / INTEGRITY_STEP % INTEGRITY_CHECKPOINTS];

    if (index == 0 || (recent->index != index && checkpoint->index != index))
        return false;
    *hash = recent->index == index ? recent->hash : checkpoint->hash;
    return true;
}

static void log_quarantine(const struct shared *s)
{
    log_error("the store is quarantined: reason=\"%s\" applied=%llu to-do=\"%s\"", s->integrity.reason,
              (unsigned long long)s->store.applied, integrity_advice(s));
}

void integrity_begin(struct shared *s, const struct kv_position *p)
{
    struct integrity *g = &s->integrity;

    g->quarantined = p->quarantined;
    g->is_recorded = p->quarantined;
    memcpy(g->reason, p->quarantine_reason, sizeof g->reason);
    if (p->applied.index > 0 && !g->empty)
        note(g, p->applied.index, p->hash);
    if (g->quarantined)
        log_quarantine(s);
}

void integrity_applied(struct shared *s, raft_index first, unsigned count, const uint64_t *hashes)
{
    for (unsigned i = 0; i < count; i++)
        note(&s->integrity, first + i, hashes[i]);
}

void integrity_installed(struct shared *s, const struct kv_position *p)
{
    struct integrity *g = &s->integrity;

    if (BROKEN(DOUBT_STAYS))
        return;
    if (g->quarantined)
        log_info("the quarantined store was replaced by a snapshot: index=%llu hash=%016llx",
                 (unsigned long long)p->applied.index, (unsigned long long)p->hash);
    g->quarantined = false;
    g->is_recorded = false;
    g->empty = false;
    memset(g->recent, 0, sizeof g->recent);
    memset(g->checkpoints, 0, sizeof g->checkpoints);
    note(g, p->applied.index, p->hash);
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        s->peers[i].reported.report_at = 0;
}

bool integrity_is_quarantined(const struct shared *s)
{
    return s->integrity.quarantined;
}

bool integrity_needs_salvage(const struct shared *s)
{
    return s->integrity.quarantined && shared_is_only_voter(s);
}

/* A member without a store may not know its configuration. */
const char *integrity_advice(const struct shared *s)
{
    if (shared_is_only_voter(s))
        return "no other voter can repair it: stop raftd and run raftd recover -salvage DATADIR, or restore a backup";
    if (shared_has_other_voter(s))
        return "unless a leader replaces it soon, see raftd-recovery(7), DATA CORRUPTION";
    return "if no other voter can replace it, stop raftd and run raftd recover -salvage DATADIR, or restore a backup";
}

void integrity_quarantine(struct shared *s, const char *reason)
{
    struct integrity *g = &s->integrity;

    if (g->quarantined)
        return;
    g->quarantined = true;
    g->is_recorded = false;
    snprintf(g->reason, sizeof g->reason, "%s", reason);
    log_quarantine(s);
    requests_give_up(s);
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        s->peers[i].reported.report_at = 0;
        s->peers[i].reported.owed = false; /* what a wrong store found in others is void */
    }
}

struct why integrity_public_reason(const struct shared *s)
{
    const char *reason = s->integrity.reason;
    struct why shown = {};

    snprintf(shown.text, sizeof shown.text, "%.*s", (int)strcspn(reason, ":"), reason);
    return shown;
}

void integrity_found_corruption(struct shared *s, struct view key, char *text, size_t size)
{
    bytes_auto_t shown = {.limit = 3 * INTEGRITY_KEY_LOGGED_BYTES};

    text_percent_encode(&shown, view_of(key.data, MIN(key.size, INTEGRITY_KEY_LOGGED_BYTES)));
    snprintf(text, size, "a record is corrupt: key=%.*s", (int)shown.size, (const char *)shown.data);
    integrity_quarantine(s, text);
}

void integrity_found_history_corruption(struct shared *s, raft_index revision)
{
    char text[KV_REASON_MAX];

    snprintf(text, sizeof text, "the history is corrupt: revision=%llu", (unsigned long long)revision);
    integrity_quarantine(s, text);
}

void integrity_found_user_corruption(struct shared *s)
{
    integrity_quarantine(s, "a user, role or rate limit record is corrupt");
}

void integrity_found_corrupt_page(struct shared *s, uint64_t page)
{
    char text[KV_REASON_MAX];

    snprintf(text, sizeof text, "a page is corrupt: page=%llu", (unsigned long long)page);
    integrity_quarantine(s, text);
}

/* ---- reports of others ---- */

/* Whether the hashes were compared in this term. A quarantined store is not compared. */
static bool counts(const struct shared *s, const struct reported_hash *o)
{
    return o->compared && o->term == raft_current_term(s->raft);
}

static uint64_t distance(const struct reported_hash *o)
{
    return o->theirs - o->ours;
}

static bool differs(const struct shared *s, const struct peer *p)
{
    return counts(s, &p->reported) && distance(&p->reported) != 0;
}

enum service_store integrity_of(const struct shared *s, raft_id id, raft_index *index)
{
    const struct peer *p = peer_find(s, id);

    if (id == s->self.id) {
        *index = s->integrity.last.index;
        return s->integrity.quarantined ? SERVICE_STORE_DIFFERS : SERVICE_STORE_AGREES;
    }
    if (p == NULL || !raft_is_leader(s->raft) || p->reported.term != raft_current_term(s->raft))
        return SERVICE_STORE_UNKNOWN;
    *index = p->reported.quarantined ? p->reported.applied : p->reported.index;
    if (p->reported.quarantined || differs(s, p))
        return SERVICE_STORE_DIFFERS;
    return p->reported.compared ? SERVICE_STORE_AGREES : SERVICE_STORE_UNKNOWN;
}

/* ---- deciding ---- */

/* How the voters compare with a member that differs from this leader at some index. */
struct agreement {
    unsigned with_it;
    unsigned with_us;       /* they agreed with the leader there, or later where the difference was
                             * the same */
    unsigned with_us_since; /* or at a later index */
    unsigned pending;       /* they have not been compared there or later */
};

static bool is_majority(const struct shared *s, unsigned voters)
{
    return voters > member_voters(&s->membership.latest) / 2;
}

/* Two members that differ from the leader by the same amount agree with each other, wherever in
 * the log they were compared. A member that agrees with the leader before and after a difference
 * need not agree there: the leader's store may have been wrong until the key was written again. So
 * agreement counts only at an index at which the difference existed, too: it was reported there,
 * or the same one before and after. */
static struct agreement count_voters(const struct shared *s, const struct reported_hash *o)
{
    struct agreement t = {};

    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];
        const struct peer *p = peer_find(s, m->id);

        if (m->role != RAFT_VOTER)
            continue;
        if (m->id == s->self.id) {
            t.with_us++;
            t.with_us_since++;
        } else if (p == NULL || !counts(s, &p->reported)) {
            t.pending++;
        } else if (distance(&p->reported) == distance(o)) {
            t.with_it++;
        } else if (distance(&p->reported) == 0 && p->reported.index >= o->index) {
            const raft_index agreed_at = o->agreed[p - s->peers];

            if (agreed_at != 0 && agreed_at <= o->last)
                t.with_us++;
            t.with_us_since++;
        } else if (distance(&p->reported) == 0) {
            t.pending++;
        }
    }
    return t;
}

bool integrity_is_disputed(const struct shared *s)
{
    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        if (!p->non_member && differs(s, p) && !is_majority(s, count_voters(s, &p->reported).with_us_since))
            return true;
    return false;
}

/* A majority that agrees must not be interrupted only because its reports arrive later. */
static bool may_find_majority(const struct shared *s, const struct reported_hash *o)
{
    const struct agreement t = count_voters(s, o);

    return is_majority(s, t.with_us_since + (o->apart < INTEGRITY_PATIENCE ? t.pending : 0));
}

bool integrity_is_undecided(const struct shared *s)
{
    if (!raft_is_leader(s->raft))
        return s->integrity.undecided_term != 0 && s->integrity.undecided_term == raft_current_term(s->raft);
    if (s->integrity.quarantined) /* it is decided against this leader */
        return false;
    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        if (!p->non_member && differs(s, p) && !may_find_majority(s, &p->reported))
            return true;
    return false;
}

static void log_difference(struct peer *p, const char *what)
{
    const struct reported_hash *o = &p->reported;

    if (!p->reported.logged)
        log_error("a member's store differs: peer=%llu index=%llu its-hash=%016llx hash=%016llx %s",
                  (unsigned long long)p->id, (unsigned long long)o->index, (unsigned long long)o->theirs,
                  (unsigned long long)o->ours, what);
    p->reported.logged = true;
}

static void judge(struct shared *s, struct peer *p)
{
    struct reported_hash *o = &p->reported;
    char reason[KV_REASON_MAX];
    struct agreement t;

    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        const struct reported_hash *other = &s->peers[i].reported;

        if (o->agreed[i] == 0 && counts(s, other) && distance(other) == 0 && other->last >= o->from)
            o->agreed[i] = other->last;
    }
    t = count_voters(s, o);
    if (is_majority(s, t.with_us_since))
        o->apart = 0;
    if (is_majority(s, t.with_it)) {
        snprintf(reason, sizeof reason, "%u voters have a different hash: index=%llu hash=%016llx theirs=%016llx",
                 t.with_it, (unsigned long long)o->index, (unsigned long long)o->ours, (unsigned long long)o->theirs);
        integrity_quarantine(s, reason);
    } else if (is_majority(s, t.with_us) || BROKEN(LEADER_IS_RIGHT)) {
        log_difference(p, "verdict=\"it is sent a snapshot\"");
        o->owed = true;
    } else if (o->apart >= INTEGRITY_PATIENCE) {
        log_difference(p, "verdict=\"none: no majority has either hash\" to-do=\"GET /backup?stale on each member to "
                          "detect corruption; then rewrite the keys that differ, or remove the member that is wrong: "
                          "raftd-recovery(7), DATA CORRUPTION\"");
    }
}

/* Compares at the newest index of the report at which both hashes are known, if there is one. */
static void compare(const struct integrity *g, const struct hash_report *r, struct reported_hash *o)
{
    const uint64_t before = distance(o);
    const struct hash_at *at = NULL;
    uint64_t ours = 0;

    if (hash_at(g, r->applied.index, &o->ours))
        at = &r->applied;
    else if (hash_at(g, r->checkpoint.index, &o->ours))
        at = &r->checkpoint;
    else
        return;
    o->index = at->index;
    o->last = at->index;
    o->theirs = at->hash;
    /* The hash of the last entry may be forgotten by the time the mismatch arrives, if hundreds
     * were applied meanwhile. Checkpoints are kept for long, so a difference is named at one, if it
     * existed there already. Another amount is another difference, perhaps one of the leader's own
     * store that has been repaired by later writes. */
    if (distance(o) != 0 && hash_at(g, r->checkpoint.index, &ours) && r->checkpoint.hash - ours == distance(o)) {
        o->index = r->checkpoint.index;
        o->theirs = r->checkpoint.hash;
        o->ours = ours;
    }
    /* For another difference the others have to agree with the leader again. */
    if (!o->compared || distance(o) != before) {
        o->from = o->index;
        memset(o->agreed, 0, sizeof o->agreed);
    }
    o->from = MIN(o->from, o->index);
    o->compared = true;
    o->apart = distance(o) == 0 ? 0 : o->apart + 1;
    if (o->apart == 0 && o->logged) {
        log_info("a member's store agrees again: peer=%llu index=%llu", (unsigned long long)r->from,
                 (unsigned long long)o->index);
        o->logged = false;
    }
}

static void take_report(const struct integrity *g, const struct hash_report *r, struct reported_hash *o)
{
    if (o->term != r->term)
        o->apart = 0;
    if (o->term != r->term || r->quarantined) {
        o->compared = false;
        o->owed = false;
    }
    o->term = r->term;
    o->quarantined = r->quarantined;
    o->applied = r->applied.index;
    if (!r->quarantined && !g->quarantined && r->version == INTEGRITY_VERSION && !BROKEN(NEVER_COMPARES))
        compare(g, r, o);
}

/* The reads in progress were admitted before this member knew. */
static void take_report_of_leader(struct shared *s, const struct hash_report *r)
{
    if (r->quarantined && !integrity_is_undecided(s))
        requests_repeat_reads(s);
    s->integrity.undecided_term = r->quarantined ? r->term : 0;
}

enum err integrity_reported(struct shared *s, const struct hello *h, const struct hash_report *r)
{
    struct peer *p = peer_slot(s, r->from);

    if (r->from != h->from || r->to != s->self.id)
        return ERR_MALFORMED;
    if (r->term != raft_current_term(s->raft))
        return 0;
    if (r->from == raft_leader(s->raft))
        take_report_of_leader(s, r);
    if (!raft_is_leader(s->raft))
        return 0;
    if (p != NULL && !p->non_member)
        take_report(&s->integrity, r, &p->reported);
    /* One report may decide about another member, too. */
    for (p = s->peers; p < s->peers + RAFT_MEMBERS_MAX && !s->integrity.quarantined; p++)
        if (!p->non_member && differs(s, p))
            judge(s, p);
    return 0;
}

enum err integrity_mismatched(struct shared *s, const struct hello *h, const struct hash_mismatch *v)
{
    char reason[KV_REASON_MAX];
    uint64_t hash = 0;

    if (v->from != h->from || v->to != s->self.id)
        return ERR_MALFORMED;
    if (v->term != raft_current_term(s->raft) || v->from != raft_leader(s->raft) || v->yours.hash == v->ours)
        return 0;
    if (!hash_at(&s->integrity, v->yours.index, &hash) || hash != v->yours.hash)
        return 0; /* about a store that was replaced meanwhile */
    snprintf(reason, sizeof reason, "it differs from the others': index=%llu hash=%016llx theirs=%016llx",
             (unsigned long long)v->yours.index, (unsigned long long)hash, (unsigned long long)v->ours);
    integrity_quarantine(s, reason);
    return 0;
}

/* ---- the sender ---- */

void integrity_note_read(struct shared *s, raft_id from)
{
    struct peer *p = peer_slot(s, from);

    if (p != NULL && p->reported.knows_undecided && integrity_is_undecided(s))
        p->reported.knows_undecided = false;
}

raft_time integrity_due(const struct shared *s, const struct peer *p)
{
    /* A non-member may lead: a member without a store may have lost the configurations, too. */
    if (s->lifecycle.phase != PHASE_SERVING)
        return RAFT_NEVER;
    if (raft_is_leader(s->raft) && p->reported.knows_undecided != integrity_is_undecided(s))
        return 0;
    return p->reported.owed ? 0 : p->reported.report_at;
}

/* Any report may be lost, so once the comparison was undecided, the leader reports for the rest of
 * its term. Returns false before that. */
static bool fill_report_of_leader(const struct shared *s, struct reported_hash *o, struct hash_report *report)
{
    o->knows_undecided = integrity_is_undecided(s);
    if (o->knows_undecided)
        o->undecided_term = report->term;
    report->quarantined = o->knows_undecided;
    return o->undecided_term == report->term;
}

/* Returns false if the store has nothing to report yet. */
static bool fill_report_of_follower(const struct shared *s, struct hash_report *report)
{
    const struct integrity *g = &s->integrity;

    report->quarantined = g->quarantined;
    /* In quarantine: the least index of the snapshot, whatever the store has. */
    report->applied = g->quarantined ? (struct hash_at){raft_status(s->raft).applying, 0} : g->last;
    report->checkpoint = g->checkpoints[g->last.index / INTEGRITY_STEP % INTEGRITY_CHECKPOINTS];
    return g->last.index != 0 || g->quarantined;
}

bool integrity_next(struct shared *s, raft_time now, struct peer *p, enum frame_type *type, struct bytes *frame)
{
    struct reported_hash *o = &p->reported;
    struct raft_status status = raft_status(s->raft);
    struct hash_report report = {.from = s->self.id, .to = p->id, .term = status.term, .version = INTEGRITY_VERSION};
    struct hash_mismatch mismatch = {s->self.id, p->id, status.term, .yours = {o->index, o->theirs}, .ours = o->ours};

    if (o->owed) {
        o->owed = false; /* its next report decides again */
        if (status.role != RAFT_LEADER || !differs(s, p))
            return false;
        *type = FRAME_HASH_MISMATCH;
        hash_mismatch_encode(&mismatch, frame);
        return true;
    }
    o->report_at = now + s->report_ms;
    if (status.role == RAFT_LEADER) {
        if (!fill_report_of_leader(s, o, &report))
            return false;
    } else if (status.leader != p->id || !fill_report_of_follower(s, &report)) {
        return false;
    }
    *type = FRAME_HASH;
    hash_report_encode(&report, frame);
    return true;
}

bool integrity_needs_snapshot(const struct shared *s, const struct peer *p)
{
    return raft_is_leader(s->raft) && p->reported.term == raft_current_term(s->raft) && p->reported.quarantined;
}
