#include "liveness_requests.h"

#include <stdatomic.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "../filler.h"
#include "../store/store_test.h"
#include "base/clock.h"
#include "server/service/service_history.h"
#include "server/state/shared.h"
#include "wire/reader.h"
#include "wire/txn.h"

#define PAGE       4096u
#define HOUR_MS    3600000u
#define LEASES     500u
#define KEYS_MAX   60000u
#define SOME_PRIME 1000003u

#define ONE_OF(...) one_of((const unsigned[]){__VA_ARGS__}, countof((const unsigned[]){__VA_ARGS__}))
#define NTH(n, ...)                                                                                                    \
    nth(n, (const struct request_kind[]){__VA_ARGS__}, countof((const struct request_kind[]){__VA_ARGS__}))

static struct shape shape;
static uint8_t filler[OPTIONS_VALUE_SIZE_MAX];
static const uint8_t zeros[400];
static struct bytes steps = {.limit = COMMAND_PART_MAX};
static uint64_t prepared_revision;

/* ---- the commands that were applied ---- */

static atomic_uint applied[COMMAND_OP_LAST + 1];

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void __real_audit_entry(const struct entry *e, const struct command_result *r);
void __wrap_audit_entry(const struct entry *e, const struct command_result *r);

void __wrap_audit_entry(const struct entry *e, const struct command_result *r)
{
    if (entry_type(e) == RAFT_COMMAND)
        applied[command_op_of(e)]++;
    __real_audit_entry(e, r);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

bool has_applied(enum command_op op)
{
    return applied[op] > 0;
}

void reset_applied(void)
{
    for (unsigned op = 0; op <= COMMAND_OP_LAST; op++)
        applied[op] = 0;
}

/* ---- keys ---- */

static unsigned one_of(const unsigned *choices, unsigned count)
{
    return choices[random_below(count)];
}

struct shape draw_shape(uint64_t bytes)
{
    const unsigned edge = ONE_OF(0, 200, PAGE / 4, PAGE / 3, PAGE / 2, PAGE / 2, PAGE, 2 * PAGE, 1u << 20, bytes);
    const unsigned above = edge + random_below(160);

    shape.key_size = ONE_OF(16, 16, 16, 160, 160, 480, 481, COMMAND_KEY_MAX);
    shape.value_size = MIN(MAX(above, 100) - 100, sizeof filler);
    shape.count = MIN(MAX(bytes / (TXN_STEP_BYTES + shape.key_size + shape.value_size), 1), KEYS_MAX);
    shape.stride = ONE_OF(1, 2, MAX(PAGE / (32 + shape.key_size + shape.value_size), 1));
    shape.is_shuffled = random_below(2) == 0;
    return shape;
}

void use_shape(struct shape chosen)
{
    shape = chosen;
}

/* Valid until the next call. Keys of another family lie between those of the first. */
static struct view key_of(unsigned number, char family)
{
    static char key[COMMAND_KEY_MAX];

    snprintf(key, sizeof key, "data/%08u%c", number, family);
    return view_of(key, shape.key_size);
}

static unsigned in_order(unsigned i)
{
    return shape.is_shuffled ? (unsigned)((uint64_t)i * SOME_PRIME % shape.count) : i;
}

static struct view value(void)
{
    if (filler[0] == 0)
        fill_incompressible(filler, sizeof filler, 1);
    return view_of(filler, shape.value_size);
}

/* ---- sending ---- */

static enum service_code send_write(struct service_write w)
{
    service_write(find_leader()->node, &w, TIMEOUT_MS, &result);
    return result.code;
}

static enum service_code send_steps(void)
{
    ck_assert(!steps.overflow);
    send_write((struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&steps)});
    bytes_clear(&steps);
    return result.code;
}

static void expect_ok(enum service_code code)
{
    ck_assert_msg(code == SERVICE_OK, "a preparation failed with code %u", code);
    prepared_revision = result.store_revision;
}

static enum service_code send_for_keys(struct txn_step step, char family, unsigned stride)
{
    for (unsigned i = 0; i < shape.count; i++) {
        if (in_order(i) % stride != 0)
            continue;
        step.key = key_of(in_order(i), family);
        txn_append(&steps, &step);
    }
    return send_steps();
}

