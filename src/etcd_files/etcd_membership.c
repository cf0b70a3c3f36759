/* The database's members bucket does not determine who is a member: after a restore by etcd 3.4 it
 * still lists the old cluster, and some 3.5 releases do not record promotions there. */
#include "etcd_files/etcd_membership.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "etcd_files/fields.h"
#include "wire/members.h"

/* Field numbers and enumerated values of etcd's messages. */
enum { CONF_VOTERS = 1, CONF_LEARNERS, CONF_OUTGOING_VOTERS, CONF_NEXT_LEARNERS };
enum { CHANGE_TYPE = 2, CHANGE_MEMBER, CHANGE_CONTEXT };
enum { TYPE_ADD_VOTER, TYPE_REMOVE, TYPE_UPDATE, TYPE_ADD_LEARNER };

struct member_key {
    char text[sizeof "0123456789abcdef"];
};

static struct member_key key_of(uint64_t id)
{
    struct member_key key;

    snprintf(key.text, sizeof key.text, "%" PRIx64, id);
    return key;
}

const struct etcd_listed_member *etcd_membership_find(const struct etcd_membership *all, uint64_t id)
{
    for (size_t i = 0; i < all->count; i++)
        if (all->list[i].id == id)
            return &all->list[i];
    return NULL;
}

static struct etcd_listed_member *find(struct etcd_membership *all, uint64_t id)
{
    const struct etcd_listed_member *m = etcd_membership_find(all, id);

    return m != NULL ? &all->list[m - all->list] : NULL;
}

static void add(struct etcd_membership *all, const struct etcd_listed_member *m)
{
    if (all->count < ETCD_DIR_MEMBERS_MAX)
        all->list[all->count++] = *m;
    else
        all->is_in_doubt = true;
}

/* ---- names and peer URLs ---- */

/* Returns NULL for invalid JSON. etcd's IDs exceed the range of jansson's integers. */
static json_t *parse(struct view text)
{
    if (text.size == 0)
        return NULL;
    return json_loadb((const char *)text.data, text.size, JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);
}

static struct view text_of(const json_t *string)
{
    return view_of(json_string_value(string), json_string_length(string));
}

/* Leaves an attribute unchanged if the JSON has no valid value for it. The database is read first,
 * and has the current name, whereas a WAL entry may have an earlier one. */
static void describe(struct etcd_listed_member *m, struct view json)
{
    json_auto_t *attributes = parse(json);
    const struct view name = text_of(json_object_get(attributes, "name"));
    const json_t *urls = json_object_get(attributes, "peerURLs");
    struct address peer = {}, next;

    if (name.size > 0 && m->name[0] == '\0')
        member_name_shorten(name, m->name);
    for (size_t i = 0; i < json_array_size(urls); i++) {
        const char *url = json_string_value(json_array_get(urls, i));

        if (url != NULL && address_parse_url(url, 0, &next) == 0)
            address_choose(&peer, &next);
    }
    if (peer.port == 0)
        return;
    address_format(&peer, m->peer, sizeof m->peer);
    m->uses_tls = peer.tls;
}

/* Returns false if the members bucket lacks the member. */
static bool describe_from_bucket(struct bbolt *db, struct etcd_listed_member *m)
{
    bytes_auto_t json = {.limit = BYTES_NO_LIMIT};
    struct bbolt_bucket bucket;
    struct bbolt_extent value;

    if (!bbolt_find_bucket(db, "members", &bucket) || !bbolt_find(db, bucket, view_of_text(key_of(m->id).text), &value))
        return false;
    if (bbolt_read(db, value, &json))
        describe(m, bytes_view(&json));
    return true;
}

static const json_t *child(const json_t *node, const char *name)
{
    return json_object_get(json_object_get(node, "Children"), name);
}

static void describe_from_v2_store(const json_t *store, struct etcd_listed_member *m)
{
    const json_t *node = child(child(child(json_object_get(store, "Root"), "0"), "members"), key_of(m->id).text);

    describe(m, text_of(json_object_get(child(node, "raftAttributes"), "Value")));
    describe(m, text_of(json_object_get(child(node, "attributes"), "Value")));
}

