#include "wire/recording.h"

#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "raft/field.h"
#include "wire/limits.h"
#include "wire/members.h"
#include "wire/message.h"

#define DIGEST_SIZE 4
/* The largest input: an append of RAFT_APPEND_MAX entries, each a configuration of the largest
 * size. */
#define INPUT_MAX ((4 + 2 * RAFT_MEMBERS_MAX) * VARINT_MAX * RAFT_APPEND_MAX + 32 * VARINT_MAX)

static_assert(RECORDING_HEADER_SIZE + 200 + MEMBERS_SIZE_MAX + RAFT_STATE_MAX * VARINT_MAX + INPUT_MAX <=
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
    struct recording_input *room; /* for the parts of a decoded input; NULL: encoding */
    bool wrong;
    uint8_t *out;
    struct view in;                           /* decoding: what is left */
    uint64_t (*kinds)[RECORDING_DELTA_SLOTS]; /* the previous numbers of each kind of input, */
    uint64_t *before;                         /* and of this kind */
    unsigned place;
};

static uint64_t get_number(struct cursor *c)
{
    uint64_t v;

    if (codec_take_varint(&c->in, &v))
        return v;
    c->wrong = true;
    return 0;
}

/* Zigzag coding gives short varints for small differences of either sign. */
static uint64_t zigzag(uint64_t difference)
{
    return difference << 1 ^ -(difference >> 63);
}

static uint64_t unzigzag(uint64_t coded)
{
    return coded >> 1 ^ -(coded & 1);
}

/* Encodes `v`, or decodes a number, and returns it. The bytes have its difference from the number
 * at the same place of the last input of this kind. All places from the last one on count as
 * one. */
static uint64_t number(struct cursor *c, uint64_t v)
{
    uint64_t *before = &c->before[c->place];

    if (c->place < RECORDING_DELTA_SLOTS - 1)
        c->place++;
    if (c->room != NULL)
        v = *before + unzigzag(get_number(c));
    else
        c->out += codec_put_varint(c->out, zigzag(v - *before));
    *before = v;
    return v;
}

/* Checks the range of a number that comes from a file. */
static void require(struct cursor *c, bool ok)
{
    c->wrong = c->wrong || !ok;
}

/* ---- an input ---- */

static const struct raft_field pos_fields[] = FIELDS(FIELD(raft_pos, index), FIELD(raft_pos, term));
static const struct raft_field head_fields[] = FIELDS(FIELD(raft_head, term), FIELD(raft_head, type));
static const struct raft_field config_fields[] = FIELDS(FIELD(raft_config, count));
static const struct raft_field member_fields[] = FIELDS(FIELD(raft_member, id), FIELD(raft_member, role));
static const struct raft_field type_fields[] = FIELDS(FIELD(raft_message, type));
static const struct raft_field envelope_fields[] =
    FIELDS(FIELD(raft_message, from), FIELD(raft_message, to), FIELD(raft_message, term));
static const struct raft_field write_fields[] = FIELDS(
    FIELD(raft_write, hard.term), FIELD(raft_write, hard.vote), FIELD(raft_write, reset), FIELD(raft_write, base.index),
    FIELD(raft_write, base.term), FIELD(raft_write, first), FIELD(raft_write, last), FIELD(raft_write, keep_from));

/* Decoding changes `object`, which then is a part of c->room. */
static void walk(struct cursor *c, const void *object, const struct raft_field *f)
{
    for (; f->name != NULL; f++) {
        if (c->room != NULL)
            field_set(f, (void *)(uintptr_t)object, number(c, 0));
        else
            number(c, field_get(f, object));
    }
}

static void walk_config(struct cursor *c, const struct raft_config *config)
{
    walk(c, config, config_fields);
    require(c, config->count <= RAFT_MEMBERS_MAX);
    for (unsigned i = 0; i < config->count && !c->wrong; i++) {
        walk(c, &config->members[i], member_fields);
        require(c, config->members[i].role == RAFT_LEARNER || config->members[i].role == RAFT_VOTER);
    }
}

static bool is_like(const struct raft_head *a, const struct raft_head *b)
{
    return a->term == b->term && a->type == b->type && a->type != RAFT_CONFIG;
}

/* Runs of entries of one term and type; each configuration is a run of its own. */
static void walk_heads(struct cursor *c, const struct raft_message *m)
{
    uint64_t first = 0;

    if (c->room != NULL)
        c->room->message.append.heads = c->room->heads;
    while (first < m->append.count && !c->wrong) {
        const struct raft_head *h = &m->append.heads[first];
        uint64_t run = 1, left = m->append.count - first;

        while (c->room == NULL && run < left && is_like(h, h + run))
            run++;
        run = number(c, run);
        walk(c, h, head_fields);
        require(c, run >= 1 && run <= left);
        require(c, run == 1 || h->type != RAFT_CONFIG);
        require(c, h->type >= RAFT_NOOP && h->type <= RAFT_CONFIG);
        for (uint64_t i = first; c->room != NULL && !c->wrong && i < first + run; i++)
            c->room->heads[i] =
                (struct raft_head){h->term, h->type, h->type == RAFT_CONFIG ? &c->room->configs[i] : NULL};
        if (h->type == RAFT_CONFIG && !c->wrong)
            walk_config(c, h->config);
        first += run;
    }
}

