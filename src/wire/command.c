#include "wire/command.h"

#include <sys/param.h>

#include "base/check.h"
#include "base/codec.h"
#include "base/err.h"
#include "wire/compression.h"
#include "wire/history_filter.h"
#include "wire/members.h"
#include "wire/old/old_forms.h"
#include "wire/old/old_lease.h"
#include "wire/row_runs.h"
#include "wire/txn.h"

/* An encoded command without the bytes of key and value: op, condition, reference, two lengths. */
#define FIXED_SIZE  (1 + 1 + 8 + 4 + 4)
#define AMOUNT_SIZE 8u /* which only some commands have */
#define VALUE_MAX   (ENTRY_PAYLOAD_MAX - FIXED_SIZE - COMMAND_KEY_MAX)

#define ENVELOPED     0x80u           /* in the byte of the op: an envelope follows it */
#define ENVELOPE_SIZE (8 + 8)         /* without its origin */
#define UNDO_SIZE     (1 + 8 + 8 + 4) /* without its prefix */
#define PLANNED       0x80u           /* in the byte of an undo's scope: a plan follows */
#define PLAN_SIZE     (8 + 4 + 4 + 4) /* without its runs, prefixes and user */

static_assert(COMMAND_PART_MAX <= VALUE_MAX, "a part must fit into an entry");

bool command_is_restore(const struct command *c)
{
    return c->op >= COMMAND_RESTORE_BEGIN && c->op <= COMMAND_RESTORE_ABANDON;
}

/* False: the entry has no envelope. */
static bool find_origin(const struct entry *e, struct origin *out)
{
    struct codec c = codec_decoder(entry_payload(e));
    uint8_t op = 0;

    if (entry_type(e) != RAFT_COMMAND)
        return false;
    codec_u8(&c, &op);
    if ((op & ENVELOPED) == 0)
        return false;
    origin_walk(&c, out);
    CHECK(c.err == 0);
    return true;
}

uint64_t command_time_of(const struct entry *e)
{
    struct origin origin = {};

    return find_origin(e, &origin) ? origin.time_ms : 0;
}

void command_amend(struct entry *e, struct amendment a)
{
    struct origin origin = {};
    uint8_t *envelope = NULL, *numbers = NULL;

    if (!find_origin(e, &origin))
        return;
    envelope = entry_payload_buffer(e) + sizeof(uint8_t); /* after the op */
    if (a.time_ms != 0)
        codec_put_u64(envelope, a.time_ms);
    numbers = envelope + origin_size(&origin); /* as in walk_envelope */
    codec_put_u64(numbers, a.history_limit);
    codec_put_u64(numbers + sizeof a.history_limit, a.elapsed_ms);
    entry_finish(e);
}

enum command_op command_op_of(const struct entry *e)
{
    struct view payload = entry_payload(e);

    CHECK(entry_type(e) == RAFT_COMMAND);
    CHECK(payload.size > 0);
    return (enum command_op)(payload.data[0] & ~ENVELOPED);
}

static bool has_steps(enum command_op op)
{
    return op == COMMAND_TXN || op == COMMAND_EXPIRE;
}

static unsigned format_of_auth(struct view encoded)
{
    struct auth_change change;

    return auth_change_decode(encoded, &change) == 0 ? auth_change_format(&change) : FORMAT_USERS;
}

/* Returns the format that a format upgrade names, or that a command needs if FORMAT_HISTORY does
 * not suffice. Otherwise it returns 0. */
static unsigned special_format(struct view payload)
{
    struct command c;

    if (command_decode(payload, &c) != 0)
        return 0;
    if (c.plain_size != 0)
        return FORMAT_COMPRESSED;
    switch (c.op) {
    case COMMAND_FORMAT:
        return c.format > FORMAT_ATTRIBUTES ? (unsigned)c.format : 0;
    case COMMAND_ERASE:
    case COMMAND_INCREMENT:
        return FORMAT_COMPRESSED;
    case COMMAND_BUMP:
        return FORMAT_USERS;
    case COMMAND_AUTH:
        return format_of_auth(c.value);
    case COMMAND_TXN:
    case COMMAND_EXPIRE:
        return txn_needs_format_users(c.value) ? FORMAT_USERS : 0;
    case COMMAND_UNDO:
        return c.undo.planned != 0 ? FORMAT_USERS : 0;
    /* FORMAT_HISTORY supports these in every other form. A new command never belongs here. */
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_SET_MANY:
    case COMMAND_DELETE:
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_END:
    case COMMAND_RESTORE_ABANDON:
    case COMMAND_AUTO_COMPACT:
    case COMMAND_COMPACT:
    case COMMAND_RENEW:
    case COMMAND_RENEW_LEASE:
    case COMMAND_ELAPSED:
        break;
    }
    return 0;
}