static void add_for_lease(enum txn_kind kind, uint64_t id, uint64_t ttl_ms)
{
    uint8_t key[RECORD_LEASE_KEY_SIZE];

    txn_append(&steps,
               &(struct txn_step){.kind = kind, .key = record_lease_key(id, key), .is_lease = true, .ttl_ms = ttl_ms});
}

static enum service_code await_command(enum command_op op)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    while (!has_applied(op) && clock_now_ms() < until)
        sleep_ms(2);
    return has_applied(op) ? SERVICE_OK : SERVICE_UNKNOWN;
}

/* ---- single keys ---- */

static enum service_code set_one(void)
{
    return send_write((struct service_write){.op = SERVICE_SET, .key = key_of(0, 'a'), .value = value()});
}

static enum service_code set_with_ttl(void)
{
    return send_write(
        (struct service_write){.op = SERVICE_SET, .key = key_of(0, 'a'), .value = value(), .ttl_ms = HOUR_MS});
}

static enum service_code increment(void)
{
    return send_write((struct service_write){.op = SERVICE_INCREMENT, .key = key_of(0, 'a'), .delta = 1});
}

static void with_one_key(void)
{
    expect_ok(set_with_ttl());
}

static enum service_code delete_one(void)
{
    return send_write((struct service_write){.op = SERVICE_DELETE, .key = key_of(0, 'a')});
}

static enum service_code renew_key(void)
{
    return send_write((struct service_write){.op = SERVICE_RENEW, .key = key_of(0, 'a')});
}

/* ---- transactions ---- */

static enum service_code put_all(void)
{
    return send_for_keys((struct txn_step){.kind = TXN_PUT, .value = value()}, 'a', 1);
}

static void with_keys(void)
{
    expect_ok(put_all());
}

static enum service_code put_all_with_ttl(void)
{
    return send_for_keys((struct txn_step){.kind = TXN_PUT, .value = value(), .ttl_ms = HOUR_MS}, 'a', 1);
}

static enum service_code put_between(void)
{
    return send_for_keys((struct txn_step){.kind = TXN_PUT}, 'b', shape.stride);
}

static enum service_code put_keeping_values(void)
{
    return send_for_keys((struct txn_step){.kind = TXN_PUT, .keeps_value = true}, 'a', shape.stride);
}

static enum service_code delete_some(void)
{
    return send_for_keys((struct txn_step){.kind = TXN_DELETE}, 'a', shape.stride);
}

/* It names all keys, but only some conditions hold. */
static enum service_code delete_if(void)
{
    for (unsigned i = 0; i < shape.count && steps.size < COMMAND_PART_MAX / 2; i++) {
        const struct view key = key_of(i, 'a');
        const uint64_t version = i % shape.stride == 0 ? 1 : 2;

        txn_append(&steps, &(struct txn_step){
                               .kind = TXN_COMPARE, .key = key, .target = TXN_VERSION, .operand = version, .skip = 1});
        txn_append(&steps, &(struct txn_step){.kind = TXN_DELETE, .key = key});
    }
    return send_steps() == SERVICE_CONDITION_FAILED ? SERVICE_OK : result.code;
}

/* The entry is as large as that of put_all, and changes nothing. */
static enum service_code send_for_absent_key(struct txn_step step)
{
    const uint64_t bytes = (uint64_t)shape.count * (shape.key_size + shape.value_size);

    if (step.kind != TXN_SKIP)
        step.key = view_of(zeros, sizeof zeros);
    for (unsigned i = 0; i < TXN_STEPS_MAX && steps.size < bytes; i++)
        txn_append(&steps, &step);
    return send_steps();
}

static enum service_code delete_absent(void)
{
    return send_for_absent_key((struct txn_step){.kind = TXN_DELETE});
}

static enum service_code compare_absent(void)
{
    return send_for_absent_key((struct txn_step){.kind = TXN_COMPARE});
}

