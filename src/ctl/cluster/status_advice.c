#include "ctl/cluster/status_advice.h"

#include <string.h>

#include "base/text.h"
#include "ctl/client/fields.h"
#include "ctl/io/shell.h"

bool status_has_condition(const json_t *member, const char *code)
{
    const json_t *conditions = json_object_get(json_object_get(member, "status"), "conditions");

    for (size_t i = 0; i < json_array_size(conditions); i++)
        if (strcmp(field_text(json_array_get(conditions, i), "code"), code) == 0)
            return true;
    return false;
}

const char *status_find_impediment(const json_t *member)
{
    if (field_is_true(member, "full"))
        return "waits for space";
    if (field_is_true(member, "needs_snapshot"))
        return "needs a snapshot";
    if (field_is_true(member, "link_broken"))
        return "lacks a link to another voter";
    return status_has_condition(member, "stalled") ? "is stalled" : NULL;
}

static bool any_has_condition(const json_t *members, const char *code)
{
    for (size_t i = 0; i < json_array_size(members); i++)
        if (status_has_condition(json_array_get(members, i), code))
            return true;
    return false;
}

static bool any_has_critical_condition(const json_t *servers)
{
    for (size_t i = 0; i < json_array_size(servers); i++) {
        const json_t *status = json_object_get(json_array_get(servers, i), "status");
        const json_t *conditions = json_object_get(status, "conditions");

        for (size_t k = 0; k < json_array_size(conditions); k++)
            if (strcmp(field_text(json_array_get(conditions, k), "severity"), "critical") == 0)
                return true;
    }
    return false;
}

void status_advise_on_joining(struct bytes *verdict, const json_t *joining)
{
    bytes_append_text(verdict, "nothing can be written from here: ");
    if (any_has_condition(joining, "takeover_waiting")) {
        bytes_append_text(verdict, "raftd has not taken over from etcd yet; see the condition takeover_waiting");
        return;
    }
    bytes_append_text(verdict, "the servers that respond have not joined a cluster yet; ");
    if (any_has_critical_condition(joining))
        bytes_append_text(verdict, "see their conditions");
    else
        bytes_append_text(verdict, "start the others, or list a member in -servers");
}

/* etcd's MemberAdd gives a member no name, so its ID serves as one. */
static bool is_unnamed(const json_t *member)
{
    uint64_t id = 0;

    return text_u64(field_text(member, "name"), UINT64_MAX, &id) == 0 && id == (uint64_t)field_number(member, "id");
}

void status_advise_on_missing(struct bytes *verdict, const char *invocation, const json_t *members,
                              const json_t *missing)
{
    const char *name = field_text(missing, "name"), *peer = field_text(missing, "peer");

    if (field_exists(missing, "status")) {
        bytes_printf(verdict,
                     "; %s is running, but the leader cannot reach it at its peer address %s, or gets no response; "
                     "check the firewalls of both members' peer ports, and their logs",
                     name, peer);
    } else if (field_has_text(missing, "client")) {
        bytes_printf(verdict, "; start %s, or if its data are lost: %s members replace %s ", name, invocation, name);
        shell_quote(verdict, field_text(missing, "client"));
    } else if (field_is_true(missing, "from_etcd")) {
        bytes_printf(verdict, "; restart %s as raftd with its usual flags, to complete the takeover", name);
    } else if (!is_unnamed(missing)) {
        bytes_printf(verdict,
                     "; start %s with an empty DATADIR, and -cluster or -join (as etcd: "
                     "--initial-cluster-state=existing)",
                     name);
    } else if (any_has_condition(members, "takeover_incomplete")) {
        bytes_append_text(verdict, "; see the condition takeover_incomplete");
    } else {
        bytes_printf(verdict, "; start the server that was added at %s, or run: %s members remove %s", peer, invocation,
                     name);
    }
}

void status_count_server(struct cluster_census *census, const char *server, const json_t *report)
{
    const long cluster = field_number(report, "cluster");

    if (cluster == 0) /* the server has not responded, or has not joined */
        return;
    if (cluster == census->cluster)
        return;
    if (census->first == NULL)
        *census = (struct cluster_census){.first = server, .cluster = cluster};
    else if (census->other == NULL)
        census->other = server;
}

void status_advise_on_clusters(struct bytes *out, const struct cluster_census *census)
{
    bytes_printf(out,
                 "%s and %s belong to different clusters, which share no keys; correct the addresses, or stop the "
                 "server that should have joined, move its data directory away, and start it with -join",
                 census->first, census->other);
}
