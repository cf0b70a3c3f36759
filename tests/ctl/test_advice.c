/* raftctl's sentences for errors (advice.c) follow from code and cause alone. */
#include <stdio.h>

#include "../suite.h"
#include "ctl/client/advice.h"
#include "ctl/io/shell.h"

/* The member's message has the words of all other errors, which must not matter. */
#define MESSAGE "the client certificate or a valid token, force=1, -X DELETE"

static void expect(const char *code, const char *cause, const char *expected)
{
    struct http_response response = {.contact = CONTACT_RESPONDED, .why = {MESSAGE}};
    struct why advice;

    snprintf(response.code, sizeof response.code, "%s", code);
    snprintf(response.cause, sizeof response.cause, "%s", cause);
    advice = advice_for(&response, (struct advice_context){.is_read = false});
    ck_assert_str_eq(advice.text, expected);
}

START_TEST(a_cause_chooses_the_advice)
{
    expect("unauthorized", "needs_token",
           "authentication required: provide a valid token in -token-file, or log in with -user NAME before the "
           "subcommand");
    expect("unauthorized", "needs_certificate",
           "authentication required: provide a certificate in -cert, with its -key");
    expect("conflict", "would_stop", MESSAGE "; with raftctl, add -force=quorum");
    expect("conflict", "address_taken", MESSAGE "; with raftctl, use: raftctl members remove NAME");
    expect("not_leader", "", "no leader is known");
}
END_TEST

START_TEST(other_errors_keep_the_words_of_the_member)
{
    expect("unauthorized", "bad_certificate", MESSAGE);
    expect("unauthorized", "token_expired", MESSAGE);
    expect("not_leader", "other_profile", MESSAGE);
    expect("no_leader", "needs_majority", MESSAGE);
    expect("conflict", "of_a_later_release", MESSAGE);
    expect("conflict", "", MESSAGE);
    expect("", "", MESSAGE);
}
END_TEST

START_TEST(a_command_in_a_message_goes_to_the_same_cluster)
{
    char *text = shell_adapt_message("run \"raftctl members replace a [::1]:1\" at [::1]; with raftctl, add -force",
                                     "RAFTCTL_SERVERS=b raftctl");

    ck_assert_str_eq(
        text, "run \"RAFTCTL_SERVERS=b raftctl members replace a '[::1]:1'\" at [::1]; with raftctl, add -force");
    free(text);
}
END_TEST

TEST_MAIN("advice", a_command_in_a_message_goes_to_the_same_cluster, a_cause_chooses_the_advice,
          other_errors_keep_the_words_of_the_member)
