/* Input from other members: hellos, and messages whose entries go into the tail and the
 * membership. */
#include "server/state/deliver.h"

#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../store/store_test.h"
#include "../suite.h"
#include "base/check.h"
#include "server_test.h"

static struct test_member m;

static enum err greet(const struct hello *h, enum refusal_reason *reason)
{
    struct welcome welcome = {};
    struct refusal refusal = {};
    enum err err = deliver_hello(&m.s, h, &welcome, &refusal);

    *reason = refusal.reason;
    if (err == 0) {
        ck_assert_uint_eq(welcome.id, m.self);
        ck_assert_uint_eq(welcome.version, PROTOCOL_VERSION_MAX);
    }
    return err;
}

/* ---- greetings ---- */

START_TEST(a_member_is_welcomed)
{
    struct hello h = hello_from(2, 1);
    enum refusal_reason reason;

    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_int_eq(greet(&h, &reason), 0);
    h.version_max = 9; /* a newer version that supports ours, too */
    ck_assert_int_eq(greet(&h, &reason), 0);
    member_destroy(&m);
}
END_TEST

START_TEST(refusals_have_a_reason)
{
    struct hello good = hello_from(2, 1), h = good;
    enum refusal_reason reason;

    member_open(&m, 1, 3, CLOSED_PORT);
    h.version_min = h.version_max = PROTOCOL_VERSION_MAX + 1;
    ck_assert_int_eq(greet(&h, &reason), ERR_REFUSED);
    ck_assert_int_eq(reason, REFUSAL_VERSION);
    h = good;
    h.cluster++;
    ck_assert_int_eq(greet(&h, &reason), ERR_REFUSED);
    ck_assert_int_eq(reason, REFUSAL_CLUSTER);
    h = good;
    h.to = 3;
    ck_assert_int_eq(greet(&h, &reason), ERR_REFUSED);
    ck_assert_int_eq(reason, REFUSAL_WRONG_ID);
    h = good;
    h.from = 1;
    ck_assert_int_eq(greet(&h, &reason), ERR_REFUSED);
    ck_assert_int_eq(reason, REFUSAL_WRONG_ID);
    m.s.lifecycle.stopping = true;
    ck_assert_int_eq(greet(&good, &reason), ERR_REFUSED);
    ck_assert_int_eq(reason, REFUSAL_NOT_READY);
    m.s.lifecycle.stopping = false;
    m.s.lifecycle.phase = PHASE_JOINING;
    ck_assert_int_eq(greet(&good, &reason), ERR_REFUSED);
    ck_assert_int_eq(reason, REFUSAL_NOT_READY);
    ck_assert_uint_eq(m.s.counters.peers_refused, 6);
    member_destroy(&m);
}
END_TEST

/* A member that is not in our committed configuration was removed, unless it knows a newer one. */
START_TEST(removed_members_are_told)
{
    struct hello h = hello_from(9, 0);
    struct raft_message vote = {.type = RAFT_REQUEST_VOTE, .from = 9, .to = 1, .term = 5};
    enum refusal_reason reason;

    vote.vote.pre = true;
    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 1, (struct raft_pos){1, 1}, 1, NULL, 0);
    ck_assert_int_eq(greet(&h, &reason), ERR_REFUSED);
    ck_assert_int_eq(reason, REFUSAL_NOT_A_MEMBER);
    ck_assert_int_eq(deliver(&m, &h, &vote, NULL, 0), ERR_REFUSED);
    ck_assert_uint_eq(slot_of(&m, 9), RAFT_MEMBERS_MAX);

    h.config_index = 1;
    ck_assert_int_eq(greet(&h, &reason), 0);
    ck_assert_int_eq(deliver(&m, &h, &vote, NULL, 0), 0);
    /* Its response needs a sender [thesis 4.1]. */
    ck_assert_uint_lt(slot_of(&m, 9), RAFT_MEMBERS_MAX);
    ck_assert(m.s.peers[slot_of(&m, 9)].non_member);
    ck_assert_uint_eq(raft_send_due(m.s.raft, 9), 0);
    member_destroy(&m);
}
END_TEST

