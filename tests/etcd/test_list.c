/* Ranges of many keys: responses in parts, clients that read slowly, and the commits that a range
 * needs; also the pages of the HTTP API, which has the same reader. tests/store/test_range.c has
 * pages and their work. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../suite.h"
#include "base/clock.h"
#include "etcd_test.h"
#include "server/service/service_range.h"
#include "store/kv/kv_range.h"

#define KEYS        30
#define VALUE_BYTES 100000 /* three keys fill a part, and all outgrow the pool for short reads */

static _Atomic raft_index read_revision; /* of the store in which a range has gone on last */

/* The linker sends the calls of kv_range_move here (Makefile.inc). */
typedef void range_move(struct kv_range *r, struct kv_read_txn *t, struct budget *budget);
range_move real_range_move __asm__("__real_kv_range_move");
range_move noted_range_move __asm__("__wrap_kv_range_move");

void noted_range_move(struct kv_range *r, struct kv_read_txn *t, struct budget *budget)
{
    read_revision = kv_read_txn_store_revision(t);
    real_range_move(r, t, budget);
}

/* The same for kv_range_next, which gives this error in the place of the key "k/20". */
static atomic_int late_error;
typedef int range_next(struct kv_range *r, struct record *out);
range_next real_range_next __asm__("__real_kv_range_next");
range_next failing_range_next __asm__("__wrap_kv_range_next");

int failing_range_next(struct kv_range *r, struct record *out)
{
    const int err = real_range_next(r, out);

    return err == 0 && view_equal(out->key, view_of_text("k/20")) ? late_error : err;
}

/* The same for clock_now_ms. Only the thread of the test skips time, so the member sees no jump. */
static thread_local uint64_t skipped_ms;
uint64_t real_clock_now_ms(void) __asm__("__real_clock_now_ms");
uint64_t skipping_clock_now_ms(void) __asm__("__wrap_clock_now_ms");

uint64_t skipping_clock_now_ms(void)
{
    return real_clock_now_ms() + skipped_ms;
}

/* The same for budget_spend. */
static _Atomic uint64_t work; /* of all reads */
typedef bool spend(struct budget *b, uint64_t amount);
spend real_spend __asm__("__real_budget_spend");
spend counted_spend __asm__("__wrap_budget_spend");

bool counted_spend(struct budget *b, uint64_t amount)
{
    work += amount;
    return real_spend(b, amount);
}

/* The same for service_range_resume, which can behave as if the range had expired. */
static atomic_bool has_expired;
static _Atomic uint64_t step_until_ms;
typedef bool range_resume(struct service_range *range, struct budget *b);
range_resume real_range_resume __asm__("__real_service_range_resume");
range_resume expiring_range_resume __asm__("__wrap_service_range_resume");

bool expiring_range_resume(struct service_range *range, struct budget *b)
{
    step_until_ms = b->until_ms;
    return !has_expired && real_range_resume(range, b);
}

static long revisions[KEYS];

static void start_with_keys(size_t value_bytes)
{
    late_error = 0;
    has_expired = false;
    start_member();
    for (int i = 0; i < KEYS; i++) {
        char key[16];

        snprintf(key, sizeof key, "k/%02d", i);
        revisions[i] = put(key, letters(value_bytes));
    }
}

/* ---- responses ---- */

enum { BY_GATEWAY, BY_GRPC };

static void ask(int transport, const char *fields)
{
    if (transport == BY_GATEWAY) {
        post("kv/range", "{'key':<k/>, 'range_end':<k0>, %s}", fields);
        return;
    }
    open_stream("/etcdserverpb.KV/Range");
    send_message("{'key':<k/>, 'range_end':<k0>, %s}", fields);
    receive_message();
    close_stream();
}

/* The keys first..last, in either order, with their whole values. */
static void expect_keys(int first, int last, bool has_more)
{
    const int step = first <= last ? 1 : -1, count = (last - first) * step + 1;

    ck_assert_int_eq(json_array_size(field_at("kvs")), count);
    for (int i = 0; i < count; i++) {
        char path[40];

        snprintf(path, sizeof path, "kvs.%d.mod_revision", i);
        ck_assert_int_eq(number_at(path), revisions[first + i * step]);
        snprintf(path, sizeof path, "kvs.%d.value", i);
        ck_assert_uint_eq(json_string_length(field_at(path)), (VALUE_BYTES + 2) / 3 * 4);
    }
    ck_assert_int_eq(number_at("count"), KEYS);
    ck_assert(json_is_true(field_at("more")) == has_more);
}

