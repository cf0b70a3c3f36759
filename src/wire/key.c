#include "wire/key.h"

#include "base/text.h"

enum err key_decode(struct view raw, uint8_t out[COMMAND_KEY_MAX], struct view *key)
{
    size_t size = 0;
    enum err err = text_percent_decode(raw, out, COMMAND_KEY_MAX, &size);

    if (err != 0)
        return err;
    *key = view_of(out, size);
    return 0;
}

void key_encode(struct bytes *out, struct view key)
{
    struct view rest = key;
    bool after_dots = false;

    for (size_t at = 0; at <= key.size;) {
        struct view segment = text_cut(&rest, '/');
        bool dots = view_equal(segment, view_of_text(".")) || view_equal(segment, view_of_text(".."));

        if (at > 0)
            bytes_append_text(out, dots || after_dots ? "%2F" : "/");
        text_percent_encode(out, segment);
        after_dots = dots;
        at += segment.size + 1;
    }
}