START_TEST(a_hello_tells_a_new_address)
{
    struct hello h = hello_from(2, 1);
    enum refusal_reason reason;
    const struct peer *p = NULL;

    member_open(&m, 1, 3, CLOSED_PORT);
    snprintf(h.peer, sizeof h.peer, "127.0.0.1:77");
    ck_assert_int_eq(greet(&h, &reason), 0);
    p = &m.s.peers[slot_of(&m, 2)];
    ck_assert(p->moved);
    ck_assert_str_eq(p->last_hello.peer, "127.0.0.1:77");
    /* at once, whatever address the configuration has */
    ck_assert_str_eq(p->address, "127.0.0.1:77");

    h = hello_from(2, 1);
    ck_assert_int_eq(greet(&h, &reason), 0);
    ck_assert(!p->moved);
    ck_assert_str_eq(p->address, "127.0.0.1:1");
    member_destroy(&m);
}
END_TEST

/* Two members restarted with swapped addresses. Each looks for the other at its own address, and a
 * third member finds both. */
START_TEST(members_that_swapped_addresses_find_each_other)
{
    struct hello h = hello_from(2, 1);
    enum refusal_reason reason;

    member_open(&m, 1, 3, CLOSED_PORT);
    snprintf(h.peer, sizeof h.peer, "127.0.0.1:77");
    h.to = 3; /* that had this address */
    ck_assert_int_eq(greet(&h, &reason), ERR_REFUSED);
    ck_assert_int_eq(reason, REFUSAL_WRONG_ID);
    ck_assert_str_eq(m.s.peers[slot_of(&m, 2)].address, "127.0.0.1:77");
    member_destroy(&m);
}
END_TEST

/* A new member receives the configurations one after the other, and so old addresses first. */
START_TEST(the_address_in_a_hello_outlives_older_configurations)
{
    struct hello h = hello_from(4, 2);
    struct members four;
    struct entry *config = NULL;
    enum refusal_reason reason;

    make_members(&four, 4, CLOSED_PORT);
    config = members_entry_at(2, 2, &four);
    member_open(&m, 1, 3, CLOSED_PORT);
    snprintf(h.peer, sizeof h.peer, "127.0.0.1:77");
    ck_assert_int_eq(greet(&h, &reason), 0);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, &config, 1);
    ck_assert_int_eq(
        deliver(&m, &h, &(struct raft_message){.type = RAFT_REQUEST_VOTE, .from = 4, .to = 1, .term = 3}, NULL, 0), 0);
    ck_assert_str_eq(m.s.peers[slot_of(&m, 4)].address, "127.0.0.1:77");
    entry_unref(config);
    member_destroy(&m);
}
END_TEST

/* Two voters, of which one moved, and a third member that knows both addresses: without it the
 * voters cannot elect a leader. */
START_TEST(without_a_leader_the_welcome_names_the_voters)
{
    struct hello h = hello_from(2, 1);
    struct welcome welcome = {};
    struct refusal refusal;
    unsigned named = 0;

    member_open(&m, 1, 4, CLOSED_PORT);
    ck_assert_uint_eq(status_of(&m).leader, 0);
    for (unsigned i = 0; i < 4; i++) {
        ck_assert_int_eq(deliver_hello(&m.s, &h, &welcome, &refusal), 0);
        ck_assert_uint_ne(welcome.leader, 1);
        named |= 1u << welcome.leader;
    }
    ck_assert_uint_eq(named, 1u << 2 | 1u << 3 | 1u << 4);
    member_destroy(&m);
}
END_TEST

/* It may have restarted at another address after the entry that added it was written, and that
 * entry may arrive late. */
START_TEST(a_member_outside_its_own_configuration_greets)
{
    member_open(&m, 4, 3, CLOSED_PORT);
    ck_assert(peers_must_greet(&m.s));
    member_destroy(&m);
    member_open(&m, 3, 3, CLOSED_PORT);
    ck_assert(!peers_must_greet(&m.s));
    member_destroy(&m);
}
END_TEST

