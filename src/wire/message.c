#include "wire/message.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/codec.h"
#include "base/err.h"
#include "raft/field.h"
#include "wire/command.h"
#include "wire/limits.h"
#include "wire/members.h"

#define ANY(f)      FIELD(raft_message, f)
#define POSITION(f) FIELD_UP_TO(raft_message, f, ENTRY_POSITION_LIMIT - 1)

static const struct raft_field fields[RAFT_TIMEOUT_NOW + 1][6] = {
    [RAFT_REQUEST_VOTE] =
        FIELDS(POSITION(vote.last.index), POSITION(vote.last.term), ANY(vote.pre), ANY(vote.transfer)),
    [RAFT_REQUEST_VOTE_RESPONSE] = FIELDS(ANY(vote_response.pre), ANY(vote_response.granted)),
    [RAFT_APPEND_ENTRIES] = FIELDS(POSITION(append.prev.index), POSITION(append.prev.term), POSITION(append.commit),
                                   ANY(append.round), FIELD_UP_TO(raft_message, append.count, RAFT_APPEND_MAX)),
    [RAFT_APPEND_ENTRIES_RESPONSE] =
        FIELDS(ANY(append_response.ok), POSITION(append_response.index), POSITION(append_response.hint),
               ANY(append_response.round), ANY(append_response.full)),
    [RAFT_SNAPSHOT] = FIELDS(POSITION(snapshot.pos.index), POSITION(snapshot.pos.term)),
    [RAFT_READ_INDEX] = FIELDS(ANY(read.ticket), POSITION(read.index)),
    [RAFT_READ_INDEX_RESPONSE] = FIELDS(ANY(read.ticket), POSITION(read.index)),
};

const struct raft_field *message_fields(enum raft_message_type type)
{
    return fields[type];
}

static void walk_message(struct codec *c, struct raft_message *m)
{
    uint8_t type = (uint8_t)m->type;

    codec_u8(c, &type);
    member_id_walk(c, &m->from);
    member_id_walk(c, &m->to);
    entry_position_walk(c, &m->term);
    m->type = (enum raft_message_type)type;
    codec_require(c, type >= RAFT_REQUEST_VOTE && type <= RAFT_TIMEOUT_NOW);
    if (c->err != 0)
        return;
    for (const struct raft_field *f = fields[type]; f->name != NULL; f++) {
        void *at = (char *)m + f->offset;

        if (f->size == sizeof(uint64_t))
            codec_u64(c, at);
        else if (f->size == sizeof(bool))
            codec_bool(c, at);
        else
            codec_u32(c, at);
        codec_require(c, field_get(f, m) <= f->max);
    }
}

CODEC_DEFINE_ENCODE(message, raft_message, walk_message)

struct incoming *incoming_new(void)
{
    return xcalloc(1, sizeof(struct incoming));
}

void incoming_clear(struct incoming *in)
{
    for (unsigned i = 0; i < in->count; i++) {
        entry_unref(in->entries[i]);
        free(in->configs[i]);
        in->entries[i] = NULL;
        in->configs[i] = NULL;
    }
    in->count = 0;
    in->message = (struct raft_message){};
}

void incoming_free(struct incoming *in)
{
    if (in == NULL)
        return;
    incoming_clear(in);
    free(in);
}

/* The core's part of a configuration entry. One without a voter is rejected: it could never commit
 * anything again, and no leader proposes it. */
static enum err decode_config(struct view payload, struct raft_config **out)
{
    struct members members;

    if (members_decode(payload, &members) != 0 || member_voters(&members) == 0)
        return ERR_MALFORMED;
    *out = xmalloc(sizeof **out);
    members_config(&members, *out);
    return 0;
}

/* Decodes the next entry of an append from *rest. */
static enum err decode_entry(struct view *rest, struct incoming *in)
{
    const struct raft_pos before = in->count == 0 ? in->message.append.prev : entry_pos(in->entries[in->count - 1]);
    struct entry *e = NULL;
    enum err err = entry_decode(rest, &e);

    if (err != 0)
        return err;

    unsigned i = in->count++; /* incoming_clear releases it from here on */
    struct raft_pos pos = entry_pos(e);

    in->entries[i] = e;
    if (pos.index != before.index + 1 || pos.index >= ENTRY_POSITION_LIMIT)
        return ERR_MALFORMED;
    if (pos.term == 0 || pos.term < before.term || pos.term > in->message.term)
        return ERR_MALFORMED;
    if (entry_type(e) == RAFT_CONFIG)
        err = decode_config(entry_payload(e), &in->configs[i]);
    else if (entry_type(e) == RAFT_COMMAND)
        /* The log must not contain a command that the store cannot apply. */
        err = command_accept(e);
    in->heads[i] = (struct raft_head){.term = pos.term, .type = entry_type(e), .config = in->configs[i]};
    return err;
}

enum err message_decode(struct view payload, struct incoming *in)
{
    struct codec c = codec_decoder(payload);
    enum err err;

    incoming_clear(in);
    walk_message(&c, &in->message);
    err = c.err;
    if (in->message.type == RAFT_APPEND_ENTRIES) {
        in->message.append.heads = in->heads;
        while (err == 0 && in->count < in->message.append.count)
            err = decode_entry(&c.in, in);
    }
    if (err == 0)
        err = codec_finish(&c); /* no bytes may be left */
    if (err != 0)
        incoming_clear(in);
    return err;
}
