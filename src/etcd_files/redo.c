#include "etcd_files/redo.h"

#include <errno.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "etcd_files/fields.h"
#include "etcd_files/limits.h"

#define MS_PER_S 1000

/* Field numbers and enumerated values of etcd's messages. */
enum {
    REQUEST_ID = 1,
    REQUEST_PUT = 4,
    REQUEST_DELETE,
    REQUEST_TXN,
    REQUEST_COMPACT,
    REQUEST_GRANT,
    REQUEST_REVOKE,
    REQUEST_ALARM,
    REQUEST_HEADER = 100
};
enum { HEADER_USER = 2, HEADER_AUTH_REVISION };
enum { PUT_KEY = 1, PUT_VALUE, PUT_LEASE, PUT_PREV_KV, PUT_IGNORE_VALUE, PUT_IGNORE_LEASE };
enum { RANGE_KEY = 1, RANGE_END, DELETE_PREV_KV, RANGE_REVISION };
enum { TXN_COMPARE = 1, TXN_SUCCESS, TXN_FAILURE };
enum { OP_RANGE = 1, OP_PUT, OP_DELETE, OP_TXN };
enum { COMPARE_RESULT = 1, COMPARE_TARGET, COMPARE_KEY, COMPARE_FIRST_OPERAND, COMPARE_END = 64 };
enum { RESULT_EQUAL, RESULT_GREATER, RESULT_LESS, RESULT_NOT_EQUAL };
enum { TARGET_VERSION, TARGET_CREATE, TARGET_MOD, TARGET_VALUE, TARGET_LEASE };
enum { COMPACT_REVISION = 1 };
enum { GRANT_TTL = 1, GRANT_ID };
enum { REVOKE_ID = 1 };
enum { ALARM_ACTION = 1, ALARM_MEMBER, ALARM_TYPE };
enum { STORED_ALARM_MEMBER = 1, STORED_ALARM_TYPE };
enum { ACTION_ACTIVATE = 1, ACTION_DEACTIVATE };
enum { TYPE_NOSPACE = 1, TYPE_CORRUPT };

/* Reads, logins, lease checkpoints, and changes to the cluster version or member attributes. */
static const unsigned ignored_requests[] = {3, 11, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302};

static enum redo_verdict both(enum redo_verdict a, enum redo_verdict b)
{
    return MAX(a, b);
}

/* For a check that etcd does not always perform. */
static enum redo_verdict optional(enum redo_verdict v)
{
    return v == REDO_ACCEPTED ? REDO_ACCEPTED : REDO_UNKNOWN;
}

/* Takes the next operation of either branch of a Txn. */
static bool take_operation(struct view *rest, struct pb_item *op)
{
    struct pb_item item;

    while (pb_next(rest, &item)) {
        if ((item.number == TXN_SUCCESS || item.number == TXN_FAILURE) && pb_next(&item.bytes, op))
            return true;
    }
    return false;
}

/* ---- alarms ---- */

static bool is_full(const struct redo *r)
{
    return r->full_members.size > 0;
}

static void clear_full(struct redo *r, uint64_t member)
{
    bytes_auto_t old = bytes_move(&r->full_members);

    for (size_t at = 0; at < old.size; at += sizeof member) {
        if (memcmp(old.data + at, &member, sizeof member) != 0)
            bytes_append(&r->full_members, old.data + at, sizeof member);
    }
}

static void raise_alarm(struct redo *r, uint64_t member, uint64_t type)
{
    if (type == TYPE_NOSPACE)
        bytes_append(&r->full_members, &member, sizeof member);
    if (type == TYPE_CORRUPT)
        r->has_corrupt_alarm = true;
}

static void apply_alarm(struct redo *r, struct view request)
{
    const uint64_t action = field_number(request, ALARM_ACTION), type = field_number(request, ALARM_TYPE);

    if (action == ACTION_ACTIVATE)
        raise_alarm(r, field_number(request, ALARM_MEMBER), type);
    if (action == ACTION_DEACTIVATE && type == TYPE_NOSPACE)
        clear_full(r, field_number(request, ALARM_MEMBER));
}

/* During a NOSPACE alarm. A Put in a nested Txn counts only in recent patch releases of etcd. */
static enum redo_verdict check_space(struct pb_item op, unsigned depth)
{
    enum redo_verdict v = op.number == OP_PUT ? REDO_REJECTED : REDO_ACCEPTED;
    struct pb_item inner;

