#include "wire/command.h"

#include "base/check.h"
#include "base/err.h"
#include "wire/txn.h"

/* Of an encoded command without the bytes of key and value: op, condition, expected, two
 * lengths. */
#define FIXED_SIZE (1 + 1 + 8 + 4 + 4)
#define VALUE_MAX  (ENTRY_PAYLOAD_MAX - FIXED_SIZE - COMMAND_KEY_MAX)

_Static_assert(COMMAND_PART_MAX <= VALUE_MAX, "a part must fit into an entry");

bool command_is_restore(const struct command *c)
{
    return c->op >= COMMAND_RESTORE_BEGIN && c->op <= COMMAND_RESTORE_ABANDON;
}

bool command_needs_format(const struct entry *e)
{
    struct view payload = entry_payload(e);

    return entry_type(e) == RAFT_COMMAND && payload.size > 0 && payload.data[0] >= COMMAND_FORMAT;
}

static bool has_count(uint8_t op)
{
    return op == COMMAND_RESTORE_PART || op == COMMAND_RESTORE_END || op == COMMAND_SET_TTL;
}

static bool has_key(uint8_t op)
{
    return op == COMMAND_SET || op == COMMAND_DELETE || op == COMMAND_SET_TTL;
}

static bool may_have_value(uint8_t op)
{
    return op == COMMAND_SET || op == COMMAND_RESTORE_PART || op == COMMAND_SET_MANY || op >= COMMAND_SET_TTL;
}

static void walk_command(struct codec *c, struct command *command)
{
    uint8_t op = (uint8_t)command->op;
    uint8_t condition = (uint8_t)command->condition;

    codec_u8(c, &op);
    codec_u8(c, &condition);
    codec_u64(c, &command->expected);
    if (has_count(op))
        codec_u64(c, &command->count);
    codec_view(c, &command->key, COMMAND_KEY_MAX);
    codec_view(c, &command->value, VALUE_MAX);
    command->op = (enum command_op)op;
    command->condition = (enum command_condition)condition;

    codec_require(c, op >= COMMAND_SET && op <= COMMAND_EXPIRE);
    codec_require(c, condition <= COMMAND_IF_NOT_INDEX);
    codec_require(c, (command->key.size > 0) == has_key(op));
    codec_require(c, may_have_value(op) || command->value.size == 0);
    codec_require(c, op < COMMAND_SET_MANY || has_key(op) || condition == COMMAND_ALWAYS);
    codec_require(c, op != COMMAND_FORMAT || command->expected == COMMAND_FORMAT_NEWEST);
    codec_require(c, op != COMMAND_SET_TTL || command->count <= RECORD_TTL_MAX_MS);
}

struct entry *command_entry(const struct command *c)
{
    CHECK(c->key.size <= COMMAND_KEY_MAX);
    CHECK(c->value.size <= VALUE_MAX);

    uint32_t size =
        FIXED_SIZE + (has_count((uint8_t)c->op) ? 8u : 0u) + (uint32_t)c->key.size + (uint32_t)c->value.size;
    struct entry *e = entry_new(RAFT_COMMAND, size);
    struct bytes room = {.data = entry_room(e), .capacity = size, .limit = size};
    struct codec encoder = codec_encoder(&room);
    struct command copy = *c;

    walk_command(&encoder, &copy);
    CHECK(room.data == entry_room(e));
    CHECK(room.size == size);
    entry_finish(e);
    return e;
}

CODEC_DEFINE_DECODE(command, walk_command)

static bool condition_holds(const struct command *c, raft_index current)
{
    bool exists = current != 0;

    switch (c->condition) {
    case COMMAND_ALWAYS:
        return true;
    case COMMAND_IF_EXISTS:
        return exists;
    case COMMAND_IF_INDEX:
        return exists && current == c->expected;
    case COMMAND_IF_ABSENT:
        return !exists;
    case COMMAND_IF_NOT_INDEX:
        return !exists || current != c->expected;
    }
    return false; /* command_decode lets no other value pass */
}

bool command_decide(const struct command *c, raft_index index, raft_index current, struct command_result *out)
{
    bool exists = current != 0;

    /* Conditions are checked first, even for a DELETE of an absent key [RFC 9110 13.2.1]. */
    if (!condition_holds(c, current)) {
        *out = (struct command_result){.outcome = COMMAND_FAILED_CONDITION, .index = current};
        return false;
    }
    if (c->op != COMMAND_DELETE) {
        *out = (struct command_result){.outcome = exists ? COMMAND_REPLACED : COMMAND_CREATED, .index = index};
        return true;
    }
    *out = (struct command_result){.outcome = exists ? COMMAND_DELETED : COMMAND_ABSENT, .index = 0};
    return exists;
}

void command_decide_restore(const struct command *c, raft_index index, raft_index begin, uint64_t staged,
                            struct command_result *out)
{
    if (c->op == COMMAND_RESTORE_BEGIN)
        *out = (struct command_result){.outcome = COMMAND_STAGED, .index = index};
    else if (begin == 0 || c->expected != begin) /* of an abandoned restore */
        *out = (struct command_result){.outcome = COMMAND_FAILED_CONDITION};
    else if (c->op == COMMAND_RESTORE_ABANDON || c->count != staged)
        *out = (struct command_result){.outcome = COMMAND_ABANDONED};
    else if (c->op == COMMAND_RESTORE_PART)
        *out = (struct command_result){.outcome = COMMAND_STAGED, .index = begin};
    else
        *out = (struct command_result){.outcome = COMMAND_RESTORED, .index = index};
}

/* ---- the records of a RESTORE_PART or a SET_MANY ---- */

#define LEASED 0x8000u /* in the size of a key: lease and time to live follow the value */

static void walk_record(struct codec *c, struct record *r)
{
    uint16_t key_size = (uint16_t)(r->key.size | (r->lease != 0 || r->ttl_ms != 0 ? LEASED : 0));
    uint32_t value_size = (uint32_t)r->value.size;

    codec_u16(c, &key_size);
    codec_u32(c, &value_size);
    codec_bytes(c, &r->key, key_size & ~LEASED);
    codec_bytes(c, &r->value, value_size);
    if ((key_size & LEASED) != 0) {
        codec_u64(c, &r->lease);
        codec_u64(c, &r->ttl_ms);
        codec_require(c, (r->lease == 0) != (r->ttl_ms == 0) && r->ttl_ms <= RECORD_TTL_MAX_MS);
    }
    codec_require(c, record_key_is_valid(r->key));
}

void command_part_append(struct bytes *out, const struct record *r)
{
    struct codec c = codec_encoder(out);
    struct record copy = *r;

    CHECK(r->value.size <= COMMAND_PART_MAX);
    walk_record(&c, &copy);
}

int command_part_take(struct view *rest, struct record *out)
{
    struct codec c = codec_decoder(*rest);
    struct record r = {.index = 0};

    walk_record(&c, &r);
    if (c.err != 0)
        return ERR_MALFORMED;
    *rest = c.in;
    *out = r;
    return 0;
}

int command_verify(struct view payload)
{
    struct command c;
    struct record r;
    int err = command_decode(payload, &c);

    if (err == 0 && c.op >= COMMAND_TXN)
        return txn_is_valid(c.value) ? 0 : ERR_MALFORMED;
    while (err == 0 && !has_key((uint8_t)c.op) && c.value.size > 0)
        err = command_part_take(&c.value, &r);
    return err;
}
