/* No request stops a cluster that is short of space: it is refused or applied, and afterwards reads
 * and deletes succeed, also after a restart. Once there is space again, every member catches up.
 * tests/e2e/store/liveness.sh covers the obstacles to a snapshot.
 *
 * A round starts real members, and sends one request (liveness_requests.h) with almost no space.
 * After each refusal the members get a little more, so the request is admitted with the least space
 * that admission allows. SEED chooses other sizes; ROUND runs only the round with that number. With
 * RAFTD_TEST_SHORT, each request meets one kind of shortage instead of all three. */
#include <errno.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "../store/store_test.h"
#include "base/check.h"
#include "base/clock.h"
#include "liveness_requests.h"
#include "server/state/shared.h"
#include "server/tasks/limits.h"
#include "store/disk/ballast.h"
#include "wire/txn.h"

#define MIB        (UINT64_C(1) << 20)
#define DISK_BYTES (2048 * MIB)
/* The size of the disk while a member starts. Its ballast of 6 MiB hides few errors. */
#define START_DISK_BYTES (96 * MIB)
#define TRIES_MAX        40u
#define ROUNDS_MAX       512u

enum shortage { OF_QUOTA, OF_DISK, OF_FOLLOWER_DISK /* the third member is down */, SHORTAGES };
static const char *const shortage_names[SHORTAGES] = {"quota", "disk", "follower's disk"};

static struct round {
    enum command_op op;
    struct request_kind request;
    enum shortage shortage;
} rounds[ROUNDS_MAX], this;
static unsigned seed = 1;
static char context[300]; /* for the message of a failure */
static char key_to_delete[] = "A";

#define EXPECT(condition, what) ck_assert_msg(condition, "%s (code %d): %s", what, result.code, context)

/* ---- the members ---- */

static struct server *short_member(void)
{
    return &servers[this.shortage == OF_FOLLOWER_DISK ? 1 : 0];
}

static const char *disk_path(void)
{
    return temp_path(this.shortage == OF_FOLLOWER_DISK ? "s1" : "s0");
}

static void mount_disk(uint64_t size, unsigned long flags)
{
    char options[64];

    snprintf(options, sizeof options, "size=%llu,mode=0700", (unsigned long long)size);
    if (this.shortage != OF_QUOTA)
        ck_assert_int_eq(mount("raftd-test", disk_path(), "tmpfs", flags, options), 0);
}

static struct server *new_member(unsigned i)
{
    struct server *s = new_server(i);

    s->options.max_db_size = DISK_BYTES;
    s->options.max_value_size = MIB;
    s->options.log_max_size = 4 * MIB;
    return s;
}

static void start_members(void)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    begin_test();
    reset_applied(); /* with CK_FORK=no, all rounds share one process */
    key_to_delete[0] = 'A';
    ck_assert_int_eq(mkdir(disk_path(), 0700), 0);
    mount_disk(START_DISK_BYTES, 0);
    bootstrap(new_member(0));
    set_until_accepted(&servers[0], "a", "");
    if (this.shortage == OF_FOLLOWER_DISK) {
        join(&servers[0], new_member(1));
        join(&servers[0], new_member(2));
        while (voters_of(&servers[0]) < 3 && clock_now_ms() < until)
            sleep_ms(2);
        close_server(&servers[2]);
    }
    for (char key[] = "A"; key[0] <= 'A' + (int)TRIES_MAX; key[0]++)
        set_until_accepted(find_leader(), key, "to be deleted");
    ballast_make(short_member()->node->ballast); /* as the main thread of raftd does */
    mount_disk(DISK_BYTES, MS_REMOUNT);
}

/* Until then the leader counts on the disk of the stopped member. Its last report expires at once
 * here, instead of a few seconds later. */
static bool leader_knows_who_is_down(void)
{
    struct node *leader = find_leader()->node;
    struct service_cluster cluster;
    struct shared *s = NULL;

    service_cluster(leader, &cluster);
    if (cluster.count == 1)
        return true;
    s = node_lock(leader);
    peer_slot(s, cluster.members[2].id)->space.counts_until = 0;
    s->retention.led_since = 0;
    retention_review_reports(s, clock_now_ms());
    node_unlock(leader, &s);
    return !cluster.members[2].active;
}

