#include "server/state/surveys.h"

#include <sys/param.h>

#include "base/check.h"
#include "server/state/shared.h"
#include "wire/survey.h"

static void replace_bytes(struct bytes *b, struct view content)
{
    bytes_clear(b);
    bytes_init(b, SURVEY_RESPONSE_MAX_BYTES);
    bytes_append(b, content.data, content.size);
}

/* False: that server is no other member. */
static bool find_peer_slot(const struct shared *s, raft_id id, unsigned *slot)
{
    const struct peer *p = peer_find(s, id);

    if (id == 0 || p == NULL || p->non_member)
        return false;
    *slot = (unsigned)(p - s->peers);
    return true;
}

/* ---- the member that asks ---- */

uint64_t surveys_begin(struct shared *s, uint64_t now_us)
{
    struct surveys *all = &s->surveys;

    all->last_number = MAX(all->last_number + 1, now_us);
    all->open_count++;
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (s->peers[i].id != 0 && !s->peers[i].non_member)
            all->slots[i].to_request = all->last_number;
    all->slots[SURVEYS_OWN_SLOT].requested = all->last_number;
    return all->last_number;
}

static void settle(struct surveys *all, unsigned slot, uint64_t number, enum survey_outcome outcome,
                   struct view response)
{
    struct survey_slot *to = &all->slots[slot];

    if (all->open_count == 0 || number < to->settled || number > all->last_number)
        return;
    to->settled = number;
    to->outcome = outcome;
    replace_bytes(&to->heard, response);
}

const struct survey_slot *surveys_heard(const struct shared *s, raft_id member, uint64_t number)
{
    unsigned slot = SURVEYS_OWN_SLOT;

    if (member != s->self.id && !find_peer_slot(s, member, &slot))
        return NULL;
    return s->surveys.slots[slot].settled >= number ? &s->surveys.slots[slot] : NULL;
}

void surveys_end(struct shared *s)
{
    CHECK(s->surveys.open_count > 0);
    s->surveys.open_count--;
    if (s->surveys.open_count > 0)
        return;
    for (unsigned i = 0; i <= SURVEYS_OWN_SLOT; i++)
        bytes_clear(&s->surveys.slots[i].heard);
}

/* ---- the member that is asked ---- */

void surveys_take_questions(struct shared *s)
{
    for (unsigned i = 0; i <= SURVEYS_OWN_SLOT; i++) {
        s->surveys.slots[i].responding = s->surveys.slots[i].requested;
        s->surveys.slots[i].requested = 0;
    }
}

void surveys_respond(struct shared *s, struct view response)
{
    for (unsigned i = 0; i <= SURVEYS_OWN_SLOT; i++) {
        struct survey_slot *slot = &s->surveys.slots[i];

        if (slot->responding == 0)
            continue;
        if (i == SURVEYS_OWN_SLOT) {
            settle(&s->surveys, i, slot->responding, SURVEY_RESPONDED, response);
        } else {
            slot->to_respond = slot->responding;
            replace_bytes(&slot->unsent, response);
        }
        slot->responding = 0;
    }
}

/* ---- senders and receivers ---- */

bool surveys_have_frame(const struct shared *s, unsigned slot)
{
    return s->surveys.slots[slot].to_request != 0 || s->surveys.slots[slot].to_respond != 0;
}

uint64_t surveys_next_frame(struct shared *s, unsigned slot, enum frame_type *type, struct bytes *payload)
{
    struct survey_slot *from = &s->surveys.slots[slot];
    struct survey_frame frame;

    CHECK(surveys_have_frame(s, slot));
    if (from->to_respond != 0) {
        *type = FRAME_SURVEY_RESPONSE;
        frame = (struct survey_frame){.number = from->to_respond, .response = bytes_view(&from->unsent)};
        from->to_respond = 0;
    } else {
        *type = FRAME_SURVEY;
        frame = (struct survey_frame){.number = from->to_request};
        from->to_request = 0;
    }
    survey_frame_encode(&frame, payload);
    bytes_clear(&from->unsent);
    return frame.number;
}

void surveys_miss(struct shared *s, unsigned slot, uint64_t number)
{
    settle(&s->surveys, slot, number, SURVEY_UNREACHABLE, view_of(NULL, 0));
}

enum err surveys_receive(struct shared *s, raft_id from, enum frame_type type, struct view payload)
{
    struct survey_frame frame;
    unsigned slot = 0;
    const enum err err = survey_frame_decode(payload, &frame);

    if (err != 0)
        return err;
    if (!find_peer_slot(s, from, &slot))
        return 0;
    if (type == FRAME_SURVEY)
        s->surveys.slots[slot].requested = frame.number;
    else
        settle(&s->surveys, slot, frame.number, SURVEY_RESPONDED, frame.response);
    return 0;
}

void surveys_clear_slot(struct shared *s, unsigned slot)
{
    bytes_clear(&s->surveys.slots[slot].heard);
    bytes_clear(&s->surveys.slots[slot].unsent);
    s->surveys.slots[slot] = (struct survey_slot){};
}
