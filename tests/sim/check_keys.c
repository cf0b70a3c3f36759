/* check_keys.c -- results, expiry and watches, compared with the model (model.c); and the moment of
 * the format upgrade. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "sim.h"

#define NS_PER_MS 1000000u

/* Applier and decider must give the same result: that of the model. */
void check_result(struct world *w, raft_index index, const struct command_result *result)
{
    const struct command_result *right = index <= w->checker.committed ? &w->checker.facts[index].result : NULL;

    if (right == NULL || result->outcome != right->outcome || result->key_revision != right->key_revision ||
        result->store_revision != right->store_revision || result->deleted != right->deleted ||
        result->failed.block != right->failed.block ||
        memcmp(result->failed.bits, right->failed.bits, sizeof right->failed.bits) != 0)
        sim_fail(w, "result", "a client has a wrong result of entry %" PRIu64 ": outcome %d, revision %" PRIu64, index,
                 (int)result->outcome, result->key_revision);
}

/* ---- never early: no clock has run faster than fastest_clock ---- */

static void check_lifetime(struct world *w, unsigned key, const struct version *v, uint64_t begin, uint64_t end,
                           const char *after)
{
    if (v->record.ttl_ms == 0 || end < begin + v->record.ttl_ms * NS_PER_MS)
        sim_fail(w, "never early",
                 "k%u with revision %" PRIu64 " and ttl %" PRIu64 " ms expires %" PRId64 " ms after %s", key,
                 v->record.revision, v->record.ttl_ms, (int64_t)(end - begin) / NS_PER_MS, after);
}

void check_expiry(struct world *w, unsigned key, raft_term term)
{
    const struct version *v = model_version(&w->checker.keys[key], UINT64_MAX);

    if (time_is_long(w, v->record.ttl_ms)) {
        check_lifetime(w, key, v, v->sent, fastest_clock(w), "its set or renewal was sent");
        return;
    }
    check_lifetime(w, key, v, v->fresh, fastest_clock(w), "it was set or renewed");
    check_lifetime(w, key, v, w->checker.terms[term].elected, fastest_clock(w), "an election");
}

/* The response may be so late that the key has expired since. */
void check_renewal(struct world *w, unsigned key, raft_index revision, uint64_t sent)
{
    const struct key_fact *k = &w->checker.keys[key];

    for (uint64_t i = k->count; i > 0; i--) {
        struct version *v = &k->versions[i - 1];

        if (v->record.revision != revision)
            continue;
        if (sent > v->fresh)
            v->fresh = sent;
        if (sent > v->sent)
            v->sent = sent;
        if (i < k->count && k->versions[i].kind == KEY_EXPIRED)
            check_lifetime(w, key, v, sent, k->versions[i].fresh, "a renewal was sent");
        return;
    }
}

/* For a renewal that still waits, and came to the leader of `term` while the countdown ran. */
void check_kept(struct world *w, unsigned key, raft_index revision, raft_term term)
{
    const struct key_fact *k = &w->checker.keys[key];

    for (uint64_t i = k->count; i > 1 && k->versions[i - 1].since > revision; i--) {
        const struct version *next = &k->versions[i - 1];

        if (k->versions[i - 2].record.revision != revision || next->kind != KEY_EXPIRED)
            continue;
        if (w->checker.facts[next->since].term == term)
            sim_fail(w, "never early", "k%u with revision %" PRIu64 " expires while its renewal waits", key, revision);
    }
}

/* The countdowns of a later leader know nothing of it, whether or not the key lives to expire. */
void check_renewer(struct world *w, raft_term term, uint64_t sent)
{
    for (raft_term later = term + 1; later < w->checker.terms_capacity; later++)
        if (w->checker.terms[later].leader != 0 && w->checker.terms[later].elected < sent)
            sim_fail(w, "never early", "a renewal succeeds in term %" PRIu64 ", after the election of term %" PRIu64,
                     term, later);
}

const char *keys_unexpired(const struct world *w)
{
    for (unsigned key = 0; key < SIM_KEYS_MAX; key++)
        if (w->checker.model.records[key].ttl_ms != 0)
            return "a key has not expired";
    return NULL;
}

