#include "wire/recording.h"

#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "wire/members.h"

#define MAGIC       UINT32_C(0x31424652) /* "RFB1" */
#define NUMBER_MAX  10                   /* bytes of a varint */
#define DIGEST_SIZE 4
/* The largest input: an append of RAFT_APPEND_MAX entries, each a configuration of the largest
 * size. */
#define INPUT_MAX ((4 + 2 * RAFT_MEMBERS_MAX) * NUMBER_MAX * RAFT_APPEND_MAX + 32 * NUMBER_MAX)

_Static_assert(RECORDING_HEADER_SIZE + 200 + MEMBERS_SIZE_MAX + RAFT_STATE_MAX * NUMBER_MAX + INPUT_MAX <=
                   RECORDING_BLOCK_MAX,
               "an input fits into a new block");

#define VERB_HAS(name, text, has) [RAFT_DO_##name] = (has),
static const unsigned verb_has[RAFT_VERB_END] = {RAFT_VERBS(VERB_HAS)};
#undef VERB_HAS

uint64_t recording_hash(const uint64_t *state, size_t count)
{
    return checksum(state, count * sizeof *state, 0);
}

/* ---- numbers ---- */

/* Encodes and decodes inputs with one function, as codec.h does, but faster: it runs with the lock
 * held. */
struct cursor {
    bool decoding, wrong;
    uint8_t *out;
    const uint8_t *in, *end;
    uint64_t *before;
    unsigned place;
};

static void put_number(struct cursor *c, uint64_t v)
{
    while (v >= 0x80) {
        *c->out++ = (uint8_t)(v | 0x80);
        v >>= 7;
    }
    *c->out++ = (uint8_t)v;
}

static uint64_t get_number(struct cursor *c)
{
    uint64_t v = 0;

    for (unsigned shift = 0; c->in < c->end && shift < 64; shift += 7) {
        uint8_t byte = *c->in++;

        v |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return v;
    }
    c->wrong = true;
    return 0;
}

static uint64_t number(struct cursor *c, uint64_t v)
{
    uint64_t *before = &c->before[c->place];
    uint64_t difference = v - *before;

    c->place += c->place < RECORDING_PLACES - 1;
    if (c->decoding) {
        difference = get_number(c);
        v = *before + (difference >> 1 ^ -(difference & 1));
    } else
        put_number(c, difference << 1 ^ -(difference >> 63));
    *before = v;
    return v;
}

#define WALK(field) (field) = (__typeof__(field))number(c, (uint64_t)(field))

/* Checks the range of a number that comes from a file. */
static void require(struct cursor *c, bool ok)
{
    c->wrong = c->wrong || !ok;
}

/* ---- an input ---- */

static void walk_pos(struct cursor *c, struct raft_pos *p)
{
    WALK(p->index);
    WALK(p->term);
}

static void walk_config(struct cursor *c, struct raft_config *config)
{
    WALK(config->count);
    require(c, config->count <= RAFT_MEMBERS_MAX);
    for (unsigned i = 0; i < config->count && !c->wrong; i++) {
        WALK(config->members[i].id);
        WALK(config->members[i].role);
        require(c, config->members[i].role == RAFT_LEARNER || config->members[i].role == RAFT_VOTER);
    }
}

static bool is_like(const struct raft_head *a, const struct raft_head *b)
{
    return a->term == b->term && a->type == b->type && a->type != RAFT_CONFIG;
}

/* Runs of entries of one term and type; each configuration is a run of its own. */
static void put_heads(struct cursor *c, const struct raft_head *heads, unsigned count)
{
    for (unsigned first = 0, i = 1; first < count; i++) {
        if (i < count && is_like(&heads[first], &heads[i]))
            continue;
        number(c, i - first);
        number(c, heads[first].term);
        number(c, heads[first].type);
        if (heads[first].type == RAFT_CONFIG)
            walk_config(c, (struct raft_config *)(uintptr_t)heads[first].config);
        first = i;
    }
}

static void get_heads(struct cursor *c, struct recording_input *room, unsigned count)
{
    for (unsigned first = 0; first < count && !c->wrong;) {
        uint64_t row = number(c, 0);
        struct raft_head head = {.term = number(c, 0)};

        head.type = (enum raft_entry_type)number(c, 0);
        require(c, row >= 1 && row <= count - first && (row == 1 || head.type != RAFT_CONFIG));
        require(c, head.type >= RAFT_NOOP && head.type <= RAFT_CONFIG);
        if (c->wrong)
            return;
        if (head.type == RAFT_CONFIG) {
            walk_config(c, &room->configs[first]);
            head.config = &room->configs[first];
        }
        for (uint64_t i = 0; i < row; i++)
            room->heads[first++] = head;
    }
}