static enum service_code read_absent(void)
{
    return send_for_absent_key((struct txn_step){.kind = TXN_READ});
}

static enum service_code skip_nothing(void)
{
    return send_for_absent_key((struct txn_step){.kind = TXN_SKIP});
}

static enum service_code delete_range(void)
{
    txn_append(&steps,
               &(struct txn_step){.kind = TXN_DELETE, .key = key_of(shape.count / 2, 'a'), .end = TXN_END_OF_KEYS});
    return send_steps();
}

/* ---- leases ---- */

static void with_leases(void)
{
    for (unsigned id = 1; id <= LEASES; id++)
        add_for_lease(TXN_PUT, id, HOUR_MS);
    expect_ok(send_steps());
}

/* Lease 1 has keys all over the table. */
static void with_leased_keys(void)
{
    with_leases();
    for (unsigned i = 0; i < shape.count; i++) {
        const unsigned number = in_order(i), lease = number % shape.stride == 0 ? 1 : 1 + random_below(LEASES);

        txn_append(&steps,
                   &(struct txn_step){.kind = TXN_PUT, .key = key_of(number, 'a'), .value = value(), .lease = lease});
    }
    expect_ok(send_steps());
}

static enum service_code revoke_lease(void)
{
    add_for_lease(TXN_DELETE, 1, 0);
    return send_steps();
}

static enum service_code renew_lease(void)
{
    uint8_t key[RECORD_LEASE_KEY_SIZE];

    return send_write((struct service_write){.op = SERVICE_RENEW, .key = record_lease_key(1, key), .is_lease = true});
}

static void pause_expirer_until(raft_time time)
{
    struct node *n = find_leader()->node;
    struct shared *s = node_lock(n);

    s->countdowns.retry_at = time;
    node_unlock(n, &s);
}

/* It expires only in await_expiry, however long the test takes until then. */
static void with_expiring_lease(void)
{
    with_leased_keys();
    pause_expirer_until(RAFT_NEVER);
    add_for_lease(TXN_PUT, 1, RECORD_TTL_MIN_MS);
    expect_ok(send_steps());
}

static bool reports_delayed_expiry(void)
{
    static struct conditions now;

    service_conditions(find_leader()->node, &now);
    return condition_holds(&now, CONDITION_EXPIRY_DELAYED);
}

/* An expiry has no client, so its refusal must show in the status. */
static enum service_code await_expiry(void)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    pause_expirer_until(clock_now_ms());
    while (clock_now_ms() < until) {
        sleep_ms(100);
        if (has_applied(COMMAND_EXPIRE))
            return SERVICE_OK;
        if (reports_delayed_expiry())
            return SERVICE_NO_SPACE;
    }
    return SERVICE_UNKNOWN;
}

/* ---- bulk writes and restores ---- */

static enum service_code write_in_bulk(struct view of_each, char family, unsigned stride)
{
    struct service_bulk *b = NULL;
    uint64_t written = 0;

    service_bulk_open(find_leader()->node, (struct origin){}, TIMEOUT_MS, &b, &result);
    for (unsigned i = 0; b != NULL && i < shape.count; i += stride)
        if (!service_bulk_set(b, &(struct record){.key = key_of(in_order(i), family), .value = of_each}, i + 1))
            break;
    service_bulk_close(b, &written, &result);
    return result.code;
}

static enum service_code bulk_all(void)
{
    return write_in_bulk(value(), 'a', 1);
}

static enum service_code bulk_between(void)
{
    return write_in_bulk(view_of(NULL, 0), 'b', shape.stride);
}

/* The backup is of another cluster, so the log jumps first. */
static enum service_code restore_backup(void)
{
    struct dump_header header = {.cluster = 7, .position = {100, 1}, .metadata.format = FORMAT_HISTORY};
    struct bytes backup = {.limit = BYTES_NO_LIMIT};
    struct reader *in = NULL;
    struct dump_encoder e;