/* No member could decode a configuration with such an address. */
START_TEST(an_empty_address_in_a_hello_is_ignored)
{
    struct hello h = hello_from(2, 1);
    enum refusal_reason reason;

    member_open(&m, 1, 3, CLOSED_PORT);
    h.client[0] = '\0';
    h.peer[0] = '\0';
    ck_assert_int_eq(greet(&h, &reason), 0);
    ck_assert(!m.s.peers[slot_of(&m, 2)].moved);
    member_destroy(&m);
}
END_TEST

START_TEST(our_hello_identifies_us)
{
    struct hello h;

    member_open(&m, 1, 3, CLOSED_PORT);
    m.s.self.joined = 12; /* newer than the configuration that we have */
    deliver_our_hello(&m.s, 2, &h);
    ck_assert_uint_eq(h.cluster, CLUSTER);
    ck_assert_uint_eq(h.from, 1);
    ck_assert_uint_eq(h.to, 2);
    ck_assert_uint_eq(h.config_index, 12);
    ck_assert_str_eq(h.peer, "127.0.0.1:1");
    member_destroy(&m);
}
END_TEST

/* ---- refusals of us ---- */

START_TEST(only_a_newer_configuration_removes_us)
{
    struct refusal r = {.reason = REFUSAL_NOT_A_MEMBER, .config_index = 4};

    member_open(&m, 1, 3, CLOSED_PORT);
    m.s.self.joined = 5;
    deliver_refusal(&m.s, 2, &r, 0, DUPLICATE_TIMEOUT_MS);
    ck_assert(!m.s.lifecycle.removed); /* it is older than the entry that added us */

    r.config_index = 6;
    /* The same reason as before, but now it counts. */
    deliver_refusal(&m.s, 2, &r, REFUSAL_NOT_A_MEMBER, DUPLICATE_TIMEOUT_MS);
    ck_assert(m.s.lifecycle.removed);
    member_destroy(&m);
}
END_TEST

/* Its core has the old configuration, and would ask for votes until the process ends, which takes
 * seconds. */
START_TEST(a_removed_member_starts_no_election)
{
    struct refusal r = {.reason = REFUSAL_NOT_A_MEMBER, .config_index = 6};
    unsigned slot = 0;

    member_open(&m, 1, 3, CLOSED_PORT);
    m.now += 2 * ELECTION_MS;
    run_all(&m);
    slot = slot_of(&m, 2);
    ck_assert_int_eq(status_of(&m).role, RAFT_PRECANDIDATE);
    ck_assert_uint_le(sender_ops.due(&m.s, slot), m.now);
    m.s.peers[slot].stale_link = false;
    deliver_refusal(&m.s, 2, &r, 0, 0);
    ck_assert_uint_eq(sender_ops.due(&m.s, slot), RAFT_NEVER);
    ck_assert_uint_eq(timer_ops.due(&m.s, 0), RAFT_NEVER);
    member_destroy(&m);
}
END_TEST

/* Each event is a log line: one for the first attempt, and then at growing intervals. */
START_TEST(an_isolated_member_logs_that_now_and_then)
{
    struct raft_event e;
    unsigned events = 0;

    member_open(&m, 1, 3, CLOSED_PORT);
    for (unsigned tries = 0; tries < 16; tries++) {
        m.now += 2 * ELECTION_MS;
        run_all(&m);
        while (raft_next_event(m.s.raft, &e))
            events += e.type == RAFT_EVENT_PRECANDIDATE;
    }
    ck_assert_uint_eq(events, 5);
    member_destroy(&m);
}
END_TEST

