/* The questions and replies by which a member collects the activity of all. */
#include "server/state/surveys.h"

#include "../store/store_test.h"
#include "../suite.h"
#include "server_test.h"
#include "wire/survey.h"

#define NOW_US 5000000

static struct test_member m;

static enum err receive(raft_id from, enum frame_type type, uint64_t number, const char *response)
{
    struct bytes payload = {.limit = BYTES_NO_LIMIT};
    enum err err = 0;

    survey_frame_encode(&(struct survey_frame){number, view_of_text(response)}, &payload);
    err = surveys_receive(&m.s, from, type, bytes_view(&payload));
    bytes_clear(&payload);
    return err;
}

static void assert_only_frame(raft_id to, enum frame_type expected, uint64_t number, const char *response)
{
    struct bytes payload = {.limit = BYTES_NO_LIMIT};
    enum frame_type type = FRAME_HELLO;
    struct survey_frame frame;

    ck_assert(surveys_have_frame(&m.s, slot_of(&m, to)));
    surveys_next_frame(&m.s, slot_of(&m, to), &type, &payload);
    ck_assert_int_eq(type, expected);
    ck_assert_int_eq(survey_frame_decode(bytes_view(&payload), &frame), 0);
    ck_assert_uint_eq(frame.number, number);
    ck_assert(view_equal(frame.response, view_of_text(response)));
    ck_assert(!surveys_have_frame(&m.s, slot_of(&m, to)));
    bytes_clear(&payload);
}

START_TEST(one_question_and_one_response_serve_all_earlier_surveys)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    const uint64_t first = surveys_begin(&m.s, NOW_US);
    const uint64_t second = surveys_begin(&m.s, NOW_US);

    assert_only_frame(2, FRAME_SURVEY, second, "");
    ck_assert_int_eq(receive(2, FRAME_SURVEY_RESPONSE, second, "two"), 0);
    ck_assert_int_eq(receive(3, FRAME_SURVEY_RESPONSE, first, "three"), 0);
    ck_assert(view_equal(bytes_view(&surveys_heard(&m.s, 2, first)->heard), view_of_text("two")));
    ck_assert_ptr_nonnull(surveys_heard(&m.s, 3, first));
    ck_assert_ptr_null(surveys_heard(&m.s, 3, second)); /* that reply is older than the question */
    surveys_end(&m.s);
    ck_assert_uint_gt(surveys_heard(&m.s, 2, second)->heard.size, 0);
    surveys_end(&m.s);
    ck_assert_ptr_null(m.s.surveys.slots[slot_of(&m, 2)].heard.data);
    member_destroy(&m);
}
END_TEST

START_TEST(a_response_goes_only_to_questions_that_came_before_it_was_begun)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    const uint64_t own = surveys_begin(&m.s, NOW_US);

    assert_only_frame(2, FRAME_SURVEY, own, "");
    assert_only_frame(3, FRAME_SURVEY, own, "");
    ck_assert_int_eq(receive(2, FRAME_SURVEY, 70, ""), 0);
    surveys_take_questions(&m.s);
    ck_assert_int_eq(receive(3, FRAME_SURVEY, 80, ""), 0);
    surveys_respond(&m.s, view_of_text("early"));
    ck_assert_int_eq(surveys_heard(&m.s, 1, own)->outcome, SURVEY_RESPONDED);
    assert_only_frame(2, FRAME_SURVEY_RESPONSE, 70, "early");
    ck_assert(!surveys_have_frame(&m.s, slot_of(&m, 3)));

    surveys_take_questions(&m.s);
    surveys_respond(&m.s, view_of_text("late"));
    assert_only_frame(3, FRAME_SURVEY_RESPONSE, 80, "late");
    ck_assert(!surveys_have_frame(&m.s, slot_of(&m, 2)));
    member_destroy(&m);
}
END_TEST

START_TEST(frames_that_belong_to_no_survey_are_dropped)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    const uint64_t number = surveys_begin(&m.s, NOW_US);

    ck_assert_int_eq(receive(2, FRAME_SURVEY_RESPONSE, number + 1, "before a reboot"), 0);
    ck_assert_ptr_null(surveys_heard(&m.s, 2, number));
    ck_assert_int_eq(receive(2, FRAME_SURVEY_RESPONSE, 0, ""), ERR_MALFORMED);
    ck_assert_int_eq(surveys_receive(&m.s, 2, FRAME_SURVEY, view_of_text("short")), ERR_MALFORMED);

    peers_add_non_member(&m.s, 9, "127.0.0.1:1");
    ck_assert_int_eq(receive(9, FRAME_SURVEY, 70, ""), 0);
    surveys_take_questions(&m.s);
    surveys_respond(&m.s, view_of_text("for members"));
    ck_assert(!surveys_have_frame(&m.s, slot_of(&m, 9)));
    member_destroy(&m);
}
END_TEST

TEST_MAIN("surveys", one_question_and_one_response_serve_all_earlier_surveys,
          a_response_goes_only_to_questions_that_came_before_it_was_begun, frames_that_belong_to_no_survey_are_dropped)
