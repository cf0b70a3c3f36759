#include "wire/members.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/address.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/text.h"
#include "wire/old/old_fields.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."

/* The first byte from FORMAT_PACKED on. The older encodings begin with the count of members. */
#define FORMAT_7_MARK 0xffu

static_assert(3 + RAFT_MEMBERS_MAX * (8 + 1 + 1 + 8 + 4 + MEMBER_NAME_MAX + 2 * (4 + ADDRESS_MAX) + 1 + 8 + 1 + 8) +
                      MEMBERS_REMOVED_MAX * (8 + 4 + MEMBER_NAME_MAX + 4 + ADDRESS_MAX + 8) <=
                  MEMBERS_SIZE_MAX,
              "the longest list fits");

void member_name_generate(uint64_t random_bits, char out[MEMBER_NAME_MAX])
{
    snprintf(out, MEMBER_NAME_MAX, "%07llx", (unsigned long long)(0xa000000 + random_bits % 0x6000000));
}

bool member_name_valid(const char *name)
{
    size_t length = strspn(name, NAME_CHARACTERS);

    return length > 0 && length < MEMBER_NAME_MAX && name[length] == '\0';
}

void member_name_shorten(struct view full, char out[MEMBER_NAME_MAX])
{
    const size_t kept = MIN(full.size, MEMBER_NAME_MAX - sizeof "-01234567");

    if (text_copy(out, MEMBER_NAME_MAX, full) == 0 && member_name_valid(out))
        return;
    for (size_t i = 0; i < kept; i++)
        out[i] = (char)(full.data[i] != 0 && strchr(NAME_CHARACTERS, full.data[i]) != NULL ? full.data[i] : '_');
    snprintf(out + kept, MEMBER_NAME_MAX - kept, "-%08x", (unsigned)(uint32_t)checksum(full.data, full.size, 0));
}

bool member_address_valid(const char *text)
{
    struct address parsed;

    return *text == '\0' || address_parse(text, &parsed) == 0;
}

void member_id_walk(struct codec *c, raft_id *id)
{
    codec_u64(c, id);
    codec_require(c, *id > 0 && *id < MEMBER_ID_LIMIT);
}

static void walk_member(struct codec *c, struct member *m, unsigned format)
{
    uint8_t role = (uint8_t)m->role, profile = (uint8_t)m->profile;

    member_id_walk(c, &m->id);
    codec_u8(c, &role);
    codec_bool(c, &m->stays_learner);
    codec_u64(c, &m->replaces);
    codec_text(c, m->name, sizeof m->name);
    codec_text(c, m->client, sizeof m->client);
    codec_text(c, m->peer, sizeof m->peer);
    codec_u8(c, &profile);
    codec_u64(c, &m->created_ns);
    if (format >= FORMAT_PACKED) {
        codec_bool(c, &m->is_unnamed);
        codec_u64(c, &m->claimed_by);
    }
    m->role = (enum raft_member_role)role;
    m->profile = (enum profile)profile;

    codec_require(c, role == RAFT_LEARNER || role == RAFT_VOTER);
    codec_require(c, m->replaces < MEMBER_ID_LIMIT && m->replaces != m->id);
    codec_require(c, m->claimed_by < MEMBER_ID_LIMIT && m->claimed_by != m->id);
    codec_require(c, !m->is_unnamed || member_is_expected(m));
    codec_require(c, member_name_valid(m->name));
    codec_require(c, member_address_valid(m->client));
    codec_require(c, m->peer[0] != '\0' && member_address_valid(m->peer));
    codec_require(c, profile < PROFILES);
}

/* Removed members. The first versions stored only id and name, and such lists still exist on
 * disks. */
enum gone_form { GONE_PLACED, GONE_NAMED };

static void walk_gone(struct codec *c, struct removed_member *g, enum gone_form form)
{
    member_id_walk(c, &g->id);
    codec_text(c, g->name, sizeof g->name);
    if (form == GONE_PLACED) {
        codec_text(c, g->peer, sizeof g->peer);
        codec_u64(c, &g->removed_ns);
    }
    codec_require(c, member_name_valid(g->name));
    codec_require(c, member_address_valid(g->peer));
}

static void walk_mark(struct codec *c, unsigned format)
{
    if (format >= FORMAT_PACKED)
        codec_u8(c, &(uint8_t){FORMAT_7_MARK});
}

unsigned members_format(struct view encoded)
{
    return encoded.size > 0 && encoded.data[0] == FORMAT_7_MARK ? FORMAT_PACKED : FORMAT_OLDEST;
}

void members_encode(const struct members *m, unsigned format, struct bytes *out)
{
    struct codec c = codec_encoder(out);
    uint8_t count = (uint8_t)m->count, removed_count = (uint8_t)m->removed_count;

    codec_require(&c, m->count <= RAFT_MEMBERS_MAX);
    codec_require(&c, m->removed_count <= MEMBERS_REMOVED_MAX);
    walk_mark(&c, format);
    codec_u8(&c, &count);
    codec_u8(&c, &removed_count);
    for (unsigned i = 0; i < m->count; i++) {
        struct member copy = m->list[i];

        if (format < FORMAT_PACKED)
            old_member_pack(&copy);
        walk_member(&c, &copy, format);
    }
    for (unsigned i = 0; i < m->removed_count; i++) {
        struct removed_member copy = m->removed[i];

        walk_gone(&c, &copy, GONE_PLACED);
    }
}

static enum err decode(struct view in, enum gone_form form, struct members *out)
{
    const unsigned format = members_format(in);
    struct codec c = codec_decoder(in);
    struct members m = {};
    uint8_t count = 0, removed_count = 0;

