/* surveys.h -- the questions and replies by which one member collects the activity of all.
 *
 *     worker              sender, receiver          event loop of each member, this one included
 *     surveys_begin  ---> FRAME_SURVEY       ---->  surveys_take_questions
 *     surveys_heard  <--- FRAME_SURVEY_REPLY <----  surveys_reply
 *
 * A reply is made after its question has come, so it also serves all earlier surveys of the member
 * that asked. So one question and one reply for each member are all that is kept, however many
 * clients ask. Surveys need no leader, and do not enter the log. */
#ifndef SERVER_STATE_SURVEYS_H
#define SERVER_STATE_SURVEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/frame.h"
#include "wire/survey.h"

#define SURVEYS_OWN_SLOT RAFT_MEMBERS_MAX /* the others are those of shared.peers */

struct shared;

/* All numbers are those of surveys; 0: none. */
struct survey_slot {
    /* This member asks. */
    uint64_t to_ask;  /* its sender is to send this question */
    uint64_t settled; /* the last survey that has an outcome */
    enum survey_outcome outcome;
    struct bytes heard; /* the reply, if that is the outcome */

    /* It is asked. */
    uint64_t asked;      /* the event loop is to take this question */
    uint64_t replying;   /* it has taken this one */
    uint64_t to_reply;   /* its sender is to send the reply to this one ... */
    struct bytes unsent; /* ... which is this */
};

struct surveys {
    uint64_t last_number;
    unsigned open_count; /* between surveys_begin and surveys_end */
    struct survey_slot slots[SURVEYS_OWN_SLOT + 1];
};

/* ---- the member that asks ---- */

/* Returns the number of the survey. Numbers follow the clock, so that a late reply to an earlier
 * process of this member settles nothing. */
uint64_t surveys_begin(struct shared *s, uint64_t now_us);
/* NULL: that member has no outcome for the survey yet. */
const struct survey_slot *surveys_heard(const struct shared *s, raft_id member, uint64_t number);
void surveys_end(struct shared *s);

/* ---- the member that is asked ---- */

void surveys_take_questions(struct shared *s);
void surveys_reply(struct shared *s, struct view reply); /* to the questions that were taken */

/* ---- senders and receivers ---- */

bool surveys_have_frame(const struct shared *s, unsigned slot);
/* Returns the number of the survey. */
uint64_t surveys_next_frame(struct shared *s, unsigned slot, enum frame_type *type, struct bytes *payload);
/* The question of that survey has not reached the member. */
void surveys_miss(struct shared *s, unsigned slot, uint64_t number);
/* ERR_MALFORMED. The frame of a server that is no member is dropped. */
int surveys_receive(struct shared *s, raft_id from, enum frame_type type, struct view payload);
void surveys_clear_slot(struct shared *s, unsigned slot);

#endif
