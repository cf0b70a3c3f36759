#include "wire/frame.h"

#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "wire/entry.h"

#define MAGIC UINT32_C(0x31444652) /* "RFD1" */

/* Offsets of the header fields (frame.h). */
enum { AT_MAGIC = 0, AT_TYPE = 4, AT_RESERVED_16 = 6, AT_SIZE = 8, AT_RESERVED_32 = 12, AT_CHECKSUM = 16 };

void frame_fields_encode(enum frame_type type, uint32_t payload_size, uint8_t out[FRAME_FIELDS_SIZE])
{
    codec_put_u32(out + AT_MAGIC, MAGIC);
    codec_put_u16(out + AT_TYPE, (uint16_t)type);
    codec_put_u16(out + AT_RESERVED_16, 0);
    codec_put_u32(out + AT_SIZE, payload_size);
    codec_put_u32(out + AT_RESERVED_32, 0);
}

void frame_header_encode(enum frame_type type, uint32_t payload_size, uint64_t payload_checksum,
                         uint8_t out[FRAME_HEADER_SIZE])
{
    frame_fields_encode(type, payload_size, out);
    codec_put_u64(out + AT_CHECKSUM, checksum(out, AT_CHECKSUM, payload_checksum));
}

bool frame_has_magic(const uint8_t in[4])
{
    return codec_get_u32(in + AT_MAGIC) == MAGIC;
}

enum err frame_header_decode(const uint8_t in[FRAME_HEADER_SIZE], uint32_t limit, struct frame_header *out)
{
    uint16_t type = codec_get_u16(in + AT_TYPE);
    uint32_t size = codec_get_u32(in + AT_SIZE);

    if (!frame_has_magic(in) || type < FRAME_HELLO || type > FRAME_EXPECTATION)
        return ERR_MALFORMED;
    if (codec_get_u16(in + AT_RESERVED_16) != 0 || codec_get_u32(in + AT_RESERVED_32) != 0)
        return ERR_MALFORMED;
    if (size > limit)
        return ERR_MALFORMED;
    *out = (struct frame_header){.type = (enum frame_type)type, .size = size};
    return 0;
}

enum err frame_verify(const uint8_t header[FRAME_HEADER_SIZE], struct view payload)
{
    uint64_t expected = checksum(header, AT_CHECKSUM, checksum(payload.data, payload.size, 0));

    return codec_get_u64(header + AT_CHECKSUM) == expected ? 0 : ERR_CORRUPT;
}

bool frame_queue(struct bytes *queue, struct bytes *more)
{
    bool fits = queue->size + more->size <= FRAME_QUEUE_MAX;

    if (fits && queue->data == NULL) /* spares the lock a copy */
        *queue = bytes_move(more);
    else if (fits)
        bytes_append(queue, more->data, more->size);
    bytes_clear(more);
    return fits;
}

/* Texts from the other side are written to our log: characters that could end or change a line
 * become question marks. */
static void walk_printable(struct codec *c, char *text, size_t size)
{
    codec_text(c, text, size);
    for (; c->decoding && *text != '\0'; text++)
        if ((unsigned char)*text < ' ' || *text == '\x7f')
            *text = '?';
}

static void walk_hello(struct codec *c, struct hello *h)
{
    uint8_t profile = (uint8_t)h->profile;

    codec_u16(c, &h->version_min);
    codec_u16(c, &h->version_max);
    codec_u64(c, &h->cluster);
    member_id_walk(c, &h->from);
    codec_u64(c, &h->to);
    entry_position_walk(c, &h->config_index);
    codec_text(c, h->name, sizeof h->name);
    codec_text(c, h->client, sizeof h->client);
    codec_text(c, h->peer, sizeof h->peer);
    codec_u8(c, &profile);
    h->profile = (enum profile)profile;

    codec_require(c, h->version_min > 0 && h->version_min <= h->version_max);
    codec_require(c, h->to < MEMBER_ID_LIMIT);
    codec_require(c, h->name[0] == '\0' || member_name_valid(h->name));
    codec_require(c, member_address_valid(h->client) && member_address_valid(h->peer));
    codec_require(c, profile < PROFILES);
}
CODEC_DEFINE(hello, walk_hello)

static void walk_welcome(struct codec *c, struct welcome *w)
{
    codec_u16(c, &w->version);
    member_id_walk(c, &w->id);
    codec_u64(c, &w->leader);
    codec_text(c, w->leader_peer, sizeof w->leader_peer);

    codec_require(c, w->version > 0);
    codec_require(c, w->leader < MEMBER_ID_LIMIT && member_address_valid(w->leader_peer));
    codec_require(c, (w->leader == 0) == (w->leader_peer[0] == '\0'));
}
CODEC_DEFINE(welcome, walk_welcome)

static void walk_about(struct codec *c, struct about *a)
{
    walk_printable(c, a->version, sizeof a->version);
    codec_u16(c, &a->store_format);
    codec_bool(c, &a->tls);
    for (size_t i = 0; i < sizeof a->users; i++)
        codec_u8(c, &a->users[i]);
    for (size_t i = 0; i < ABOUT_OPTIONS; i++)
        codec_u64(c, &a->options[i]);
    codec_bool(c, &a->keeps_peer);
    codec_text(c, a->full_name, sizeof a->full_name);
    codec_bool(c, &(bool){false}); /* unused, but members of 0.9.0 send and expect it */
    codec_u8(c, &a->leader_priority);
    codec_bool(c, &a->wants_to_lead);
    codec_u64(c, &a->chosen_term);
    codec_u64(c, &a->resigned_term);
    for (size_t i = 0; i < RAFT_MEMBERS_MAX; i++)
        codec_u64(c, &a->unreachable[i]);
    codec_u64(c, &a->quotas);
    if (c->decoding && c->in.size == 0) /* from release 0.9.0 */
        return;
    codec_u64(c, &a->erased);
    codec_bool(c, &a->is_erasure_blocked);
    c->in.size = 0; /* fields of later versions */
}
CODEC_DEFINE(about, walk_about)

static void walk_refusal(struct codec *c, struct refusal *r)
{
    uint8_t reason = (uint8_t)r->reason;

    codec_u8(c, &reason);
    entry_position_walk(c, &r->config_index);
    walk_printable(c, r->text, sizeof r->text);
    r->reason = (enum refusal_reason)reason;

    codec_require(c, reason >= REFUSAL_VERSION && reason <= REFUSAL_OLD_COPY);
}
CODEC_DEFINE(refusal, walk_refusal)

static void walk_expectation(struct codec *c, struct expectation *e)
{
    codec_text(c, e->name, sizeof e->name);
    codec_text(c, e->client, sizeof e->client);
    codec_u64(c, &e->created_ns);
    codec_bool(c, &e->is_from_leader);
    codec_text(c, e->peer, sizeof e->peer);
    codec_u32(c, &e->cluster_token);

    codec_require(c, member_name_valid(e->name) && member_address_valid(e->client));
    codec_require(c, e->peer[0] != '\0' && member_address_valid(e->peer));
}
CODEC_DEFINE(expectation, walk_expectation)