unsigned command_format(const struct entry *e)
{
    const struct view payload = entry_payload(e);

    if (entry_type(e) == RAFT_CONFIG)
        return members_format(payload);
    if (entry_type(e) != RAFT_COMMAND || payload.size == 0)
        return FORMAT_OLDEST;

    const enum command_op op = command_op_of(e);
    const unsigned special = special_format(payload);

    if (special != 0)
        return special;
    if ((payload.data[0] & ENVELOPED) != 0)
        return FORMAT_HISTORY;
    return op >= COMMAND_FORMAT ? FORMAT_ATTRIBUTES : FORMAT_OLDEST;
}

raft_index command_bump_of(const struct entry *e)
{
    const struct view payload = entry_payload(e);
    struct command c;

    if (entry_type(e) != RAFT_COMMAND || payload.size == 0 || command_op_of(e) != COMMAND_BUMP)
        return 0;
    if (command_decode(payload, &c) != 0)
        return 0; /* the store refuses it */
    return MAX(c.bump, entry_pos(e).index + RAFT_BUMP_MIN);
}

/* ---- the bytes of a command ---- */

static bool has_key(enum command_op op)
{
    if (op == COMMAND_RENEW || op == COMMAND_RENEW_LEASE || op == COMMAND_INCREMENT)
        return true;
    return op == COMMAND_SET || op == COMMAND_DELETE || op == COMMAND_SET_TTL;
}

static bool has_records(enum command_op op)
{
    return op == COMMAND_RESTORE_PART || op == COMMAND_SET_MANY;
}

static bool may_have_value(enum command_op op)
{
    return op == COMMAND_SET || op == COMMAND_SET_TTL || op == COMMAND_AUTH || has_records(op) || has_steps(op);
}

static bool has_hash_key(const struct command *c)
{
    return c->op == COMMAND_FORMAT && c->format >= FORMAT_USERS;
}

/* Each encoded command has one number after its condition. This is the field that it stands for. */
static uint64_t *reference_of(struct command *c)
{
    if (command_is_restore(c))
        return &c->restore_begin;
    if (c->op == COMMAND_FORMAT)
        return &c->format;
    if (c->op == COMMAND_AUTO_COMPACT || c->op == COMMAND_COMPACT || c->op == COMMAND_ERASE)
        return &c->compact_revision;
    if (c->op == COMMAND_BUMP)
        return &c->bump;
    if (c->op == COMMAND_UNDO)
        return &c->undo.revision;
    return &c->expected;
}

/* The same for a second number, which only some commands have; NULL: this one has none. */
static uint64_t *amount_of(struct command *c)
{
    if (c->op == COMMAND_RESTORE_PART || c->op == COMMAND_RESTORE_END)
        return &c->records;
    if (c->op == COMMAND_SET_TTL || c->op == COMMAND_INCREMENT)
        return &c->ttl_ms;
    return NULL;
}

static void walk_envelope(struct codec *c, struct envelope *e)
{
    origin_walk(c, &e->origin);
    codec_u64(c, &e->history_limit);
    codec_u64(c, &e->elapsed_ms);
}

static void walk_plan(struct codec *c, struct undo *u)
{
    codec_u64(c, &u->planned);
    codec_view(c, &u->runs, UNDO_RUNS_MAX_BYTES);
    codec_view(c, &u->more_prefixes, VALUE_MAX);
    codec_view(c, &u->user, ORIGIN_TEXT_MAX);

    codec_require(c, u->planned != 0 && u->planned >= u->revision);
    codec_require(c, history_prefixes_are_valid(u->more_prefixes));
    if (u->scope == UNDO_REVISION)
        codec_require(c, u->more_prefixes.size == 0 && u->user.size == 0);
}

static void walk_undo(struct codec *c, struct undo *u)
{
    uint8_t scope = (uint8_t)(u->scope | (u->planned != 0 ? PLANNED : 0));
    bool has_plan = false;

    codec_u8(c, &scope);
    has_plan = (scope & PLANNED) != 0;
    scope &= (uint8_t)~PLANNED;
    u->scope = (enum undo_scope)scope;
    codec_u64(c, &u->seen);
    codec_u64(c, &u->bytes_max);
    codec_view(c, &u->prefix, COMMAND_KEY_MAX);
    if (has_plan)
        walk_plan(c, u);

    codec_require(c, scope <= UNDO_PREFIX);
    if (scope == UNDO_REVISION)
        codec_require(c, u->prefix.size == 0 && u->seen == 0);
}