    metadata_restart(&header.metadata, header.position.index, 0);
    e = dump_encode_header(&header, &backup);
    for (unsigned i = 0; i < shape.count; i++)
        dump_encode_record(&e, &(struct record){.key = key_of(i, 'a'), .value = value(), .revision = 1});
    dump_encode_end(&e);
    in = reader_of_view(bytes_view(&backup));
    service_upload(find_leader()->node, (struct origin){}, in, UPLOAD_KEEPS_AUTH, &result);
    reader_free(in);
    bytes_clear(&backup);
    return result.code;
}

/* As if the leader that began a restore had failed. */
static enum service_code interrupt_restore(void)
{
    struct node *n = find_leader()->node;
    struct entry *e = envelopes_entry(&n->shared.envelopes, &(struct command){.op = COMMAND_RESTORE_BEGIN});
    struct shared *s = node_lock(n);

    ck_assert_uint_ne(shared_propose(s, clock_now_ms(), e, NULL), 0);
    node_unlock(n, &s);
    return await_command(COMMAND_RESTORE_ABANDON);
}

/* ---- the history ---- */

static enum service_code compact(void)
{
    return send_write((struct service_write){.op = SERVICE_COMPACT, .compact_revision = prepared_revision});
}

static enum service_code erase(void)
{
    return send_write((struct service_write){.op = SERVICE_ERASE, .compact_revision = prepared_revision});
}

static void with_deleted_keys(void)
{
    with_keys();
    expect_ok(delete_some());
}

static void with_keys_between(void)
{
    with_keys();
    expect_ok(put_between());
}

static enum service_code undo(void)
{
    const struct service_undo last = {.scope = UNDO_REVISION, .revision = prepared_revision};
    struct node *n = find_leader()->node;
    struct service_undo_plan plan;

    service_undo_plan(n, &last, NULL, NULL, &plan, &result);
    if (result.code != SERVICE_OK)
        return result.code;
    service_undo(n, &plan, &(struct origin){}, &result);
    service_undo_plan_clear(&plan);
    return result.code;
}

/* ---- what a leader logs by itself ---- */

static enum service_code await_compact_revision(void)
{
    struct node *n = find_leader()->node;
    struct shared *s = node_lock(n);
    const bool has_history = s->store.metadata.kept.bytes > 0;

    s->retention.time_ms = 1;
    s->retention.ages_at = 0;
    node_unlock(n, &s);
    return has_history ? await_command(COMMAND_AUTO_COMPACT) : SERVICE_COMPACTED;
}

static enum service_code await_elapsed(void)
{
    struct node *n = find_leader()->node;
    struct shared *s = node_lock(n);

    s->elapsed_period_ms = 200;
    node_unlock(n, &s);
    return await_command(COMMAND_ELAPSED);
}

static enum service_code await_format(void)
{
    return await_command(COMMAND_FORMAT);
}

/* ---- users ---- */

static enum service_code change_users(struct auth_change change)
{
    return send_write((struct service_write){.op = SERVICE_AUTH, .auth = &change});
}

static void with_role(void)
{
    expect_ok(change_users((struct auth_change){.kind = AUTH_ROLE_ADD, .name = view_of_text("role")}));
}

static enum service_code add_large_user(void)
{
    static unsigned users;
    struct bytes roles = {.limit = BYTES_NO_LIMIT}, permissions = {.limit = BYTES_NO_LIMIT};
    char name[16];

    snprintf(name, sizeof name, "user%u", users++);
    auth_names_append(&roles, view_of_text("role"));
    for (unsigned i = 0; permissions.size < AUTH_LIST_MAX_BYTES - 2 * COMMAND_KEY_MAX; i++)
        auth_permissions_append(&permissions, &(struct auth_permission){.key = key_of(i, 'a')});
    change_users((struct auth_change){.kind = AUTH_USER_ADD,
                                      .name = view_of_text(name),
                                      .roles = bytes_view(&roles),
                                      .permissions = bytes_view(&permissions)});
    bytes_clear(&roles);
    bytes_clear(&permissions);
    return result.code;
}

static void with_large_users(void)
{
    with_role();
    for (unsigned i = 0; i < 48; i++)
        expect_ok(add_large_user());
}

