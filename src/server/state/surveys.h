/* surveys.h -- the state of activity surveys. In such a survey, one member asks all members for
 * their recent client activity, for GET /activity.
 *
 *   worker thread        peer connection              event loop of each member, including this one
 *   surveys_begin  --->  FRAME_SURVEY           --->  surveys_take_questions
 *   surveys_heard  <---  FRAME_SURVEY_RESPONSE  <---  surveys_respond
 *
 * If a member has several surveys open, the response to the newest one also serves the older ones,
 * because its data is more recent. Only one request and one response are therefore kept for each
 * peer, however many clients are waiting. Surveys need no leader, and do not enter the log. */
#ifndef SERVER_STATE_SURVEYS_H
#define SERVER_STATE_SURVEYS_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "raft/raft.h"
#include "wire/frame.h"
#include "wire/survey.h"

/* The index of this member's own slot in surveys.slots. The lower indexes are for the peers, in the
 * order of shared.peers. */
#define SURVEYS_OWN_SLOT RAFT_MEMBERS_MAX

struct shared;

/* The state of the surveys between this member and one peer. The integer fields hold survey numbers
 * (surveys_begin), or 0 for none. */
struct survey_slot {
    /* The fields of this group are for the surveys that this member makes. */
    uint64_t to_request; /* the survey whose request the peer's sender task has yet to send */
    uint64_t settled;    /* the last survey that got a response or failed */
    enum survey_outcome outcome;
    struct bytes heard; /* the peer's response, if `outcome` says that there is one */

    /* The fields of this group are for the surveys that the peer makes. */
    uint64_t requested;  /* the survey whose request the event loop has yet to take */
    uint64_t responding; /* the survey whose request the event loop has taken */
    uint64_t to_respond; /* the survey whose response the peer's sender task has yet to send */
    struct bytes unsent; /* the response for `to_respond` */
};

struct surveys {
    uint64_t last_number;
    unsigned open_count; /* the number of surveys between surveys_begin and surveys_end */
    struct survey_slot slots[SURVEYS_OWN_SLOT + 1];
};

/* ---- the surveying member ---- */

/* Begins a survey and returns its number. Numbers are derived from the clock so that they do not
 * repeat after a restart. Otherwise a late response to a survey from before the restart could match
 * a new survey. */
uint64_t surveys_begin(struct shared *s, uint64_t now_us);
/* Returns the slot of `member` once that member has responded to the survey `number`, or the
 * request has failed. Returns NULL until then. */
const struct survey_slot *surveys_heard(const struct shared *s, raft_id member, uint64_t number);
void surveys_end(struct shared *s);

/* ---- the surveyed member ---- */

/* Marks all pending requests as taken. Call it before building the response. */
void surveys_take_questions(struct shared *s);
/* Responds to the requests that surveys_take_questions has taken. */
void surveys_respond(struct shared *s, struct view response);

/* ---- senders and receivers ---- */

bool surveys_have_frame(const struct shared *s, unsigned slot);
/* Encodes the next survey request or response for the peer in `slot`, and returns the number of
 * that survey. */
uint64_t surveys_next_frame(struct shared *s, unsigned slot, enum frame_type *type, struct bytes *payload);
/* Records that the request of the survey `number` did not reach the member. */
void surveys_miss(struct shared *s, unsigned slot, uint64_t number);
/* Handles a received frame, and returns ERR_MALFORMED if it is invalid. A frame from a non-member
 * is dropped. */
enum err surveys_receive(struct shared *s, raft_id from, enum frame_type type, struct view payload);
void surveys_clear_slot(struct shared *s, unsigned slot);

#endif
