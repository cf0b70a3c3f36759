#include "api_common/call_counts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api_common/metric.h"
#include "base/check.h"

#define LABELS_SIZE 100

const char *const outcome_names[OUTCOMES] = {
    [OUTCOME_OK] = "ok",         [OUTCOME_REDIRECTED] = "redirected", [OUTCOME_REFUSED] = "refused",
    [OUTCOME_FAILED] = "failed", [OUTCOME_ABANDONED] = "abandoned",
};

enum outcome outcome_of_status(int http_status)
{
    switch (http_status) {
    case 307:
        return OUTCOME_REDIRECTED;
    case 429: /* the server is busy, or full */
        return OUTCOME_FAILED;
    case 501: /* the client asks for something that raftd does not have */
    case 505:
        return OUTCOME_REFUSED;
    default:
        break;
    }
    if (http_status >= 500)
        return OUTCOME_FAILED;
    return http_status >= 400 ? OUTCOME_REFUSED : OUTCOME_OK;
}

struct call_type *call_counts_type(struct call_counts *all, const char *api, const char *name, enum call_type_kind kind)
{
    for (unsigned i = 0; i < all->type_count; i++)
        if (strcmp(all->types[i].name, name) == 0)
            return &all->types[i];
    CHECK(all->type_count < CALL_TYPES_MAX);
    all->types[all->type_count] = (struct call_type){.api = api, .name = name, .kind = kind};
    return &all->types[all->type_count++];
}

/* ---- counting ---- */

void call_counts_note_end(struct call_type *type, enum outcome outcome)
{
    type->outcomes[outcome]++;
}

void call_counts_note_time(struct call_type *type, uint64_t duration_us, const struct time_spent *spent)
{
    histogram_count(&type->durations, &histogram_own_scale, duration_us);
    for (unsigned use = 0; use < TIME_USES; use++)
        type->spent.us[use] += spent->us[use];
}

void call_counts_note_slow(struct call_type *type)
{
    type->slow++;
}

/* ---- metrics ---- */

static void label_type(char labels[LABELS_SIZE], const struct call_type *type)
{
    static const char *const kinds[] = {
        [CALL_KIND_OTHER] = "other", [CALL_KIND_READ] = "read", [CALL_KIND_WRITE] = "write", [CALL_KIND_WAIT] = "wait"};

    snprintf(labels, LABELS_SIZE, "api=\"%s\",call=\"%s\",kind=\"%s\"", type->api, type->name, kinds[type->kind]);
}

/* Counts of 0 are shown, too: a rate does not see the first step of a series that is new. */
static void append_outcomes(const struct call_counts *all, struct bytes *out)
{
    static const char name[] = "raftd_calls_total";
    char labels[LABELS_SIZE];

    metric_family(out, name, "counter", "Requests of both APIs that have ended, also without their client.");
    for (const struct call_type *type = all->types; type < all->types + all->type_count; type++) {
        label_type(labels, type);
        for (unsigned outcome = 0; outcome < OUTCOMES; outcome++)
            bytes_printf(out, "%s{%s,outcome=\"%s\"} %" PRIu64 "\n", name, labels, outcome_names[outcome],
                         type->outcomes[outcome]);
    }
}

static void append_slow(const struct call_counts *all, struct bytes *out)
{
    static const char name[] = "raftd_slow_calls_total";
    char labels[LABELS_SIZE];

    metric_family(out, name, "counter", "Requests that took at least -slow-request.");
    for (const struct call_type *type = all->types; type < all->types + all->type_count; type++) {
        label_type(labels, type);
        if (type->kind != CALL_KIND_WAIT)
            metric_sample(out, name, labels, type->slow);
    }
}

/* Times take many series, and most clusters see few of the types. */
static bool has_times(const struct call_type *type)
{
    return type->durations.sum_us > 0;
}

static void append_durations(const struct call_counts *all, struct bytes *out)
{
    static const char name[] = "raftd_call_duration_seconds";
    char labels[LABELS_SIZE];

    metric_family(out, name, "histogram", "Time of a request, until its answer is sent or its client has gone.");
    for (const struct call_type *type = all->types; type < all->types + all->type_count; type++) {
        label_type(labels, type);
        if (has_times(type))
            metric_histogram(out, name, labels, &type->durations, &histogram_own_scale);
    }
}

static void append_phases(const struct call_counts *all, struct bytes *out)
{
    static const char name[] = "raftd_call_phase_seconds_total";
    char labels[LABELS_SIZE];

    metric_family(out, name, "counter", "Time of requests, by what they waited for.");
    for (const struct call_type *type = all->types; type < all->types + all->type_count; type++) {
        if (!has_times(type))
            continue;
        label_type(labels, type);
        for (unsigned use = 0; use < TIME_USES; use++)
            bytes_printf(out, "%s{%s,phase=\"%s\"} %.6f\n", name, labels, time_use_names[use],
                         (double)type->spent.us[use] / 1e6);
    }
}

void call_counts_append_metrics(const struct call_counts *all, struct bytes *out)
{
    append_outcomes(all, out);
    append_slow(all, out);
    append_durations(all, out);
    append_phases(all, out);
}