/* It rewrites each user that has the role. */
static enum service_code remove_role(void)
{
    return change_users((struct auth_change){.kind = AUTH_ROLE_REMOVE, .name = view_of_text("role")});
}

/* ---- the requests of each command ---- */

static struct request_kind nth(unsigned n, const struct request_kind *kinds, unsigned count)
{
    return n < count ? kinds[n] : (struct request_kind){};
}

static struct request_kind request_of_step(enum txn_kind kind, unsigned n)
{
    switch (kind) {
    case TXN_COMPARE:
        return NTH(n, {"comparisons", NULL, compare_absent}, {"conditional deletes", with_keys, delete_if});
    case TXN_SKIP:
        return NTH(n, {"skips", NULL, skip_nothing});
    case TXN_PUT:
        return NTH(n, {"puts", NULL, put_all}, {"overwrites", with_keys, put_all},
                   {"puts with a TTL", NULL, put_all_with_ttl}, {"scattered puts", with_keys, put_between},
                   {"puts that keep values", with_keys, put_keeping_values});
    case TXN_DELETE:
        return NTH(n, {"deletes", with_keys, delete_some}, {"deletes of absent keys", NULL, delete_absent},
                   {"delete of a range", with_keys, delete_range},
                   {"delete of a range with leases", with_leased_keys, delete_range},
                   {"revocation of a lease", with_leased_keys, revoke_lease});
    case TXN_READ:
        return NTH(n, {"reads", NULL, read_absent});
    }
    return (struct request_kind){};
}

static struct request_kind request_of_txn(unsigned n)
{
    for (enum txn_kind kind = 0; request_of_step(kind, 0).name != NULL; kind++)
        for (unsigned i = 0; request_of_step(kind, i).name != NULL; i++)
            if (n-- == 0)
                return request_of_step(kind, i);
    return (struct request_kind){};
}

struct request_kind request_kind_of(enum command_op op, unsigned n)
{
    switch (op) {
    case COMMAND_SET:
        return NTH(n, {"set", with_one_key, set_one});
    case COMMAND_SET_TTL:
        return NTH(n, {"set with a TTL", NULL, set_with_ttl});
    case COMMAND_INCREMENT:
        return NTH(n, {"increment", NULL, increment});
    case COMMAND_DELETE:
        return NTH(n, {"delete", with_one_key, delete_one});
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_BUMP:
        return NTH(n, {"restore", NULL, restore_backup});
    case COMMAND_RESTORE_END:
        return NTH(n, {"restore over keys", with_keys, restore_backup});
    case COMMAND_RESTORE_ABANDON:
        return NTH(n, {"interrupted restore", NULL, interrupt_restore});
    case COMMAND_SET_MANY:
        return NTH(n, {"bulk write", NULL, bulk_all}, {"scattered bulk write", with_keys, bulk_between});
    case COMMAND_FORMAT:
        return NTH(n, {"format upgrade", NULL, await_format});
    case COMMAND_TXN:
        return request_of_txn(n);
    case COMMAND_EXPIRE:
        return NTH(n, {"expiry of a lease", with_expiring_lease, await_expiry});
    case COMMAND_AUTO_COMPACT:
        return NTH(n, {"retention", with_deleted_keys, await_compact_revision});
    case COMMAND_COMPACT:
        return NTH(n, {"compaction", with_deleted_keys, compact});
    case COMMAND_ERASE:
        return NTH(n, {"erasure", with_deleted_keys, erase});
    case COMMAND_UNDO:
        return NTH(n, {"undo of deletes", with_deleted_keys, undo}, {"undo of puts", with_keys_between, undo});
    case COMMAND_RENEW:
        return NTH(n, {"renewal of a key", with_one_key, renew_key});
    case COMMAND_RENEW_LEASE:
        return NTH(n, {"renewal of a lease", with_leases, renew_lease});
    case COMMAND_ELAPSED:
        return NTH(n, {"elapsed time", with_one_key, await_elapsed});
    case COMMAND_AUTH:
        return NTH(n, {"new user", with_role, add_large_user}, {"removal of a role", with_large_users, remove_role});
    }
    return (struct request_kind){};
}
