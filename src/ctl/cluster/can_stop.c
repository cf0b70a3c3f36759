/* The subcommand members can-stop: it waits until the cluster would keep serving without a member.
 *
 * The leader notices a dead voter only after an election timeout, and a broken link between
 * followers after 15 seconds, so its view can only exclude a voter. A voter counts if it proves
 * itself now. A linearizable read shows that it reaches the leader and has applied the log. GET
 * /activity makes it exchange a message with each member, on the links that an election uses.
 * Neither touches the disk of an idle member, so the voter must also store a new entry. */
#include <err.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "ctl/client/fields.h"
#include "ctl/cluster/mesh.h"
#include "ctl/cluster/status_advice.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/progress.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "ctl/members/member_poll.h"
#include "wire/members.h"

enum verdict {
    VERDICT_SERVES,
    VERDICT_PAUSES, /* with too few voters, as -with-pause permits */
    VERDICT_NOT_YET,
    VERDICT_TOO_FEW_VOTERS
};

struct check {
    struct client *client;
    const struct arguments *args;
    json_t *cluster;      /* the latest response to GET /cluster, if possible the leader's */
    struct bytes message; /* the obstacles, or why there is none; it ends with a NUL */
};

/* The voters, except the member to stop, that have passed their checks so far. */
struct voters {
    const json_t *list[RAFT_MEMBERS_MAX];
    unsigned count;
};

static json_t *members_of(const struct check *c)
{
    return json_object_get(c->cluster, "members");
}

static const char *name_of(const json_t *member)
{
    return field_text(member, "name");
}

static bool is_leader(const struct check *c, const json_t *member)
{
    return field_number(member, "id") == field_number(c->cluster, "leader_id");
}

/* Adds a clause to the message. */
[[gnu::format(printf, 2, 3)]]
static void say(struct check *c, const char *format, ...)
{
    struct why clause;
    va_list args;

    va_start(args, format);
    vsnprintf(clause.text, sizeof clause.text, format, args);
    va_end(args);
    if (c->message.size > 0) {
        c->message.size--; /* the NUL */
        bytes_append_text(&c->message, "; ");
    }
    visible_append(&c->message, view_of_text(clause.text));
    bytes_append_char(&c->message, '\0');
}

/* ---- the member to stop ---- */

/* A member that was started as etcd is listed under a shortened name if its own does not fit. */
static bool has_name_or_id(const json_t *member, const char *word)
{
    char name[MEMBER_NAME_MAX];
    uint64_t id = 0;

    member_name_shorten(view_of_text(word), name);
    if (strcmp(name_of(member), name) == 0)
        return true;
    return text_u64(word, INT64_MAX, &id) == 0 && id == (uint64_t)field_number(member, "id");
}

static bool has_address(const json_t *member, const char *word)
{
    struct address address;

    if (address_parse(field_text(member, "client"), &address) != 0)
        return false;
    return strcasecmp(field_text(member, "client"), word) == 0 || strcasecmp(address.host, word) == 0;
}

static json_t *find_target_or_exit(const struct check *c)
{
    const char *word = c->args->operands[0];
    json_t *at_address = NULL;
    unsigned count = 0;

    for (size_t i = 0; i < json_array_size(members_of(c)); i++) {
        json_t *member = json_array_get(members_of(c), i);

        if (has_name_or_id(member, word))
            return member;
        if (has_address(member, word)) {
            at_address = member;
            count++;
        }
    }
    if (count == 0)
        errx(EXIT_REFUSED, "no member has the name, id or address %s; see raftctl members list", word);
    if (count > 1)
        errx(EXIT_REFUSED, "%u members have the address %s; specify a name from raftctl members list", count, word);
    return at_address;
}

/* The leader may not have heard yet of a member that has just started. */
static bool is_down(const struct check *c, json_t *member)
{
    if (field_is_true(member, "active"))
        return false;
    member_poll_add_status(c->client, members_of(c), member);
    return strcmp(field_text(member, "error"), MEMBER_POLL_NO_RESPONSE) == 0;
}

/* ---- the leader ---- */