static void expect_responses(int transport)
{
    char fields[100];

    start_with_keys(VALUE_BYTES);
    ask(transport, "'limit':0");
    expect_keys(0, KEYS - 1, false);
    ask(transport, "'limit':3"); /* the last part has no key */
    expect_keys(0, 2, true);
    ask(transport, "'limit':7, 'sort_order':'DESCEND'");
    expect_keys(KEYS - 1, KEYS - 7, true);
    snprintf(fields, sizeof fields, "'min_mod_revision':%ld, 'limit':5", revisions[KEYS - 6]);
    ask(transport, fields);
    expect_keys(KEYS - 6, KEYS - 2, true);
    snprintf(fields, sizeof fields, "'max_mod_revision':%ld, 'limit':5", revisions[4]);
    ask(transport, fields);
    expect_keys(0, 4, false);

    erase("k/05");
    put("k/06", "new");
    put("k/06a", "new");
    snprintf(fields, sizeof fields, "'revision':%ld", revisions[KEYS - 1]);
    ask(transport, fields);
    expect_keys(0, KEYS - 1, false);
    stop_member();
}

START_TEST(a_response_in_parts_is_one_message)
{
    expect_responses(BY_GRPC);
}
END_TEST

START_TEST(a_response_in_parts_is_one_object)
{
    expect_responses(BY_GATEWAY);
}
END_TEST

/* The first part of keys without values reads more than the first pool allows. */
START_TEST(a_list_goes_on_in_the_next_pool)
{
    start_with_keys(VALUE_BYTES);
    ask(BY_GRPC, "'keys_only':true");
    ck_assert_int_eq(json_array_size(field_at("kvs")), KEYS);
    ck_assert_int_eq(number_at("kvs.29.mod_revision"), revisions[KEYS - 1]);
    stop_member();
}
END_TEST

START_TEST(an_error_after_the_first_part_ends_the_call)
{
    start_with_keys(VALUE_BYTES);
    late_error = ERR_IO;
    ask(BY_GRPC, "'limit':0");
    ck_assert_int_eq(number_at("code"), INTERNAL);
    late_error = ERR_NOT_FOUND; /* the parts are less than was measured */
    ask(BY_GRPC, "'limit':0");
    ck_assert_int_eq(number_at("code"), UNAVAILABLE);
    stop_member();
}
END_TEST

START_TEST(the_gateway_then_sends_no_last_chunk)
{
    static const char body[] = "{\"key\":\"ay8=\", \"range_end\":\"azA=\"}"; /* the prefix "k/" */
    static char response[2 * KEYS * VALUE_BYTES];
    ssize_t size = 0;
    int fd = -1;

    start_with_keys(VALUE_BYTES);
    late_error = ERR_IO;
    fd = connect_to_member();
    ck_assert_int_gt(dprintf(fd, "POST /v3/kv/range HTTP/1.1\r\nHost: localhost\r\nContent-Length: %zu\r\n\r\n%s",
                             strlen(body), body),
                     0);
    for (ssize_t more = 1; more > 0; size += more) {
        more = TEMP_FAILURE_RETRY(recv(fd, response + size, sizeof response - (size_t)size, 0));
        ck_assert_int_ge(more, 0);
    }
    ck_assert_mem_eq(response, "HTTP/1.1 200 ", 13);
    ck_assert_ptr_null(memmem(response, (size_t)size, "\n0\r\n", 4));
    close(fd);
    stop_member();
}
END_TEST

/* ---- between two parts ---- */

static struct budget budget;

static struct service_range *open_range(void)
{
    const struct service_range_query query = {.keys = {view_of_text("k/"), view_of_text("k0")}, .is_in_parts = true};
    struct service_range *range = NULL;

    budget = budget_unlimited();
    range = service_range_open_after(member->node, (uint64_t)revisions[KEYS - 1], &query, &budget, &result);
    ck_assert_ptr_nonnull(range);
    return range;
}

