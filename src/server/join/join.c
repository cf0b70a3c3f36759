#include "server/join/join.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "net/http_call.h"
#include "server/state/shared.h"
#include "server/task.h"

#define ATTEMPT_MS         6000 /* longer than a request's deadline, so that its answer arrives */
#define BACKOFF_FIRST_MS   100
#define BACKOFF_MAX_MS     2000
#define BACKOFF_WAITING_MS 500 /* an operator who adds this server waits for it */
#define LINE_MAX_BYTES     640
#define BACKOFF_STEP_MS    20 /* between two looks whether to stop, during a pause */
#define ASK_MS             1000
#define ASK_PAUSE_MS       100 /* between two rounds */
#define SEEK_MS            500
#define SEEK_AFTER_MS      2000 /* so long without a leader: the known addresses are tried first */

static uint64_t json_number(json_t *root, const char *name)
{
    json_int_t value = json_integer_value(json_object_get(root, name));

    return value > 0 ? (uint64_t)value : 0;
}

struct reply {
    int status;
    json_t *json;              /* NULL: the body is no JSON; the caller frees it */
    char line[LINE_MAX_BYTES]; /* the first of the body, or of the message in a JSON error */
};

/* Sends `request` (NULL: no body), and frees it. Errors as http_call's; *out is always valid. */
static int send_request(const struct secret *secret, const char *method, struct address *to, const char *path,
                        json_t *request, int timeout_ms, struct reply *out, struct why *why)
{
    char *text = json_dumps(request, JSON_COMPACT);
    const char *message = NULL;
    struct bytes body;
    int err = 0;

    CHECK((text == NULL) == (request == NULL));
    *out = (struct reply){.status = 0};
    bytes_init(&body, HTTP_CALL_BODY_MAX);
    err = http_call(secret, method, to, path, view_of_text(text != NULL ? text : ""), timeout_ms, &out->status, &body,
                    why);
    if (err == 0 && body.size > 0)
        out->json = json_loadb((const char *)body.data, body.size, 0, NULL);
    message = json_string_value(json_object_get(out->json, "message"));
    if (message != NULL)
        snprintf(out->line, sizeof out->line, "%s", strncmp(message, "raftd: ", 7) == 0 ? message + 7 : message);
    else if (body.size > 0)
        snprintf(out->line, sizeof out->line, "%.*s", (int)(body.size < 300 ? body.size : 300),
                 (const char *)body.data);
    out->line[strcspn(out->line, "\r\n")] = '\0';
    json_decref(request);
    free(text);
    bytes_clear(&body);
    return err;
}

static int attempt(const struct join_request *j, struct address target, int timeout_ms, struct joined *out,
                   struct why *why)
{
    char replaces[24], at[ADDRESS_MAX]; /* as text, because the field also takes names */
    struct reply reply;
    json_t *request = NULL;
    int err = 0;

    snprintf(replaces, sizeof replaces, "%llu", (unsigned long long)j->replaces);
    request = json_pack("{s:s, s:I, s:s, s:s, s:s, s:s*, s:o*, s:s*, s:i}", "name", j->name, "id", (json_int_t)j->id,
                        "client", j->client, "peer", j->peer, "profile", profile_name(j->profile), "role",
                        j->learner ? "learner" : NULL, "waits", j->waits ? json_true() : NULL, "replaces",
                        j->replaces != 0 ? replaces : NULL, "protocol", PROTOCOL_VERSION_MAX);
    CHECK(request != NULL);
    err = send_request(&j->secret, "POST", &target, "/cluster/members", request, timeout_ms, &reply, why);
    if (err != 0)
        return err;
    out->cluster = json_number(reply.json, "cluster");
    out->index = json_number(reply.json, "index");
    json_decref(reply.json);
    if ((reply.status == 200 || reply.status == 201) && out->cluster != 0 && out->index != 0)
        return 0;
    /* A 4xx is final, except 429, a proxy's 408, and a 404 while the server waits to be
     * expected. */
    if (reply.status == 404 && j->waits)
        err = ERR_NOT_FOUND;
    else
        err = reply.status >= 400 && reply.status < 500 && reply.status != 429 && reply.status != 408 ? ERR_REFUSED
                                                                                                      : ERR_UNREACHABLE;
    return why_set(why, err, "%s answers %d %s", address_format(&target, at, sizeof at), reply.status, reply.line);
}