/* Returns whether that member leads. Its response then replaces c->cluster. */
static bool take_view_of(struct check *c, const json_t *member)
{
    json_auto_t *cluster = member_poll_ask(c->client, member, "/cluster", client_probe_ms(c->client));

    if (field_number(cluster, "cluster") != field_number(c->cluster, "cluster"))
        return false;
    if (!member_poll_is_from_leader(cluster))
        return false;
    json_decref(c->cluster);
    c->cluster = json_incref(cluster);
    return true;
}

static bool ask_leader(struct check *c)
{
    json_auto_t *members = json_incref(members_of(c));

    for (size_t i = 0; i < json_array_size(members); i++)
        if (is_leader(c, json_array_get(members, i)) && take_view_of(c, json_array_get(members, i)))
            return true;
    for (size_t i = 0; i < json_array_size(members); i++)
        if (!is_leader(c, json_array_get(members, i)) && take_view_of(c, json_array_get(members, i)))
            return true;
    say(c, "no leader responds at its client address; see raftctl status");
    return false;
}

/* The checks take time, and say nothing about another leader or other voters. Pointers into
 * c->cluster are invalid afterwards. */
static bool is_unchanged(struct check *c)
{
    const long term = field_number(c->cluster, "term");
    const long config_index = field_number(c->cluster, "config_index");

    if (!ask_leader(c))
        return false;
    if (field_number(c->cluster, "term") == term && field_number(c->cluster, "config_index") == config_index)
        return true;
    say(c, "the leader or the membership has just changed");
    return false;
}

/* ---- one voter; each check says why it has failed ---- */

/* Members that were started as etcd may all advertise a load balancer. */
static bool shares_address(const struct check *c, const json_t *voter)
{
    for (size_t i = 0; i < json_array_size(members_of(c)); i++) {
        const json_t *other = json_array_get(members_of(c), i);

        if (other != voter && strcmp(field_text(other, "client"), field_text(voter, "client")) == 0)
            return true;
    }
    return false;
}

static bool serves_linearizable_read(const struct check *c, const json_t *voter)
{
    json_decref(member_poll_ask(c->client, voter, "/readyz/linearizable_read", client_probe_ms(c->client)));
    return c->client->response.status == HTTP_OK;
}

static bool check_serving(struct check *c, json_t *voter)
{
    const char *name = name_of(voter);

    if (field_has_text(voter, "client") && shares_address(c, voter)) {
        say(c, "%s cannot be checked, because it shares its client address with another member", name);
        return false;
    }
    member_poll_add_status(c->client, members_of(c), voter);
    const json_t *status = json_object_get(voter, "status");
    if (status == NULL) {
        say(c, "%s at %s: %s", name, field_text(voter, "client"), field_text(voter, "error"));
        return false;
    }
    if (!field_is_true(status, "ready")) {
        say(c, "%s is not ready: %s", name, field_text(status, "reason"));
        return false;
    }
    if (field_number(status, "cluster") != field_number(c->cluster, "cluster") ||
        field_number(status, "term") != field_number(c->cluster, "term")) {
        say(c, "%s does not follow the leader", name);
        return false;
    }
    if (serves_linearizable_read(c, voter))
        return true;
    say(c, "%s serves no linearizable read: it is behind, its disk hangs, or it cannot reach the leader or a majority",
        name);
    return false;
}

static const char *find_impediment(json_t *voter)
{
    if (status_has_condition(voter, "no_space") || status_has_condition(voter, "little_space"))
        return "lacks space";
    if (json_is_false(json_object_get(voter, "map_agrees")))
        return "has a store that differs from the leader's";
    /* That link may lead to the member to stop. check_links tries those that matter. */
    json_object_del(voter, "link_broken");
    return status_find_impediment(voter);
}

static bool check_able(struct check *c, json_t *voter)
{
    if (!check_serving(c, voter))
        return false;
    const char *impediment = find_impediment(voter);
    if (impediment != NULL)
        say(c, "%s %s", name_of(voter), impediment);
    return impediment == NULL;
}

/* ---- the other voters ---- */

/* Returns false if the leader is among those that fail, because it is then about to change. */
static bool check_others(struct check *c, const json_t *target, bool (*check)(struct check *c, json_t *voter),
                         struct voters *passed)
{
    bool has_leader_failed = false;

