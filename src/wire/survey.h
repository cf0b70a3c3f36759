/* survey.h -- the frames by which a member asks another for its activity, and gets the reply. */
#ifndef WIRE_SURVEY_H
#define WIRE_SURVEY_H

#include <stdint.h>

#include "base/bytes.h"

/* Of the question to one member. */
enum survey_outcome {
    SURVEY_NO_ANSWER, /* in time */
    SURVEY_REPLIED,
    SURVEY_UNREACHABLE
};

/* Of FRAME_SURVEY and FRAME_SURVEY_REPLY. */
struct survey_frame {
    uint64_t number;   /* not 0; greater with each survey of the member that asks */
    struct view reply; /* JSON (api/monitoring/activity_reply.c); empty in a question */
};
void survey_frame_encode(const struct survey_frame *in, struct bytes *out);
int survey_frame_decode(struct view in, struct survey_frame *out); /* ERR_MALFORMED */

#endif
