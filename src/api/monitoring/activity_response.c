/* Responds to any member's activity survey with the activity of this member.
 *
 * A response has the fields of GET /activity, but neither "members" nor any "member". Only a
 * leader's has leases and locks. It also serves GET /users (last_uses.h). The event loop copies
 * what it alone may read; a thread of its own does the rest, for one response at a time. */
#include <inttypes.h>
#include <stdlib.h>

#include "api/api.h"
#include "api/exchange/json_fields.h"
#include "api/limits.h"
#include "api/monitoring/activity_rows.h"
#include "api/monitoring/activity_waiting.h"
#include "api/monitoring/activity_watches.h"
#include "api/users/last_uses.h"
#include "api_common/counts.h"
#include "base/check.h"
#include "base/clock.h"
#include "front/loop.h"
#include "front/pool.h"
#include "server/service/service_leases.h"
#include "server/service/service_survey.h"

struct activity_responder {
    struct api_context *api;
    struct pool pool;
    struct job job;

    /* The job's, while it is pending; else NULL. */
    json_t *response;
    struct activity_sums *sums;
    struct slow_requests *slow;
    struct waiting_counts waiting;
};

/* ---- loads ---- */

static json_t *rows_of_names(const struct tally_sums *sums, const char *field)
{
    json_t *rows = json_array();

    for (const struct tally_sum *sum = sums->list; sum < sums->list + sums->count; sum++) {
        json_t *row = json_object();

        row_add_name(row, field, view_of(sum->name, sum->name_size));
        row_add_load(row, &sum->load);
        json_array_append_new(rows, row);
    }
    return rows;
}

static void append_prefixes(json_t *rows, const struct tally_sums *sums, unsigned depth)
{
    for (const struct tally_sum *sum = sums->list; sum < sums->list + sums->count; sum++) {
        json_t *row = json_object();

        row_add_key(row, "prefix", view_of(sum->name, sum->name_size));
        json_add_number(row, "depth", depth);
        row_add_load(row, &sum->load);
        json_array_append_new(rows, row);
    }
}

static json_t *rows_of_users(const struct activity_sums *sums)
{
    json_t *rows = rows_of_names(&sums->by[BY_USER], "user");

    if (sums->without_user.requests > 0) {
        json_t *row = json_pack("{s:s}", "user", "");

        row_add_load(row, &sums->without_user);
        json_array_append_new(rows, row);
    }
    return rows;
}

static void add_loads(json_t *response, const struct activity_sums *sums, const struct waiting_counts *waiting)
{
    json_t *total = json_object(), *prefixes = json_array();
    json_t *clients = rows_of_names(&sums->by[BY_CLIENT], "client"), *users = rows_of_users(sums);

    row_add_load(total, &sums->total);
    row_add_waiting(total, waiting->total);
    waiting_add_to_rows(waiting->by_client, clients, "client");
    waiting_add_to_rows(waiting->by_user, users, "user");
    append_prefixes(prefixes, &sums->by[BY_FIRST_PREFIX], 1);
    append_prefixes(prefixes, &sums->by[BY_SECOND_PREFIX], 2);
    json_add_number(response, "window_ms", sums->window_ms);
    json_object_set_new(response, "total", total);
    json_object_set_new(response, "clients", rows_keep_heaviest(clients));
    json_object_set_new(response, "users", rows_keep_heaviest(users));
    json_object_set_new(response, "prefixes", rows_keep_heaviest(prefixes));
}

/* ---- slow requests ---- */

static json_t *row_of_slow(const struct slow_request *slow, uint64_t now_us)
{
    json_t *row = json_pack("{s:s, s:s, s:s}", "api", slow->api, "call", slow->call, "client", slow->ip);
    json_t *spent = json_object();

    json_add_number(row, "age_ms", (now_us - slow->ended_us) / 1000);
    row_add_name(row, "user", listed_bytes_part(view_of_text(slow->user)));
    row_add_key(row, "key", view_of(slow->key.data, slow->key.size));
    if (slow->range_end.size > 0)
        row_add_key(row, "end", view_of(slow->range_end.data, slow->range_end.size));
    json_add_text(row, "outcome", outcome_names[slow->outcome]);
    if (slow->status.text[0] != '\0')
        json_add_text(row, "status", slow->status.text);
    json_add_number(row, "bytes_in", slow->bytes_in);
    json_add_number(row, "bytes_out", slow->bytes_out);
    json_add_number(row, "time_us", slow->duration_us);
    for (unsigned use = 0; use < TIME_USES; use++)
        json_add_number(spent, time_use_names[use], slow->spent.us[use]);
    json_object_set_new(row, "spent_us", spent);
    return row;
}

static void add_slow(json_t *response, const struct slow_requests *all)
{
    const uint64_t now_us = clock_now_us();
    json_t *rows = json_array();

    for (unsigned i = 0; i < slow_requests_count(all); i++)
        json_array_append_new(rows, row_of_slow(slow_requests_get(all, i), now_us));
    json_object_set_new(response, "slow", rows);
}

/* ---- leases and locks ---- */