    while (op.number == OP_TXN && take_operation(&op.bytes, &inner))
        v = both(v, check_space(inner, depth + 1));
    return depth > 1 ? optional(v) : v;
}

/* ---- permissions ---- */

/* After raising a NOSPACE alarm, etcd 3.4 and 3.5 skip permission checks until they restart. */
static enum redo_verdict check_access(const struct redo *r, enum auth_access access, struct view key, struct view end)
{
    const enum redo_verdict v =
        redo_auth_check(r->auth, r->caller, (struct auth_permission){.access = access, .key = key, .end = end});

    return is_full(r) ? optional(v) : v;
}

static enum redo_verdict check_key(const struct redo *r, enum auth_access access, struct view key)
{
    return check_access(r, access, key, view_of(NULL, 0));
}

static enum redo_verdict check_range(const struct redo *r, enum auth_access access, struct view request)
{
    return check_access(r, access, field_bytes(request, RANGE_KEY), field_bytes(request, RANGE_END));
}

/* Using a lease requires write permission for its keys. Only older releases check this for an
 * administrator, who fails if the request has an outdated auth revision. */
static enum redo_verdict check_lease(const struct redo *r, uint64_t id)
{
    const struct redo_row *lease = redo_table_lease(r->table, id);
    enum redo_verdict v = REDO_ACCEPTED;

    if (lease == NULL || lease->next == NULL)
        return REDO_ACCEPTED;
    if (redo_auth_is_admin(r->auth, r->caller))
        return optional(check_key(r, AUTH_WRITE, lease->next->name.key));
    for (const struct redo_row *key = lease->next; key != NULL; key = key->next)
        v = both(v, check_key(r, AUTH_WRITE, key->name.key));
    return v;
}

/* Only recent releases check a nested Txn, or the lease and prev_kv of a Put in a Txn. Before
 * release 3.7, etcd drops the Ranges of a Txn if no client is waiting for the response. */
static enum redo_verdict check_permissions(const struct redo *r, struct pb_item op, unsigned depth)
{
    enum redo_verdict v = REDO_ACCEPTED;
    struct pb_item item;

    switch (op.number) {
    case OP_RANGE:
        return optional(check_range(r, AUTH_READ, op.bytes));
    case OP_PUT:
        v = check_lease(r, field_number(op.bytes, PUT_LEASE));
        if (field_number(op.bytes, PUT_PREV_KV) != 0)
            v = both(v, check_key(r, AUTH_READ, field_bytes(op.bytes, PUT_KEY)));
        return both(depth > 0 ? optional(v) : v, check_key(r, AUTH_WRITE, field_bytes(op.bytes, PUT_KEY)));
    case OP_DELETE:
        if (field_number(op.bytes, DELETE_PREV_KV) != 0)
            v = check_range(r, AUTH_READ, op.bytes);
        return both(v, check_range(r, AUTH_WRITE, op.bytes));
    default:
        for (struct view rest = op.bytes; field_take(&rest, TXN_COMPARE, &item);)
            v = both(v, check_access(r, AUTH_READ, field_bytes(item.bytes, COMPARE_KEY),
                                     field_bytes(item.bytes, COMPARE_END)));
        for (struct view rest = op.bytes; take_operation(&rest, &item);)
            v = both(v, check_permissions(r, item, depth + 1));
        return depth > 0 ? optional(v) : v;
    }
}

/* ---- comparisons ---- */

/* Each target has its own operand field, in the order of the targets. */
static int compare_with_operand(const struct redo_row *key, struct view compare)
{
    const uint64_t numbers[] = {[TARGET_VERSION] = key->version,
                                [TARGET_CREATE] = key->created,
                                [TARGET_MOD] = key->revision,
                                [TARGET_LEASE] = key->lease};
    const uint64_t target = field_number(compare, COMPARE_TARGET);
    int64_t operand = 0;

    if (target > TARGET_LEASE)
        return 0;
    if (target == TARGET_VALUE)
        return view_compare(key->value, field_bytes(compare, COMPARE_FIRST_OPERAND + target));
    operand = (int64_t)field_number(compare, COMPARE_FIRST_OPERAND + target);
    return ((int64_t)numbers[target] > operand) - ((int64_t)numbers[target] < operand);
}

static bool holds_for_key(const struct redo_row *key, struct view compare)
{
    const int order = compare_with_operand(key, compare);

    switch (field_number(compare, COMPARE_RESULT)) {
    case RESULT_EQUAL:
        return order == 0;
    case RESULT_GREATER:
        return order > 0;
    case RESULT_LESS:
        return order < 0;
    case RESULT_NOT_EQUAL:
        return order != 0;
    default:
        return true;
    }
}

