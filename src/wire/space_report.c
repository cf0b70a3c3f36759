#include "wire/space_report.h"

#include "base/codec.h"

static void walk_report(struct codec *c, struct space_report *r)
{
    codec_u64(c, &r->capacity);
    codec_u64(c, &r->growth);
}
CODEC_DEFINE(space_report, walk_report)