/* ---- each change once, in order, none left out; no stream passes a restore ---- */

static bool restores(const struct world *w, raft_index index)
{
    return w->checker.facts[index].result.outcome == COMMAND_RESTORED;
}

raft_index stream_next(const struct world *w, const struct stream *s)
{
    for (raft_index i = s->revision + 1; i <= w->checker.committed; i++)
        if ((w->checker.facts[i].changed & s->keys) != 0 || restores(w, i))
            return i;
    return 0;
}

static bool is_version(const struct key_change *change, const struct version *v)
{
    struct store_record r = change->kind == KEY_SET ? store_record_of(&change->record) : (struct store_record){};

    return change->kind == v->kind && store_records_look_alike(r, v->record);
}

/* Bits of the keys whose change at that revision the stream has not had. */
static uint32_t lacks(const struct world *w, const struct stream *s, raft_index revision)
{
    return w->checker.facts[revision].changed & s->keys & ~s->had;
}

void check_change(struct world *w, struct stream *s, const struct key_change *change)
{
    raft_index next = stream_next(w, s), index = change->record.revision;
    unsigned key = key_number(change->record.key);

    if (index != next || restores(w, next))
        sim_fail(w, "changes", "a change of %" PRIu64 " follows revision %" PRIu64 "; the next is %" PRIu64, index,
                 s->revision, next);
    else if ((lacks(w, s, next) & 1u << key) == 0)
        sim_fail(w, "changes", "revision %" PRIu64 " has a change of k%u too many", index, key);
    else if (!is_version(change, model_version(&w->checker.keys[key], index)))
        sim_fail(w, "changes", "revision %" PRIu64 " has a wrong change of k%u", index, key);
    s->had |= 1u << key;
}

void check_revision(struct world *w, struct stream *s, raft_index revision)
{
    raft_index next = stream_next(w, s);

    if (revision < s->revision || revision > w->checker.committed)
        sim_fail(w, "changes", "revision %" PRIu64 " follows %" PRIu64, revision, s->revision);
    else if (s->had != 0 ? revision != next || lacks(w, s, next) != 0 : next != 0 && next <= revision)
        sim_fail(w, "changes", "revision %" PRIu64 " comes without all changes of %" PRIu64, revision, next);
    s->revision = revision;
    s->had = 0;
}

void check_previous(struct world *w, const struct key_change *change)
{
    const struct store_record was = model_record(w, key_number(change->record.key), change->record.revision - 1);
    const struct store_record told =
        record_exists(&change->previous) ? store_record_of(&change->previous) : (struct store_record){};

    if (!store_records_look_alike(was, told))
        sim_fail(w, "changes", "revision %" PRIu64 " has a wrong previous record, of %" PRIu64 " for that of %" PRIu64,
                 change->record.revision, told.revision, was.revision);
}

/* A member may call changes unknown only if neither its history nor its memory has them. */
void check_gone(const struct machine *m, raft_index revision)
{
    const raft_index log_base = MAX(m->log.base.index, raft_status(m->shared.raft).base.index);
    const bool is_in_memory = revision >= m->shared.change_lists.base && revision >= log_base;

    if (is_in_memory || metadata_can_follow(&m->shared.store.metadata, revision))
        sim_fail(m->world, "changes", "m%u ends a watch at %" PRIu64 ", though it knows what follows", m->slot + 1,
                 revision);
}

/* Only the compact revision decides whether a watch may begin. */
void check_admission(const struct machine *m, raft_index revision, bool admits)
{
    const struct metadata *metadata = &m->shared.store.metadata;

    if (admits != (revision + 1 >= metadata->first))
        sim_fail(m->world, "changes", "m%u %s a watch after %" PRIu64 "; its history begins at %" PRIu64, m->slot + 1,
                 admits ? "admits" : "refuses", revision, metadata->first);
}

