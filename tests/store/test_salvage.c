/* A salvage keeps the records that verify, names those that it loses, and never revives a deleted
 * key or an obsolete value [CATALOGUE A12]. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "corrupt.h"
#include "store/disk/file.h"
#include "store/kv/kv_salvage.h"
#include "store/lmdb/page.h"
#include "store/verify.h"
#include "store_test.h"
#include "wire/auth/auth_change.h"
#include "wire/txn.h"

#define KEYS  600u
#define USERS 60u
#define LEASE UINT64_C(0x4c4c4c4c4c4c4c4c) /* "LLLLLLLL" */
#define PAGE  ((uint64_t)sysconf(_SC_PAGESIZE))

static struct kv_store *store;
static raft_index last;
static raft_index revisions[KEYS]; /* 0: deleted */
static uint8_t *image;             /* of the intact file */
static uint64_t image_pages;
static int fd;
static bool has_corrupt_count;

/* The result of the last salvage. */
static bool is_reported[KEYS];
static unsigned reports[KV_LOSS_HISTORY + 1], lost_keys;
static uint64_t kept_users;

/* Short keys, and long ones with one link or with several. The view lasts until the next call. */
static struct view key_of(unsigned i)
{
    static char key[1200];
    const size_t sizes[] = {5, 5, 5, 200, 200, 200, 200, 200, 600, sizeof key};

    memset(key, 'x', sizeof key);
    snprintf(key, sizeof key, "k%04u", i);
    key[5] = 'x';
    return view_of(key, sizes[i % 10]);
}

static void apply(struct command c)
{
    struct command_result result;
    struct entry *e = NULL;

    c.has_envelope = c.op != COMMAND_FORMAT;
    c.envelope.history_limit = c.has_envelope ? UINT64_MAX : 0;
    e = command_at(++last, 1, &c);
    ck_assert_int_eq(kv_store_apply(store, &e, 1, &result, NULL, NULL), 0);
    ck_assert_int_ne(result.outcome, COMMAND_FAILED_CONDITION);
    entry_unref(e);
}

static void apply_step(struct txn_step step)
{
    struct bytes steps = {.limit = BYTES_NO_LIMIT};

    txn_append(&steps, &step);
    apply((struct command){.op = COMMAND_TXN, .value = bytes_view(&steps)});
    bytes_clear(&steps);
}

static void set(unsigned i)
{
    static const uint8_t value[9000];

    apply_step((struct txn_step){.kind = TXN_PUT,
                                 .key = key_of(i),
                                 .value = view_of(value, i % 97 == 0 ? sizeof value : 40),
                                 .lease = i % 50 == 1 ? LEASE : 0});
    revisions[i] = last;
}

static void add_user(unsigned i)
{
    struct bytes encoded = {.limit = BYTES_NO_LIMIT}, roles = {.limit = BYTES_NO_LIMIT};
    char name[16];

    snprintf(name, sizeof name, "user-%u", i);
    auth_names_append(&roles, view_of_text(AUTH_ROOT));
    auth_change_encode(&(struct auth_change){.kind = AUTH_USER_ADD,
                                             .name = view_of_text(name),
                                             .password = view_of_text("$2a$10$stands-for-a-hash"),
                                             .roles = bytes_view(&roles)},
                       &encoded);
    apply((struct command){.op = COMMAND_AUTH, .value = bytes_view(&encoded)});
    bytes_clear(&encoded);
    bytes_clear(&roles);
}

/* The last transaction rewrites or deletes keys in every leaf, so the free pages are full of
 * obsolete records. */
static void fill(void)
{
    uint8_t id[RECORD_LEASE_KEY_SIZE];

    apply((struct command){.op = COMMAND_FORMAT, .format = FORMAT_USERS, .hash_key = {1, 2}});
    apply_step(
        (struct txn_step){.kind = TXN_PUT, .key = record_lease_key(LEASE, id), .is_lease = true, .ttl_ms = 9000});
    for (unsigned i = 0; i < USERS; i++)
        add_user(i);
    for (unsigned i = 0; i < KEYS; i++)
        set(i);
    ck_assert_int_eq(kv_store_commit(store), 0);
    for (unsigned i = 0; i < KEYS; i += 7)
        set(i);
    for (unsigned i = 3; i < KEYS; i += 41) {
        apply((struct command){.op = COMMAND_DELETE, .key = key_of(i)});
        revisions[i] = 0;
    }
    ck_assert_int_eq(kv_store_commit(store), 0);
}