static void walk_command(struct codec *c, struct command *command)
{
    uint8_t op = (uint8_t)(command->op | (command->has_envelope ? ENVELOPED : 0));
    uint8_t condition = (uint8_t)command->condition;
    uint64_t *amount = NULL;

    codec_u8(c, &op);
    command->has_envelope = (op & ENVELOPED) != 0;
    op &= (uint8_t)~ENVELOPED;
    if (command->has_envelope)
        walk_envelope(c, &command->envelope);
    codec_u8(c, &condition);
    command->op = (enum command_op)op;
    command->condition = (enum command_condition)condition;
    codec_u64(c, reference_of(command));
    amount = amount_of(command);
    if (amount != NULL)
        codec_u64(c, amount);
    codec_view(c, &command->key, command->has_envelope ? COMMAND_KEY_MAX : OLD_KEY_MAX);
    compression_walk_value(c, &command->value, &command->plain_size, VALUE_MAX);
    if (op == COMMAND_UNDO)
        walk_undo(c, &command->undo);
    if (op == COMMAND_INCREMENT)
        codec_u64(c, (uint64_t *)&command->delta);
    if (has_hash_key(command))
        hash_key_walk(c, &command->hash_key);

    codec_require(c, op >= COMMAND_SET && op <= COMMAND_OP_LAST);
    codec_require(c, op <= COMMAND_EXPIRE || command->has_envelope);
    codec_require(c, condition <= COMMAND_IF_NOT_REVISION);
    codec_require(c, (command->key.size > 0) == has_key(command->op));
    if (!may_have_value(command->op))
        codec_require(c, command->value.size == 0);
    /* A restore ignores its condition. It is not refused, since all members must accept the
     * same. */
    if (!has_key(command->op) && !command_is_restore(command))
        codec_require(c, condition == COMMAND_ALWAYS);
    if (op == COMMAND_FORMAT)
        codec_require(c, command->format > FORMAT_OLDEST && command->format <= COMMAND_FORMAT_NEWEST);
    if (op == COMMAND_BUMP)
        codec_require(c, command->bump < ENTRY_POSITION_LIMIT / 2);
    if (op == COMMAND_SET_TTL || op == COMMAND_INCREMENT)
        codec_require(c, command->ttl_ms <= RECORD_TTL_MAX_MS);
    if (op == COMMAND_RENEW_LEASE && c->err == 0)
        codec_require(c, record_name_is_valid((struct record_name){.key = command->key, .is_lease = true}));
}

static uint32_t encoded_size(struct command *c)
{
    size_t size = FIXED_SIZE + c->key.size + c->value.size;

    if (amount_of(c) != NULL)
        size += AMOUNT_SIZE;
    if (c->plain_size != 0)
        size += COMPRESSION_SIZE_BYTES;
    if (c->has_envelope)
        size += ENVELOPE_SIZE + origin_size(&c->envelope.origin);
    if (c->op == COMMAND_UNDO)
        size += UNDO_SIZE + c->undo.prefix.size;
    if (c->op == COMMAND_UNDO && c->undo.planned != 0)
        size += PLAN_SIZE + c->undo.runs.size + c->undo.more_prefixes.size + c->undo.user.size;
    if (c->op == COMMAND_INCREMENT)
        size += sizeof c->delta;
    if (has_hash_key(c))
        size += HASH_KEY_SIZE;
    return (uint32_t)size;
}

[[gnu::flatten]]
struct entry *command_entry(const struct command *c)
{
    CHECK(c->key.size <= (c->has_envelope ? COMMAND_KEY_MAX : OLD_KEY_MAX));
    CHECK(c->value.size <= VALUE_MAX);

    struct command copy = *c;
    uint32_t size = encoded_size(&copy);
    struct entry *e = entry_new(RAFT_COMMAND, size);
    struct bytes room = {.data = entry_payload_buffer(e), .capacity = size, .limit = size};
    struct codec encoder = codec_encoder(&room);

    walk_command(&encoder, &copy);
    CHECK(room.data == entry_payload_buffer(e));
    CHECK(room.size == size);
    cost_count_records(&e->cost, c, COST_PAGE_BYTES);
    entry_finish(e);
    return e;
}

/* A write is decoded twice on each member. With the walk inlined, the compiler drops its encoding
 * branches and keeps the cursor in registers. */
