#include "wire/space_report.h"

#include "base/codec.h"

static void walk_report(struct codec *c, struct space_report *r)
{
    codec_u64(c, &r->capacity);
    codec_u64(c, &r->growth);
    if (c->decoding ? c->in.size == 0 : r->wall_ms == 0)
        return;
    codec_u64(c, &r->wall_ms);
    codec_require(c, r->wall_ms != 0);
    codec_u64(c, &r->held);
}
CODEC_DEFINE(space_report, walk_report)