static void setup(void)
{
    temp_make();
    last = 0;
    has_corrupt_count = false;
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 30, 1, &store, NULL), 0);
    fill();
    kv_store_close(store);
    fd = open(temp_path("kv/data.mdb"), O_RDWR);
    image_pages = (uint64_t)lseek(fd, 0, SEEK_END) / PAGE;
    image = malloc(image_pages * PAGE);
    ck_assert_int_eq(file_read(fd, 0, image, image_pages * PAGE), 0);
}

static void teardown(void)
{
    close(fd);
    free(image);
    temp_remove(temp_path(""));
}

/* ---- corrupting ---- */

static const struct page *page_at(uint64_t number)
{
    return (const void *)(image + number * PAGE);
}

/* Whether it is of that type, and has keys of clients. It may be free. */
static bool has_keys(uint64_t number, unsigned type)
{
    const struct page *p = page_at(number);

    if (p->number != number || p->type != type || node_count(p) < 2)
        return false;
    return view_starts_with(node_key(p, p->offsets[1]), view_of_text("k0"));
}

static void overwrite(uint64_t at, const void *data, size_t size)
{
    ck_assert_int_eq(file_write(fd, at, data, size), 0);
}

static void flip(uint64_t at, unsigned bit)
{
    overwrite(at, &(uint8_t){(uint8_t)(image[at] ^ 1u << bit)}, 1);
}

static void wipe(uint64_t number)
{
    static const uint8_t zeros[UINT16_MAX + 1];

    overwrite(number * PAGE, zeros, PAGE);
}

static void repair(uint64_t number)
{
    overwrite(number * PAGE, page_at(number), PAGE);
}

/* ---- salvaging ---- */

static unsigned differing_bytes(struct view a, struct view b)
{
    unsigned count = 0;

    for (size_t i = 0; i < a.size && i < b.size; i++)
        count += a.data[i] != b.data[i];
    return count;
}

static bool names(const struct kv_loss *loss, struct view key)
{
    if (loss->kind == KV_LOSS_KEY) /* the name itself may be corrupt */
        return differing_bytes(loss->key, key) <= 1;
    if (loss->kind == KV_LOSS_RANGE)
        return view_compare(loss->key, key) <= 0 && (loss->end.size == 0 || view_compare(key, loss->end) < 0);
    return loss->kind == KV_LOSS_LONG_KEY && key.size > 480;
}

static void note_loss(void *, const struct kv_loss *loss)
{
    reports[loss->kind]++;
    for (unsigned i = 0; i < KEYS; i++)
        is_reported[i] |= names(loss, key_of(i));
}

static void fail_at_fault(void *, const char *fault)
{
    ck_abort_msg("the new store is invalid: %s", fault);
}

static void compare_keys(uint64_t count)
{
    struct bytes value = {.limit = BYTES_NO_LIMIT};
    struct kv_as_of as_of;

    lost_keys = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        struct record r;

        bytes_reset(&value);
        if (kv_store_get(store, key_of(i), &value, &r, &as_of) == 0) {
            ck_assert_uint_eq(r.revision, revisions[i]);
            count--;
        } else if (revisions[i] != 0) {
            ck_assert_msg(is_reported[i], "key %u is lost, but not reported", i);
            lost_keys++;
        }
    }
    ck_assert_uint_eq(count, 0); /* no record of another table has become a key */
    bytes_clear(&value);
}