START_TEST(other_refusals_change_nothing)
{
    struct refusal r = {.config_index = 100};

    member_open(&m, 1, 3, CLOSED_PORT);
    logger_configure(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, "test");
    r.reason = REFUSAL_NOT_READY;
    deliver_refusal(&m.s, 2, &r, 0, 0);
    r.reason = REFUSAL_CLUSTER;
    deliver_refusal(&m.s, 2, &r, REFUSAL_CLUSTER, 0);
    r.reason = REFUSAL_WRONG_ID;
    deliver_refusal(&m.s, 2, &r, REFUSAL_WRONG_ID, 0);
    r.reason = REFUSAL_DUPLICATE;
    deliver_refusal(&m.s, 2, &r, REFUSAL_DUPLICATE, DUPLICATE_TIMEOUT_MS - 1);
    ck_assert(!m.s.lifecycle.removed);
    ck_assert_int_eq(m.s.lifecycle.failure, 0);
    member_destroy(&m);
}
END_TEST

/* The member that knows the first of two processes refuses the second, which must stop, because it
 * could vote again in a term in which the first has voted. */
START_TEST(a_duplicate_member_stops)
{
    struct refusal r = {.reason = REFUSAL_DUPLICATE, .text = "member n1 is already connected from a:1"};

    member_open(&m, 1, 3, CLOSED_PORT);
    logger_configure(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, "test");
    deliver_refusal(&m.s, 2, &r, REFUSAL_DUPLICATE, DUPLICATE_TIMEOUT_MS);
    ck_assert_int_eq(m.s.lifecycle.failure, ERR_LOCKED);
    ck_assert_ptr_nonnull(strstr(m.s.lifecycle.failure_why.text, "is already connected from a:1"));
    ck_assert_ptr_nonnull(strstr(m.s.lifecycle.failure_why.text, "a copy of a DATADIR"));
    member_destroy(&m);
}
END_TEST

/* ---- messages ---- */

START_TEST(messages_with_a_false_sender_are_malformed)
{
    struct hello h = hello_from(2, 1);
    struct raft_message append = {.type = RAFT_APPEND_ENTRIES, .from = 3, .to = 1, .term = 1};

    append.append.prev = (struct raft_pos){1, 1};
    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert_int_eq(deliver(&m, &h, &append, NULL, 0), ERR_MALFORMED);
    append.from = 2;
    append.to = 3;
    ck_assert_int_eq(deliver(&m, &h, &append, NULL, 0), ERR_MALFORMED);
    ck_assert_uint_eq(status_of(&m).leader, 0);
    member_destroy(&m);
}
END_TEST

START_TEST(entries_go_into_the_tail)
{
    struct entry *e[3] = {noop_at(2, 2), set_at(3, 2, "k", "v", 1), noop_at(4, 2)};

    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, e, 3);
    ck_assert_uint_eq(status_of(&m).last, 4);
    ck_assert_uint_eq(m.s.tail.last, 4);
    ck_assert_uint_eq(status_of(&m).leader, 2);
    /* once more: no entry is taken twice */
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, e, 3);
    ck_assert_uint_eq(m.s.tail.last, 4);
    run_all(&m);
    ck_assert_uint_eq(status_of(&m).durable, 4);
    unref_all(e, 3);
    member_destroy(&m);
}
END_TEST

/* A release that does not know the reason gets one that ends it, too. */
START_TEST(a_leader_refuses_an_old_copy)
{
    struct raft_message refused = {
        .type = RAFT_APPEND_ENTRIES_RESPONSE, .from = 2, .to = 1, .append_response = {.index = 1, .hint = 1}};
    struct hello h = hello_from(2, 1);
    enum refusal_reason reason = 0;
    struct conditions *all = xmalloc(sizeof *all);

    lead_with_entries(&m, 5);
    refused.term = status_of(&m).term;
    ck_assert_int_eq(deliver(&m, &h, &refused, NULL, 0), 0);
    ck_assert_int_eq(greet(&h, &reason), 0);
    refused.append_response.round = raft_read(m.s.raft, m.now);
    ck_assert_int_eq(deliver(&m, &h, &refused, NULL, 0), ERR_REFUSED);
    ck_assert_int_eq(greet(&h, &reason), ERR_REFUSED);
    ck_assert_int_eq(reason, REFUSAL_OLD_COPY);

    space_record_measurement(&m.s, &(struct kv_space){.for_set = 1, .on_disk = 1});
    conditions_now(&m.s, all);
    ck_assert_ptr_nonnull(strstr(all->messages[CONDITION_OLD_COPY].text, "members replace n2 "));
    free(all);
    member_destroy(&m);
}
END_TEST

