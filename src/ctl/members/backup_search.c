#include "ctl/members/backup_search.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "ctl/client/fields.h"
#include "ctl/io/exit_status.h"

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

struct member_address backup_search_server(const json_t *backup)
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
        if (ask(s, backup_search_server(member)))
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

json_t *backup_search_all(struct ctl *ctl, bool *is_partial)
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

bool backup_search_repeats(const json_t *backups, size_t i)
{
    const char *name = field_text(json_array_get(backups, i), "name");

    return i > 0 && strcmp(name, field_text(json_array_get(backups, i - 1), "name")) == 0;
}

json_t *backup_search_older(struct ctl *ctl, uint64_t revision)
{
    struct search s = {.ctl = ctl};
    json_auto_t *found = search(&s);
    json_t *older = json_array();

    for (size_t i = 0; i < json_array_size(found); i++) {
        json_t *backup = json_array_get(found, i);

        if ((uint64_t)field_number(backup, "revision") < revision && !backup_search_repeats(found, i))
            json_array_append(older, backup);
    }
    json_decref(s.responded);
    return older;
}
