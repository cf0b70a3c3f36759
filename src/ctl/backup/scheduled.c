/* The members' scheduled backups: the search for them, and backup -list. */
#include "ctl/backup/scheduled.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "ctl/args/consent.h"
#include "ctl/backup/from_archive.h"
#include "ctl/client/fields.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"

struct search {
    struct ctl *ctl;
    struct http_request get;
    long cluster;
    json_t *backups;
    json_t *responded; /* has a field for the name of each member that has */
    bool is_partial;   /* the members may have more backups */
    bool is_scheduled;
    long of_other_clusters; /* the most that one member sees */
};

struct member_address scheduled_server(const json_t *backup)
{
    return (struct member_address){.address = field_text(backup, "client"), .tls = field_is_true(backup, "tls")};
}

static void take_response(struct search *s, const json_t *response, struct member_address server)
{
    const json_t *backups = json_object_get(response, "backups");
    const uint64_t revision = s->ctl->args.revision;

    if (field_is_true(response, "incomplete")) {
        warnx("%s is behind the newest backups in its -backup-dir, and does not list them",
              field_text(response, "member"));
        s->is_partial = true;
    }
    json_object_set_new(s->responded, field_text(response, "member"), json_true());
    s->is_scheduled = s->is_scheduled || field_is_true(response, "scheduled");
    s->of_other_clusters = MAX(s->of_other_clusters, field_number(response, "of_other_clusters"));
    for (size_t i = 0; i < json_array_size(backups); i++) {
        json_t *backup = json_array_get(backups, i);

        if (revision != 0 && (uint64_t)field_number(backup, "revision") != revision)
            continue;
        json_object_set_new(backup, "client", json_string(server.address));
        json_object_set_new(backup, "tls", json_boolean(server.tls));
        json_array_append(s->backups, backup);
    }
}

/* False: client->response says why not. */
static bool ask(struct search *s, struct member_address server)
{
    struct client *client = &s->ctl->client;

    client_request_member(client, server, &s->get);
    if (client->response.status != HTTP_OK)
        return false;
    json_auto_t *response = fields_parse(&client->body);
    if (field_number(response, "cluster") != s->cluster) {
        http_fail(&client->response, CONTACT_UNUSABLE, "a server of another cluster responds at its address");
        return false;
    }
    take_response(s, response, server);
    return true;
}

/* The servers of -servers come first: through a tunnel or published ports the members' own
 * addresses are out of reach. */
static void ask_all(struct search *s, const json_t *members)
{
    struct client *client = &s->ctl->client;

    for (unsigned i = 0; i < client->options.server_count; i++) {
        (void)ask(s, (struct member_address){.address = client->options.servers[i]});
        if (client->response.status == HTTP_FORBIDDEN)
            client_exit(client, OUTCOME_REFUSED);
    }
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (!field_has_text(member, "client") || field_exists(s->responded, field_text(member, "name")))
            continue;
        if (ask(s, scheduled_server(member)))
            continue;
        warnx("the backups of %s are not listed: %s", field_text(member, "name"), client->response.why.text);
        s->is_partial = true;
    }
}

/* By revision before time, since the members' clocks may differ. */
static int compare_newest_first(const void *a, const void *b)
{
    const json_t *one = *(json_t *const *)a, *other = *(json_t *const *)b;
    const int by_time = strcmp(field_text(other, "time"), field_text(one, "time"));
    const int by_name = strcmp(field_text(one, "name"), field_text(other, "name"));

    if (field_number(one, "revision") != field_number(other, "revision"))
        return field_number(one, "revision") > field_number(other, "revision") ? -1 : 1;
    if (by_time != 0)
        return by_time;
    if (by_name != 0)
        return by_name;
    /* Members may share a directory, but each knows only of its own uploads. */
    return (int)field_exists(other, "uploaded") - (int)field_exists(one, "uploaded");
}

static json_t *sorted(const json_t *backups)
{
    const size_t count = json_array_size(backups);
    json_t **items = xcalloc(count + 1, sizeof(json_t *));
    json_t *in_order = json_array();

    for (size_t i = 0; i < count; i++)
        items[i] = json_array_get(backups, i);
    qsort(items, count, sizeof(json_t *), compare_newest_first);
    for (size_t i = 0; i < count; i++)
        json_array_append(in_order, items[i]);
    free(items);
    return in_order;
}