static void expect_all_and_close(struct service_range *range)
{
    struct record r;

    for (int i = 0; i < KEYS; i++) {
        ck_assert(service_range_next(range, &r, &result));
        ck_assert_int_eq(r.revision, revisions[i]);
    }
    ck_assert(!service_range_next(range, &r, &result));
    ck_assert_int_eq(result.code, SERVICE_NOT_FOUND);
    service_range_close(range);
}

static void await_published(long index)
{
    ck_assert(node_await_published(member->node, (raft_index)index, clock_now_ms() + TIMEOUT_MS));
}

START_TEST(a_range_that_waits_lets_go_of_old_pages)
{
    const uint64_t until_ms = clock_now_ms() + TIMEOUT_MS;
    struct service_range *range = NULL;
    long latest = 0;

    start_with_keys(1);
    range = open_range();
    ck_assert(service_range_pause(range));
    erase("k/05");
    latest = put("k/06", "new");
    while (read_revision != (raft_index)latest && clock_now_ms() < until_ms) {
        sleep_ms(10);
        ck_assert(service_range_resume(range, &budget));
    }
    ck_assert_int_eq(read_revision, latest);
    expect_all_and_close(range);
    stop_member();
}
END_TEST

static bool resumes_after(struct service_range *range, uint64_t ms)
{
    bool resumes = false;

    skipped_ms = ms;
    resumes = service_range_resume(range, &budget);
    skipped_ms = 0;
    return resumes;
}

static void compact_beyond_range(void)
{
    post("kv/compaction", "{'revision':%ld}", erase("k/05"));
    await_published(put("k/06", "new"));
}

START_TEST(a_range_outlasts_a_compaction)
{
    struct service_range *range = NULL;

    start_with_keys(1);
    range = open_range();
    ck_assert(service_range_pause(range));
    compact_beyond_range();
    ck_assert(resumes_after(range, 200)); /* an exchange is due, and must not happen */
    expect_all_and_close(range);
    stop_member();
}
END_TEST

START_TEST(a_range_expires_only_if_its_revision_is_lost)
{
    struct service_range *range = NULL;

    start_with_keys(1);
    range = open_range();
    ck_assert(service_range_pause(range));
    ck_assert(resumes_after(range, SERVICE_READ_MS));
    compact_beyond_range();
    ck_assert(!resumes_after(range, UINT64_C(2) * SERVICE_READ_MS));
    service_range_close(range);
    ck_assert_uint_eq(member->node->paused_ranges, 0);
    stop_member();
}
END_TEST

START_TEST(ranges_that_wait_leave_read_transactions_to_others)
{
    struct service_range *ranges[NODE_PAUSED_RANGES];

    start_with_keys(VALUE_BYTES);
    for (int i = 0; i < NODE_PAUSED_RANGES; i++) {
        ranges[i] = open_range();
        ck_assert(service_range_pause(ranges[i]));
    }
    ask(BY_GRPC, "'limit':1");
    expect_keys(0, 0, true);
    ask(BY_GRPC, "'limit':5");
    expect_error(RESOURCE_EXHAUSTED, "too many requests");
    for (int i = 0; i < NODE_PAUSED_RANGES; i++)
        service_range_close(ranges[i]);
    ask(BY_GRPC, "'limit':5");
    expect_keys(0, 4, true);
    stop_member();
}
END_TEST

/* ---- RangeStream ---- */

static void receive_first_chunk(const char *fields)
{
    open_stream("/etcdserverpb.KV/RangeStream");
    send_message("{'key':<k/>, 'range_end':<k0>, %s}", fields);
    receive_message();
}

/* Checks the keys of each chunk, up to the last chunk or an error. Returns the total so far. */
static int receive_chunks_from(int first_key)
{
    int count = first_key;

    while (field_at("range_response") != NULL) {
        for (size_t i = 0; i < json_array_size(field_at("range_response.kvs")); i++) {
            char path[64];

            snprintf(path, sizeof path, "range_response.kvs.%zu.mod_revision", i);
            ck_assert_int_lt(count, KEYS);
            ck_assert_int_eq(number_at(path), revisions[count]);
            count++;
        }
        if (field_at("range_response.header") != NULL)
            break;
        receive_message();
    }
    return count;
}

