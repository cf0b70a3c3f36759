#include "etcd/rpc/rpc_counts.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/transport.h"

const char *const grpc_code_names[GRPC_CODES] = {
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};

/* Its name is the last part of the method's path. */
static struct call_type *add_type(struct call_counts *common, const struct rpc_method *method)
{
    const enum call_type_kind kind = method->may_wait_for_ever ? CALL_KIND_WAIT : method->kind;

    return call_counts_type(common, "etcd", strrchr(method->grpc_path, '/') + 1, kind);
}

void rpc_counts_init(struct rpc_counts *counts, const struct method_table *table, struct call_counts *common)
{
    *counts = (struct rpc_counts){.table = table, .methods = xcalloc(table->count, sizeof *counts->methods)};
    for (size_t m = 0; m < table->count; m++)
        counts->methods[m].type = add_type(common, &table->rows[m]);
    counts->unknown = call_counts_type(common, "etcd", "Other", CALL_KIND_OTHER);
}

void rpc_counts_clear(struct rpc_counts *counts)
{
    free(counts->methods);
    counts->methods = NULL;
}

static struct method_counts *counts_of(const struct rpc *r)
{
    return &r->etcd->counts.methods[r->method - r->etcd->methods->rows];
}

struct call_type *rpc_counts_type(const struct rpc *r)
{
    return r->method != NULL ? counts_of(r)->type : r->etcd->counts.unknown;
}

void rpc_counts_note_start(const struct rpc *r)
{
    counter_add(&counts_of(r)->started, 1);
}

void rpc_counts_note_request(const struct rpc *r)
{
    counter_add(&r->etcd->counts.received_bytes, r->request_bytes.size);
}

void rpc_counts_note_response(const struct rpc *r)
{
    atomic_fetch_add_explicit(&r->etcd->counts.sent_bytes, r->answer.size, memory_order_relaxed);
}

/* A client that goes away is no failure of the server, whatever status that gives a step which is
 * cut short. Every watch ends in this way. */
enum grpc_status rpc_counts_status(const struct rpc *r)
{
    if (atomic_load(&r->course.is_closed))
        return rpc_is_overdue(r) ? GRPC_DEADLINE : GRPC_CANCELLED;
    if (r->status < GRPC_OK || r->status >= GRPC_CODES) /* another member has sent it */
        return GRPC_UNKNOWN;
    return r->status;
}

/* How long a stream lasts, or a wait for a lock, says nothing about the server. */
bool rpc_counts_has_durations(const struct rpc_method *method)
{
    return method->shape == RPC_UNARY && !method->may_wait_for_ever;
}

void rpc_counts_note_end(const struct rpc *r)
{
    struct method_counts *counts = counts_of(r);

    counter_add(&counts->handled[r->report.status], 1);
    if (rpc_counts_has_durations(r->method))
        histogram_count(&counts->durations, &histogram_call_scale, r->report.stopwatch.since_us - r->course.began_us);
}
