/* The subcommand members: their list, and reconfigurations. */
#include <err.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"

/* The caller owns the response, which ctl->client.body has as text. */
static json_t *ask_for_members(struct ctl *ctl)
{
    client_request_members_or_exit(&ctl->client, "/cluster/members");
    return fields_parse(&ctl->client.body);
}

static void print_members(const json_t *members)
{
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *m = json_array_get(members, i);

        printf("%s\t%s\t%s\t%s\n", field_text(m, "name"), field_text(m, "role"), field_text(m, "client"),
               field_text(m, "peer"));
    }
}

int run_members(struct ctl *ctl)
{
    json_auto_t *response = ask_for_members(ctl);

    if (ctl->args.json)
        output_write(&ctl->client.body);
    else
        print_members(json_object_get(response, "members"));
    return EXIT_DONE;
}

/* The caller owns the result. Numbers in names count as numbers: kv9 comes before kv10. */
static json_t *sort_by_name(const json_t *members)
{
    json_t *sorted = json_array();

    for (size_t i = 0; i < json_array_size(members); i++) {
        json_t *member = json_array_get(members, i);
        const char *name = field_text(member, "name");
        size_t place = 0;

        while (place < i && strverscmp(field_text(json_array_get(sorted, place), "name"), name) <= 0)
            place++;
        json_array_insert(sorted, place, member);
    }
    return sorted;
}

int run_members_list(struct ctl *ctl)
{
    json_auto_t *response = ask_for_members(ctl);
    json_auto_t *sorted = sort_by_name(json_object_get(response, "members"));

    if (!ctl->args.json) {
        print_members(sorted);
        return EXIT_DONE;
    }
    fputs("{\"members\":", stdout);
    json_dumpf(sorted, stdout, JSON_COMPACT);
    puts("}");
    return EXIT_DONE;
}

/* "raftctl members ACTION SUBJECT [ADDRESS [PEER]]". The subject is a member's name, or for add an
 * address. */
struct action {
    const char *name;
    const char *method;
    const char *path;
    const char *subject_field; /* of the body; NULL: the subject ends the path */
    const char *address_field; /* of the body; NULL: the action takes no ADDRESS */
    const char *role;          /* NULL: the body has none */
    bool lacks_dry_run;        /* the server takes neither ?dry-run nor ?force for it */
};

static const struct action actions[] = {
    {"add", "POST", "/cluster/members", .subject_field = "client"},
    {"replace", "POST", "/cluster/members", .subject_field = "replaces", .address_field = "client"},
    {"move", "PUT", "/cluster/members/", .address_field = "client"},
    {"promote", "PUT", "/cluster/members/", .role = "voter"},
    {"demote", "PUT", "/cluster/members/", .role = "learner"},
    {"remove", "DELETE", "/cluster/members/", .role = NULL},
    {"lead", "POST", "/cluster/leader", .subject_field = "name", .lacks_dry_run = true},
};

/* An action with its operands. */
struct reconfig {
    const struct action *action;
    const char *subject;
    const char *address;     /* NULL: none is given */
    const char *peer;        /* NULL: none is given */
    struct operand path_end; /* the subject, or empty */
    char body[MEMBERS_BODY_MAX_BYTES];
    size_t body_size;
};

/* Each row of raftctl.c that runs a reconfiguration has one: the second word of its name. */
static const struct action *find_action(const char *subcommand)
{
    const char *name = strchr(subcommand, ' ') + 1;
    size_t i = 0;

    while (strcmp(actions[i].name, name) != 0) {
        i++;
        CHECK(i < countof(actions));
    }
    return &actions[i];
}

/* False: the text is not UTF-8. */
static bool set_field(json_t *object, const char *name, const char *text)
{
    return json_object_set_new(object, name, json_string(text)) == 0;
}

/* False: an operand is not UTF-8, or is too long. */
static bool make_body(struct reconfig *r)
{
    const struct action *action = r->action;
    json_auto_t *body = json_object();

    if (action->subject_field != NULL && !set_field(body, action->subject_field, r->subject))
        return false;
    if (action->address_field != NULL && !set_field(body, action->address_field, r->address))
        return false;
    if (r->peer != NULL && !set_field(body, "peer", r->peer))
        return false;
    if (action->role != NULL && !set_field(body, "role", action->role))
        return false;
    r->body_size = json_dumpb(body, r->body, sizeof r->body, 0);
    return r->body_size > 0 && r->body_size <= sizeof r->body;
}

static void parse_reconfig(const struct arguments *args, struct reconfig *r)
{
    *r = (struct reconfig){
        .action = find_action(args->name), .subject = args->operands[0], .address = args->operands[1]};
    if (args->operand_count > 2)
        r->peer = args->operands[2];
    r->path_end = operand_parse(r->action->subject_field == NULL ? r->subject : "");
    if (!make_body(r))
        errx(EXIT_USAGE, "the name or address is invalid");
}

static struct request request_of(const struct reconfig *r, const char *query)
{
    struct request request = {.http = {.method = r->action->method, .body = view_of(r->body, r->body_size)}};

    http_set_path(&request.http, "%s%s%s", r->action->path, r->path_end.encoded, query);
    return request;
}

/* Prints what the cluster would be like, or ends the process if the leader would refuse. */
static void show_dry_run(struct ctl *ctl, const struct reconfig *r)
{
    struct request dry_run =
        request_of(r, consent_is_forced(&ctl->args, PROBLEM_QUORUM) ? "?dry-run&force=1" : "?dry-run&force=0");

    client_request_or_exit(&ctl->client, &dry_run);
    http_request_clear(&dry_run.http);
    if (ctl->args.json) {
        output_write(&ctl->client.body);
        return;
    }
    json_auto_t *preview = fields_parse(&ctl->client.body);
    puts(field_text(preview, "message"));
}

int run_reconfigure(struct ctl *ctl)
{
    struct reconfig r;

    parse_reconfig(&ctl->args, &r);
    if (!r.action->lacks_dry_run)
        show_dry_run(ctl, &r);
    consent_confirm_or_exit(&ctl->args, "%s %s", r.action->name, r.subject);

    bool forces = consent_is_forced(&ctl->args, PROBLEM_QUORUM) && !r.action->lacks_dry_run;
    struct request request = request_of(&r, forces ? "?force" : "");
    request.at_most_once = true;
    client_request_or_exit(&ctl->client, &request);
    http_request_clear(&request.http);
    operand_clear(&r.path_end);
    return EXIT_DONE;
}
