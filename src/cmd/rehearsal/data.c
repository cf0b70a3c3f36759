/* Checks the keys, leases, users and alarms of the snapshot, and estimates their size in raftd. */
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/text.h"
#include "cmd/limits.h"
#include "cmd/rehearsal/rehearsal.h"
#include "etcd_files/buckets.h"
#include "etcd_files/fields.h"
#include "etcd_files/import.h"
#include "wire/compression.h"
#include "wire/cost.h"

/* A key of the bucket "alarm" is a protobuf message with these fields and types. */
enum { ALARM_MEMBER = 1, ALARM_TYPE };
enum { TYPE_NOSPACE = 1, TYPE_CORRUPT };

/* Sums over a set of records. */
struct totals {
    uint64_t count, key_bytes, value_bytes, store_bytes;
    size_t largest_value;
};

static void add_record(struct totals *t, const struct record *record)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    struct record stored = *record;

    if (record->value.size <= OPTIONS_VALUE_SIZE_MAX) {
        t->largest_value = MAX(t->largest_value, record->value.size);
        compression_compress(&stored, &buffer);
    }
    t->count++;
    t->key_bytes += record->key.size;
    t->value_bytes += record->value.size;
    t->store_bytes += cost_when_loaded(&stored, (uint64_t)sysconf(_SC_PAGESIZE));
}

/* The import reports a change that cannot be decoded. */
static bool add_change(void *context, const struct bbolt_pair *pair)
{
    struct bucket_key_value kv;

    if (pb_decode(bucket_key_value_fields, pair->value, &kv))
        add_record(context, &(struct record){.key = kv.key, .value = kv.value, .lease = (uint64_t)kv.lease});
    return true;
}

/* The history has a row for each change, and the value of each change that is not current. Those
 * values are counted twice, because they can leave half of their pages empty. */
static struct rehearsal_sizes estimate(const struct totals *current, const struct totals *changes)
{
    const uint64_t old_values = changes->value_bytes - MIN(current->value_bytes, changes->value_bytes);
    const uint64_t rows = MAX(changes->count, current->count);

    return (struct rehearsal_sizes){
        .store = current->store_bytes,
        .dump = current->key_bytes + current->value_bytes + current->count * REHEARSAL_DUMP_RECORD_BYTES,
        .history = 2 * (changes->key_bytes + old_values) + changes->count * REHEARSAL_HISTORY_ROW_BYTES,
        .temporary = 2 * changes->key_bytes + rows * REHEARSAL_TEMPORARY_ROW_BYTES,
    };
}

/* ---- findings ---- */

static bool report_alarm(void *context, const struct bbolt_pair *pair)
{
    const uint64_t member = field_number(pair->key, ALARM_MEMBER), type = field_number(pair->key, ALARM_TYPE);

    if (type == TYPE_CORRUPT)
        rehearsal_report(context, FINDING_REFUSED,
                         "member %" PRIx64 " has a CORRUPT alarm; if the data is intact, run etcdctl alarm disarm",
                         member);
    if (type == TYPE_NOSPACE)
        rehearsal_report(context, FINDING_SKIPPED, "the NOSPACE alarm of member %" PRIx64, member);
    return true;
}

static void report_over_limit(void *context, const struct record *record)
{
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};

    text_percent_encode(&key, view_of(record->key.data, MIN(record->key.size, ETCD_FILE_KEY_QUOTED_BYTES)));
    rehearsal_report(context, FINDING_REFUSED,
                     "the key %.*s%s has %zu bytes and its value %zu, but the limits are %u and %u; delete it",
                     (int)key.size, (const char *)key.data, record->key.size > ETCD_FILE_KEY_QUOTED_BYTES ? "..." : "",
                     record->key.size, record->value.size, (unsigned)COMMAND_KEY_MAX, (unsigned)OPTIONS_VALUE_SIZE_MAX);
}

static void report_users(struct rehearsal *r, const struct import_auth_info *auth)
{
    const struct auth_census *lost = &auth->too_large;

    if (lost->users + lost->roles > 0)
        rehearsal_report(r, FINDING_SKIPPED,
                         "%" PRIu64 " user%s and %" PRIu64
                         " role%s with a name of more than %u bytes, or with thousands of permissions",
                         lost->users, text_plural(lost->users), lost->roles, text_plural(lost->roles), AUTH_NAME_MAX);
    if (auth->invalid_permissions > 0)
        rehearsal_report(r, FINDING_SKIPPED,
                         "%" PRIu64 " permission%s whose range is empty, or longer than the maximum key size",
                         auth->invalid_permissions, text_plural(auth->invalid_permissions));
    if (!auth->metadata.is_on)
        return;
    rehearsal_report(r, FINDING_DIFFERENT, "clients must log in again, with the same passwords");
    if (!options_authenticate_peers(r->options))
        rehearsal_report(r, FINDING_DIFFERENT,
                         "authentication is enabled but peers are not authenticated, so members report open_peer_port; "
                         "set peer certificates or RAFTD_SECRET");
}

static void report_import(struct rehearsal *r, const struct import_info *info, const struct totals *changes)
{
    report_users(r, &info->auth);
    if (info->extra == IMPORT_EXTRA_STALE)
        rehearsal_report(r, FINDING_SKIPPED, "the tokens, rate limits and lease owners of an earlier export by raftd");
    if (info->leases > 0)
        rehearsal_report(r, FINDING_DIFFERENT, "the TTL of %" PRIu64 " lease%s restarts", info->leases,
                         text_plural(info->leases));
    if (info->lost_leases > 0)
        rehearsal_report(r, FINDING_DIFFERENT, "keys whose lease etcd has lost get no lease: %" PRIu64,
                         info->lost_leases);
    if (changes->largest_value > r->options->max_value_size)
        rehearsal_report(r, FINDING_DIFFERENT,
                         "a value has %zu bytes; to write more than %" PRIu64 " bytes, raise --max-request-bytes",
                         changes->largest_value, r->options->max_value_size);
    rehearsal_report(r, FINDING_DIFFERENT, "revisions continue far above etcd's %" PRIu64 ", and are not consecutive",
                     info->revision);
}

/* ---- the import ---- */

static void read_dump(struct reader *dump, struct totals *current)
{
    struct record record;

    (void)dump_read_header(dump);
    while (dump->err == 0 && !dump->ended) {
        if (reader_next(dump, &record))
            add_record(current, &record);
    }
}

bool rehearsal_check_data(struct rehearsal *r)
{
    struct import *import = import_new(&(struct import_options){.fd = r->snapshot.fd,
                                                                .size = r->snapshot_size,
                                                                .scratch = r->scratch.text,
                                                                .on_over_limit = report_over_limit,
                                                                .context = r});
    struct reader *dump = import_reader(import);
    struct totals current = {}, changes = {};

    bbolt_walk_named(&r->snapshot, "alarm", report_alarm, r);
    bbolt_walk_named(&r->snapshot, "key", add_change, &changes);
    read_dump(dump, &current);
    const bool has_over_limit = dump->err == ERR_TOO_LONG;
    const char *error = dump->err != 0 && !has_over_limit ? dump->why.text : r->snapshot.why.text;
    const bool is_read = error[0] == '\0';

    if (is_read) {
        report_import(r, import_info(import), &changes);
        /* The dump ends at the first key over the limit, so every change then counts as current. */
        r->sizes = estimate(has_over_limit ? &changes : &current, &changes);
    } else {
        rehearsal_report(r, FINDING_REFUSED, "cannot import the snapshot %s: %s", r->snapshot_path, error);
    }
    reader_free(dump);
    import_free(import);
    return is_read;
}
