/* The subcommand status: it asks every member, and judges whether the cluster can be written to. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "ctl/client/fields.h"
#include "ctl/cluster/status_advice.h"
#include "ctl/cluster/status_table.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "ctl/members/member_poll.h"

/* Any key will do for a read that is expected to fail. */
#define ANY_KEY_PATH "/db/%00"

/* The responses to GET /cluster. Each of their members has got its "status" or an "error". */
struct status_poll {
    json_t *first;         /* of the first server that answered */
    json_t *of_leader;     /* only the leader knows who is active and who lags; NULL: none came */
    const json_t *witness; /* a member of `first` that answered, if possible the leader; or NULL */
    json_t *joining;       /* the servers of -servers that respond, but have not joined a cluster */
    struct bytes warning;  /* not empty if -servers names servers of different clusters */
};

struct votes {
    int can_lose;          /* further voters; negative if those that respond are no majority */
    const json_t *missing; /* a member that does not respond, if possible a voter; NULL: all do */
    const json_t *impeded; /* a voter that responds, but adds no fault tolerance; NULL: none */
};

static json_t *members_of(const json_t *cluster)
{
    return json_object_get(cluster, "members");
}

/* ---- asking ---- */

static void add_statuses(struct client *client, json_t *members)
{
    for (size_t i = 0; i < json_array_size(members); i++)
        member_poll_add_status(client, members, json_array_get(members, i));
}

static bool says_it_leads(const json_t *member)
{
    return strcmp(field_text(json_object_get(member, "status"), "role"), "leader") == 0;
}

static const json_t *choose_witness(const json_t *members)
{
    const json_t *witness = NULL;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (says_it_leads(member) || (witness == NULL && field_exists(member, "status")))
            witness = member;
    }
    return witness;
}

static const json_t *find_by_address(const json_t *members, const char *address)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (strcmp(field_text(member, "client"), address) == 0)
            return member;
    }
    return NULL;
}

/* Returns whether the poll has left nothing to find out about the server at its address. */
static bool is_polled(const json_t *member)
{
    if (field_exists(member, "status"))
        return true;
    return strcmp(field_text(member, "error"), MEMBER_POLL_NO_RESPONSE) == 0;
}

/* If DNS fails on this machine too, a member that reports `dns_fails` can be reached only at its
 * address in -servers. The status from that address then replaces the member's error. */
static void keep_dns_report(const json_t *members, json_t *status)
{
    json_auto_t *server = json_pack("{s:O?}", "status", status);

    if (!status_has_condition(server, "dns_fails"))
        return;
    for (size_t i = 0; i < json_array_size(members); i++) {
        json_t *member = json_array_get(members, i);

        if (field_number(member, "id") != field_number(status, "id"))
            continue;
        if (!field_exists(member, "error"))
            continue;
        json_object_del(member, "error");
        json_object_set(member, "status", status);
    }
}

/* No member lists a server that has not joined, so only the server itself can report its
 * conditions. The same holds for a server of another cluster. */
static void ask_listed_servers(struct status_poll *poll, struct client *client)
{
    const json_t *members = members_of(poll->first);
    struct cluster_census census = {};

    for (unsigned i = 0; i < client->options.server_count; i++) {
        const char *address = client->options.servers[i];
        json_auto_t *server = json_pack("{s:s}", "client", address);
        const json_t *member = find_by_address(members, address);

        if (member != NULL && is_polled(member)) {
            status_count_server(&census, address, json_object_get(member, "status"));
            continue;
        }
        json_auto_t *status = member_poll_ask(client, server, "/status", client_probe_ms(client));
        status_count_server(&census, address, status);
        keep_dns_report(members, status);
        if (strcmp(field_text(status, "role"), "joining") != 0)
            continue;
        json_object_set(server, "status", status);
        json_array_append(poll->joining, server);
    }
    if (census.other != NULL)
        status_advise_on_clusters(&poll->warning, &census);
}

static void poll_init(struct status_poll *poll, struct client *client)
{
    client_request_members_or_exit(client, "/cluster");
    *poll = (struct status_poll){.first = fields_parse(&client->body), .joining = json_array()};
    bytes_init(&poll->warning, BYTES_NO_LIMIT);
    add_statuses(client, members_of(poll->first));
    ask_listed_servers(poll, client);
    poll->witness = choose_witness(members_of(poll->first));
    if (says_it_leads(poll->witness)) {
        poll->of_leader = member_poll_ask(client, poll->witness, "/cluster", client_probe_ms(client));
        add_statuses(client, members_of(poll->of_leader));
    }
    /* Through a tunnel or proxy the members' own addresses may be out of reach. */
    if (poll->of_leader == NULL && member_poll_is_from_leader(poll->first))
        poll->of_leader = json_incref(poll->first);
}

static void poll_clear(struct status_poll *poll)
{
    json_decref(poll->first);
    json_decref(poll->of_leader);
    json_decref(poll->joining);
    bytes_clear(&poll->warning);
}

/* The best list that there is. */
static json_t *poll_members(const struct status_poll *poll)
{
    return members_of(poll->of_leader != NULL ? poll->of_leader : poll->first);
}

/* ---- judging ---- */

/* It responds to the leader, or without a leader to raftctl. */
static bool responds(const struct status_poll *poll, const json_t *member)
{
    if (poll->of_leader != NULL)
        return field_is_true(member, "active");
    return !field_exists(member, "error");
}