/* As etcdctl shows it. JSON's numbers are too short for it. */
static void add_lease_id(json_t *row, uint64_t id)
{
    json_object_set_new(row, "lease", json_sprintf("%016" PRIx64, id));
}

static json_t *row_of_lease(const struct service_lease *lease)
{
    json_t *row = json_object();

    if (lease->id == 0) {
        row_add_key(row, "key", listed_bytes_view(&lease->key));
    } else {
        add_lease_id(row, lease->id);
        row_add_name(row, "user", listed_bytes_view(&lease->user));
        if (lease->key.size > 0)
            row_add_key(row, "first_key", listed_bytes_view(&lease->key));
    }
    json_add_number(row, "ttl_ms", lease->ttl_ms);
    json_add_number(row, "left_ms", lease->left_ms);
    return row;
}

static json_t *row_of_lock(const struct service_lock *lock)
{
    json_t *row = json_object();

    row_add_key(row, "name", listed_bytes_view(&lock->name));
    row_add_key(row, "holder", listed_bytes_view(&lock->holder));
    if (lock->lease != 0)
        add_lease_id(row, lock->lease);
    /* Without -fair, raftctl's waiters have no keys, so a count of 0 could be wrong. */
    if (lock->lease != 0 || lock->waiting > 0)
        json_add_number(row, "waiting", lock->waiting);
    json_add_number(row, "ttl_ms", lock->ttl_ms);
    json_add_number(row, "left_ms", lock->left_ms);
    return row;
}

static void add_lists(json_t *response, const struct service_leases *leases, const struct service_locks *locks)
{
    json_t *lease_rows = json_array(), *lock_rows = json_array();

    for (unsigned i = 0; i < leases->count; i++)
        json_array_append_new(lease_rows, row_of_lease(&leases->list[i]));
    for (unsigned i = 0; i < locks->count; i++)
        json_array_append_new(lock_rows, row_of_lock(&locks->list[i]));
    json_add_number(response, "lease_count", leases->total);
    json_object_set_new(response, "leases", lease_rows);
    json_add_number(response, "lock_count", locks->total);
    json_object_set_new(response, "locks", lock_rows);
}

/* The barrier also keeps a deposed leader from showing its old countdowns. */
static bool leads_with_published_store(struct node *node)
{
    struct service_result result;

    service_stamp(node, &result.stamp);
    if (result.stamp.leader_id != result.stamp.id)
        return false;
    service_scan_barrier(node, SERVICE_CAUGHT_UP, ACTIVITY_BARRIER_MS, &result);
    return result.code == SERVICE_OK;
}

static void add_leases_and_locks(json_t *response, struct node *node)
{
    struct service_leases *leases = xmalloc(sizeof *leases);
    struct service_locks *locks = xmalloc(sizeof *locks);

    if (service_list_leases(node, leases) && service_list_locks(node, locks))
        add_lists(response, leases, locks);
    free(leases);
    free(locks);
}

/* ---- the job ---- */

static void complete_and_send(void *responder)
{
    struct activity_responder *r = responder;
    char *text = NULL;

    add_loads(r->response, r->sums, &r->waiting);
    if (leads_with_published_store(r->api->node))
        add_leases_and_locks(r->response, r->api->node);
    add_slow(r->response, r->slow);
    last_uses_add_to_response(r->api->users, r->response);
    text = json_dumps(r->response, JSON_COMPACT);
    if (text != NULL)
        service_survey_respond(r->api->node, view_of_text(text));
    free(text);
    json_object_clear(r->response); /* spares the event loop that work */
}

static void end_job(void *responder)
{
    struct activity_responder *r = responder;

    json_decref(r->response);
    free(r->sums);
    free(r->slow);
    waiting_counts_clear(&r->waiting);
    r->response = NULL;
    r->sums = NULL;
    r->slow = NULL;
}

static void begin_job(struct activity_responder *r)
{
    r->response = json_object();
    r->sums = xmalloc(sizeof *r->sums);
    activity_sum_up(r->api->counts->last_minute, clock_now_us(), r->sums);
    r->slow = xmalloc(sizeof *r->slow);
    *r->slow = r->api->counts->last_slow;
    waiting_counts_init(&r->waiting, r->api->http);
    activity_add_watches(r->response, &r->api->watches.feed);
    pool_add(&r->pool, &r->job);
}

/* ---- as a part of the event loop ---- */

static void run_iteration(void *responder)
{
    struct activity_responder *r = responder;

    pool_serve(&r->pool);
    if (r->response == NULL && service_survey_take_questions(r->api->node))
        begin_job(r);
}

static void stop(void *responder)
{
    struct activity_responder *r = responder;

    pool_stop(&r->pool);
}

struct activity_responder *activity_responder_new(struct api_context *api)
{
    static const struct loop_part part = {.run = run_iteration, .stop = stop};
    struct activity_responder *r = xcalloc(1, sizeof *r);

    r->api = api;
    r->job = (struct job){.owner = r, .work = complete_and_send, .done = end_job};
    pool_init(&r->pool, "activity", 1, api->loop->notifier);
    loop_add_part(api->loop, &part, r);
    return r;
}

void activity_responder_free(struct activity_responder *r)
{
    free(r);
}
