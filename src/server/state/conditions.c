#include "server/state/conditions.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/text.h"
#include "server/state/shared.h"

/* A message may quote a path, a file or another server, and may have been cut within a letter. */
static void make_one_line(char *text)
{
    while (*text != '\0') {
        const size_t length = text_utf8_length(view_of_text(text));

        if (length == 0 || (uint8_t)*text < ' ')
            *text++ = '?';
        else
            text += length;
    }
}

bool conditions_raise(struct conditions *all, enum condition c, const char *format, ...)
{
    const bool is_new = !condition_holds(all, c);
    struct why *message = &all->messages[c];
    va_list args;

    va_start(args, format);
    vsnprintf(message->text, sizeof message->text, advice(format), args);
    va_end(args);
    CHECK(condition_holds(all, c));
    make_one_line(message->text);
    return is_new;
}

bool conditions_clear(struct conditions *all, enum condition c)
{
    const bool held = condition_holds(all, c);

    all->messages[c].text[0] = '\0';
    return held;
}

/* ---- those that follow from the state ---- */

/* NULL: `m` is this member, or its options are unknown. */
static const struct about *about_of(const struct shared *s, const struct member *m)
{
    const struct peer *p = peer_find(s, m->id);

    if (p == NULL || p->about.store_format == 0)
        return NULL;
    return &p->about;
}

const char *conditions_quota_remedy(const struct shared *s)
{
    const struct members *all = &s->membership.latest;

    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        const struct about *theirs = about_of(s, m);

        if (theirs != NULL && theirs->options[ABOUT_MAX_DB_SIZE] > s->self.about.options[ABOUT_MAX_DB_SIZE])
            return advice("raise this member's -max-db-size, which is lower than another member's");
    }
    return advice("delete keys, or raise -max-db-size; raftctl du shows the largest directories");
}

static unsigned long long mib_of(uint64_t bytes)
{
    return howmany(bytes, UINT64_C(1) << 20);
}

/* A full leader hands over if it can, so only its lack of space is that of the cluster. */
static void add_follower_space(const struct shared *s, struct conditions *out)
{
    const struct space_budget b = space_budget(s);
    const bool is_disk_full = b.is_exhausted || b.lacks_ballast;
    const bool is_quota = b.is_at_limit && !is_disk_full;
    const bool has_none = is_disk_full || b.for_set == 0;
    const char *place = is_quota ? advice("within the -max-db-size") : "on the disk";
    const char *remedy = is_quota ? conditions_quota_remedy(s) : "free space on that disk";

    if (snapshot_rejected_size(s) != 0)
        conditions_raise(out, CONDITION_NO_SPACE,
                         "no space on the disk for a snapshot of %llu MiB and the store that is built from it, at the "
                         "last attempt; free disk space, delete keys, or replace this member with an empty one",
                         mib_of(snapshot_rejected_size(s)));
    else if (has_none || b.is_full)
        conditions_raise(
            out, has_none ? CONDITION_NO_SPACE : CONDITION_LITTLE_SPACE,
            "%s space is left %s of this member; %s (the cluster accepts writes while a majority has space)",
            has_none ? "no" : "little", place, remedy);
}

static void add_leader_space(const struct shared *s, struct conditions *out)
{
    const bool lacks_quorum = !raft_quorum_has_space(s->raft);
    const struct space_budget b = space_budget(s);
    const char *place = b.is_at_limit ? advice("within -max-db-size") : "on the disk";
    const char *remedy = b.is_at_limit ? conditions_quota_remedy(s) : "delete keys, or free disk space";

    if (b.is_exhausted)
        conditions_raise(out, CONDITION_NO_SPACE, "no space on the disk for the log or the store; free disk space");
    else if (b.lacks_ballast)
        conditions_raise(out, CONDITION_NO_SPACE,
                         "no space is left on the disk, not even to delete keys; free disk space");
    else if (b.for_set == 0 || (b.is_full && lacks_quorum))
        conditions_raise(out, CONDITION_NO_SPACE, "no space is left %s, so keys can only be deleted; %s", place,
                         remedy);
    else if (lacks_quorum)
        conditions_raise(out, CONDITION_NO_SPACE,
                         "too many other members have no space, so keys can only be deleted; delete keys, or free "
                         "space on those members");
    else if (b.is_full)
        conditions_raise(out, CONDITION_LITTLE_SPACE,
                         "little space is left %s, and writes will be rejected if a majority is low on space; %s",
                         place, remedy);
    if (s->countdowns.lacks_space)
        conditions_raise(out, CONDITION_EXPIRY_DELAYED,
                         "expired keys cannot be deleted, because a disk has no space for that change; free disk "
                         "space, or delete the keys in smaller groups");
}

static void add_snapshot_failure(const struct shared *s, struct conditions *out)
{
    const struct member *m = snapshot_blocked_member(s);
    const struct dump *dump = &s->snapshot.dump;

    if (m == NULL)
        return;
    if (dump->failure == ERR_NO_SPACE)
        conditions_raise(
            out, CONDITION_SNAPSHOT_FAILS,
            "%s cannot catch up, because this leader lacks the %llu MiB of disk space that a snapshot needs; "
            "free disk space here or on another up-to-date voter, or delete keys",
            m->name, mib_of(dump->required));
    else
        conditions_raise(out, CONDITION_SNAPSHOT_FAILS,
                         "%s cannot catch up, because this leader cannot write a snapshot in its DATADIR: %s; "
                         "correct that, or run \"raftctl members lead\" for another member",
                         m->name, err_text(dump->failure));
}