static void walk_body(struct cursor *c, struct raft_message *m)
{
    switch (m->type) {
    case RAFT_VOTE:
        walk_pos(c, &m->vote.last);
        WALK(m->vote.pre);
        WALK(m->vote.transfer);
        break;
    case RAFT_VOTED:
        WALK(m->voted.pre);
        WALK(m->voted.granted);
        break;
    case RAFT_APPEND:
        walk_pos(c, &m->append.prev);
        WALK(m->append.commit);
        WALK(m->append.round);
        WALK(m->append.count);
        require(c, m->append.count <= RAFT_APPEND_MAX);
        break;
    case RAFT_APPENDED:
        WALK(m->appended.ok);
        WALK(m->appended.index);
        WALK(m->appended.hint);
        WALK(m->appended.round);
        WALK(m->appended.full);
        break;
    case RAFT_SNAPSHOT:
        walk_pos(c, &m->snapshot.pos);
        break;
    case RAFT_READ_INDEX:
    case RAFT_READ_INDEX_RESPONSE:
        WALK(m->read.ticket);
        WALK(m->read.index);
        break;
    case RAFT_TIMEOUT_NOW:
        break;
    }
}

/* Differences are between messages of the same type. `kinds`: the previous numbers of received, or
 * of sent, messages. */
static void walk_message(struct cursor *c, struct raft_message *m, uint64_t (*kinds)[RECORDING_PLACES])
{
    WALK(m->type);
    require(c, m->type <= RAFT_TIMEOUT_NOW); /* 0: a sender asked, and no message was due */
    if (c->wrong)
        return;
    c->before = kinds[m->type];
    c->place = 0;
    WALK(m->from);
    WALK(m->to);
    WALK(m->term);
    walk_body(c, m);
}

static void walk_write(struct cursor *c, struct raft_write *w)
{
    WALK(w->hard.term);
    WALK(w->hard.vote);
    WALK(w->reset);
    walk_pos(c, &w->base);
    WALK(w->first);
    WALK(w->last);
    WALK(w->keep_from);
}

static void walk_numbers(struct cursor *c, unsigned has, struct raft_input *in)
{
    if (has & HAS_NOW)
        WALK(in->now);
    if (has & HAS_PEER)
        WALK(in->peer);
    if (has & HAS_POS)
        walk_pos(c, &in->pos);
    if (has & HAS_INDEX)
        WALK(in->index);
    if (has & HAS_AMOUNT)
        WALK(in->amount);
}

static uint64_t (*kinds_of(uint64_t before[RECORDING_KINDS][RECORDING_PLACES], unsigned has))[RECORDING_PLACES]
{
    return before + RAFT_VERB_END + (has & HAS_HEADS ? RAFT_TIMEOUT_NOW + 1 : 0);
}

/* ---- writing ---- */

static void walk_head(struct codec *c, struct recording_head *h)
{
    codec_u64(c, &h->run);
    codec_u64(c, &h->first);
    codec_u64(c, &h->wall_ns);
    codec_u64(c, &h->hash);
    codec_text(c, h->version, sizeof h->version);
    codec_view(c, &h->members, MEMBERS_SIZE_MAX);
    codec_u32(c, &h->numbers);
    codec_require(c, h->numbers <= RAFT_STATE_MAX);
}

void recording_begin(struct recording_block *b, const struct recording_head *head, const uint64_t *state)
{
    struct bytes out = {.data = b->data, .capacity = RECORDING_BLOCK_MAX, .limit = RECORDING_BLOCK_MAX};
    struct codec codec = codec_encoder(&out);
    struct recording_head h = *head;
    struct cursor c;

    out.size = RECORDING_HEADER_SIZE;
    walk_head(&codec, &h);
    CHECK(codec_finish(&codec) == 0);
    c = (struct cursor){.out = b->data + out.size};
    for (uint32_t i = 0; i < h.numbers; i++)
        put_number(&c, state[i]);
    b->size = (size_t)(c.out - b->data);
    b->inputs = 0;
    b->has_state = h.numbers > 0;
    memset(b->before, 0, sizeof b->before);
}

bool recording_has_room(const struct recording_block *b)
{
    return b->size + INPUT_MAX <= RECORDING_BLOCK_MAX;
}

void recording_input(struct recording_block *b, uint32_t digest, const struct raft_input *in)
{
    unsigned has = verb_has[in->verb];
    struct cursor c = {.out = b->data + b->size, .before = b->before[in->verb]};
    struct raft_input numbers = *in;

    *c.out++ = (uint8_t)in->verb;
    codec_put_u32(c.out, digest);
    c.out += DIGEST_SIZE;
    walk_numbers(&c, has, &numbers);
    if (has & HAS_CONFIG) {
        number(&c, in->config != NULL);
        if (in->config != NULL)
            walk_config(&c, (struct raft_config *)(uintptr_t)in->config);
    }
    if (has & HAS_WRITE) {
        struct raft_write write = *in->write;

        walk_write(&c, &write);
    }
    if (has & HAS_MESSAGE) {
        struct raft_message message = *in->message;

        walk_message(&c, &message, kinds_of(b->before, has));
        if ((has & HAS_HEADS) && message.type == RAFT_APPEND)
            put_heads(&c, message.append.heads, message.append.count);
    }
    b->size = (size_t)(c.out - b->data);
    b->inputs++;
}