/* Checks what holds for any corruption. */
static void salvage(void)
{
    static struct kv_position position;
    struct kv_salvage *from = NULL;
    struct kv_salvage_counts counts;
    struct verify_store verified;
    struct why why = {};

    memset(is_reported, 0, sizeof is_reported);
    memset(reports, 0, sizeof reports);
    ck_assert_msg(kv_salvage_open(temp_path("kv"), &from, &position, &why) == 0, "%s", why.text);
    ck_assert_int_eq(kv_store_open(temp_path("new"), 1u << 30, 1, &store, NULL), 0);
    ck_assert_int_eq(kv_salvage_copy(from, store, note_loss, NULL, &counts), 0);
    ck_assert_int_eq(kv_salvage_finish(store, kv_store_metadata(store)), 0);
    kv_salvage_close(from);
    compare_keys(counts.keys);
    ck_assert_uint_eq(counts.original_keys, has_corrupt_count ? KV_SALVAGE_UNKNOWN : counts.keys + lost_keys);
    kv_store_close(store);
    verify_store(temp_path("new"), &(struct verify){.on_error = fail_at_fault}, &verified);
    kept_users = verified.census.users;
    ck_assert(kept_users == USERS || reports[KV_LOSS_AUTH] > 0);
    ck_assert_int_eq(kv_store_remove(temp_path("new")), 0);
}

static void salvage_everything(void)
{
    salvage();
    ck_assert_uint_eq(lost_keys, 0);
    for (unsigned kind = 0; kind < KV_LOSS_HISTORY; kind++)
        ck_assert_uint_eq(reports[kind], 0);
}

START_TEST(an_intact_store_loses_nothing)
{
    salvage_everything();
    ck_assert_uint_eq(reports[KV_LOSS_HISTORY], 0);
}
END_TEST

START_TEST(a_corrupt_record_is_the_only_loss)
{
    ck_assert_int_eq(corrupt_record(temp_path("kv"), "k0010", 150), 0);
    salvage();
    ck_assert_uint_eq(lost_keys, 1);
    ck_assert_uint_eq(reports[KV_LOSS_KEY], 1);
    ck_assert_uint_eq(reports[KV_LOSS_RANGE], 0);
}
END_TEST

START_TEST(the_keys_of_a_corrupt_lease_stay)
{
    ck_assert_int_eq(corrupt_lease(temp_path("kv"), "LLLLLLLL", 70), 0);
    salvage();
    ck_assert_uint_eq(lost_keys, 0);
    ck_assert_uint_eq(reports[KV_LOSS_LEASES], 1);
    ck_assert_uint_eq(reports[KV_LOSS_EXPIRY], KEYS / 50);
}
END_TEST

START_TEST(a_corrupt_user_is_left_out)
{
    ck_assert_int_eq(corrupt_user_record(temp_path("kv"), "user-3", 150), 0);
    salvage();
    ck_assert_uint_eq(kept_users, USERS - 1);
}
END_TEST

START_TEST(the_records_behind_a_wiped_branch_are_kept)
{
    unsigned branches = 0;

    for (uint64_t number = META_PAGES; number < image_pages; number++) {
        if (page_at(number)->number != number || page_at(number)->type != PAGE_BRANCH)
            continue;
        wipe(number);
        salvage_everything();
        repair(number);
        branches++;
    }
    ck_assert_uint_gt(branches, 0);
}
END_TEST

/* The sum of the hashes proves nothing here, so the list of free pages has to. */
START_TEST(a_wiped_leaf_does_not_lose_the_others_behind_a_wiped_branch)
{
    unsigned of_leaf = 0;

    for (uint64_t number = image_pages - 1; of_leaf == 0; number--) {
        if (has_keys(number, PAGE_LEAF)) {
            wipe(number);
            salvage();
            of_leaf = lost_keys;
        }
    }
    for (uint64_t number = META_PAGES; number < image_pages; number++)
        if (has_keys(number, PAGE_BRANCH))
            wipe(number);
    salvage();
    ck_assert_uint_eq(lost_keys, of_leaf);
}
END_TEST

