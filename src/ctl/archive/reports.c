#include "ctl/archive/reports.h"

#include <err.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "ctl/client/fields.h"
#include "ctl/io/exit_status.h"
#include "ctl/process/job.h"

/* It lies in memory that the lister shares with its parent, which reads it after the exit. */
struct member_list {
    struct report_recipient members[RAFT_MEMBERS_MAX];
};

/* The content of one round of reports. */
struct news {
    uint64_t cluster;
    bool is_following;
    struct archive_metrics metrics;
};

/* ---- the content ---- */

static json_t *time_of(uint64_t time_ms)
{
    return time_ms != 0 ? json_string(timestamp_of(time_ms).text) : json_null();
}

static json_t *moment_of(struct archive_point point)
{
    if (point.revision == 0)
        return json_null();
    return json_pack("{s:s, s:I}", "time", timestamp_of(point.time_ms).text, "revision", (json_int_t)point.revision);
}

static json_t *uploads_of(const struct uploads *u, const struct news *news)
{
    if (u->program == NULL)
        return json_null();

    const struct upload_progress progress = uploads_progress(u, news->cluster);
    return json_pack("{s:o, s:I, s:I, s:b}", "newest", moment_of(progress.newest), "waiting",
                     (json_int_t)news->metrics.uploads_waiting, "waiting_revision",
                     (json_int_t)progress.waiting_revision, "failing", progress.is_failing);
}

/* The caller frees the text. */
static char *encode_report(const struct reports *r, const struct news *news)
{
    const struct archive_metrics *m = &news->metrics;
    json_auto_t *report = json_object();

    json_object_set_new(report, "cluster", json_integer((json_int_t)news->cluster));
    json_object_set_new(report, "id", json_integer((json_int_t)r->id));
    json_object_set_new(report, "location", json_string(r->location));
    json_object_set_new(report, "following", json_boolean(news->is_following));
    json_object_set_new(report, "newest", moment_of(m->newest));
    json_object_set_new(report, "oldest_time", time_of(m->oldest_ms));
    json_object_set_new(report, "oldest_revision", json_integer((json_int_t)m->oldest_revision));
    json_object_set_new(report, "gaps", json_integer((json_int_t)m->gaps));
    json_object_set_new(report, "base_failures", json_integer((json_int_t)m->base_failures));
    json_object_set_new(report, "proven", moment_of(m->proven));
    json_object_set_new(report, "proof_time", time_of(m->proof_ms));
    json_object_set_new(report, "disproved_revision", json_integer((json_int_t)m->disproved_revision));
    json_object_set_new(report, "uploads", uploads_of(r->uploads, news));

    char *text = json_dumps(report, JSON_COMPACT);
    CHECK_ALLOC(text != NULL);
    return text;
}

/* ---- the children ---- */

[[noreturn]]
static void fail(const struct report_recipient *to, const char *cause)
{
    if (!to->has_failed)
        warnx("cannot report to %s, and will keep trying: %s", to->address, cause);
    _exit(EXIT_NOT_APPLIED);
}

/* A member's address may lead to another server, as it does beyond a tunnel, and that server must
 * not get the token or password. */
static void check_identity(const struct client *client, const struct report_recipient *to, uint64_t cluster)
{
    const struct http_request get = {.path = "/cluster/identity", .limit_ms = CLIENT_RESPONSE_MS};
    struct client_options options = client->options;
    struct client anonymous;

    options.token[0] = '\0';
    options.token_file = options.user = options.password_file = NULL;
    client_init(&anonymous, &options);
    client_request_member(&anonymous, (struct member_address){to->address, to->tls}, &get);
    if (anonymous.response.status != HTTP_OK)
        fail(to, anonymous.response.why.text);

    json_auto_t *identity = fields_parse(&anonymous.body);
    if ((uint64_t)field_number(identity, "cluster") != cluster)
        fail(to, "it is not a member of the archive's cluster");
    client_clear(&anonymous);
}

[[noreturn]]
static void run_sender(const struct reports *r, const struct report_recipient *to, const struct news *news)
{
    struct client *client = r->stream->client;
    const struct http_request post = {.method = "POST",
                                      .path = "/archive/reports",
                                      .body = view_of_text(encode_report(r, news)),
                                      .body_type = "application/json",
                                      .limit_ms = CLIENT_RESPONSE_MS};

    check_identity(client, to, news->cluster);
    (void)client_reread_credentials(&client->options);
    client_request_member(client, (struct member_address){to->address, to->tls}, &post);
    if (!http_is_success(&client->response))
        fail(to, client->response.why.text);
    _exit(EXIT_DONE);
}

static bool is_in_servers(const struct client_options *options, const char *address)
{
    for (unsigned i = 0; i < options->server_count; i++)
        if (strcmp(options->servers[i], address) == 0)
            return true;
    return false;
}

/* Each listing begins at another server, because one may be cut off from the cluster. */
[[noreturn]]
static void run_lister(const struct reports *r, uint64_t cluster)
{
    const struct request get = {.http = {.path = "/cluster", .limit_ms = CLIENT_RESPONSE_MS}};
    struct client *client = r->stream->client;

    client->current = r->listings % client->options.server_count;
    (void)client_reread_credentials(&client->options);
    if (client_request(client, &get) != OUTCOME_DONE)
        _exit(EXIT_NOT_APPLIED);

    const json_t *overview = fields_parse(&client->body);
    const json_t *members = json_object_get(overview, "members");
    if ((uint64_t)field_number(overview, "cluster") != cluster)
        _exit(EXIT_REFUSED);
    memset(r->listed, 0, sizeof *r->listed);
    for (size_t i = 0; i < json_array_size(members) && i < RAFT_MEMBERS_MAX; i++) {
        const json_t *member = json_array_get(members, i);
        struct report_recipient *to = &r->listed->members[i];

        if (!field_has_text(member, "client") || is_in_servers(&client->options, field_text(member, "client")))
            continue;
        snprintf(to->address, sizeof to->address, "%s", field_text(member, "client"));
        to->tls = field_is_true(member, "tls");
    }
    _exit(EXIT_DONE);
}

