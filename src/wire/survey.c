#include "wire/survey.h"

#include "base/codec.h"
#include "base/err.h"
#include "wire/limits.h"

#define NUMBER_SIZE 8u

void survey_frame_encode(const struct survey_frame *in, struct bytes *out)
{
    uint8_t number[NUMBER_SIZE];

    codec_put_u64(number, in->number);
    bytes_append(out, number, sizeof number);
    bytes_append(out, in->response.data, in->response.size);
}

enum err survey_frame_decode(struct view in, struct survey_frame *out)
{
    if (in.size < NUMBER_SIZE || in.size > NUMBER_SIZE + SURVEY_RESPONSE_MAX_BYTES)
        return ERR_MALFORMED;
    if (codec_get_u64(in.data) == 0)
        return ERR_MALFORMED;
    out->number = codec_get_u64(in.data);
    out->response = view_of(in.data + NUMBER_SIZE, in.size - NUMBER_SIZE);
    return 0;
}