START_TEST(an_unstarted_member_is_not_replaced_for_a_server_of_another_cluster)
{
    struct conditions *all = xmalloc(sizeof *all);
    const char *message = all->messages[CONDITION_OTHER_CLUSTER].text;

    lead_with_entries(&m, 0);
    space_record_measurement(&m.s, &(struct kv_space){.for_set = 1, .on_disk = 1});
    for (struct peer *p = m.s.peers; p < m.s.peers + RAFT_MEMBERS_MAX; p++)
        if (p->id == 2)
            p->refused = REFUSAL_CLUSTER;
    conditions_now(&m.s, all);
    ck_assert_ptr_nonnull(strstr(message, "members replace n2 "));

    members_by_id(&m.s.membership.latest, 2)->client[0] = '\0';
    conditions_now(&m.s, all);
    ck_assert_ptr_null(strstr(message, "members replace"));
    ck_assert_ptr_nonnull(strstr(message, membership_find(&m.s.membership, 2)->peer));
    free(all);
    member_destroy(&m);
}
END_TEST

/* A new leader sets the index that a member has to reach before it counts as caught up: after a
 * start, after a long silence, and when it is far behind. */
START_TEST(a_member_has_caught_up_at_the_index_set_when_it_fell_behind)
{
    struct entry *e[3] = {noop_at(2, 2), set_at(3, 2, "k", "v", 1), noop_at(4, 2)};

    member_open(&m, 1, 3, CLOSED_PORT);
    ck_assert(!deliver_caught_up(&m.s)); /* no leader yet */
    /* A leader compares logs first. */
    deliver_append(&m, 2, 2, (struct raft_pos){9, 2}, 4, NULL, 0);
    run_all(&m);
    ck_assert(!deliver_caught_up(&m.s));
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 4, e, 1);
    run_all(&m);
    ck_assert_uint_eq(status_of(&m).applied, 2);
    /* all entries known to be committed are applied, but there are more */
    ck_assert(!deliver_caught_up(&m.s));
    deliver_append(&m, 2, 2, (struct raft_pos){2, 2}, 4, e + 1, 2);
    run_all(&m);
    ck_assert(deliver_caught_up(&m.s));
    /* a few entries behind, as under load */
    deliver_append(&m, 2, 2, (struct raft_pos){9, 2}, 9, NULL, 0);
    ck_assert(deliver_caught_up(&m.s));
    deliver_append(&m, 2, 2, (struct raft_pos){4, 2}, 4 + READY_LAG_MAX + 1, NULL, 0);
    ck_assert(!deliver_caught_up(&m.s));

    member_reopen(&m);
    deliver_append(&m, 2, 2, (struct raft_pos){9, 2}, 5, NULL, 0);
    ck_assert(!deliver_caught_up(&m.s)); /* one entry was written while it was stopped */
    unref_all(e, 3);
    member_destroy(&m);
}
END_TEST

static void apply_without_commit(void)
{
    while (run_task(&m, &writer_ops, 0, m.writer))
        continue;
    m.now += HEARTBEAT_MS; /* a follower applies at intervals */
    ck_assert(run_task(&m, &applier_ops, 0, m.applier));
    ck_assert_uint_eq(status_of(&m).applied, status_of(&m).last);
    ck_assert_uint_lt(m.s.store.published, status_of(&m).last);
}