static void restart(struct server *s)
{
    struct why why = {};

    if (s->node != NULL)
        close_server(s);
    ck_assert_int_eq(datadir_open(temp_path(s->name), "test", &s->datadir, &why), 0);
    open_node(s);
}

static void stop_members(void)
{
    for (unsigned i = 0; i < 3 && servers[i].node != NULL; i++)
        close_server(&servers[i]);
    if (this.shortage != OF_QUOTA)
        ck_assert_int_eq(umount(disk_path()), 0);
    end_test();
}

/* ---- their space ---- */

/* Whether the member has measured its disk, and its leader knows the result. */
static bool space_is_known(struct server *member)
{
    struct node *leader = find_leader()->node;
    struct shared *s = node_lock(member->node);
    const uint64_t growth = s->retention.own.growth;
    const raft_id id = s->self.id;
    bool is_known = s->space.check_at != 0;

    node_unlock(member->node, &s);
    if (!is_known || leader == member->node)
        return is_known;
    s = node_lock(leader);
    is_known = (uint64_t)llabs((long long)(peer_find(s, id)->space.theirs.growth - growth)) <= growth / 4;
    node_unlock(leader, &s);
    return is_known;
}

/* tmpfs refuses a size below its content, which may grow meanwhile. */
static bool resize_disk(uint64_t free_bytes)
{
    struct statvfs fs;
    char options[32];

    ck_assert_int_eq(statvfs(disk_path(), &fs), 0);
    snprintf(options, sizeof options, "size=%" PRIu64, (fs.f_blocks - fs.f_bfree) * fs.f_frsize + free_bytes);
    return mount("raftd-test", disk_path(), "tmpfs", MS_REMOUNT, options) == 0;
}

static void limit_space(uint64_t bytes)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    struct server *member = short_member();
    struct shared *s = NULL;

    if (this.shortage == OF_QUOTA) {
        member->options.max_db_size = kv_store_used(member->node->kv) + bytes;
        restart(member);
        return;
    }
    while (!resize_disk(bytes))
        ck_assert_uint_lt(clock_now_ms(), until);
    s = node_lock(member->node);
    s->space.check_at = 0;
    node_unlock(member->node, &s);
    while (!(leader_knows_who_is_down() && space_is_known(member)) && clock_now_ms() < until)
        sleep_ms(1);
}

/* On a nearly full disk the log returns its pages, which must not add to the space. */
static void leave_space(uint64_t bytes)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    while (this.shortage != OF_QUOTA && bytes < 16 * MIB &&
           log_store_disk_size(short_member()->node->log) > 10 * MIB + bytes) {
        EXPECT(clock_now_ms() < until, "the log does not shrink");
        limit_space(bytes);
        sleep_ms(5);
    }
    limit_space(bytes);
}

/* ---- a round ---- */

/* The barrier waits until the store has committed all earlier writes. */
static void expect_reads(void)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    char value[32];

    for (unsigned i = 0; i < 3 && servers[i].node != NULL; i++) {
        do
            service_scan_barrier(servers[i].node, SERVICE_LINEARIZABLE, TIMEOUT_MS, &result);
        while (result.code != SERVICE_OK && clock_now_ms() < until);
        EXPECT(result.code == SERVICE_OK, "a listing fails");
        EXPECT(get(&servers[i], "absent", SERVICE_LINEARIZABLE, value, sizeof value) == SERVICE_NOT_FOUND,
               "a read fails");
    }
}

static void expect_reads_and_deletes(void)
{
    expect_reads();
    service_write(find_leader()->node,
                  &(struct service_write){.op = SERVICE_DELETE, .key = view_of_text(key_to_delete)}, TIMEOUT_MS,
                  &result);
    EXPECT(result.code == (has_applied(COMMAND_RESTORE_END) ? SERVICE_NOT_FOUND : SERVICE_OK), "a delete fails");
    key_to_delete[0]++;
    expect_reads();
}