/* Returns the backups in order. The caller releases s->responded. */
static json_t *search(struct search *s)
{
    struct ctl *ctl = s->ctl;

    s->backups = json_array();
    s->responded = json_object();
    client_request_members_or_exit(&ctl->client, "/cluster");
    json_auto_t *cluster = fields_parse(&ctl->client.body);
    s->cluster = field_number(cluster, "cluster");
    s->get.limit_ms = client_probe_ms(&ctl->client);
    http_set_path(&s->get, "/backups");
    if (ctl->args.before.when.text[0] != '\0')
        http_add_to_path(&s->get, "?before=%s", ctl->args.before.when.text);
    ask_all(s, json_object_get(cluster, "members"));
    if (s->of_other_clusters > 0)
        warnx("-backup-dir also contains backups of other or earlier clusters: run raftd verify DIR on that machine to "
              "list them");

    json_t *found = sorted(s->backups);
    http_request_clear(&s->get);
    json_decref(s->backups);
    return found;
}

json_t *scheduled_find(struct ctl *ctl, bool *is_partial)
{
    struct search s = {.ctl = ctl};
    json_t *found = search(&s);

    if (json_object_size(s.responded) == 0)
        errx(EXIT_NOT_APPLIED, "no member reported its backups");
    if (!s.is_scheduled)
        warnx("no member has scheduled backups enabled: see -backup-dir in raftd(8)");
    *is_partial = s.is_partial;
    json_decref(s.responded);
    return found;
}

static bool repeats_last(const json_t *backups, size_t i)
{
    const char *name = field_text(json_array_get(backups, i), "name");

    return i > 0 && strcmp(name, field_text(json_array_get(backups, i - 1), "name")) == 0;
}

json_t *scheduled_find_older(struct ctl *ctl, uint64_t revision)
{
    struct search s = {.ctl = ctl};
    json_auto_t *found = search(&s);
    json_t *older = json_array();

    for (size_t i = 0; i < json_array_size(found); i++) {
        json_t *backup = json_array_get(found, i);

        if ((uint64_t)field_number(backup, "revision") < revision && !repeats_last(found, i))
            json_array_append(older, backup);
    }
    json_decref(s.responded);
    return older;
}

/* ---- backup -list ---- */

/* The column UPLOADED exists only if a member has -backup-command. Otherwise member_width is 0. */
struct columns {
    int revision_width, member_width;
};

static struct columns columns_for(const json_t *backups)
{
    const int highest_width = snprintf(NULL, 0, "%ld", field_number(json_array_get(backups, 0), "revision"));
    int member_width = (int)strlen("MEMBER");
    bool has_uploads = false;

    for (size_t i = 0; i < json_array_size(backups); i++) {
        const json_t *backup = json_array_get(backups, i);

        member_width = MAX(member_width, (int)strlen(field_text(backup, "member")));
        has_uploads = has_uploads || field_exists(backup, "uploaded");
    }
    return (struct columns){MAX(highest_width, (int)strlen("REVISION")), has_uploads ? member_width : 0};
}

static void print_heading(struct columns c)
{
    printf("%-19s  %*s  %9s  %10s  %-*s%s\n", "TIME", c.revision_width, "REVISION", "KEYS", "SIZE", c.member_width,
           "MEMBER", c.member_width > 0 ? "  UPLOADED" : "");
}

static const char *upload_in_words(const json_t *backup)
{
    if (!field_exists(backup, "uploaded"))
        return "-";
    return field_is_true(backup, "uploaded") ? "yes" : "no";
}

static void print_row(const json_t *backup, struct columns c)
{
    const char *member = field_text(backup, "member");

    printf("%-19s  %*ld  %9ld  %10s  ", when_in_local_time(field_text(backup, "time")).text, c.revision_width,
           field_number(backup, "revision"), field_number(backup, "keys"),
           output_size((uint64_t)field_number(backup, "size")).text);
    visible_print_text(member);
    if (c.member_width > 0)
        printf("%*s  %s", c.member_width - (int)strlen(member), "", upload_in_words(backup));
    putchar('\n');
}

static int list_scheduled(struct ctl *ctl)
{
    bool is_partial = false;
    json_auto_t *backups = scheduled_find(ctl, &is_partial);
    const struct columns columns = columns_for(backups);

    if (!ctl->args.json)
        print_heading(columns);
    for (size_t i = 0; i < json_array_size(backups); i++) {
        if (repeats_last(backups, i))
            continue;
        if (ctl->args.json) {
            json_dumpf(json_array_get(backups, i), stdout, JSON_COMPACT);
            putchar('\n');
        } else {
            print_row(json_array_get(backups, i), columns);
        }
    }
    output_flush();
    if (!is_partial || consent_is_forced(&ctl->args, PROBLEM_INCOMPLETE))
        return EXIT_DONE;
    warnx("the list may be incomplete: add -force=incomplete to accept that");
    return EXIT_NOT_APPLIED;
}

int run_backup_list(struct ctl *ctl)
{
    if (ctl->args.archive != NULL)
        return from_archive_list(&ctl->args);
    if (ctl->args.cluster != 0)
        errx(EXIT_USAGE, "backup takes -cluster only with -archive");
    return list_scheduled(ctl);
}