/* The decider's changes are checked even if no client watches. */
void check_decided(const struct machine *m, const struct changes *list)
{
    struct stream s = {.keys = UINT32_MAX, .revision = list->first - 1};
    struct key_change change;
    raft_index open = 0;

    for (size_t at = 0; changes_next(list, &at, &change); open = change.record.revision) {
        const struct entry *e = disk_entry_at(&m->log, change.record.revision);

        if (e == NULL || entry_pos(e).term != m->world->checker.facts[change.record.revision].term) {
            sim_fail(m->world, "durability", "m%u decides %" PRIu64 " before its log has it on disk", m->slot + 1,
                     change.record.revision);
            return;
        }
        if (open != 0 && open != change.record.revision)
            check_revision(m->world, &s, open);
        changes_find_value(&change, e);
        check_change(m->world, &s, &change);
    }
    if (open != 0)
        check_revision(m->world, &s, open);
    check_revision(m->world, &s, list->last);
}

/* ---- the format upgrade ---- */

void check_understood(const struct machine *m, const struct entry *e)
{
    struct command c;

    if (m->shared.self.about.store_format >= FORMAT_COMPRESSED || entry_type(e) != RAFT_COMMAND)
        return;
    if (command_decode(entry_payload(e), &c) == 0 && c.plain_size != 0)
        sim_fail(m->world, "format upgrade", "m%u runs the previous release, and gets the compressed entry %" PRIu64,
                 m->slot + 1, entry_pos(e).index);
}

static void check_proposal(struct machine *m, unsigned format, unsigned common_format)
{
    const struct members *members = &m->shared.membership.latest;
    const struct formats_seen *seen = &m->formats;
    const raft_time waited_ms = machine_ms(m) - MAX(seen->elected_at, seen->lacked_at[format]);

    for (unsigned i = 0; i < members->count; i++) {
        unsigned slot = (unsigned)members->list[i].id - 1;

        if (member_is_expected(&members->list[i]))
            continue;
        if (slot < SIM_MACHINES && slot != m->slot && seen->heard[slot] < m->seen.term)
            sim_fail(m->world, "format upgrade", "m%u proposes it, and has not heard m%u in its term", m->slot + 1,
                     slot + 1);
    }
    if (format != common_format)
        sim_fail(m->world, "format upgrade", "m%u proposes format %u, but the highest that all take is %u", m->slot + 1,
                 format, common_format);
    if (waited_ms < m->shared.format_upgrade.wait_ms)
        sim_fail(m->world, "format upgrade",
                 "m%u proposes it %" PRIu64 " ms after it was elected or saw an older member", m->slot + 1, waited_ms);
    if (m->seen.config_index > m->seen.commit)
        sim_fail(m->world, "format upgrade", "m%u proposes it during a change of the members", m->slot + 1);
}

/* A leader sees older members only when it looks, so the wait counts from such a look. */
void check_format_upgrade(struct machine *m)
{
    const struct format_upgrade *now = &m->shared.format_upgrade;
    const struct members *members = &m->shared.membership.latest;
    struct formats_seen *seen = &m->formats;
    const bool proposes = now->proposed.term != seen->format_upgrade.proposed.term ||
                          now->proposed.format != seen->format_upgrade.proposed.format;
    unsigned common_format = KV_STORE_FORMAT;

    if (!proposes && now->poll_at == seen->format_upgrade.poll_at)
        return;
    seen->format_upgrade = *now;
    for (unsigned i = 0; i < members->count; i++) {
        unsigned slot = (unsigned)members->list[i].id - 1;

        if (member_is_expected(&members->list[i]))
            continue;
        common_format = MIN(common_format, slot < SIM_MACHINES ? seen->told[slot] : 0);
    }
    for (unsigned format = common_format + 1; format <= KV_STORE_FORMAT; format++)
        seen->lacked_at[format] = machine_ms(m);
    if (!proposes)
        return;
    m->world->checker.format_proposed = MAX(m->world->checker.format_proposed, now->proposed.format);
    if (m->world->config.formats_behind <= 1)
        check_proposal(m, now->proposed.format, common_format);
    else if (now->proposed.format != KV_STORE_FORMAT)
        sim_fail(m->world, "format upgrade", "m%u proposes format %u, not the newest", m->slot + 1,
                 now->proposed.format);
}