/* Stale and serializable reads would lack keys that the member has applied. */
START_TEST(a_member_has_caught_up_only_when_its_store_shows_that)
{
    struct entry *e[2] = {noop_at(2, 2), set_at(3, 2, "k", "v", 1)};

    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 3, e, 2);
    apply_without_commit();
    ck_assert(!deliver_caught_up(&m.s));
    ck_assert(run_task(&m, &applier_ops, 0, m.applier)); /* the commit waits for no timer */
    ck_assert(deliver_caught_up(&m.s));
    member_destroy(&m);

    /* A new leader does not know at first what its predecessors have committed. */
    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, NULL, 0);
    run_all(&m);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 3, e, 2);
    apply_without_commit();
    ck_assert(!deliver_caught_up(&m.s));
    ck_assert(run_task(&m, &applier_ops, 0, m.applier));
    ck_assert(deliver_caught_up(&m.s));
    unref_all(e, 2);
    member_destroy(&m);

    /* No leader tells the only member how far to go. */
    member_open(&m, 1, 1, CLOSED_PORT);
    ck_assert(run_task(&m, &writer_ops, 0, m.writer));
    ck_assert(run_task(&m, &timer_ops, 0, m.timer)); /* its no-op */
    apply_without_commit();
    ck_assert(!deliver_caught_up(&m.s));
    run_all(&m);
    ck_assert(deliver_caught_up(&m.s));
    member_destroy(&m);
}
END_TEST

/* Paper 5.3: a conflicting entry is deleted with all that follow it. */
START_TEST(a_new_leader_replaces_what_is_not_committed)
{
    struct entry *old[3] = {noop_at(2, 2), noop_at(3, 2), noop_at(4, 2)}, *new[1] = {noop_at(3, 3)};

    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, old, 3);
    run_all(&m);
    deliver_append(&m, 3, 3, (struct raft_pos){2, 2}, 1, new, 1);
    ck_assert_uint_eq(m.s.tail.last, 3);
    run_all(&m);
    member_reopen(&m); /* and so it is on the disk */
    ck_assert_uint_eq(status_of(&m).last, 3);
    ck_assert_uint_eq(raft_term_at(m.s.raft, 3), 3);
    unref_all(old, 3);
    unref_all(new, 1);
    member_destroy(&m);
}
END_TEST

/* Thesis 4.1: a configuration is in force from when it is appended until it is truncated. */
START_TEST(configurations_come_and_go_with_their_entries)
{
    struct members four;
    struct entry *config = NULL, *noop = noop_at(2, 3);

    make_members(&four, 4, CLOSED_PORT);
    config = members_entry_at(2, 2, &four);
    member_open(&m, 1, 3, CLOSED_PORT);
    deliver_append(&m, 2, 2, (struct raft_pos){1, 1}, 1, &config, 1);
    ck_assert_uint_eq(m.s.membership.latest.count, 4);
    ck_assert_uint_lt(slot_of(&m, 4), RAFT_MEMBERS_MAX);
    ck_assert(!m.s.peers[slot_of(&m, 4)].non_member);

    deliver_append(&m, 3, 3, (struct raft_pos){1, 1}, 1, &noop, 1);
    ck_assert_uint_eq(m.s.membership.latest.count, 3);
    ck_assert_uint_eq(m.s.membership.latest_index, 1);
    ck_assert(m.s.peers[slot_of(&m, 4)].non_member);
    entry_unref(config);
    entry_unref(noop);
    member_destroy(&m);
}
END_TEST

#define TERMS 1024 /* runs of terms that the core can store without allocating memory */

static bool lacks_memory;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
struct terms;
bool __real_terms_reserve(struct terms *t, raft_term term);
bool __wrap_terms_reserve(struct terms *t, raft_term term);