static int next_target(struct view *rest, struct address *out)
{
    char text[ADDRESS_MAX];

    return text_copy(text, sizeof text, text_cut(rest, ',')) == 0 ? address_parse_url(text, 0, out) : ERR_INVALID;
}

static bool pause_or_stop(const struct join_request *j, raft_time until)
{
    while (j->stop == NULL || !j->stop(j->stop_context)) {
        if (clock_now_ms() >= until)
            return false;
        nanosleep(&(struct timespec){.tv_nsec = BACKOFF_STEP_MS * 1000000L}, NULL);
    }
    return true;
}

int join_run(const struct join_request *j, struct joined *out, struct why *why)
{
    const raft_time backoff_max = j->waits ? BACKOFF_WAITING_MS : BACKOFF_MAX_MS;
    bool told = false;
    raft_time until = clock_now_ms() + j->timeout_ms, backoff = BACKOFF_FIRST_MS;
    struct view rest = {NULL, 0};
    struct address target;
    char at[ADDRESS_MAX];
    int err = 0;

    for (unsigned tries = 1;; tries++) {
        raft_time now = clock_now_ms(), left = until > now ? until - now : 1;

        if (rest.size == 0)
            rest = view_of_text(j->targets);
        if (next_target(&rest, &target) != 0)
            return why_set(why, ERR_INVALID, "-join wants HOST:PORT[,HOST:PORT...], not \"%s\"", j->targets);
        if (pause_or_stop(j, now))
            return why_set(why, ERR_STOPPED, "stopped while joining");
        log_at(told ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO, "Attempting to join leader: %s attempt=%u",
               address_format(&target, at, sizeof at), tries);
        err = attempt(j, target, left < ATTEMPT_MS ? (int)left : ATTEMPT_MS, out, why);
        if (err == 0 || err == ERR_REFUSED)
            return err;
        /* A server that waits to be added logs that once, and then nothing above DEBUG. */
        if (err == ERR_NOT_FOUND && !told)
            log_info("waiting to be added to the cluster: name=%s peer=%s", j->name, j->peer);
        told = told || err == ERR_NOT_FOUND;
        log_at(told ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN, "join failed: target=%s attempt=%u error=\"%s\"",
               address_format(&target, at, sizeof at), tries, why->text);
        now = clock_now_ms();
        if (now + backoff >= until)
            break;
        if (rest.size == 0) {
            (void)pause_or_stop(j, now + backoff);
            backoff = backoff * 2 < backoff_max ? backoff * 2 : backoff_max;
        }
    }
    struct why last = *why;

    return why_set(why, ERR_TIMEOUT,
                   "no cluster joined through %s within %llu ms (-join-timeout); the last error: %.260s", j->targets,
                   (unsigned long long)j->timeout_ms, last.text);
}

/* Gets {"cluster":0|ID,"id","name"}, and where the server has them "peer", its address for members,
 * and "forming", the list of its -cluster. *to is set to the address that answered. NULL: *why. */
static json_t *get_identity(struct address *to, int timeout_ms, struct why *why)
{
    struct reply reply;
    char at[ADDRESS_MAX];

    if (send_request(NULL, "GET", to, "/cluster/identity", NULL, timeout_ms, &reply, why) != 0)
        return NULL;
    if (reply.status == 200 && reply.json != NULL)
        return reply.json;
    json_decref(reply.json);
    why_set(why, 0, "%s does not tell its identity: status %d", address_format(to, at, sizeof at), reply.status);
    return NULL;
}

/* *to is set to the address that answered. */
static void identify(struct address *to, int timeout_ms, struct join_self *out)
{
    json_auto_t *answer = get_identity(to, timeout_ms, NULL);
    const char *name = json_string_value(json_object_get(answer, "name")),
               *peer = json_string_value(json_object_get(answer, "peer"));

    *out = (struct join_self){.cluster = json_number(answer, "cluster"), .id = json_number(answer, "id")};
    out->protocol = json_number(answer, "protocol");
    if (name != NULL && member_name_valid(name))
        snprintf(out->name, sizeof out->name, "%s", name);
    if (peer != NULL)
        (void)address_normalise(peer, 0, out->peer);
}

void join_identify(const char *address, int timeout_ms, struct join_self *out)
{
    struct address target;

    *out = (struct join_self){.id = 0};
    if (address_parse(address, &target) == 0)
        identify(&target, timeout_ms, out);
}