    walk_mark(&c, format);
    codec_u8(&c, &count);
    codec_u8(&c, &removed_count);
    codec_require(&c, count <= RAFT_MEMBERS_MAX);
    codec_require(&c, removed_count <= MEMBERS_REMOVED_MAX);
    for (unsigned i = 0; i < count && c.err == 0; i++) {
        struct member *member = &m.list[i];

        walk_member(&c, member, format);
        codec_require(&c, members_by_id(&m, member->id) == NULL && members_by_name(&m, member->name) == NULL);
        m.count = i + 1;
    }
    for (unsigned i = 0; i < removed_count && c.err == 0; i++) {
        walk_gone(&c, &m.removed[i], form);
        codec_require(&c, members_by_id(&m, m.removed[i].id) == NULL);
        m.removed_count = i + 1;
    }
    if (format < FORMAT_PACKED)
        old_members_unpack(&m);
    return codec_finish_to(&c, out, &m, sizeof m);
}

enum err members_decode(struct view in, struct members *out)
{
    enum err err = decode(in, GONE_PLACED, out);

    if (err != 0 && members_format(in) < FORMAT_PACKED)
        err = decode(in, GONE_NAMED, out);
    return err;
}

struct entry *members_entry(const struct members *m, unsigned format)
{
    bytes_auto_t encoded = {.limit = MEMBERS_SIZE_MAX};
    struct entry *e = NULL;

    members_encode(m, format, &encoded);
    CHECK(!encoded.overflow);
    e = entry_new(RAFT_CONFIG, (uint32_t)encoded.size);
    memcpy(entry_payload_buffer(e), encoded.data, encoded.size);
    entry_finish(e);
    return e;
}

void members_config(const struct members *m, struct raft_config *out)
{
    *out = (struct raft_config){.count = m->count};
    for (unsigned i = 0; i < m->count; i++)
        out->members[i] = (struct raft_member){.id = m->list[i].id, .role = m->list[i].role};
}

/* The oldest removed member whose name has been used again, or else the oldest. So members that
 * rejoin, however often, do not push out those that have to stay out. */
static unsigned gone_to_forget(struct members *m)
{
    for (unsigned i = 0; i < m->removed_count; i++) {
        const char *name = m->removed[i].name;

        if (members_by_name(m, name) != NULL || members_find_removed(m, name, 0) != &m->removed[i])
            return i;
    }
    return 0;
}

static void note_gone(struct members *m, const struct member *member, uint64_t now_ns)
{
    struct removed_member gone = {.id = member->id, .removed_ns = now_ns};

    memcpy(gone.name, member->name, sizeof gone.name);
    memcpy(gone.peer, member->peer, sizeof gone.peer);
    if (m->removed_count == MEMBERS_REMOVED_MAX) {
        const unsigned at = gone_to_forget(m);

        m->removed_count--;
        memmove(m->removed + at, m->removed + at + 1, (m->removed_count - at) * sizeof m->removed[0]);
    }
    m->removed[m->removed_count++] = gone;
}

void members_remove(struct members *m, raft_id id, uint64_t now_ns)
{
    struct member *gone = members_by_id(m, id);
    size_t at = 0;

    CHECK(gone != NULL);
    at = (size_t)(gone - m->list);
    note_gone(m, gone, now_ns);
    members_set_id(m, gone, 0);
    m->count--;
    memmove(gone, gone + 1, (m->count - at) * sizeof *gone);
}

void members_vacate(struct members *m, struct member *member, raft_id unused, uint64_t now_ns)
{
    note_gone(m, member, now_ns);
    members_set_id(m, member, unused);
    member->stays_learner = member->role == RAFT_LEARNER && member->stays_learner;
    member->role = RAFT_LEARNER;
    member->client[0] = '\0';
    member->created_ns = now_ns;
}

void members_set_id(struct members *m, struct member *member, raft_id id)
{
    for (unsigned i = 0; i < m->count; i++)
        if (m->list[i].replaces == member->id)
            m->list[i].replaces = id;
    member->id = id;
}

const struct removed_member *members_find_removed(const struct members *m, const char *name, raft_id id)
{
    for (unsigned i = m->removed_count; i > 0; i--) {
        const struct removed_member *g = &m->removed[i - 1];

        if (g->id == id || strcmp(g->name, name) == 0)
            return g;
    }
    return NULL;
}

struct member *members_by_id(struct members *m, raft_id id)
{
    for (unsigned i = 0; i < m->count; i++)
        if (m->list[i].id == id)
            return &m->list[i];
    return NULL;
}

struct member *members_by_name(struct members *m, const char *name)
{
    for (unsigned i = 0; i < m->count; i++)
        if (strcmp(m->list[i].name, name) == 0)
            return &m->list[i];
    return NULL;
}

struct member *members_by_name_or_id(struct members *m, const char *name_or_id)
{
    struct member *found = members_by_name(m, name_or_id);
    uint64_t id = 0;

    if (found != NULL || text_u64(name_or_id, UINT64_MAX, &id) != 0)
        return found;
    return members_by_id(m, id);
}

const struct member *member_find(const struct members *m, raft_id id)
{
    for (unsigned i = 0; i < m->count; i++)
        if (m->list[i].id == id)
            return &m->list[i];
    return NULL;
}

unsigned member_voters(const struct members *m)
{
    unsigned voters = 0;

    for (unsigned i = 0; i < m->count; i++)
        voters += m->list[i].role == RAFT_VOTER;
    return voters;
}

bool member_is_expected(const struct member *m)
{
    return m->client[0] == '\0';
}

void member_name_of_id(raft_id id, char out[MEMBER_NAME_MAX])
{
    snprintf(out, MEMBER_NAME_MAX, "%llu", (unsigned long long)id);
}
