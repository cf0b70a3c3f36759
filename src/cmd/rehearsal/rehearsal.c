#include "cmd/rehearsal/rehearsal.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/check.h"

/* Returns NULL if such a finding is not a refusal. */
static struct why *first_refusal_of(struct rehearsal *r, enum finding kind)
{
    if (kind == FINDING_REFUSED)
        return &r->first_refusals.certain;
    if (kind == FINDING_TOO_LARGE)
        return &r->first_refusals.estimated;
    return NULL;
}

void rehearsal_report(struct rehearsal *r, enum finding kind, const char *format, ...)
{
    static const char *const labels[] = {[FINDING_REFUSED] = "refused",     [FINDING_TOO_LARGE] = "refused",
                                         [FINDING_SKIPPED] = "skipped",     [FINDING_IGNORED] = "ignored",
                                         [FINDING_DIFFERENT] = "different", [FINDING_NOTE] = "note"};
    struct why *first = first_refusal_of(r, kind);
    va_list args;

    if (first != NULL)
        r->refusals++;
    if (first != NULL && first->text[0] == '\0') {
        va_start(args, format);
        vsnprintf(first->text, sizeof first->text, format, args);
        va_end(args);
    }
    if (r->output == NULL)
        return;
    fprintf(r->output, "%s: ", labels[kind]);
    va_start(args, format);
    vfprintf(r->output, format, args);
    va_end(args);
    fputc('\n', r->output);
    fflush(r->output);
}

void rehearsal_run(struct rehearsal *r)
{
    if (rehearsal_check_data(r))
        rehearsal_check_space(r);
}

struct rehearsal_refusals rehearsal_run_on_directory(const struct options *o, const struct etcd_dir *etcd,
                                                     uint64_t *needed_mib)
{
    struct rehearsal *r = xcalloc(1, sizeof *r);

    r->options = o;
    r->snapshot_path = etcd->db_path.text;
    r->snapshot_size = etcd->db.size;
    r->scratch = path_add(o->datadir, ".check");
    r->members = etcd->members.count;
    (void)bbolt_init(&r->snapshot, etcd->db_fd, etcd->db.size); /* its errors are sticky */
    rehearsal_run(r);
    *needed_mib = r->needed_mib;
    const struct rehearsal_refusals refusals = r->first_refusals;
    free(r);
    return refusals;
}