/* Checks that the server at `target` has the name that was given with the address. */
static int check_name(struct address target, const char *name, int timeout_ms, struct why *why)
{
    json_auto_t *answer = get_identity(&target, timeout_ms, why);
    const char *found = json_string_value(json_object_get(answer, "name"));
    char at[ADDRESS_MAX];

    if (found == NULL || strcmp(found, name) == 0)
        return answer != NULL ? 0 : ERR_UNREACHABLE;
    return why_set(why, ERR_REFUSED, "the server at %s is %.100s, not %s", address_format(&target, at, sizeof at),
                   found, name);
}

int join_invite(const char *address, struct join_invitation *i, int timeout_ms, struct why *why)
{
    raft_time until = clock_now_ms() + (raft_time)timeout_ms, now;
    struct address target;
    struct reply reply;
    json_t *request = NULL;
    int err = address_parse(address, &target);

    if (err == 0 && i->name[0] != '\0')
        err = check_name(target, i->name, timeout_ms, why);
    if (err != 0)
        return err;
    now = clock_now_ms();
    request = json_pack("{s:I, s:s, s:b, s:I}", "cluster", (json_int_t)i->cluster, "leader", i->leader, "learner",
                        (int)i->learner, "replaces", (json_int_t)i->replaces);
    CHECK(request != NULL);
    err = send_request(&i->secret, "POST", &target, "/cluster/invitation", request,
                       until > now ? (int)(until - now) : 0, &reply, why);
    if (err != 0)
        return err;
    i->id = json_number(reply.json, "id");
    json_decref(reply.json);
    if (reply.status == 200 && i->id != 0)
        return 0;
    return why_set(why, ERR_REFUSED, "%s answers %d %s", address, reply.status, reply.line);
}

int join_change(const struct join_change *c, int timeout_ms, int *status, struct why *why)
{
    char path[80];
    struct address target;
    struct reply reply;
    json_t *request = NULL;
    int err = address_parse(c->leader, &target);

    if (err != 0)
        return err;
    if (!c->remove)
        request = json_pack("{s:s, s:s*, s:s*}", "role", "learner", "client", c->client[0] != '\0' ? c->client : NULL,
                            "peer", c->peer[0] != '\0' ? c->peer : NULL);
    snprintf(path, sizeof path, "/cluster/members/%llu%s", (unsigned long long)c->member, c->force ? "?force=1" : "");
    err = send_request(&c->secret, c->remove ? "DELETE" : "PUT", &target, path, request, timeout_ms, &reply, why);
    *status = reply.status;
    json_decref(reply.json);
    if (err == 0 && *status >= 300)
        why_set(why, 0, "%s answers %d %s", c->leader, *status, reply.line);
    return err;
}

/* ---- the first start with -cluster ---- */

enum standing { STANDING_FREE, STANDING_UNKNOWN, STANDING_MEMBER };

/* Asks one server. *why: the reason, if the result is UNKNOWN. */
static enum standing ask(struct view target, const char *list, struct why *why)
{
    struct address address;
    struct view rest = target;
    json_auto_t *answer = next_target(&rest, &address) == 0 ? get_identity(&address, ASK_MS, why) : NULL;
    const json_t *cluster = json_object_get(answer, "cluster");
    const char *theirs = json_string_value(json_object_get(answer, "forming"));

    if (!json_is_integer(cluster))
        return STANDING_UNKNOWN;
    if (json_integer_value(cluster) != 0)
        return STANDING_MEMBER;
    if (list == NULL || (theirs != NULL && strcmp(theirs, list) == 0))
        return STANDING_FREE;
    why_set(why, 0, "%.*s was not started with the same -cluster: \"%.120s\" there, \"%.120s\" here", (int)target.size,
            (const char *)target.data, theirs != NULL ? theirs : "", list);
    return STANDING_UNKNOWN;
}

/* The first member of the list bootstraps the cluster, and the others join. There is only one
 * cluster then, unless the first member loses its data and bootstraps again. So it waits until each
 * other member has answered that it belongs to no cluster. A majority of the list would not do: of
 * three members, the first could have lost its data and reach one that has not joined yet, while
 * the third, which has joined and keeps acknowledged writes, is unreachable. If no other member
 * belongs to a cluster, nothing is left of one that the first had bootstrapped, so a new one
 * contradicts nothing. If one does, the first member joins through it or another, which also says
 * what to do about a member that lost its data.
 *
 * A member that has bootstrapped or joined asks no other, so an existing cluster does not need all
 * members to be up. */