static bool holds(const struct redo *r, struct view compare)
{
    static const struct redo_row missing;
    const struct redo_rows rows =
        redo_table_range(r->table, field_bytes(compare, COMPARE_KEY), field_bytes(compare, COMPARE_END));
    bool has_keys = false;

    for (const struct redo_row *key = rows.begin; key < rows.end; key++) {
        if (!key->exists)
            continue;
        if (!holds_for_key(key, compare))
            return false;
        has_keys = true;
    }
    return has_keys || (field_number(compare, COMPARE_TARGET) != TARGET_VALUE && holds_for_key(&missing, compare));
}

static unsigned select_branch(const struct redo *r, struct view txn)
{
    struct pb_item compare;

    while (field_take(&txn, TXN_COMPARE, &compare)) {
        if (!holds(r, compare.bytes))
            return TXN_FAILURE;
    }
    return TXN_SUCCESS;
}

/* ---- keys ---- */

static struct redo_row *row_of_put(const struct redo *r, struct view put)
{
    return redo_table_row(r->table, (struct redo_name){.key = field_bytes(put, PUT_KEY)});
}

static bool can_put(const struct redo *r, struct view put)
{
    const uint64_t lease = field_number(put, PUT_LEASE);
    const bool needs_key = field_number(put, PUT_IGNORE_VALUE) != 0 || field_number(put, PUT_IGNORE_LEASE) != 0;

    if (needs_key && !row_of_put(r, put)->exists)
        return false;
    return lease == 0 || redo_table_lease(r->table, lease) != NULL;
}

static bool can_read(const struct redo *r, struct view range)
{
    const uint64_t revision = field_number(range, RANGE_REVISION);

    return revision == 0 || (revision >= r->compact_revision && revision <= r->revision);
}

/* etcd evaluates all comparisons and preconditions, including nested ones, before any write. */
static enum redo_verdict select_writes(struct redo *r, struct pb_item op)
{
    enum redo_verdict v = REDO_ACCEPTED;
    struct pb_item item, inner;
    unsigned branch = 0;

    if (op.number == OP_RANGE)
        return can_read(r, op.bytes) ? REDO_ACCEPTED : REDO_UNKNOWN;
    if (op.number == OP_PUT && !can_put(r, op.bytes))
        return REDO_REJECTED;
    if (op.number != OP_TXN) {
        bytes_append(&r->writes, &op, sizeof op);
        return REDO_ACCEPTED;
    }
    branch = select_branch(r, op.bytes);
    while (field_take(&op.bytes, branch, &item)) {
        if (pb_next(&item.bytes, &inner))
            v = both(v, select_writes(r, inner));
    }
    return v;
}

/* Call it before the row is changed. `order` ascends with the changes of a revision. */
static void record_change(struct redo *r, const struct redo_row *key, enum key_event kind, uint64_t order)
{
    const struct import_change change = {.position = {r->revision + 1, order},
                                         .kind = kind,
                                         .is_repeated = key->revision == r->revision + 1,
                                         .old = {.key = key->name.key,
                                                 .value = key->value,
                                                 .revision = key->exists ? key->revision : 0,
                                                 .created = key->created,
                                                 .version = key->version,
                                                 .lease = key->lease}};

    r->changes++;
    if (r->history != NULL)
        import_history_add(r->history, &change);
}

static void put_key(struct redo *r, struct view put)
{
    struct redo_row *key = row_of_put(r, put);

    record_change(r, key, KEY_SET, r->changes);
    key->revision = r->revision + 1;
    if (!key->exists)
        key->created = key->revision;
    key->exists = true;
    key->version++;
    if (field_number(put, PUT_IGNORE_VALUE) == 0)
        key->value = field_bytes(put, PUT_VALUE);
    if (field_number(put, PUT_IGNORE_LEASE) == 0)
        redo_table_set_lease(r->table, key, field_number(put, PUT_LEASE));
}

static void delete_key(struct redo *r, struct redo_row *key, uint64_t order)
{
    record_change(r, key, KEY_DELETED, order);
    redo_table_set_lease(r->table, key, 0);
    *key = (struct redo_row){.name = key->name, .revision = r->revision + 1};
}