/* Appends a value as the option accepts it, in the largest unit that keeps it exact. */
static void append_value(struct bytes *out, enum about_option option, uint64_t value)
{
    static const struct unit {
        uint64_t size;
        const char *suffix;
    } times[] = {{86400000, "d"}, {3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}},
      sizes[] = {{1 << 30, "G"}, {1 << 20, "M"}, {1 << 10, "K"}, {1, ""}};
    const struct unit *unit = option == ABOUT_HISTORY_MS ? times : sizes;

    while (value % unit->size != 0)
        unit++;
    bytes_printf(out, "%llu%s", (unsigned long long)(value / unit->size), unit->suffix);
}

static void append_differences(struct bytes *out, const struct about *theirs, const struct about *own)
{
    static const char *const names[ABOUT_OPTIONS] = {
        [ABOUT_HISTORY_MS] = "-history-time",
        [ABOUT_HISTORY_SIZE] = "-history-size",
        [ABOUT_MAX_DB_SIZE] = "-max-db-size",
    };

    for (enum about_option i = 0; i < ABOUT_OPTIONS; i++) {
        if (theirs->options[i] == own->options[i])
            continue;
        bytes_printf(out, "%s%s ", out->size > 0 ? ", " : "", advice(names[i]));
        append_value(out, i, theirs->options[i]);
        bytes_append_text(out, " (this leader: ");
        append_value(out, i, own->options[i]);
        bytes_append_char(out, ')');
    }
    if (theirs->quotas != own->quotas)
        bytes_printf(out, "%s%s %s", out->size > 0 ? ", " : "", theirs->quotas == 0 ? "no" : "a different",
                     advice("-max-prefix-size"));
}

/* Only a leader hears from all members. Of several that differ, one is named. */
static void add_differing_options(const struct shared *s, struct conditions *out)
{
    const struct members *all = &s->membership.latest;

    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        const struct about *theirs = about_of(s, m);
        bytes_auto_t list = {.limit = BYTES_NO_LIMIT};

        if (theirs != NULL)
            append_differences(&list, theirs, &s->self.about);
        if (list.size > 0)
            conditions_raise(out, CONDITION_OPTIONS_DIFFER,
                             "%s has %.*s; give all members the same values, because each leader applies its own "
                             "retention and quota to the whole cluster",
                             m->name, (int)list.size, (const char *)list.data);
    }
}

static void add_old_copy(const struct shared *s, struct conditions *out)
{
    const struct members *all = &s->membership.latest;

    for (const struct member *m = all->list; m < all->list + all->count; m++)
        if (peer_is_old_copy(s, m->id))
            conditions_raise(out, CONDITION_OLD_COPY,
                             "member %s was started on an older copy of its DATADIR, and is not counted; move away its "
                             "DATADIR, run \"raftctl members replace %s %s\", and start it again",
                             m->name, m->name, m->client);
}

static void add_foreign_seed(const struct shared *s, struct conditions *out)
{
    const struct foreign_seed *foreign = seeds_find_foreign(s);

    if (foreign == NULL)
        return;
    if (foreign->is_etcd) {
        conditions_raise(out, CONDITION_OTHER_CLUSTER, "the peer %s runs etcd; " NO_MIXED_CLUSTER, foreign->address);
        return;
    }
    conditions_raise(out, CONDITION_OTHER_CLUSTER,
                     "%s, in -cluster or -join, belongs to another cluster (%llu), so its clients see different keys; "
                     "correct the list, or move away the DATADIR of the server that is in the wrong cluster",
                     foreign->address, (unsigned long long)foreign->cluster);
}

/* The seeker pauses while the cluster is healthy, but a leader keeps connecting to each member. */
static void add_displaced(const struct shared *s, struct conditions *out)
{
    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        const struct member *m = membership_find(&s->membership, p->id);

        if (m == NULL || p->refused != REFUSAL_CLUSTER || !raft_is_leader(s->raft))
            continue;
        if (member_is_expected(m)) /* it has no client address, and nothing to replace */
            conditions_raise(out, CONDITION_OTHER_CLUSTER,
                             "a server of another cluster responded at %s, where member %s is expected to join; "
                             "correct the address or, if its data are not needed, start that server with a new data "
                             "directory and %s",
                             m->peer, m->name, advice("-join or -cluster"));
        else
            conditions_raise(out, CONDITION_OTHER_CLUSTER,
                             "a server of another cluster responded instead of member %s; if its data are not needed, "
                             "move its DATADIR away, run "
                             "\"raftctl members replace %s %s\", and start it with -join or -cluster",
                             m->name, m->name, m->client);
    }
}

void conditions_now(const struct shared *s, struct conditions *out)
{
    *out = s->conditions;
    if (s->integrity.quarantined)
        conditions_raise(out, CONDITION_STORE_QUARANTINED, "the store is quarantined: %s; %s",
                         integrity_public_reason(s).text, integrity_advice(s));
    if (stall_is_noticed(s))
        conditions_raise(out, CONDITION_STALLED, "%s; check the disk", s->stall.reason);
    if (commit_pace_is_too_slow(&s->store.pace, s->requests.clock.now_us / 1000))
        conditions_raise(out, CONDITION_DISK_TOO_SLOW,
                         "the disk is too slow for the current writes, which have to wait for the store; give it "
                         "more IOPS and throughput, or reduce the load");
    if (raft_is_leader(s->raft)) {
        add_leader_space(s, out);
        add_snapshot_failure(s, out);
        add_differing_options(s, out);
        quotas_add_condition(s, out);
    } else {
        add_follower_space(s, out);
    }
    add_old_copy(s, out);
    erasure_add_condition(s, out);
    if (s->space.measured.keeps_free_pages)
        conditions_raise(out, CONDITION_NO_HOLES,
                         "the file system of DATADIR cannot punch holes, so the space of deleted keys never returns "
                         "to the disk; move DATADIR to ext4 or XFS");
    add_foreign_seed(s, out);
    add_displaced(s, out);
}