/* The member that was down usually needs a snapshot. */
static void expect_all_to_catch_up(void)
{
    limit_space(DISK_BYTES);
    restart(&servers[2]);
    expect_reads_and_deletes();
}

/* A short disk drops the history, so a request that needs it may be refused for good. */
static bool has_lost_its_history(enum service_code code)
{
    return code == SERVICE_COMPACTED || (this.op == COMMAND_UNDO && code == SERVICE_CONDITION_FAILED);
}

static void send_until_admitted(uint64_t space)
{
    const size_t described = strlen(context);

    for (unsigned i = 0; i < TRIES_MAX && space < DISK_BYTES; i++) {
        enum service_code code = SERVICE_OK;

        snprintf(context + described, sizeof context - described, ", %" PRIu64 " bytes free", space);
        leave_space(space);
        code = this.request.send();
        EXPECT(code == SERVICE_OK || code == SERVICE_NO_SPACE || has_lost_its_history(code),
               "the request is neither refused nor applied");
        expect_reads_and_deletes();
        EXPECT(code != SERVICE_OK || has_applied(this.op), "the request has not logged its command");
        if (code != SERVICE_NO_SPACE)
            return;
        space += MAX(space / 2, 2 * MIB);
    }
    EXPECT(false, "the request is refused with any space");
}

/* Other seeds also reach the limit of an entry, which takes too long for each run. */
static uint64_t draw_bytes(void)
{
    if (seed != 1 && random_below(8) == 0)
        return COMMAND_PART_MAX - COMMAND_KEY_MAX;
    return (6 + random_below(10)) * MIB;
}

START_TEST(a_request_is_refused_or_applied)
{
    struct shape shape;
    uint64_t space = 0;

    this = rounds[_i];
    random_seed((seed * ROUNDS_MAX + (unsigned)_i) * 2654435761u);
    shape = draw_shape(draw_bytes());
    space = random_below(2) * random_below(4 * MIB);
    if (this.op == COMMAND_UNDO) /* it needs space for the history */
        space += (8 + random_below(48)) * MIB;
    snprintf(context, sizeof context, "SEED=%u ROUND=%d: %s, short of %s; %u keys of %u+%u bytes, stride %u%s", seed,
             _i, this.request.name, shortage_names[this.shortage], shape.count, shape.key_size, shape.value_size,
             shape.stride, shape.is_shuffled ? ", shuffled" : "");
    start_members();
    if (this.request.prepare != NULL)
        this.request.prepare();
    expect_reads();

    send_until_admitted(space);

    restart(short_member());
    expect_reads_and_deletes();
    if (this.shortage == OF_FOLLOWER_DISK)
        expect_all_to_catch_up();
    stop_members();
    printf("%s: %s\n", has_applied(this.op) ? "applied" : "refused", context);
}
END_TEST

/* ---- admission is neither too lax nor too strict ---- */

static void begin_case(const char *request, enum shortage shortage, struct shape shape)
{
    for (unsigned i = 0; rounds[i].request.name != NULL; i++)
        if (strcmp(rounds[i].request.name, request) == 0)
            this = rounds[i];
    this.shortage = shortage;
    use_shape(shape);
    start_members();
    if (this.request.prepare != NULL)
        this.request.prepare();
    expect_reads();
}

/* 8 MiB of values take 16 MiB of pages. */
START_TEST(the_quota_counts_pages)
{
    begin_case("puts", OF_QUOTA, (struct shape){.count = 4000, .key_size = 16, .value_size = 2100});
    leave_space(15 * MIB);
    ck_assert_int_eq(this.request.send(), SERVICE_NO_SPACE);
    leave_space(18 * MIB);
    ck_assert_int_eq(this.request.send(), SERVICE_OK);
    stop_members();
}
END_TEST