/* Differences are between messages of the same type and direction. */
static void walk_message(struct cursor *c, const struct raft_message *m, unsigned has)
{
    walk(c, m, type_fields);
    require(c, m->type <= RAFT_TIMEOUT_NOW); /* 0: a sender asked, and no message was due */
    if (c->wrong)
        return;
    c->before = c->kinds[RAFT_VERB_END + (has & HAS_HEADS ? RAFT_TIMEOUT_NOW + 1U : 0) + m->type];
    c->place = 0;
    walk(c, m, envelope_fields);
    walk(c, m, message_fields(m->type));
    require(c, m->type != RAFT_APPEND_ENTRIES || m->append.count <= RAFT_APPEND_MAX);
    if (m->type == RAFT_APPEND_ENTRIES && (has & HAS_HEADS))
        walk_heads(c, m);
}

static void walk_input(struct cursor *c, struct raft_input *in, unsigned has)
{
    c->before = c->kinds[in->verb];
    if (has & HAS_NOW)
        in->now = number(c, in->now);
    if (has & HAS_PEER)
        in->peer = number(c, in->peer);
    if (has & HAS_POS)
        walk(c, &in->pos, pos_fields);
    if (has & HAS_INDEX)
        in->index = number(c, in->index);
    if (has & HAS_AMOUNT)
        in->amount = number(c, in->amount);
    /* A number says whether a configuration follows. In decoding, in->config is the room for it. */
    if ((has & HAS_CONFIG) && number(c, in->config != NULL) != 0 && in->config != NULL)
        walk_config(c, in->config);
    else
        in->config = NULL;
    if (has & HAS_WRITE)
        walk(c, in->write, write_fields);
    if (has & HAS_MESSAGE)
        walk_message(c, in->message, has);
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

    out.size = RECORDING_HEADER_SIZE;
    walk_head(&codec, &h);
    CHECK(codec_finish(&codec) == 0);
    b->size = out.size;
    for (uint32_t i = 0; i < h.numbers; i++)
        b->size += codec_put_varint(b->data + b->size, state[i]);
    b->inputs = 0;
    b->has_state = h.numbers > 0;
    memset(b->before, 0, sizeof b->before);
}

bool recording_has_space(const struct recording_block *b)
{
    return b->size + INPUT_MAX <= RECORDING_BLOCK_MAX;
}

void recording_input(struct recording_block *b, uint32_t digest, const struct raft_input *in)
{
    struct cursor c = {.out = b->data + b->size, .kinds = b->before};
    struct raft_input copy = *in;

    *c.out++ = (uint8_t)in->verb;
    codec_put_u32(c.out, digest);
    c.out += DIGEST_SIZE;
    walk_input(&c, &copy, verb_has[in->verb]);
    b->size = (size_t)(c.out - b->data);
    b->inputs++;
}

static uint64_t sum_of(const uint8_t *block, size_t size)
{
    return checksum(block + RECORDING_HEADER_SIZE, size - RECORDING_HEADER_SIZE, codec_get_u64(block));
}

struct view recording_end(struct recording_block *b)
{
    codec_put_u32(b->data, RECORDING_MAGIC);
    codec_put_u32(b->data + 4, (uint32_t)(b->size - RECORDING_HEADER_SIZE));
    codec_put_u64(b->data + 8, sum_of(b->data, b->size));
    return view_of(b->data, b->size);
}

/* ---- reading ---- */

enum err recording_find(struct view in, size_t *skipped, struct view *block)
{
    for (size_t i = 0; i + RECORDING_HEADER_SIZE <= in.size; i++) {
        const uint8_t *at = in.data + i;
        const uint64_t size = (uint64_t)codec_get_u32(at + 4) + RECORDING_HEADER_SIZE;

        if (codec_get_u32(at) == RECORDING_MAGIC && size <= in.size - i && size <= RECORDING_BLOCK_MAX &&
            sum_of(at, (size_t)size) == codec_get_u64(at + 8)) {
            *skipped = i;
            *block = view_of(at, (size_t)size);
            return 0;
        }
    }
    return ERR_NOT_FOUND;
}

enum err recording_open(struct recording_reader *r, struct view block, struct recording_head *head, uint64_t *state)
{
    struct codec codec = codec_decoder(view_of(block.data + RECORDING_HEADER_SIZE, block.size - RECORDING_HEADER_SIZE));
    struct cursor c = {};

    memset(r, 0, sizeof *r);
    walk_head(&codec, head);
    if (codec.err != 0)
        return codec.err;
    c.in = codec.in;
    for (uint32_t i = 0; i < head->numbers; i++)
        state[i] = get_number(&c);
    r->left = c.in;
    return c.wrong ? ERR_MALFORMED : 0;
}

enum err recording_next(struct recording_reader *r, struct recording_input *out)
{
    const uint8_t *at = r->left.data;
    struct cursor c = {.room = out, .kinds = r->before};
    unsigned has = 0;

    if (r->left.size == 0)
        return ERR_NOT_FOUND;
    if (r->left.size < 1 + DIGEST_SIZE || at[0] == RAFT_DO_NOTHING || at[0] >= RAFT_VERB_END)
        return ERR_MALFORMED;
    has = verb_has[at[0]];
    out->input = (struct raft_input){.verb = (enum raft_verb)at[0], .config = &out->config};
    out->input.write = has & HAS_WRITE ? &out->write : NULL;
    out->input.message = has & HAS_MESSAGE ? &out->message : NULL;
    memset(&out->message, 0, sizeof out->message);
    out->digest = codec_get_u32(at + 1);
    c.in = view_of(at + 1 + DIGEST_SIZE, r->left.size - 1 - DIGEST_SIZE);
    walk_input(&c, &out->input, has);
    if (out->input.verb == RAFT_DO_PROPOSE)
        require(&c, out->input.amount >= RAFT_NOOP && out->input.amount <= RAFT_CONFIG &&
                        (out->input.amount == RAFT_CONFIG) == (out->input.config != NULL));
    r->left = c.in;
    return c.wrong ? ERR_MALFORMED : 0;
}