    for (size_t i = 0; i < json_array_size(members_of(c)) && i < RAFT_MEMBERS_MAX; i++) {
        json_t *member = json_array_get(members_of(c), i);

        if (member == target || !field_is_true(member, "voter"))
            continue;
        if (check(c, member))
            passed->list[passed->count++] = member;
        else if (is_leader(c, member))
            has_leader_failed = true;
    }
    return !has_leader_failed;
}

static void exit_if_refused(const struct http_response *response)
{
    if (response->status == HTTP_UNAUTHORIZED || response->status == HTTP_FORBIDDEN)
        errx(EXIT_REFUSED, "only an administrator can check the voters' disks and links: %s", response->why.text);
}

static const json_t *leader_of(const struct check *c)
{
    for (size_t i = 0; i < json_array_size(members_of(c)); i++)
        if (is_leader(c, json_array_get(members_of(c), i)))
            return json_array_get(members_of(c), i);
    return NULL;
}

/* A transaction that has only a condition is an entry in the log, whether or not the condition
 * holds. It changes neither a key nor the store's revision. */
static bool commit_entry(struct check *c)
{
    const struct http_response *response = &c->client->response;
    const json_t *leader = leader_of(c);
    const struct http_request txn = {.method = "POST",
                                     .path = "/txn",
                                     .body = view_of_text("{\"key\":\"raftctl members can-stop\",\"etag\":0}\n"),
                                     .limit_ms = client_probe_ms(c->client)};

    client_request_member(c->client, member_poll_address(leader), &txn);
    exit_if_refused(response);
    if (response->status == HTTP_OK || response->status == HTTP_PRECONDITION_FAILED)
        return true;
    say(c, "the leader, %s, commits no new entry: %s", name_of(leader), response->why.text);
    return false;
}

/* Drops the voters that do not store a new entry. A member applies only what is on its own disk, so
 * a linearizable read after the commit is the proof. */
static bool check_disks(struct check *c, struct voters *able, unsigned needed)
{
    struct voters storing = {};

    if (needed == 0)
        return true;
    if (!commit_entry(c))
        return false;
    for (unsigned i = 0; i < able->count; i++) {
        if (serves_linearizable_read(c, able->list[i]))
            storing.list[storing.count++] = able->list[i];
        else
            say(c, "%s has not stored a new entry: check its disk", name_of(able->list[i]));
    }
    *able = storing;
    return able->count >= needed;
}

static bool has_responded(const json_t *activity, const json_t *member)
{
    const json_t *rows = json_object_get(activity, "members");

    for (size_t i = 0; i < json_array_size(rows); i++)
        if (field_number(json_array_get(rows, i), "id") == field_number(member, "id"))
            return strcmp(field_text(json_array_get(rows, i), "state"), "ok") == 0;
    return false;
}

/* A question and its response use both directions, so only the later voters of the list matter. */
static void try_links_of(struct check *c, const struct voters *able, unsigned from, struct mesh *mesh)
{
    const struct http_response *response = &c->client->response;
    const json_t *voter = able->list[from];
    json_auto_t *activity =
        member_poll_ask(c->client, voter, "/activity", SERVICE_SURVEY_MS + client_probe_ms(c->client));

    exit_if_refused(response);
    if (activity == NULL) {
        say(c, "the links of %s cannot be checked: %s", name_of(voter), response->why.text);
        return;
    }
    for (unsigned to = from + 1; to < able->count; to++) {
        if (has_responded(activity, able->list[to]))
            mesh_link(mesh, from, to);
        else
            say(c, "%s and %s cannot reach each other at their peer addresses", name_of(voter),
                name_of(able->list[to]));
    }
}

/* The links matter even if a follower stops, because it may have become the leader by then. */
static bool check_links(struct check *c, const struct voters *able, unsigned needed)
{
    struct mesh mesh = {.count = able->count};

    for (unsigned from = 0; from + 1 < able->count; from++)
        try_links_of(c, able, from, &mesh);
    return mesh_largest_group(&mesh) >= needed;
}

/* ---- the verdict ---- */

static unsigned count_voters(const struct check *c)
{
    unsigned count = 0;

    for (size_t i = 0; i < json_array_size(members_of(c)); i++)
        count += field_is_true(json_array_get(members_of(c), i), "voter");
    return count;
}