[[gnu::flatten]]
enum err command_decode(struct view in, struct command *out)
{
    struct codec c = codec_decoder(in);
    struct command decoded = {};

    walk_command(&c, &decoded);
    return codec_finish_to(&c, out, &decoded, sizeof decoded);
}

/* ---- results ---- */

void command_failures_add(struct command_failures *f, unsigned comparison)
{
    const unsigned block = comparison / COMMAND_COMPARES_REPORTED, place = comparison % COMMAND_COMPARES_REPORTED;

    if (!command_failures_any(f))
        f->block = block;
    if (f->block == block)
        f->bits[place / 64] |= UINT64_C(1) << place % 64;
}

bool command_failures_has(const struct command_failures *f, unsigned comparison)
{
    const unsigned block = comparison / COMMAND_COMPARES_REPORTED, place = comparison % COMMAND_COMPARES_REPORTED;

    return f->block == block && (f->bits[place / 64] >> place % 64 & 1) != 0;
}

bool command_failures_any(const struct command_failures *f)
{
    for (unsigned i = 0; i < COMMAND_COMPARES_REPORTED / 64; i++) {
        if (f->bits[i] != 0)
            return true;
    }
    return false;
}

void command_record_time(const struct command *c, struct metadata *metadata)
{
    if (c->has_envelope && metadata_has_history(metadata))
        metadata_record_time(metadata, c->envelope.origin.time_ms, c->envelope.elapsed_ms);
}

static bool condition_holds(const struct command *c, raft_index current)
{
    bool exists = current != 0;

    switch (c->condition) {
    case COMMAND_ALWAYS:
        return true;
    case COMMAND_IF_EXISTS:
        return exists;
    case COMMAND_IF_REVISION:
        return exists && current == c->expected;
    case COMMAND_IF_ABSENT:
        return !exists;
    case COMMAND_IF_NOT_REVISION:
        return !exists || current != c->expected;
    }
    return false; /* command_decode lets no other value pass */
}

bool command_decide(const struct command *c, raft_index index, raft_index current, struct command_result *out)
{
    bool exists = current != 0;

    /* Conditions are checked first, even for a DELETE of an absent key [RFC 9110 13.2.1]. */
    if (!condition_holds(c, current)) {
        *out = (struct command_result){.outcome = COMMAND_FAILED_CONDITION, .key_revision = current};
        return false;
    }
    if (c->op != COMMAND_DELETE) {
        *out = (struct command_result){.outcome = exists ? COMMAND_REPLACED : COMMAND_CREATED, .key_revision = index};
        return true;
    }
    *out = (struct command_result){.outcome = exists ? COMMAND_DELETED : COMMAND_ABSENT, .key_revision = 0};
    return exists;
}

void command_decide_restore(const struct command *c, raft_index index, raft_index begin, uint64_t staged,
                            struct command_result *out)
{
    if (c->op == COMMAND_RESTORE_BEGIN)
        *out = (struct command_result){.outcome = COMMAND_STAGED, .restore_begin = index};
    else if (begin == 0 || c->restore_begin != begin) /* of an abandoned restore */
        *out = (struct command_result){.outcome = COMMAND_FAILED_CONDITION};
    else if (c->op == COMMAND_RESTORE_ABANDON || c->records != staged)
        *out = (struct command_result){.outcome = COMMAND_ABANDONED};
    else if (c->op == COMMAND_RESTORE_PART)
        *out = (struct command_result){.outcome = COMMAND_STAGED, .restore_begin = begin};
    else
        *out = (struct command_result){.outcome = COMMAND_RESTORED, .key_revision = index};
}

/* ---- the records of a RESTORE_PART or a SET_MANY ---- */

/* Bits in the size of a key. */
#define LEASED 0x8000u /* lease and time to live follow the value */
/* Creation, version and `is_lease` come before the key. Without it no key is long, and a lease has
 * its old key, which no encoder writes. */
#define WHOLE 0x4000u

static void walk_whole_name(struct codec *c, struct record *r, size_t key_size)
{
    codec_u64(c, &r->created);
    codec_u64(c, &r->version);
    codec_bool(c, &r->is_lease);
    codec_bytes(c, &r->key, key_size);

    codec_require(c, r->version <= RECORD_VERSION_MAX);
}

static void walk_short_name(struct codec *c, struct record *r, size_t key_size)
{
    codec_bytes(c, &r->key, key_size);
    old_lease_decode_key(r);

    codec_require(c, r->key.size <= OLD_KEY_MAX);
}