/* ---- the parent ---- */

/* Returns the child's exit status and clears *child, or returns JOB_STILL_RUNNING. */
static int collect(pid_t *child)
{
    int status = 0;

    CHECK(*child > 0);
    if (waitpid(*child, &status, WNOHANG) == 0)
        return JOB_STILL_RUNNING;
    *child = 0;
    return job_exit_status(status);
}

static void collect_sender(struct report_recipient *to)
{
    if (to->child == 0)
        return;

    const int status = collect(&to->child);
    if (status == JOB_STILL_RUNNING)
        return;
    if (status == EXIT_DONE && to->has_failed)
        warnx("reporting to %s again", to->address);
    to->has_failed = status != EXIT_DONE;
}

static void collect_lister(struct reports *r)
{
    if (r->lister == 0 || collect(&r->lister) != EXIT_DONE)
        return;
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        const struct report_recipient *listed = &r->listed->members[i];
        struct report_recipient *to = &r->recipients[CLIENT_SERVERS_MAX + i];

        if (strcmp(to->address, listed->address) == 0 && to->tls == listed->tls)
            continue;
        job_stop_child(to->child);
        *to = *listed;
        r->report_ms = 0;
    }
}

/* If a process cannot be started, the next round tries again. */
static void start_lister(struct reports *r, uint64_t cluster)
{
    const pid_t child = job_fork();

    if (child == 0)
        run_lister(r, cluster);
    if (child > 0)
        r->lister = child;
    r->listings++;
    r->list_ms = clock_now_ms() + ARCHIVE_MEMBERS_MS;
}

static void start_senders(struct reports *r, const struct news *news)
{
    for (struct report_recipient *to = r->recipients; to < r->recipients + REPORT_RECIPIENTS; to++) {
        if (to->address[0] == '\0' || to->child != 0)
            continue;

        const pid_t child = job_fork();
        if (child == 0)
            run_sender(r, to, news);
        if (child > 0)
            to->child = child;
    }
    r->was_following = news->is_following;
    r->report_ms = clock_now_ms() + ARCHIVE_REPORT_MS;
}

/* Until the first base backup of a new cluster, the newest period is that of the old cluster, and
 * the new one's members must not take it for theirs. */
static struct news gather(const struct change_stream *s, const struct archive_metrics *m, const struct period *newest)
{
    struct news news = {.cluster = s->writer.name.cluster, .metrics = *m};

    if (news.cluster == 0 && newest != NULL)
        news.cluster = newest->cluster;
    if (newest != NULL && newest->cluster != news.cluster)
        news.metrics =
            (struct archive_metrics){.base_failures = m->base_failures, .uploads_waiting = m->uploads_waiting};
    news.is_following = s->has_begun && change_stream_continues(s, newest);
    return news;
}

void reports_tend(struct reports *r, const struct archive_metrics *metrics, const struct period *newest)
{
    const struct news news = gather(r->stream, metrics, newest);
    const bool begins_to_follow = news.is_following && !r->was_following;

    collect_lister(r);
    for (struct report_recipient *to = r->recipients; to < r->recipients + REPORT_RECIPIENTS; to++)
        collect_sender(to);
    if (news.cluster == 0)
        return;
    if (r->lister == 0 && clock_now_ms() >= r->list_ms)
        start_lister(r, news.cluster);
    if (begins_to_follow || clock_now_ms() >= r->report_ms)
        start_senders(r, &news);
}

/* JSON must be UTF-8, which a path need not be, least of all one that was cut. */
static void replace_invalid_bytes(char *text)
{
    while (*text != '\0') {
        const size_t length = text_utf8_length(view_of_text(text));

        if (length == 0)
            *text++ = '?';
        else
            text += length;
    }
}

/* The ID outlasts a restart, so the members do not list the earlier process as silent. It is
 * positive, and small enough for JavaScript. */
static void identify(struct reports *r, const char *directory)
{
    char host[HOST_NAME_MAX + 1] = "";
    char *absolute = realpath(directory, NULL);
    bytes_auto_t location = {.limit = BYTES_NO_LIMIT};

    (void)gethostname(host, sizeof host - 1);
    bytes_printf(&location, "%s:%s", host, absolute != NULL ? absolute : directory);
    r->id = (checksum(location.data, location.size, 0) >> 12) + 1;
    snprintf(r->location, sizeof r->location, "%.*s", (int)location.size, (const char *)location.data);
    replace_invalid_bytes(r->location);
    free(absolute);
}

void reports_init(struct reports *r, const struct change_stream *stream, const struct uploads *uploads)
{
    const struct client_options *options = &stream->client->options;
    void *shared = mmap(NULL, sizeof *r->listed, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    CHECK_ALLOC(shared != MAP_FAILED);
    *r = (struct reports){.stream = stream, .uploads = uploads, .listed = shared};
    identify(r, uploads->catalogue->directory);
    for (unsigned i = 0; i < options->server_count; i++)
        memcpy(r->recipients[i].address, options->servers[i], ADDRESS_MAX);
}

void reports_stop(struct reports *r)
{
    job_stop_child(r->lister);
    for (const struct report_recipient *to = r->recipients; to < r->recipients + REPORT_RECIPIENTS; to++)
        job_stop_child(to->child);
    munmap(r->listed, sizeof *r->listed);
}