/* The cluster does not depend on this member now, so it only has to be serving. */
static enum verdict judge_idle(struct check *c, const json_t *target, const char *reason)
{
    struct voters serving = {};

    if (!check_others(c, target, check_serving, &serving) || serving.count <= count_voters(c) / 2)
        return VERDICT_NOT_YET;
    if (!is_unchanged(c))
        return VERDICT_NOT_YET;
    bytes_reset(&c->message);
    say(c, "%s", reason);
    return VERDICT_SERVES;
}

static enum verdict judge_voter(struct check *c, const json_t *target)
{
    const unsigned voters = count_voters(c);
    const unsigned majority = voters / 2 + 1;
    const bool pauses = voters - 1 < majority;
    const unsigned needed = pauses ? voters - 1 : majority;
    const char *too_few = voters == 1 ? "it is the only voter" : "a majority needs both voters";
    struct voters able = {};

    if (pauses && !c->args->with_pause) {
        say(c, "%s; add voters, or specify -with-pause to accept that the cluster pauses", too_few);
        return VERDICT_TOO_FEW_VOTERS;
    }
    if (!check_others(c, target, check_able, &able) || able.count < needed)
        return VERDICT_NOT_YET;
    if (!check_disks(c, &able, needed))
        return VERDICT_NOT_YET;
    if (!check_links(c, &able, needed) || !is_unchanged(c))
        return VERDICT_NOT_YET;
    bytes_reset(&c->message);
    if (pauses) {
        say(c, "%s, so the cluster pauses until it is back", too_few);
        return VERDICT_PAUSES;
    }
    say(c, "a majority of the %u voters serves without it", voters);
    return VERDICT_SERVES;
}

static enum verdict judge(struct check *c)
{
    bytes_reset(&c->message);
    if (json_array_size(members_of(c)) == 0) {
        client_request_members_or_exit(c->client, "/cluster");
        json_decref(c->cluster);
        c->cluster = fields_parse(&c->client->body);
    }
    if (!ask_leader(c))
        return VERDICT_NOT_YET;
    json_t *target = find_target_or_exit(c);
    if (field_number(c->cluster, "commit") < field_number(c->cluster, "config_index")) {
        say(c, "a membership change is in progress");
        return VERDICT_NOT_YET;
    }

    if (!field_is_true(target, "voter"))
        return judge_idle(c, target, "it is a learner");
    if (is_down(c, target))
        return judge_idle(c, target, "it is already down");
    return judge_voter(c, target);
}

static void report(const struct check *c, enum verdict verdict)
{
    const bool can_stop = verdict == VERDICT_SERVES || verdict == VERDICT_PAUSES;
    const char *message = (const char *)c->message.data;

    CHECK(c->message.size > 0);
    if (c->args->json) {
        json_auto_t *all =
            json_pack("{s:b, s:b, s:s}", "can_stop", can_stop, "pauses", verdict == VERDICT_PAUSES, "message", message);

        json_dumpf(all, stdout, JSON_COMPACT);
        putchar('\n');
    } else if (can_stop) {
        printf("%s can stop: %s\n", c->args->operands[0], message);
    } else {
        warnx("%s cannot stop: %s", c->args->operands[0], message);
    }
}

int run_can_stop(struct ctl *ctl)
{
    const uint64_t deadline_ms = clock_now_ms() + ctl->client.options.timeout_ms;
    struct check c = {.client = &ctl->client, .args = &ctl->args, .message.limit = BYTES_NO_LIMIT};
    struct progress line = {};
    enum verdict verdict = judge(&c);

    while (verdict == VERDICT_NOT_YET && clock_now_ms() < deadline_ms) {
        progress_show_wait(&line, (const char *)c.message.data);
        usleep(CAN_STOP_PAUSE_US);
        verdict = judge(&c);
    }
    progress_erase(&line);
    report(&c, verdict);
    json_decref(c.cluster);
    bytes_clear(&c.message);
    if (verdict == VERDICT_TOO_FEW_VOTERS)
        return EXIT_UNMET;
    return verdict == VERDICT_NOT_YET ? EXIT_NOT_APPLIED : EXIT_DONE;
}