bool __wrap_terms_reserve(struct terms *t, raft_term term)
{
    return !lacks_memory && __real_terms_reserve(t, term);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* The core truncates the log, but has no memory for an entry of another term. */
START_TEST(a_truncation_that_appends_nothing_truncates_the_membership)
{
    struct entry *e[TERMS + 2] = {NULL}, *late = noop_at(TERMS + 1, TERMS + 1);
    struct members four;

    make_members(&four, 4, CLOSED_PORT);
    member_open(&m, 1, 3, CLOSED_PORT);
    for (raft_index i = 2; i <= TERMS; i++)
        e[i] = noop_at(i, i);
    e[TERMS + 1] = members_entry_at(TERMS + 1, TERMS, &four);
    for (raft_index i = 2; i <= TERMS + 1; i += 256) {
        unsigned count = TERMS + 2 - i < 256 ? (unsigned)(TERMS + 2 - i) : 256;

        deliver_append(&m, 2, TERMS, (struct raft_pos){i - 1, i - 1}, 0, &e[i], count);
    }
    ck_assert_uint_eq(status_of(&m).last, TERMS + 1);
    ck_assert_uint_eq(m.s.membership.latest.count, 4);

    lacks_memory = true;
    deliver_append(&m, 3, TERMS + 1, (struct raft_pos){TERMS, TERMS}, 0, &late, 1);
    lacks_memory = false;

    ck_assert_uint_eq(status_of(&m).last, TERMS);
    ck_assert_uint_eq(m.s.membership.latest.count, 3);
    ck_assert_uint_eq(m.s.membership.latest_index, status_of(&m).config_index);
    ck_assert(m.s.peers[slot_of(&m, 4)].non_member);
    run_all(&m);
    deliver_append(&m, 3, TERMS + 1, (struct raft_pos){TERMS, TERMS}, 20, NULL, 0);
    run_all(&m); /* applied, so the core may forget a term */
    deliver_append(&m, 3, TERMS + 1, (struct raft_pos){TERMS, TERMS}, 20, &late, 1);
    ck_assert_uint_eq(status_of(&m).last, TERMS + 1);
    ck_assert_uint_eq(m.s.tail.last, TERMS + 1);
    run_all(&m);
    unref_all(&e[2], TERMS);
    entry_unref(late);
    member_destroy(&m);
}
END_TEST

/* Terms increase by one with each election. A message that could raise ours to the maximum would
 * end all elections. */
START_TEST(absurd_terms_are_refused)
{
    static const enum raft_message_type types[] = {RAFT_REQUEST_VOTE, RAFT_APPEND_ENTRIES, RAFT_APPEND_ENTRIES_RESPONSE,
                                                   RAFT_SNAPSHOT};
    struct hello h = hello_from(2, 1);
    raft_term before = 0;

    member_open(&m, 1, 3, CLOSED_PORT);
    before = status_of(&m).term;
    for (size_t i = 0; i < countof(types); i++) {
        struct raft_message message = {.type = types[i], .from = 2, .to = 1, .term = ENTRY_POSITION_LIMIT - 1};

        ck_assert_int_eq(deliver(&m, &h, &message, NULL, 0), ERR_MALFORMED);
        message.term = before + RAFT_TERM_JUMP_MAX + 1;
        ck_assert_int_eq(deliver(&m, &h, &message, NULL, 0), ERR_MALFORMED);
    }
    ck_assert_uint_eq(status_of(&m).term, before);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("deliver", a_duplicate_member_stops, a_member_is_welcomed, refusals_have_a_reason, removed_members_are_told,
          a_hello_tells_a_new_address, members_that_swapped_addresses_find_each_other,
          an_empty_address_in_a_hello_is_ignored, the_address_in_a_hello_outlives_older_configurations,
          without_a_leader_the_welcome_names_the_voters, a_member_outside_its_own_configuration_greets,
          our_hello_identifies_us, only_a_newer_configuration_removes_us, a_removed_member_starts_no_election,
          an_isolated_member_logs_that_now_and_then, other_refusals_change_nothing,
          messages_with_a_false_sender_are_malformed, entries_go_into_the_tail,
          a_member_has_caught_up_at_the_index_set_when_it_fell_behind, a_new_leader_replaces_what_is_not_committed,
          configurations_come_and_go_with_their_entries, a_truncation_that_appends_nothing_truncates_the_membership,
          absurd_terms_are_refused, a_leader_refuses_an_old_copy,
          an_unstarted_member_is_not_replaced_for_a_server_of_another_cluster,
          a_member_has_caught_up_only_when_its_store_shows_that)