static void read_snapshot(const struct etcd_membership_source *source, struct etcd_membership *all)
{
    json_auto_t *store = parse(source->v2_store);
    struct pb_item item;

    for (struct view rest = source->conf_state; pb_next(&rest, &item) && item.number <= CONF_NEXT_LEARNERS;) {
        const enum etcd_role role = item.number == CONF_VOTERS ? ETCD_ROLE_VOTER : ETCD_ROLE_LEARNER;
        struct etcd_listed_member m = {.id = item.value, .role = role, .committed_role = role};

        if (item.number >= CONF_OUTGOING_VOTERS) /* etcd does not use joint configurations */
            all->is_in_doubt = true;
        (void)describe_from_bucket(source->db, &m);
        describe_from_v2_store(store, &m);
        add(all, &m);
    }
}

/* ---- changes ---- */

static bool is_address_taken(const struct etcd_membership *all, const struct etcd_listed_member *wanted)
{
    for (const struct etcd_listed_member *m = all->list; m < all->list + all->count; m++)
        if (m->role != ETCD_ROLE_NONE && m->id != wanted->id && strcasecmp(m->peer, wanted->peer) == 0)
            return wanted->peer[0] != '\0';
    return false;
}

/* Whether etcd accepts a learner also depends on its flags, so only the database can tell. */
static void apply_addition(const struct etcd_membership_source *source, const struct wal_entry *e,
                           struct etcd_membership *all)
{
    const bool is_learner = field_number(e->data, CHANGE_TYPE) == TYPE_ADD_LEARNER;
    struct etcd_listed_member m = {.id = field_number(e->data, CHANGE_MEMBER),
                                   .role = is_learner ? ETCD_ROLE_LEARNER : ETCD_ROLE_VOTER};
    const bool was_accepted = describe_from_bucket(source->db, &m) || m.id == source->wal->member;

    describe(&m, field_bytes(e->data, CHANGE_CONTEXT));
    if (!was_accepted && is_address_taken(all, &m))
        return;
    if (!was_accepted && is_learner && e->index <= source->applied)
        return;
    add(all, &m);
}

static void apply_update(const struct wal_entry *e, struct etcd_membership *all, struct etcd_listed_member *m)
{
    struct etcd_listed_member updated = *m;

    describe(&updated, field_bytes(e->data, CHANGE_CONTEXT));
    if (!is_address_taken(all, &updated))
        *m = updated;
}

static void apply_change(const struct etcd_membership_source *source, const struct wal_entry *e,
                         struct etcd_membership *all)
{
    const uint64_t type = field_number(e->data, CHANGE_TYPE);
    struct etcd_listed_member *m = find(all, field_number(e->data, CHANGE_MEMBER));

    if (e->type != WAL_ENTRY_MEMBERSHIP || type > TYPE_ADD_LEARNER)
        all->is_in_doubt = true;
    else if (m == NULL && (type == TYPE_ADD_VOTER || type == TYPE_ADD_LEARNER))
        apply_addition(source, e, all);
    else if (m != NULL && type == TYPE_ADD_VOTER && m->role == ETCD_ROLE_LEARNER)
        m->role = ETCD_ROLE_VOTER;
    else if (m != NULL && type == TYPE_UPDATE)
        apply_update(e, all, m);
    else if (m != NULL && type == TYPE_REMOVE)
        m->role = ETCD_ROLE_NONE;
}

static void commit_roles(struct etcd_membership *all, uint64_t self)
{
    size_t kept = 0;

    for (struct etcd_listed_member *m = all->list; m < all->list + all->count; m++) {
        m->committed_role = m->role;
        if (m->role != ETCD_ROLE_NONE)
            all->list[kept++] = *m;
        else if (m->id == self)
            all->is_self_removed = true;
    }
    all->count = kept;
}

void etcd_membership_read(const struct etcd_membership_source *source, struct etcd_membership *out)
{
    const struct wal *wal = source->wal;
    unsigned uncommitted = 0;

    memset(out, 0, sizeof *out);
    read_snapshot(source, out);
    for (const struct wal_entry *e = wal->entries; e != NULL && e < wal->entries + wal->count; e++) {
        if (e->type == WAL_ENTRY_REQUEST)
            continue;
        apply_change(source, e, out);
        if (e->index <= MAX(wal->commit, source->applied))
            commit_roles(out, wal->member);
        else
            uncommitted++;
    }
    /* etcd proposes a change only after it has applied the previous one. */
    if (uncommitted > 1)
        out->is_in_doubt = true;
}