static void delete_range(struct redo *r, struct view request)
{
    const struct redo_rows rows =
        redo_table_range(r->table, field_bytes(request, RANGE_KEY), field_bytes(request, RANGE_END));

    for (struct redo_row *key = rows.begin; key < rows.end; key++) {
        if (key->exists)
            delete_key(r, key, r->changes);
    }
}

static enum redo_verdict apply_operation(struct redo *r, struct pb_item op)
{
    enum redo_verdict v = is_full(r) ? check_space(op, 0) : REDO_ACCEPTED;

    if (v == REDO_REJECTED)
        return v;
    bytes_reset(&r->writes);
    v = both(v, both(check_permissions(r, op, 0), select_writes(r, op)));
    if (v == REDO_REJECTED)
        return v;
    for (size_t at = 0; at < r->writes.size; at += sizeof op) {
        memcpy(&op, r->writes.data + at, sizeof op);
        if (op.number == OP_DELETE)
            delete_range(r, op.bytes);
        else if (can_put(r, op.bytes))
            put_key(r, op.bytes);
        else
            return REDO_UNKNOWN; /* the same Txn has deleted the key */
    }
    return r->changes > 0 ? v : REDO_ACCEPTED; /* otherwise the verdict makes no difference */
}

static void compact(struct redo *r, uint64_t revision)
{
    if (revision <= r->revision)
        r->compact_revision = MAX(r->compact_revision, revision);
}

/* ---- leases ---- */

static enum redo_verdict grant_lease(struct redo *r, struct view request)
{
    const uint64_t id = field_number(request, GRANT_ID);
    const int64_t ttl_s = (int64_t)field_number(request, GRANT_TTL);
    struct redo_row *lease = NULL;

    if (is_full(r) || id == 0 || ttl_s > (int64_t)(RECORD_TTL_MAX_MS / MS_PER_S))
        return REDO_REJECTED;
    lease = redo_table_row(r->table, (struct redo_name){.lease = id});
    if (lease->exists)
        return REDO_REJECTED;
    lease->exists = true;
    lease->ttl_ms = (uint64_t)MAX(ttl_s, REDO_TTL_MIN_S) * MS_PER_S;
    return REDO_ACCEPTED;
}

static enum redo_verdict revoke_lease(struct redo *r, uint64_t id)
{
    const enum redo_verdict v = check_lease(r, id);
    struct redo_row *lease = redo_table_lease(r->table, id);

    if (lease == NULL || v == REDO_REJECTED)
        return REDO_REJECTED;
    /* etcd deletes the keys in ascending order, which is their order in the table. */
    while (lease->next != NULL)
        delete_key(r, lease->next, (uint64_t)(lease->next - redo_table_all(r->table).begin));
    lease->exists = false;
    return v;
}

/* ---- entries ---- */

/* Returns false for an entry that cannot affect the import. */
static bool find_request(const struct redo *r, const struct wal_entry *e, struct pb_item *request)
{
    if (e->index <= r->source->applied || e->type != WAL_ENTRY_REQUEST)
        return false;
    if (e->data.size == 0 || wal_v2_request(e).size > 0)
        return false;
    for (struct view rest = e->data; pb_next(&rest, request);) {
        if (request->number != REQUEST_ID && request->number != REQUEST_HEADER)
            return true;
    }
    *request = (struct pb_item){};
    return true;
}

static bool is_operation(struct pb_item request)
{
    return request.number >= REQUEST_PUT && request.number <= REQUEST_TXN;
}

static struct pb_item as_operation(struct pb_item request)
{
    request.number -= REQUEST_PUT - OP_PUT;
    return request;
}

/* Returns false for an unsupported operation. The other functions rely on this validation. */
static bool reserve_keys(struct redo *r, struct pb_item op, unsigned depth)
{
    struct pb_item inner;

    if (op.number == OP_PUT) {
        const struct view key = field_bytes(op.bytes, PUT_KEY);

        redo_table_reserve(r->table, (struct redo_name){.key = key});
        return key.size > 0;
    }
    while (op.number == OP_TXN && take_operation(&op.bytes, &inner)) {
        if (depth == REDO_TXN_DEPTH_MAX || !reserve_keys(r, inner, depth + 1))
            return false;
    }
    return op.number <= OP_TXN;
}

static enum redo_verdict change_auth(struct redo *r, struct pb_item request)
{
    if (redo_auth_is_admin(r->auth, r->caller))
        return redo_auth_apply(r->auth, request);
    return is_full(r) ? REDO_UNKNOWN : REDO_REJECTED; /* see check_access */
}