int join_ask_others(const struct join_request *j, bool *taken, struct why *why)
{
    const raft_time until = clock_now_ms() + j->timeout_ms;
    struct why missing = {"the first member of the list has not bootstrapped it"}, told = {""};

    do {
        enum standing all = STANDING_FREE;

        for (struct view rest = view_of_text(j->targets); rest.size > 0 && all != STANDING_MEMBER;) {
            enum standing one = ask(text_cut(&rest, ','), j->forming, &missing);

            all = one == STANDING_FREE ? all : one;
        }
        *taken = all == STANDING_MEMBER;
        if (*taken || (all == STANDING_FREE && j->bootstraps))
            return 0;
        if (j->bootstraps && strcmp(missing.text, told.text) != 0)
            log_info("waiting for all members to form the cluster: missing=\"%s\"", missing.text);
        told = missing;
        if (pause_or_stop(j, clock_now_ms() + ASK_PAUSE_MS))
            return why_set(why, ERR_STOPPED, "stopped while the cluster was being formed");
    } while (clock_now_ms() < until + ASK_PAUSE_MS);
    return why_set(why, ERR_TIMEOUT,
                   "no cluster was formed within %llu ms (-join-timeout): all of the list must be up at its first "
                   "start; %.200s",
                   (unsigned long long)j->timeout_ms, missing.text);
}

/* ---- the seeker: finds members after all have moved ---- */

struct seeker_job {
    struct view rest; /* of shared.address.seeds */
    int timeout_ms;
    struct address target;
    struct join_self found; /* the server there */
    bool told;              /* a seed that belongs to another cluster was logged */
};

static void *seeker_job_new(const struct task_context *c)
{
    struct seeker_job *j = xcalloc(1, sizeof *j);

    j->timeout_ms = (int)c->election_ms;
    return j;
}

static raft_time seeker_due(const struct shared *s, unsigned which)
{
    raft_time first = s->leader.heard_at + SEEK_AFTER_MS;

    (void)which;
    if (s->address.seeds == NULL || s->lifecycle.phase != PHASE_SERVING || s->lifecycle.stopping ||
        s->lifecycle.failure != 0)
        return RAFT_NEVER;
    if (!s->address.seeds_asked)
        return s->address.seek_at;
    if (raft_leader(s->raft) != 0)
        return RAFT_NEVER;
    return s->address.seek_at > first ? s->address.seek_at : first;
}

static void seeker_take(struct shared *s, raft_time now, void *job)
{
    struct seeker_job *j = job;

    s->address.seek_at = now + SEEK_MS;
    if (j->rest.size == 0)
        j->rest = view_of_text(s->address.seeds);
    if (next_target(&j->rest, &j->target) != 0)
        s->address.seeds = NULL;
    s->address.seeds_asked = s->address.seeds_asked || j->rest.size == 0;
}

static void seeker_work(void *job)
{
    struct seeker_job *j = job;

    identify(&j->target, j->timeout_ms, &j->found);
}

static void seeker_done(struct shared *s, raft_time now, void *job)
{
    struct seeker_job *j = job;
    struct join_self *f = &j->found;
    const struct member *m = membership_find(&s->membership, f->id);
    struct address known;
    char at[ADDRESS_MAX];

    (void)now;
    if (f->cluster != 0 && f->cluster != s->self.cluster && !j->told) {
        log_warn("-join or -cluster names a server of another cluster, and this server stays in its own: address=%s "
                 "cluster=%llu own-cluster=%llu to-do=\"to join that cluster, start this server with a new DATADIR\"",
                 address_format(&j->target, at, sizeof at), (unsigned long long)f->cluster,
                 (unsigned long long)s->self.cluster);
        j->told = true;
    }
    if (f->cluster != s->self.cluster || f->id == s->self.id || raft_leader(s->raft) != 0)
        return;
    if (f->peer[0] == '\0' && m != NULL && address_parse(m->peer, &known) == 0) {
        j->target.port = known.port; /* most likely the host has changed, and the port has not */
        address_format(&j->target, f->peer, sizeof f->peer);
    }
    if (f->peer[0] != '\0')
        peers_note_found(s, f->id, f->peer);
}

const struct task_ops seeker_ops = {
    .name = "seeker",
    .job_new = seeker_job_new,
    .job_free = free,
    .due = seeker_due,
    .take = seeker_take,
    .work = seeker_work,
    .done = seeker_done,
};