START_TEST(a_stream_waits_for_its_client_and_keeps_its_revision)
{
    uint64_t resumed_ms = 0;

    start_with_keys(VALUE_BYTES);
    receive_first_chunk("'limit':0");
    erase("k/28");
    await_published(put("k/29", "new"));
    sleep_ms(300); /* time to read ahead, which it must not do */
    compact_beyond_range();
    ck_assert_uint_lt(counted_response_bytes(), KEYS * VALUE_BYTES / 2);
    resumed_ms = clock_now_ms();
    receive_message();
    ck_assert_int_eq(receive_chunks_from(3), KEYS);
    ck_assert_int_eq(number_at("range_response.header.revision"), revisions[KEYS - 1]);
    ck_assert_int_eq(number_at("range_response.count"), KEYS);
    ck_assert_uint_ge(step_until_ms, resumed_ms + SERVICE_READ_MS);
    expect_message("{'code':0, 'message':''}");
    stop_member();
}
END_TEST

START_TEST(a_chunk_continues_in_the_next_pool)
{
    start_with_keys(VALUE_BYTES);
    receive_first_chunk("'keys_only':true");
    ck_assert_int_eq(receive_chunks_from(0), KEYS);
    stop_member();
}
END_TEST

START_TEST(an_incomplete_stream_ends_with_an_error)
{
    start_with_keys(VALUE_BYTES);
    late_error = ERR_IO;
    receive_first_chunk("'limit':0");
    (void)receive_chunks_from(0);
    ck_assert_int_eq(number_at("code"), INTERNAL);
    late_error = ERR_NOT_FOUND; /* fewer keys than were counted */
    receive_first_chunk("'limit':0");
    (void)receive_chunks_from(0);
    ck_assert_int_eq(number_at("code"), UNAVAILABLE);
    has_expired = true;
    receive_first_chunk("'limit':0");
    ck_assert_int_eq(receive_chunks_from(0), 3);
    expect_error(OUT_OF_RANGE, COMPACTED);
    stop_member();
}
END_TEST

START_TEST(an_abandoned_stream_releases_its_range)
{
    uint64_t until_ms = 0;

    start_with_keys(VALUE_BYTES);
    receive_first_chunk("'limit':0");
    ck_assert_uint_eq(member->node->paused_ranges, 1);
    close_stream();
    until_ms = clock_now_ms() + TIMEOUT_MS;
    while (member->node->paused_ranges > 0 && clock_now_ms() < until_ms)
        sleep_ms(10);
    ck_assert_uint_eq(member->node->paused_ranges, 0);
    stop_member();
}
END_TEST

/* ---- commits ---- */

/* The last entry for which a reader has asked the applier to commit. */
static raft_index wanted_index(void)
{
    struct shared *s = node_lock(member->node);
    const raft_index wanted = s->store.wanted;

    node_unlock(member->node, &s);
    return wanted;
}

static raft_index published_index(void)
{
    struct shared *s = node_lock(member->node);
    const raft_index published = s->store.published;

    node_unlock(member->node, &s);
    return published;
}

START_TEST(a_range_needs_no_commit_for_writes_of_other_keys)
{
    start_with_keys(1);
    await_published(revisions[KEYS - 1]);
    for (int i = 0; i < 20; i++) {
        const long latest = put("other", "");

        post("kv/range", "{'key':<k/>, 'range_end':<k0>, 'count_only':true, 'revision':%ld}", i % 2 * latest);
        expect("{'header':{'revision':%ld}, 'count':%d}", latest, KEYS);
    }
    ck_assert_int_eq(wanted_index(), revisions[KEYS - 1]);
    stop_member();
}
END_TEST

START_TEST(a_range_shows_each_write_of_its_own_keys)
{
    start_with_keys(1);
    await_published(revisions[KEYS - 1]);
    for (int i = 0; i < 20; i++) {
        const long latest = i % 2 == 0 ? put("k/new", "") : erase("k/new");

        post("kv/range", "{'key':<k/>, 'range_end':<k0>, 'count_only':true, 'revision':%ld}", i / 10 * latest);
        expect("{'count':%d}", KEYS + 1 - i % 2);
    }
    ck_assert_int_eq(wanted_index(), revisions[KEYS - 1]);
    stop_member();
}
END_TEST