static bool is_ignored(struct pb_item request)
{
    for (size_t i = 0; i < countof(ignored_requests); i++) {
        if (request.number == ignored_requests[i])
            return true;
    }
    return false;
}

static enum redo_verdict apply_request(struct redo *r, struct pb_item request)
{
    if (is_operation(request))
        return apply_operation(r, as_operation(request));
    if (redo_auth_is_change(request))
        return change_auth(r, request);
    switch (request.number) {
    case REQUEST_GRANT:
        return grant_lease(r, request.bytes);
    case REQUEST_REVOKE:
        return revoke_lease(r, field_number(request.bytes, REVOKE_ID));
    case REQUEST_COMPACT:
        compact(r, field_number(request.bytes, COMPACT_REVISION));
        return REDO_ACCEPTED;
    case REQUEST_ALARM:
        apply_alarm(r, request.bytes);
        return REDO_ACCEPTED;
    default:
        return is_ignored(request) ? REDO_ACCEPTED : REDO_UNKNOWN;
    }
}

static void apply_entry(struct redo *r, const struct wal_entry *e)
{
    const struct view header = field_bytes(e->data, REQUEST_HEADER);
    struct pb_item request;

    if (!find_request(r, e, &request))
        return;
    r->caller = (struct redo_caller){field_bytes(header, HEADER_USER), field_number(header, HEADER_AUTH_REVISION)};
    r->changes = 0;
    if (apply_request(r, request) == REDO_UNKNOWN)
        r->unknown_entry = e->index;
    if (r->changes > 0)
        r->revision++;
}

static void reserve_rows(struct redo *r, const struct wal_entry *e)
{
    struct pb_item request;

    if (!find_request(r, e, &request))
        return;
    if (request.number == REQUEST_GRANT)
        redo_table_reserve(r->table, (struct redo_name){.lease = field_number(request.bytes, GRANT_ID)});
    if (is_operation(request) && !reserve_keys(r, as_operation(request), 0))
        r->unknown_entry = e->index;
}

struct redo *redo_new(const struct redo_source *source, const char *scratch)
{
    struct redo *r = xmalloc(sizeof *r);

    *r = (struct redo){.source = source,
                       .table = redo_table_new(scratch),
                       .auth = redo_auth_new(source->hash),
                       .revision = 1,
                       .full_members.limit = BYTES_NO_LIMIT,
                       .writes.limit = BYTES_NO_LIMIT};
    for (size_t i = 0; i < source->wal->count; i++)
        reserve_rows(r, &source->wal->entries[i]);
    return r;
}

void redo_free(struct redo *r)
{
    if (r == NULL)
        return;
    redo_table_free(r->table);
    redo_auth_free(r->auth);
    bytes_clear(&r->full_members);
    bytes_clear(&r->writes);
    free(r);
}

static bool load_alarm(void *context, const struct bbolt_pair *pair)
{
    raise_alarm(context, field_number(pair->key, STORED_ALARM_MEMBER), field_number(pair->key, STORED_ALARM_TYPE));
    return true;
}

void redo_load(struct redo *r, struct bbolt *file)
{
    redo_auth_load(r->auth, file);
    bbolt_walk_named(file, "alarm", load_alarm, r);
}

enum err redo_run(struct redo *r, struct why *why)
{
    const struct wal *wal = r->source->wal;
    const enum err err = redo_table_finish(r->table);

    if (err == ERR_INVALID) /* import.c sorts such keys by a hash */
        return why_set(why, ERR_TOO_LONG,
                       "it contains keys longer than %d bytes; delete them in etcd, and stop etcd with SIGTERM",
                       COMMAND_KEY_MAX);
    if (err != 0)
        return why_set(why, err, "its keys cannot be indexed in a temporary file: %s", strerror(errno));
    for (size_t i = 0; i < wal->count && r->unknown_entry == 0; i++)
        apply_entry(r, &wal->entries[i]);
    if (r->has_corrupt_alarm)
        return why_set(why, ERR_CORRUPT,
                       "etcd has raised a CORRUPT alarm; if the data is intact, clear the alarm with etcdctl alarm "
                       "disarm, write any key, and stop etcd with SIGTERM");
    if (r->unknown_entry != 0)
        return why_set(why, ERR_FORMAT,
                       "it lacks WAL entry %" PRIu64 ", whose effect only etcd can determine; " REDO_REMEDY,
                       r->unknown_entry);
    return 0;
}