/* `form` is for encoding: WHOLE or 0. */
static void walk_record(struct codec *c, struct record *r, unsigned form)
{
    const bool expires = r->lease != 0 || r->ttl_ms != 0;
    uint16_t key_size = (uint16_t)(r->key.size | form | (expires ? LEASED : 0));
    uint32_t value_size = (uint32_t)r->value.size;

    codec_u16(c, &key_size);
    compression_walk_sizes(c, &value_size, &r->plain_size);
    if ((key_size & WHOLE) != 0)
        walk_whole_name(c, r, key_size & ~(LEASED | WHOLE));
    else
        walk_short_name(c, r, key_size & ~LEASED);
    codec_bytes(c, &r->value, value_size);
    if ((key_size & LEASED) != 0) {
        codec_u64(c, &r->lease);
        codec_u64(c, &r->ttl_ms);
        codec_require(c, (r->lease == 0) != (r->ttl_ms == 0)); /* it has one of the two */
        codec_require(c, r->ttl_ms <= RECORD_TTL_MAX_MS);
    }
    codec_require(c, record_name_is_valid(record_name_of(r)));
    codec_require(c, !r->is_lease || !record_is_compressed(r));
}

static void append_record(struct bytes *out, const struct record *r, unsigned form)
{
    struct codec c = codec_encoder(out);
    struct record copy = *r;

    CHECK(r->value.size <= COMMAND_PART_MAX);
    walk_record(&c, &copy, form);
}

void command_part_append(struct bytes *out, const struct record *r)
{
    struct record plain = *r;

    plain.created = 0;
    plain.version = 0;
    append_record(out, &plain, r->is_lease || r->key.size > OLD_KEY_MAX ? WHOLE : 0);
}

void command_part_append_whole(struct bytes *out, const struct record *r)
{
    append_record(out, r, WHOLE);
}

enum err command_part_take(struct view *rest, struct record *out)
{
    struct codec c = codec_decoder(*rest);
    struct record r = {};

    walk_record(&c, &r, 0);
    if (c.err != 0)
        return ERR_MALFORMED;
    *rest = c.in;
    *out = r;
    return 0;
}

/* Checks one value of a command. *unseen is the part of its plain_size that earlier values have
 * left, which bounds the work. */
static bool check_value(const struct record *r, uint32_t *unseen)
{
    if (r->plain_size > *unseen)
        return false;
    *unseen -= r->plain_size;
    return compression_is_valid(r);
}

static bool has_valid_steps(const struct command *c, uint32_t *unseen)
{
    struct view rest = c->value;
    struct txn_step step;

    for (unsigned count = 0; rest.size > 0; count++) {
        if (count == TXN_STEPS_MAX || !txn_take(&rest, &step))
            return false;
        if (!c->has_envelope && !old_entry_can_have_step(&step))
            return false;

        const struct record put = txn_record_of(&step);
        if (!check_value(&put, unseen))
            return false;
    }
    return true;
}

static bool has_valid_records(const struct command *c, uint32_t *unseen)
{
    struct record r;

    for (struct view rest = c->value; rest.size > 0;) {
        if (command_part_take(&rest, &r) != 0)
            return false;
        if (!c->has_envelope && !old_entry_can_have_record(&r))
            return false;
        if (!check_value(&r, unseen))
            return false;
    }
    return true;
}

static enum err verify_contents(const struct command *c)
{
    const struct record set = command_record_of(c);
    uint32_t unseen = c->plain_size;

    if (command_sets_one_key(c) && !check_value(&set, &unseen))
        return ERR_MALFORMED;
    if (has_steps(c->op) && !has_valid_steps(c, &unseen))
        return ERR_MALFORMED;
    if (has_records(c->op) && !has_valid_records(c, &unseen))
        return ERR_MALFORMED;
    if (unseen != 0)
        return ERR_MALFORMED;
    if (c->op == COMMAND_AUTH)
        return auth_change_decode(c->value, &(struct auth_change){.kind = AUTH_ENABLE});
    if (c->op == COMMAND_UNDO && !row_runs_are_valid(c->undo.runs))
        return ERR_MALFORMED;
    return 0;
}

enum err command_verify(struct view payload)
{
    struct command c;
    const enum err err = command_decode(payload, &c);

    return err != 0 ? err : verify_contents(&c);
}

enum err command_accept(struct entry *e)
{
    struct command c;
    enum err err = command_decode(entry_payload(e), &c);

    if (err == 0)
        err = verify_contents(&c);
    if (err == 0)
        cost_count_records(&e->cost, &c, COST_PAGE_BYTES);
    return err;
}