static uint64_t sum_of(const uint8_t *block, size_t size)
{
    return checksum(block + RECORDING_HEADER_SIZE, size - RECORDING_HEADER_SIZE, codec_get_u64(block));
}

struct view recording_end(struct recording_block *b)
{
    codec_put_u32(b->data, MAGIC);
    codec_put_u32(b->data + 4, (uint32_t)(b->size - RECORDING_HEADER_SIZE));
    codec_put_u64(b->data + 8, sum_of(b->data, b->size));
    return view_of(b->data, b->size);
}

/* ---- reading ---- */

bool recording_has_magic(const uint8_t in[RECORDING_MAGIC_SIZE])
{
    return codec_get_u32(in) == MAGIC;
}

static bool is_block(const uint8_t *at, size_t left, size_t *size)
{
    if (left < RECORDING_HEADER_SIZE || !recording_has_magic(at))
        return false;
    *size = (size_t)codec_get_u32(at + 4) + RECORDING_HEADER_SIZE;
    return *size <= left && *size <= RECORDING_BLOCK_MAX && sum_of(at, *size) == codec_get_u64(at + 8);
}

int recording_find(struct view in, size_t *skipped, struct view *block)
{
    size_t size = 0;

    for (size_t at = 0; at < in.size; at++) {
        if (is_block(in.data + at, in.size - at, &size)) {
            *skipped = at;
            *block = view_of(in.data + at, size);
            return 0;
        }
    }
    return ERR_NOT_FOUND;
}

int recording_open(struct recording_reader *r, struct view block, struct recording_head *head, uint64_t *state)
{
    struct codec codec = codec_decoder(view_of(block.data + RECORDING_HEADER_SIZE, block.size - RECORDING_HEADER_SIZE));
    struct cursor c = {.decoding = true};

    memset(r, 0, sizeof *r);
    walk_head(&codec, head);
    if (codec.err != 0)
        return codec.err;
    c.in = codec.in.data;
    c.end = codec.in.data + codec.in.size;
    for (uint32_t i = 0; i < head->numbers; i++)
        state[i] = get_number(&c);
    r->left = view_of(c.in, (size_t)(c.end - c.in));
    return c.wrong ? ERR_MALFORMED : 0;
}

static void get_parts(struct cursor *c, unsigned has, struct recording_reader *r, struct recording_input *out)
{
    struct raft_input *in = &out->input;

    if ((has & HAS_CONFIG) && number(c, 0) != 0) {
        walk_config(c, &out->config);
        in->config = &out->config;
    }
    if (has & HAS_WRITE) {
        memset(&out->write, 0, sizeof out->write);
        walk_write(c, &out->write);
        in->write = &out->write;
    }
    if (has & HAS_MESSAGE) {
        memset(&out->message, 0, sizeof out->message);
        walk_message(c, &out->message, kinds_of(r->before, has));
        in->message = &out->message;
        if ((has & HAS_HEADS) && !c->wrong && out->message.type == RAFT_APPEND) {
            out->message.append.heads = out->heads;
            get_heads(c, out, out->message.append.count);
        }
    }
}

int recording_next(struct recording_reader *r, struct recording_input *out)
{
    const uint8_t *at = r->left.data;
    struct cursor c = {.decoding = true};
    unsigned has = 0;

    if (r->left.size == 0)
        return ERR_NOT_FOUND;
    if (r->left.size < 1 + DIGEST_SIZE || at[0] == RAFT_DO_NOTHING || at[0] >= RAFT_VERB_END)
        return ERR_MALFORMED;
    out->input = (struct raft_input){.verb = (enum raft_verb)at[0]};
    out->digest = codec_get_u32(at + 1);
    c.in = at + 1 + DIGEST_SIZE;
    c.end = at + r->left.size;
    c.before = r->before[at[0]];
    has = verb_has[at[0]];
    walk_numbers(&c, has, &out->input);
    get_parts(&c, has, r, out);
    if (out->input.verb == RAFT_DO_PROPOSE)
        require(&c, out->input.amount >= RAFT_NOOP && out->input.amount <= RAFT_CONFIG &&
                        (out->input.amount == RAFT_CONFIG) == (out->input.config != NULL));
    r->left = view_of(c.in, (size_t)(c.end - c.in));
    return c.wrong ? ERR_MALFORMED : 0;
}
