/* etcd's named health checks: /livez/NAME, /readyz/NAME, and both paths with ?verbose or ?exclude.
 *
 * The selected checks run one after another, and each adds a line to the report. No credentials are
 * needed, so the report must not depend on any key or value. */
#include <string.h>

#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"

enum check { DATA_CORRUPTION, SERIALIZABLE_READ, LINEARIZABLE_READ, NON_LEARNER, RAFTD_READY, CHECKS };

#define CHECK_BIT(check) (1U << (check))
#define LIVENESS_CHECKS  CHECK_BIT(SERIALIZABLE_READ)
#define READINESS_CHECKS (CHECK_BIT(CHECKS) - 1)

/* Any key will do, and this key is unlikely to have a value that would be copied. */
#define PROBED_KEY "\001health"

static void end_check(struct exchange *x, const char *failure);

/* ---- the checks: each calls end_check, with NULL if it has passed ---- */

static void check_corruption(struct exchange *x)
{
    struct service_status s;
    struct why why;

    service_status(x->api->node, &s);
    if (s.store_quarantined)
        end_check(x, "alarm activated: CORRUPT");
    else
        end_check(x, service_allows(x->api->node, USE_AGREED_DATA, &why) ? NULL : why.text);
}

static void after_read(struct http_request *request)
{
    struct exchange *x = request->state;
    const enum service_code code = x->scratch->result.code;

    end_check(x, code == SERVICE_OK || code == SERVICE_NOT_FOUND ? NULL : refusal_code(code));
}

static void check_serializable_read(struct exchange *x)
{
    exchange_peek(x, view_of_text(PROBED_KEY), SERVICE_SERIALIZABLE, after_read);
}

static void check_linearizable_read(struct exchange *x)
{
    exchange_peek(x, view_of_text(PROBED_KEY), SERVICE_LINEARIZABLE, after_read);
}

static void check_voter(struct exchange *x)
{
    struct service_status s;

    service_status(x->api->node, &s);
    if (strcmp(s.role, "joining") == 0)
        end_check(x, "not yet a member of a cluster");
    else
        end_check(x, strcmp(s.role, "learner") == 0 ? "not supported for learner" : NULL);
}

static void check_ready(struct exchange *x)
{
    struct why why;

    if (service_allows(x->api->node, USE_READYZ, &why))
        end_check(x, NULL);
    else
        end_check(x, why.text);
}

static const struct {
    const char *name;
    exchange_callback *run;
} checks[CHECKS] = {
    [DATA_CORRUPTION] = {"data_corruption", check_corruption},
    [SERIALIZABLE_READ] = {"serializable_read", check_serializable_read},
    [LINEARIZABLE_READ] = {"linearizable_read", check_linearizable_read},
    [NON_LEARNER] = {"non_learner", check_voter},
    [RAFTD_READY] = {"raftd_ready", check_ready},
};

/* ---- the report ---- */

static void send_report(struct exchange *x)
{
    struct bytes *report = &x->health.report;

    if (x->health.has_failed) {
        bytes_append_char(report, '\0');
        response_send_error_as(
            x->request, &(struct error_response){
                            .status = 503, .code = "not_ready", .text = (const char *)report->data, .may_retry = true});
        return;
    }
    if (!query_has(x->head->query, "verbose"))
        bytes_reset(report);
    bytes_append_text(report, "ok\n");
    response_send(x->request, &(struct response){.status = 200, .type = TYPE_TEXT, .body = bytes_view(report)});
}

static void run_next_check(struct exchange *x)
{
    struct health_progress *h = &x->health;

    while (h->current < CHECKS && (h->selected & CHECK_BIT(h->current)) == 0)
        h->current++;
    if (h->current < CHECKS)
        checks[h->current].run(x);
    else
        send_report(x);
}

static void end_check(struct exchange *x, const char *failure)
{
    struct health_progress *h = &x->health;
    const char *name = checks[h->current].name;

    if (failure == NULL) {
        bytes_printf(&h->report, "[+]%s ok\n", name);
    } else {
        bytes_printf(&h->report, "[-]%s failed: %s\n", name, failure);
        h->has_failed = true;
    }
    h->current++;
    run_next_check(x);
}

/* ---- the request ---- */

/* Returns 0 for an unknown name. */
static unsigned bit_of(struct view name)
{
    for (unsigned i = 0; i < CHECKS; i++)
        if (view_equal(name, view_of_text(checks[i].name)))
            return CHECK_BIT(i);
    return 0;
}

/* RAFTD_READY overlaps every other check, and would defeat the exclusion of that check. */
static unsigned excluded_by(struct view query)
{
    unsigned excluded = 0;
    struct view name;

    while (query_take(&query, "exclude", &name))
        excluded |= bit_of(name);
    return excluded != 0 ? excluded | CHECK_BIT(RAFTD_READY) : 0;
}

static void run_checks(struct exchange *x, unsigned available)
{
    const bool is_named = x->rest.size > 0;
    const unsigned selected = available & (is_named ? bit_of(x->rest) : ~excluded_by(x->head->query));

    if (is_named && selected == 0) {
        response_send_error(x->request, 404, "no_such_path", "no such health check: see raftd-http(7)");
        return;
    }
    x->health = (struct health_progress){.selected = selected, .report.limit = BYTES_NO_LIMIT};
    run_next_check(x);
}

/* Under its own name raftd has always ignored these parameters, and the checks are stricter. */
bool health_checks_are_requested(const struct exchange *x)
{
    if (!x->api->options.etcd.has_health_parameters)
        return false;
    return query_has(x->head->query, "verbose") || query_has(x->head->query, "exclude");
}

void api_health_checks_live(struct exchange *x)
{
    run_checks(x, LIVENESS_CHECKS);
}

void api_health_checks_ready(struct exchange *x)
{
    run_checks(x, READINESS_CHECKS);
}
