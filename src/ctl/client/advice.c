/* The sentences of raftctl for the error codes of raftd-http(7). Any other code is reported in the
 * member's words. */
#include "ctl/client/advice.h"

#include <string.h>

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

#define NO_LEADER "no leader is known"

/* The reads that fail for want of a majority, so that a stale read would succeed. */
static const struct {
    const char *code, *sentence;
} failed_reads[] = {
    {"no_leader", NO_LEADER},
    {"no_quorum", "no quorum answers"},
    {"unknown", "no answer from a quorum in time"},
    {"lost", "the leader changed during the read: try again"},
};

/* All reconfigurations that a cluster refuses have the code "conflict", and only the message has
 * the cause. So it is kept, and if it recommends a part of the HTTP API, raftctl adds its own way
 * to do that. */
static const struct {
    const char *recommended, *hint;
} conflict_hints[] = {
    {"force=1", "with raftctl, add -force"},
    {"-X DELETE", "with raftctl, the removal is: raftctl members remove NAME"},
};

/* An error in plain text has no code, and ls asks for plain text. Its status and headers tell
 * nearly as much: only the three 503 of failed_reads look alike, and a member that is cut off
 * answers "no_quorum". */
static const char *code_of(const struct http_answer *answer)
{
    bool lacks_majority = answer->reason.text[0] != '\0';

    if (answer->code[0] != '\0')
        return answer->code;
    if (answer->status == HTTP_UNAUTHORIZED)
        return "unauthorized";
    if (answer->status == HTTP_GATEWAY_TIMEOUT && lacks_majority)
        return "unknown";
    if (answer->status == HTTP_UNAVAILABLE && lacks_majority)
        return "no_quorum";
    return "";
}

static bool has_code(const struct http_answer *answer, const char *code)
{
    return strcmp(code_of(answer), code) == 0;
}

/* NULL: a stale read would not help. */
static const char *sentence_of_failed_read(const struct http_answer *answer)
{
    for (size_t i = 0; i < COUNT_OF(failed_reads); i++)
        if (has_code(answer, failed_reads[i].code))
            return failed_reads[i].sentence;
    return NULL;
}

/* NULL: the message needs none. */
static const char *hint_for_conflict(const struct http_answer *answer)
{
    for (size_t i = 0; i < COUNT_OF(conflict_hints); i++)
        if (strstr(answer->why.text, conflict_hints[i].recommended) != NULL)
            return conflict_hints[i].hint;
    return NULL;
}

/* A member that does not lead answers in goraft's words, for the sake of old scripts, unless it has
 * more to say. */
static bool says_only_not_leader(const struct http_answer *answer)
{
    bool sends_away = answer->status == HTTP_TEMPORARY_REDIRECT || answer->status == HTTP_UNAVAILABLE;

    return sends_away && !answer->has_own_message;
}

/* Only the member knows what is wrong with a certificate, and only its message says so. */
static bool faults_certificate(const struct http_answer *answer)
{
    return view_starts_with(view_of_text(answer->why.text), view_of_text("the client certificate "));
}

/* The member names the credentials that it takes. */
static const char *missing_credentials(const struct http_answer *answer)
{
    if (strstr(answer->why.text, "client certificate") == NULL)
        return "a valid token in -token-file";
    if (strstr(answer->why.text, "token") == NULL)
        return "a certificate in -cert, with its -key";
    return "a certificate in -cert, with its -key, or a valid token in -token-file";
}

static void append(struct why *why, const char *separator, const char *text)
{
    const struct why before = *why;

    why_set(why, 0, "%s%s%s", before.text, separator, text);
}

struct why advice_for(const struct http_answer *answer, struct advice_context context)
{
    const char *failed_read = context.is_read ? sentence_of_failed_read(answer) : NULL;
    const char *hint = has_code(answer, "conflict") ? hint_for_conflict(answer) : NULL;
    const bool lacks_credentials = has_code(answer, "unauthorized") && !faults_certificate(answer);
    struct why why = answer->why;

    if (failed_read != NULL) {
        why_set(&why, 0, "%s", failed_read);
        if (context.suggests_stale)
            append(&why, " ", "(-stale reads what one member has)");
    } else if (says_only_not_leader(answer)) {
        why_set(&why, 0, NO_LEADER);
    } else if (lacks_credentials && answer->offers_secret) {
        why_set(&why, 0, "a server that joins needs the members' -secret, a client %s", missing_credentials(answer));
    } else if (lacks_credentials) {
        why_set(&why, 0, "this needs %s", missing_credentials(answer));
    } else if (has_code(answer, "gone")) {
        append(&why, "; ", "older keys and values are only in backups");
    } else if (has_code(answer, "old_format")) {
        append(&why, "; ", "raftctl status shows the version of each member");
    } else if (has_code(answer, "no_space")) {
        append(&why, "; ", "raftctl status shows what is full");
    } else if (has_code(answer, "no_such_member")) {
        append(&why, "; ", "raftctl members list shows their names");
    } else if (hint != NULL) {
        append(&why, "; ", hint);
    }
    if (answer->reason.text[0] != '\0')
        append(&why, "; ", answer->reason.text);
    return why;
}
