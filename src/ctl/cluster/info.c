/* The subcommands info and metrics: what a member says of its cluster, and of itself. */
#include <stdio.h>
#include <string.h>

#include "ctl/args/when.h"
#include "ctl/client/fields.h"
#include "ctl/cluster/status_table.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"

#define LABEL "%-10s"

/* The caller owns the response. */
static json_t *ask(struct client *client, const char *path)
{
    client_request_or_exit(client, &(struct request){.http.path = path});
    return fields_parse(&client->body);
}

/* NULL: no leader is known. */
static const json_t *find_leader(const json_t *cluster)
{
    const json_t *members = json_object_get(cluster, "members");

    for (size_t i = 0; i < json_array_size(members); i++)
        if (strcmp(field_text(json_array_get(members, i), "role"), "leader") == 0)
            return json_array_get(members, i);
    return NULL;
}

/* Only the leader compares the members. The caller owns the response; NULL: there is none. */
static json_t *ask_leader(struct client *client, const json_t *cluster)
{
    const struct http_request r = {.path = "/cluster", .limit_ms = client_probe_ms(client)};
    const json_t *leader = find_leader(cluster);

    if (!field_has_text(leader, "client"))
        return NULL;
    client_request_member(client, (struct member_address){field_text(leader, "client"), field_is_true(leader, "tls")},
                          &r);
    return http_is_success(&client->response) ? fields_parse(&client->body) : NULL;
}

static void print_history(const json_t *history)
{
    printf(LABEL, "history");
    if (!json_is_object(history)) {
        puts("none yet");
        return;
    }
    printf("%s, from ", output_size((uint64_t)field_number(history, "bytes")).text);
    if (field_has_text(history, "floor_time"))
        printf("revision %ld of %s\n", field_number(history, "floor"),
               when_in_local_time(field_text(history, "floor_time")).text);
    else
        puts("the beginning");
}

static void print_note(const json_t *member, const char *note)
{
    printf(LABEL "%s %s\n", "note", field_text(member, "name"), note);
}

static void print_notes(const json_t *members)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (field_is_true(member, "delays_format"))
            print_note(member, "blocks the format upgrade: upgrade, start or remove it");
        if (json_is_false(json_object_get(member, "map_agrees")))
            print_note(member, "has a store that differs from the leader's");
        if (json_is_false(json_object_get(member, "users_agree")))
            print_note(member, "has different users from the leader");
    }
}

static void print_info(const json_t *status, const json_t *cluster)
{
    printf(LABEL "%s, raftd %s\n", "member", field_text(status, "name"), field_text(status, "version"));
    printf(LABEL "%ld\n", "cluster", field_number(status, "cluster"));
    printf(LABEL "%s\n", "leader", field_text(status, "leader"));
    if (field_exists(cluster, "format"))
        printf(LABEL "%ld\n", "format", field_number(cluster, "format"));
    printf(LABEL "%s, %s of at most %s\n", "store", output_keys((uint64_t)field_number(status, "keys")).text,
           output_size((uint64_t)field_number(status, "store_used")).text,
           output_size((uint64_t)field_number(status, "store_max")).text);
    print_history(json_object_get(status, "history"));
    print_notes(json_object_get(cluster, "members"));
}

int run_info(struct ctl *ctl)
{
    json_auto_t *status = ask(&ctl->client, "/status");
    json_auto_t *own_view = ask(&ctl->client, "/cluster");
    json_auto_t *leaders_view = ask_leader(&ctl->client, own_view);
    json_t *cluster = leaders_view != NULL ? leaders_view : own_view;

    if (ctl->args.json) {
        json_auto_t *both = json_pack("{s:O?, s:O?}", "status", status, "cluster", cluster);

        json_dumpf(both, stdout, JSON_COMPACT);
        putchar('\n');
        return EXIT_DONE;
    }
    print_info(status, cluster);
    status_print_conditions(status, ctl->args.invocation);
    if (leaders_view == NULL)
        printf(LABEL "no leader responds, so the members are not compared\n", "note");
    return EXIT_DONE;
}

int run_metrics(struct ctl *ctl)
{
    client_request_or_exit(&ctl->client, &(struct request){.http = {.path = "/metrics", .wants = WANTS_TEXT}});
    output_write(&ctl->client.body);
    return EXIT_DONE;
}
