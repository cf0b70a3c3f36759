#include "base/codec.h"

#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/err.h"
#include "base/text.h"

void codec_text(struct codec *c, char *text, size_t size)
{
    struct view v = view_of(text, c->decoding ? 0 : strnlen(text, size));

    CHECK(v.size < size);
    codec_view(c, &v, size - 1);
    if (c->decoding && text_copy(text, size, v) != 0) {
        codec_fail(c, ERR_MALFORMED);
        text[0] = '\0';
    }
}