START_TEST(locks_and_sorted_ranges_need_no_commit)
{
    long newest = 0;

    start_with_keys(1);
    await_published(revisions[KEYS - 1]);
    erase("k/00");
    newest = put("k/05a", "new");
    post("kv/range", "{'key':<k/>, 'range_end':<k0>, 'limit':1, 'sort_target':'CREATE', 'sort_order':'DESCEND'}");
    expect("{'header':{'revision':%ld}, 'kvs':[{'key':<k/05a>, 'value':<new>}], 'more':true, 'count':%d}", newest,
           KEYS);
    post("kv/range", "{'key':<k/>, 'range_end':<k0>, 'limit':1, 'keys_only':true, 'sort_target':'CREATE'}");
    expect("{'kvs':[{'key':<k/01>}], 'more':true, 'count':%d}", KEYS);
    post("lease/grant", "{'ID':10, 'TTL':600}");
    for (int i = 0; i < 3; i++) {
        post("lock/lock", "{'name':<l>, 'lease':10}");
        expect("{'key':<l/a>}");
        post("lock/unlock", "{'key':<l/a>}");
        expect("{}");
    }
    ck_assert_int_eq(wanted_index(), revisions[KEYS - 1]);
    stop_member();
}
END_TEST

START_TEST(a_later_page_has_an_unpublished_revision_whose_keys_have_changed_since)
{
    long listed = 0;

    start_with_keys(1);
    await_published(revisions[KEYS - 1]);
    listed = put("k/29", "listed");
    put("k/29", "later");
    put("k/30", "later");
    post("kv/range", "{'key':<k/29>, 'range_end':<k0>, 'revision':%ld}", listed);
    expect("{'kvs':[{'key':<k/29>, 'value':<listed>}], 'count':1}");
    stop_member();
}
END_TEST

/* Returns the body of the response to a GET of the HTTP API. It is valid until the next call. */
static const char *get_body(const char *target, const char *type)
{
    static char response[4096];
    const int fd = connect_to_member();
    ssize_t size = 0;

    ck_assert_int_gt(
        dprintf(fd, "GET %s HTTP/1.1\r\nHost: localhost\r\nAccept: %s\r\nConnection: close\r\n\r\n", target, type), 0);
    for (ssize_t more = 1; more > 0; size += more) {
        more = TEMP_FAILURE_RETRY(recv(fd, response + size, sizeof response - 1 - (size_t)size, 0));
        ck_assert_int_ge(more, 0);
    }
    close(fd);
    response[size] = '\0';
    ck_assert_ptr_nonnull(strstr(response, "\r\n\r\n"));
    return strstr(response, "\r\n\r\n") + 4;
}

/* A reader that has waited for a commit also makes the next commits prompt. */
static void forget_scans(void)
{
    struct shared *s = node_lock(member->node);

    s->store.scanning_until = 0;
    node_unlock(member->node, &s);
}

START_TEST(a_listing_shows_unpublished_keys_with_their_leases)
{
    start_with_keys(1);
    await_published(revisions[KEYS - 1]);
    forget_scans();
    post("lease/grant", "{'ID':10, 'TTL':600}");
    post("kv/put", "{'key':<k/00a>, 'lease':10}");
    erase("k/00");
    sleep_ms(100); /* a prompt commit would come now */
    ck_assert_str_eq(get_body("/db/?prefix=k/&limit=2", "text/plain"), "k/00a\nk/01\n");
    ck_assert_str_eq(get_body("/db/?prefix=k/&limit=2&stale", "text/plain"), "k/00a\nk/01\n");
    ck_assert_ptr_nonnull(strstr(get_body("/db/?prefix=k/00", "application/json"), "\"lease_ttl\":600"));
    ck_assert_int_eq(published_index(), revisions[KEYS - 1]);
    stop_member();
}
END_TEST

/* The second listing has too many changes for an overlay. */
START_TEST(a_stale_listing_never_goes_back)
{
    start_with_keys(1);
    await_published(revisions[KEYS - 1]);
    forget_scans();
    put("new/a", "");
    ck_assert_str_eq(get_body("/db/?prefix=new/&stale", "text/plain"), "new/a\n");
    put("new/b", letters(KV_OVERLAY_BYTES_MAX));
    ck_assert_str_eq(get_body("/db/?prefix=new/&stale", "text/plain"), "new/a\nnew/b\n");
    stop_member();
}
END_TEST

