/* survey.h -- the frames of an activity survey, in which one member asks the others for reports on
 * their recent client activity, and receives the responses. */
#ifndef WIRE_SURVEY_H
#define WIRE_SURVEY_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* The outcome of the request to one member. */
enum survey_outcome {
    SURVEY_NO_RESPONSE, /* the member did not respond in time */
    SURVEY_RESPONDED,
    SURVEY_UNREACHABLE
};

/* The payload of FRAME_SURVEY and FRAME_SURVEY_RESPONSE. */
struct survey_frame {
    uint64_t number;      /* not 0; increases with each survey by the requesting member */
    struct view response; /* JSON (api/monitoring/activity_response.c); empty in a request */
};
void survey_frame_encode(const struct survey_frame *in, struct bytes *out);
/* Decodes the payload. Returns 0 or ERR_MALFORMED. */
enum err survey_frame_decode(struct view in, struct survey_frame *out);

#endif