static struct votes count_votes(const struct status_poll *poll)
{
    const json_t *members = poll_members(poll);
    const json_t *missing = NULL;
    const json_t *impeded = NULL;
    int voters = 0;
    int responding = 0;
    int impeded_count = 0;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (missing == NULL && !responds(poll, member))
            missing = member;
        if (!field_is_true(member, "voter"))
            continue;
        voters++;
        if (!responds(poll, member)) {
            missing = member;
            continue;
        }
        responding++;
        if (status_find_impediment(member) != NULL) {
            impeded_count++;
            impeded = member;
        }
    }
    const int spare = responding - (voters / 2 + 1);
    const int can_lose = spare < 0 ? spare : MAX(spare - impeded_count, 0);
    return (struct votes){.can_lose = can_lose, .missing = missing, .impeded = impeded};
}

/* Without a leader only the refusal of a read tells since when the other members are silent. */
static void append_silences(struct bytes *verdict, struct client *client, const struct status_poll *poll)
{
    const struct http_response *response = &client->response;

    if (poll->of_leader != NULL || poll->witness == NULL)
        return;
    json_decref(member_poll_ask(client, poll->witness, ANY_KEY_PATH, CLIENT_RESPONSE_MS));
    if (response->status == HTTP_UNAVAILABLE && response->reason.text[0] != '\0')
        bytes_printf(verdict, "; %s", response->reason.text);
}

/* The reason for which that member leads but sets no key; NULL: there is none. */
static const char *find_obstacle(const json_t *member)
{
    const json_t *conditions = json_object_get(json_object_get(member, "status"), "conditions");

    if (!says_it_leads(member)) /* a full follower stops no write */
        return NULL;
    for (size_t i = 0; i < json_array_size(conditions); i++)
        if (field_is_true(json_array_get(conditions, i), "stops_writes"))
            return field_text(json_array_get(conditions, i), "message");
    return NULL;
}

/* A leader stays ready while a majority agrees with its store. */
static bool refuses_reads(const json_t *member)
{
    if (!says_it_leads(member) || !status_has_condition(member, "stores_differ"))
        return false;
    return !field_is_true(json_object_get(member, "status"), "ready");
}

/* Writes the last line of the status, and returns whether the cluster can be written to. */
static bool judge(struct bytes *verdict, struct client *client, const struct status_poll *poll, struct votes votes)
{
    bool leader_responds = poll->of_leader != NULL;
    bool leader_is_known = field_number(poll->first, "leader_id") != 0;
    const char *obstacle = find_obstacle(poll->witness);

    if (json_array_size(members_of(poll->first)) == 0) {
        status_advise_on_joining(verdict, poll->joining);
        return false;
    }
    if (!leader_responds && leader_is_known) {
        bytes_append_text(verdict, "the state is unknown: there is a leader, but it does not respond at its address; "
                                   "writes may still be forwarded; try again, or from the leader's machine");
        return false;
    }
    if (votes.can_lose < 0) {
        bytes_append_text(verdict, "nothing can be written: no majority is reachable");
        append_silences(verdict, client, poll);
        bytes_append_text(verdict, "; start the members that are down, or if they are lost: raftd recover");
        return false;
    }
    if (!leader_responds) {
        bytes_append_text(verdict, "nothing can be written: no leader is reachable");
        append_silences(verdict, client, poll);
        bytes_append_text(verdict, "; see journalctl -u raftd");
        return false;
    }
    if (obstacle != NULL) {
        bytes_append_text(verdict, "nothing can be written: ");
        visible_append(verdict, view_of_text(obstacle));
        return false;
    }
    if (refuses_reads(poll->witness)) {
        bytes_append_text(verdict, "only stale reads succeed, until the stores are repaired");
        return true;
    }
    bytes_printf(verdict, "can lose %d more member%s", votes.can_lose, votes.can_lose == 1 ? "" : "s");
    if (votes.impeded != NULL)
        bytes_printf(verdict, "; %s %s, and does not count towards fault tolerance", field_text(votes.impeded, "name"),
                     status_find_impediment(votes.impeded));
    return true;
}

int run_status(struct ctl *ctl)
{
    struct status_poll poll;
    bytes_auto_t verdict = {.limit = BYTES_NO_LIMIT};

    poll_init(&poll, &ctl->client);
    if (!ctl->args.json) { /* before the verdict, which may take seconds */
        status_table_print(poll_members(&poll), poll.of_leader != NULL ? STATUS_FROM_LEADER : STATUS_FROM_OTHER,
                           &ctl->args);
        status_print_joining(poll.joining, ctl->args.invocation);
        if (poll.warning.size > 0)
            printf("warning: %.*s\n", (int)poll.warning.size, (const char *)poll.warning.data);
    }

    const struct votes votes = count_votes(&poll);
    bool is_writable = judge(&verdict, &ctl->client, &poll, votes);
    const bool is_readable = !refuses_reads(poll.witness);
    /* JSON must be UTF-8, which the paths in the invocation need not be. */
    if (is_writable && votes.missing != NULL)
        status_advise_on_missing(&verdict, ctl->args.json ? "raftctl" : ctl->args.invocation, poll_members(&poll),
                                 votes.missing);
    if (ctl->args.json) {
        json_auto_t *all =
            json_pack("{s:b, s:i, s:s%, s:O, s:O}", "writable", is_writable, "can_lose", votes.can_lose, "message",
                      verdict.data, verdict.size, "members", poll_members(&poll), "joining", poll.joining);

        if (poll.warning.size > 0)
            json_object_set_new(all, "warning", json_stringn((const char *)poll.warning.data, poll.warning.size));
        json_dumpf(all, stdout, JSON_COMPACT);
    } else {
        fwrite(verdict.data, 1, verdict.size, stdout);
    }
    putchar('\n');
    poll_clear(&poll);
    return is_writable && is_readable ? EXIT_DONE : EXIT_NOT_APPLIED;
}