/* Without a wake-up each of these would sleep until its limit, and fail. */
START_TEST(a_commit_wakes_the_reader_that_waits_for_it)
{
    start_member();
    for (int i = 0; i < 20; i++)
        await_published(put("key", ""));
    stop_member();
}
END_TEST

/* ---- pages of the HTTP API ---- */

#define FOLDERS 2000u
#define PAGE    50u

/* Each folder has one key. Returns the revision. */
static uint64_t fill_folders(void)
{
    struct service_bulk *bulk = NULL;
    uint64_t written = 0;

    service_bulk_open(member->node, (struct origin){}, TIMEOUT_MS, &bulk, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    for (unsigned i = 0; i < FOLDERS; i++) {
        char key[16];

        snprintf(key, sizeof key, "%04u/k", i);
        ck_assert(service_bulk_set(bulk, &(struct record){.key = view_of_text(key)}, i + 1));
    }
    service_bulk_close(bulk, &written, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    return (uint64_t)put("other", "");
}

/* The page of a listing that begins with the folder `first`. Each item is a number and `suffix`. */
static void expect_page(const char *parameters, const char *suffix, unsigned first)
{
    char target[128], after[32] = "", page[PAGE * 16] = "";

    if (first > 0)
        snprintf(after, sizeof after, "&after=%04u%s", first - 1, suffix);
    snprintf(target, sizeof target, "/db/?%s&limit=%u%s", parameters, PAGE, after);
    for (unsigned i = first; i < first + PAGE; i++)
        snprintf(page + strlen(page), sizeof page - strlen(page), "%04u%s\n", i, suffix);
    ck_assert_str_eq(get_body(target, "text/plain"), page);
}

/* Without bookmarks each page would walk all rows after the revision, as the first one does. */
static void expect_cheap_pages(const char *option, const char *suffix)
{
    char parameters[64];
    uint64_t of_first = 0;

    start_member();
    snprintf(parameters, sizeof parameters, "at=%llu%s", (unsigned long long)fill_folders(), option);
    (void)fill_folders();
    work = 0;
    expect_page(parameters, suffix, 0);
    of_first = work;
    for (unsigned first = PAGE; first < FOLDERS; first += PAGE) {
        work = 0;
        expect_page(parameters, suffix, first);
        ck_assert_uint_lt(work, of_first / 4);
    }
    stop_member();
}

START_TEST(pages_of_the_past_walk_the_history_once)
{
    expect_cheap_pages("", "/k");
}
END_TEST

START_TEST(pages_of_past_folders_walk_the_history_once)
{
    expect_cheap_pages("&folders", "/");
}
END_TEST

START_TEST(a_page_of_the_present_counts_no_keys)
{
    start_member();
    (void)fill_folders();
    work = 0;
    expect_page("prefix=", "/k", 0);
    ck_assert_uint_lt(work, 1000 * PAGE); /* 500 for each record; a count adds 64 for each key */
    stop_member();
}
END_TEST

TEST_MAIN("etcd lists", a_response_in_parts_is_one_message, a_response_in_parts_is_one_object,
          a_list_goes_on_in_the_next_pool, an_error_after_the_first_part_ends_the_call,
          the_gateway_then_sends_no_last_chunk, a_range_that_waits_lets_go_of_old_pages, a_range_outlasts_a_compaction,
          a_range_expires_only_if_its_revision_is_lost, ranges_that_wait_leave_read_transactions_to_others,
          a_stream_waits_for_its_client_and_keeps_its_revision, a_chunk_continues_in_the_next_pool,
          an_incomplete_stream_ends_with_an_error, an_abandoned_stream_releases_its_range,
          a_range_needs_no_commit_for_writes_of_other_keys, a_range_shows_each_write_of_its_own_keys,
          locks_and_sorted_ranges_need_no_commit,
          a_later_page_has_an_unpublished_revision_whose_keys_have_changed_since,
          a_listing_shows_unpublished_keys_with_their_leases, a_stale_listing_never_goes_back,
          a_commit_wakes_the_reader_that_waits_for_it, pages_of_the_past_walk_the_history_once,
          pages_of_past_folders_walk_the_history_once, a_page_of_the_present_counts_no_keys)
