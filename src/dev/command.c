#include "dev/command.h"

#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "net/http_call.h"
#include "net/limits.h"

#define HTTP_UNAUTHORIZED 401
#define HTTP_NOT_FOUND    404

/* ---- requests to members ---- */

static bool is_success(int status)
{
    return status / 100 == 2;
}

/* Returns the status of the response or an error, and describes either in *why. */
static int call_member(const struct children *all, unsigned member, struct http_call call, const char *body,
                       struct why *why)
{
    bytes_auto_t response = {.limit = HTTP_RESPONSE_BODY_MAX};

    call.to = (struct address){.host = "localhost", .port = (uint16_t)(all->first_port + member)};
    call.until_ms = clock_now_ms() + DEV_CALL_MS;
    const int status = http_call(&call, view_of_text(body), &response, why);

    if (status == HTTP_UNAUTHORIZED) {
        why_printf(why, "authentication is enabled, and raftd dev has no token; use another -dir");
    } else if (status > 0) {
        json_t *json = json_loadb((const char *)response.data, response.size, 0, NULL);
        const char *message = json_string_value(json_object_get(json, "message"));

        why_printf(why, "%s (status %d)", message != NULL ? message : "unexpected response", status);
        json_decref(json);
    }
    return status;
}

/* Each write has its own key, so that the user can check which writes have survived. */
static enum err write_key(const struct children *all, unsigned member, struct why *why)
{
    struct http_call call = {.method = "PUT"};
    const char *key = call.target + strlen("/db/");
    struct why cause = {};

    snprintf(call.target, sizeof call.target, "/db/lesson/%06" PRIx64, clock_random() >> 40);
    if (!is_success(call_member(all, member, call, "\"hello\"", &cause)))
        return why_set(why, ERR_INVALID, "did not acknowledge the write of %s: %s", key, cause.text);
    return why_set(why, 0, "acknowledged the write of %s", key);
}

static enum err remove_member(struct children *all, unsigned member, struct why *why)
{
    struct http_call call = {.method = "DELETE"};
    struct why cause = {"no member is running"};

    if (member < DEV_MEMBERS_INITIAL)
        return why_set(why, ERR_INVALID, "cannot be removed: only d and e can");
    snprintf(call.target, sizeof call.target, "/cluster/members/%c", 'a' + member);
    for (unsigned i = 0; i < DEV_MEMBERS_INITIAL; i++) {
        if (children_state(all, i) != CHILD_RUNNING)
            continue;
        const int status = call_member(all, i, call, "", &cause);

        if (is_success(status) || status == HTTP_NOT_FOUND) /* it may never have joined */
            return children_delete(all, member, why);
    }
    return why_set(why, ERR_INVALID, "was not removed: %s", cause.text);
}

/* ---- the commands ---- */

static enum err run_on_member(struct children *all, const char *verb, unsigned member, struct why *why)
{
    const bool exists = children_state(all, member) != CHILD_ABSENT;

    if (strcmp(verb, "add") == 0)
        return exists ? why_set(why, ERR_INVALID, "has already been added") : children_start(all, member, why);
    if (!exists)
        return ERR_MALFORMED;
    if (strcmp(verb, "start") == 0)
        return children_start(all, member, why);
    if (strcmp(verb, "stop") == 0)
        return children_signal(all, member, SIGTERM, why);
    if (strcmp(verb, "kill") == 0)
        return children_signal(all, member, SIGKILL, why);
    if (strcmp(verb, "pause") == 0)
        return children_signal(all, member, SIGSTOP, why);
    if (strcmp(verb, "resume") == 0)
        return children_signal(all, member, SIGCONT, why);
    if (strcmp(verb, "remove") == 0)
        return remove_member(all, member, why);
    if (strcmp(verb, "write") != 0)
        return ERR_MALFORMED;
    if (children_state(all, member) == CHILD_STOPPED) /* another server may have its port by now */
        return why_set(why, ERR_INVALID, "is not running");
    return write_key(all, member, why);
}

static enum err run_on_link(struct children *all, const char *verb, struct action action, struct why *why)
{
    const bool cuts = strcmp(verb, "cut") == 0;

    if (action.member == action.peer || (!cuts && strcmp(verb, "restore") != 0))
        return ERR_MALFORMED;
    if (children_state(all, action.member) == CHILD_ABSENT || children_state(all, action.peer) == CHILD_ABSENT)
        return ERR_MALFORMED;
    action.type = cuts ? ACTION_CUT : ACTION_RESTORE;
    observer_announce(all->observer, action);
    return why_set(why, 0, "%s %c", cuts ? "is disconnected from" : "is connected to", 'a' + action.peer);
}

static bool parse_name(const char *word, unsigned *member)
{
    *member = (unsigned)(word[0] - 'a');
    return strlen(word) == 1 && *member < DEV_MEMBERS_MAX;
}

enum err dev_command_run(struct children *all, const char *line, struct dev_result *result)
{
    char verb[16] = "", first[4] = "", second[4] = "", more;
    const int words = sscanf(line, "%15s %3s %3s %c", verb, first, second, &more);
    unsigned peer = 0;

    *result = (struct dev_result){};
    if (!parse_name(first, &result->member))
        return ERR_MALFORMED;
    if (words == 2)
        return run_on_member(all, verb, result->member, &result->why);
    if (words == 3 && parse_name(second, &peer))
        return run_on_link(all, verb, (struct action){.member = result->member, .peer = peer}, &result->why);
    return ERR_MALFORMED;
}