/* The keys take several times as much as the ballast. */
START_TEST(a_full_disk_admits_deletes_of_adjacent_keys)
{
    const char *const requests[] = {"delete of a range with leases", "revocation of a lease", "deletes"};
    const unsigned key_size = _i < 3 ? 16 : 600;

    begin_case(requests[_i % 3], OF_DISK,
               (struct shape){.count = 30000, .key_size = key_size, .value_size = 916 - key_size, .stride = 1});
    leave_space(0);
    ck_assert_int_eq(this.request.send(), SERVICE_OK);
    expect_reads_and_deletes();
    stop_members();
}
END_TEST

START_TEST(an_idle_log_drops_one_large_entry_among_small_ones)
{
    begin_case("deletes", OF_DISK, (struct shape){.count = 10280, .key_size = 16, .value_size = 969, .stride = 1});
    leave_space(0);
    ck_assert_uint_le(log_store_disk_size(servers[0].node->log), 10 * MIB);
    stop_members();
}
END_TEST

START_TEST(conditional_deletes_do_not_count_as_adjacent)
{
    begin_case("conditional deletes", OF_DISK,
               (struct shape){.count = 20000, .key_size = 16, .value_size = 900, .stride = 3});
    leave_space(0);
    ck_assert_int_eq(this.request.send(), SERVICE_NO_SPACE);
    stop_members();
}
END_TEST

/* ---- expiry ---- */

static bool expiry_is_delayed(void)
{
    struct conditions now;

    service_conditions(servers[0].node, &now);
    return condition_holds(&now, CONDITION_EXPIRY_DELAYED);
}

static void await_expiry_delayed(bool is_delayed)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;

    while (expiry_is_delayed() != is_delayed) {
        ck_assert_uint_lt(clock_now_ms(), until);
        sleep_ms(10);
    }
}