/* Every branch of the keys gets a child that is obsolete, current, or of another table. */
START_TEST(a_wrong_child_loses_and_revives_nothing)
{
    for (uint64_t child = META_PAGES + (uint64_t)_i; child < image_pages; child += 8) {
        if (page_at(child)->type != PAGE_LEAF && page_at(child)->type != PAGE_BRANCH)
            continue;
        for (uint64_t number = META_PAGES; number < image_pages; number++)
            if (has_keys(number, PAGE_BRANCH))
                overwrite(number * PAGE + page_at(number)->offsets[1], &(uint32_t){(uint32_t)child}, sizeof(uint32_t));
        salvage_everything();
    }
}
END_TEST

static struct meta newest_meta(void)
{
    struct meta metas[META_PAGES];

    for (unsigned i = 0; i < META_PAGES; i++)
        memcpy(&metas[i], page_at(i)->offsets, sizeof metas[i]);
    return metas[metas[1].txn_id > metas[0].txn_id];
}

/* A current page then looks free, and an obsolete one looks current. */
START_TEST(a_corrupt_free_list_loses_and_revives_nothing)
{
    const uint64_t root = newest_meta().free_list.root;

    for (uint64_t at = page_at(root)->free_end; at < PAGE; at += 4 * sizeof(uint64_t)) {
        flip(root * PAGE + at, 4);
        salvage_everything();
        repair(root);
    }
}
END_TEST

/* The page with the metadata is needed, and so are the meta pages. */
START_TEST(random_corruption_is_reported)
{
    const struct meta meta = newest_meta();

    random_seed((uint32_t)_i + 1);
    for (unsigned round = 0; round < 12; round++) {
        const uint64_t number = META_PAGES + random_below((uint32_t)meta.last_page - 1);

        if (number == meta.unnamed.root)
            continue;
        if (round % 3 == 0)
            wipe(number);
        else
            flip(number * PAGE + random_below(round % 3 == 1 ? 64 : (uint32_t)PAGE), random_below(8));
        salvage();
    }
}
END_TEST

START_TEST(a_corrupt_count_of_links_loses_nothing)
{
    const uint8_t *page = (const void *)page_at(newest_meta().unnamed.root);
    const uint8_t *name = memmem(page, PAGE, ".links", strlen(".links"));

    flip((uint64_t)(name - image) + strlen(".links") + 9, 0);
    has_corrupt_count = true;
    salvage_everything();
}
END_TEST

START_TEST(a_store_without_metadata_is_refused)
{
    static struct kv_position position;
    struct kv_salvage *from = NULL;
    const uint8_t *page = (const void *)page_at(newest_meta().unnamed.root);
    const uint8_t *name = memmem(page, PAGE, "position", strlen("position"));

    flip((uint64_t)(name - image) + strlen("position") + 9, 0);
    ck_assert_int_eq(kv_salvage_open(temp_path("kv"), &from, &position, NULL), ERR_CORRUPT);
}
END_TEST

static void add(TCase *t)
{
    tcase_add_test(t, an_intact_store_loses_nothing);
    tcase_add_test(t, a_corrupt_record_is_the_only_loss);
    tcase_add_test(t, the_keys_of_a_corrupt_lease_stay);
    tcase_add_test(t, a_corrupt_user_is_left_out);
    if (library_page_header() != LMDB_0_9_PAGE_HEADER) {
        puts("SKIPPED in part: pages are read only with LMDB 0.9");
        return;
    }
    tcase_add_test(t, the_records_behind_a_wiped_branch_are_kept);
    tcase_add_test(t, a_wiped_leaf_does_not_lose_the_others_behind_a_wiped_branch);
    tcase_add_loop_test(t, a_wrong_child_loses_and_revives_nothing, 0, 2);
    tcase_add_test(t, a_corrupt_free_list_loses_and_revives_nothing);
    tcase_add_loop_test(t, random_corruption_is_reported, 0, 8);
    tcase_add_test(t, a_corrupt_count_of_links_loses_nothing);
    tcase_add_test(t, a_store_without_metadata_is_refused);
}

int main(void)
{
    return run_tests("salvage", setup, teardown, add);
}
