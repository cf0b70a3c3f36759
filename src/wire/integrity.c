#include "wire/integrity.h"

#include "base/codec.h"
#include "wire/entry.h"
#include "wire/members.h"

static void walk_ends(struct codec *c, raft_id *from, raft_id *to, raft_term *term)
{
    member_id_walk(c, from);
    member_id_walk(c, to);
    entry_position_walk(c, term);
}

static void walk_hash(struct codec *c, struct hash_at *h)
{
    entry_position_walk(c, &h->index);
    codec_u64(c, &h->hash);
}

static void walk_report(struct codec *c, struct hash_report *r)
{
    walk_ends(c, &r->from, &r->to, &r->term);
    codec_u16(c, &r->version);
    codec_bool(c, &r->quarantined);
    walk_hash(c, &r->applied);
    walk_hash(c, &r->checkpoint);
}
CODEC_DEFINE(hash_report, walk_report)

static void walk_mismatch(struct codec *c, struct hash_mismatch *v)
{
    walk_ends(c, &v->from, &v->to, &v->term);
    walk_hash(c, &v->yours);
    codec_u64(c, &v->ours);
}
CODEC_DEFINE(hash_mismatch, walk_mismatch)