static void expect_a_key_to_expire(void)
{
    const struct service_write lock = {.op = SERVICE_SET, .key = view_of_text("lock"), .ttl_ms = RECORD_TTL_MIN_MS};
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    char value[8];

    service_write(servers[0].node, &lock, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    while (get(&servers[0], "lock", SERVICE_LINEARIZABLE, value, sizeof value) == SERVICE_OK && clock_now_ms() < until)
        sleep_ms(10);
    ck_assert_int_eq(result.code, SERVICE_NOT_FOUND);
}

START_TEST(a_lease_that_does_not_fit_delays_no_other_expiry)
{
    begin_case("expiry of a lease", OF_DISK,
               (struct shape){.count = 30000, .key_size = 16, .value_size = 900, .stride = 3});
    leave_space(12 * MIB);
    ck_assert_int_eq(this.request.send(), SERVICE_NO_SPACE);
    expect_a_key_to_expire();

    leave_space(DISK_BYTES);
    await_expiry_delayed(false);
    stop_members();
}
END_TEST

/* So many real leases that do not fit would need a million keys. */
static atomic_bool leases_are_huge;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void __real_kv_cost_complete(struct kv_store *s, struct entry *e, uint64_t negligible);
void __wrap_kv_cost_complete(struct kv_store *s, struct entry *e, uint64_t negligible);

void __wrap_kv_cost_complete(struct kv_store *s, struct entry *e, uint64_t negligible)
{
    struct command command;
    struct txn_step step;

    __real_kv_cost_complete(s, e, negligible);
    if (!leases_are_huge || command_op_of(e) != COMMAND_EXPIRE)
        return;
    CHECK(command_decode(entry_payload(e), &command) == 0);
    while (txn_take(&command.value, &step))
        if (step.is_lease)
            e->cost.copied = DISK_BYTES * MIB;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void grant_short_leases(unsigned count)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};
    uint8_t key[RECORD_LEASE_KEY_SIZE];

    for (unsigned id = 1; id <= count; id++)
        txn_append(&steps, &(struct txn_step){.kind = TXN_PUT,
                                              .key = record_lease_key(id, key),
                                              .is_lease = true,
                                              .ttl_ms = RECORD_TTL_MIN_MS});
    service_write(servers[0].node, &(struct service_write){.op = SERVICE_TXN, .steps = bytes_view(&steps)}, TIMEOUT_MS,
                  &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    bytes_clear(&steps);
}

/* The leader searches the store for TTLs, as it does after a restore. */
static void await_search(void)
{
    const uint64_t until = clock_now_ms() + TIMEOUT_MS;
    struct node *leader = servers[0].node;
    struct shared *s = node_lock(leader);

    s->countdowns.search_at = s->store.published;
    while (s->countdowns.search_at != 0) {
        node_unlock(leader, &s);
        ck_assert_uint_lt(clock_now_ms(), until);
        sleep_ms(10);
        s = node_lock(leader);
    }
    node_unlock(leader, &s);
}

static bool has_leases(void)
{
    struct kv_read_txn *t = NULL;
    struct record lease;
    enum err err = 0;

    expect_reads(); /* the last commit may be deferred */
    ck_assert_int_eq(kv_read_txn_open(servers[0].node->kv, &t), 0);
    err = kv_read_txn_next_lease(t, view_of(NULL, 0), &lease);
    kv_read_txn_close(t);
    return err != ERR_NOT_FOUND;
}

START_TEST(any_number_of_leases_that_do_not_fit_delay_no_other_expiry)
{
    uint64_t until = 0;

    this.shortage = OF_QUOTA;
    start_members();
    leases_are_huge = true;
    grant_short_leases(EXPIRER_KEYS_MAX + 10);
    await_expiry_delayed(true);
    expect_a_key_to_expire();
    await_search();
    await_expiry_delayed(true);
    ck_assert(has_leases());

    leases_are_huge = false;
    await_expiry_delayed(false);
    for (until = clock_now_ms() + TIMEOUT_MS; has_leases(); sleep_ms(10))
        ck_assert_uint_lt(clock_now_ms(), until);
    stop_members();
}
END_TEST

/* The rounds are sorted by their shortage, and each shortage has the same requests. */
static void add_rounds(TCase *t, int count, bool has_all_shortages)
{
    const char *short_run = getenv("RAFTD_TEST_SHORT");
    const bool is_short = has_all_shortages && short_run != NULL && short_run[0] != '\0';

    for (int i = 0; i < count; i++) {
        if (is_short) {
            const int request = i % (count / SHORTAGES);

            if (request % SHORTAGES != (int)rounds[i].shortage)
                continue;
        }
        tcase_add_loop_test(t, a_request_is_refused_or_applied, i, i + 1);
    }
}

static void add(TCase *t)
{
    const bool may_mount = unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
    const char *only = getenv("ROUND");
    int count = 0;

    if (!may_mount)
        fprintf(stderr, "SKIPPED: full disks need root, to mount a file system: %s\n", strerror(errno));
    for (enum shortage shortage = 0; shortage < (may_mount ? SHORTAGES : OF_DISK); shortage++) {
        for (enum command_op op = COMMAND_SET; op <= COMMAND_OP_LAST; op++) {
            CHECK(request_kind_of(op, 0).name != NULL); /* each command needs a request */
            for (unsigned n = 0; request_kind_of(op, n).name != NULL; n++)
                rounds[count++] = (struct round){op, request_kind_of(op, n), shortage};
        }
    }
    if (only != NULL) {
        count = MIN(count, (int)strtol(only, NULL, 10) + 1);
        tcase_add_loop_test(t, a_request_is_refused_or_applied, count - 1, count);
        return;
    }
    add_rounds(t, count, may_mount);
    tcase_add_test(t, the_quota_counts_pages);
    tcase_add_test(t, any_number_of_leases_that_do_not_fit_delay_no_other_expiry);
    if (!may_mount)
        return;
    tcase_add_loop_test(t, a_full_disk_admits_deletes_of_adjacent_keys, 0, 5);
    tcase_add_test(t, an_idle_log_drops_one_large_entry_among_small_ones);
    tcase_add_test(t, conditional_deletes_do_not_count_as_adjacent);
    tcase_add_test(t, a_lease_that_does_not_fit_delays_no_other_expiry);
}

int main(void)
{
    const char *chosen = getenv("SEED");

    if (chosen != NULL)
        seed = (unsigned)strtoul(chosen, NULL, 10);
    return run_tests("liveness", NULL, NULL, add);
}
