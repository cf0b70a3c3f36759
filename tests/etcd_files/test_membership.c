/* The members of etcd's cluster in states that a test cannot bring a real etcd into at will. */
#include <stdio.h>
#include <unistd.h>

#include "../store/store_test.h"
#include "etcd_files/bbolt_writer.h"
#include "etcd_files/etcd_membership.h"
#include "etcd_files/fields.h"
#include "store/disk/file.h"

enum { ADD_VOTER, REMOVE, UPDATE, ADD_LEARNER };

static const char *directory;
static struct wal_entry entries[10];
static struct bytes changes[10];
static struct wal wal;
static struct etcd_membership all;

static void setup(void)
{
    directory = temp_make();
    wal = (struct wal){.member = 1, .entries = entries};
}

static void teardown(void)
{
    for (size_t i = 0; i < wal.count; i++)
        bytes_clear(&changes[i]);
    temp_remove(directory);
}

static void change(unsigned type, uint64_t id, unsigned port)
{
    struct bytes *data = &changes[wal.count];
    char context[100];

    bytes_init(data, BYTES_NO_LIMIT);
    snprintf(context, sizeof context, "{\"id\":18446744073709551615,\"peerURLs\":[\"https://h:%u\"]}", port);
    pb_put_number(data, 2, type);
    pb_put_number(data, 3, id);
    field_append(data, 4, view_of_text(context));
    entries[wal.count] = (struct wal_entry){wal.count + 1, 1, WAL_ENTRY_MEMBERSHIP, bytes_view(data)};
    wal.count++;
}

static struct bbolt_layout write_bucket(struct bbolt_writer *w)
{
    bbolt_writer_put(w, view_of_text("2"), view_of_text("{\"name\":\"two\",\"peerURLs\":[\"http://h:2\"]}"));
    bbolt_writer_end_bucket(w, "members");
    const struct bbolt_layout layout = bbolt_writer_finish(w);
    bbolt_writer_free(w);
    return layout;
}

/* The snapshot has the voters 1 and 2, and the database knows only member 2. */
static void read_members(uint64_t commit, uint64_t applied)
{
    static const uint8_t voters[] = {0x08, 1, 0x08, 2};
    struct bytes file = {.limit = BYTES_NO_LIMIT};
    struct bbolt db;
    int fd = -1;

    (void)write_bucket(bbolt_writer_new(write_bucket(bbolt_writer_new_measuring()), &file));
    ck_assert_int_eq(file_create_nameless(path_add(directory, "/db").text, &fd), 0);
    ck_assert_int_eq(file_write(fd, 0, file.data, file.size), 0);
    ck_assert(bbolt_init(&db, fd, file.size));
    wal.commit = commit;
    etcd_membership_read(
        &(struct etcd_membership_source){
            .wal = &wal, .db = &db, .applied = applied, .conf_state = view_of(voters, sizeof voters)},
        &all);
    ck_assert_int_eq(db.err, 0);
    close(fd);
    bytes_clear(&file);
}

static void expect_roles(uint64_t id, enum etcd_role committed, enum etcd_role latest)
{
    const struct etcd_listed_member *m = etcd_membership_find(&all, id);

    ck_assert_int_eq(m != NULL ? m->committed_role : ETCD_ROLE_NONE, committed);
    ck_assert_int_eq(m != NULL ? m->role : ETCD_ROLE_NONE, latest);
}

START_TEST(an_uncommitted_change_leaves_both_roles)
{
    change(ADD_LEARNER, 3, 3);
    change(ADD_VOTER, 3, 3);
    read_members(1, 0);
    expect_roles(3, ETCD_ROLE_LEARNER, ETCD_ROLE_VOTER);
    change(REMOVE, 1, 0);
    read_members(2, 0);
    expect_roles(1, ETCD_ROLE_VOTER, ETCD_ROLE_NONE);
    expect_roles(3, ETCD_ROLE_VOTER, ETCD_ROLE_VOTER);
    ck_assert(!all.is_self_removed && !all.is_in_doubt);
    read_members(3, 0);
    ck_assert(all.is_self_removed);
    read_members(1, 0);
    ck_assert(all.is_in_doubt);
}
END_TEST

START_TEST(a_change_to_a_taken_address_is_rejected)
{
    change(ADD_VOTER, 3, 2);
    change(ADD_VOTER, 4, 4);
    change(UPDATE, 2, 4);
    change(UPDATE, 4, 5);
    read_members(4, 0);
    expect_roles(3, ETCD_ROLE_NONE, ETCD_ROLE_NONE);
    ck_assert_str_eq(etcd_membership_find(&all, 2)->peer, "h:2");
    ck_assert_str_eq(etcd_membership_find(&all, 2)->name, "two");
    ck_assert_str_eq(etcd_membership_find(&all, 4)->peer, "h:5");
}
END_TEST

START_TEST(the_database_can_rule_out_a_learner_but_not_a_voter)
{
    change(ADD_LEARNER, 3, 3);
    change(ADD_VOTER, 4, 4);
    read_members(0, 2);
    expect_roles(3, ETCD_ROLE_NONE, ETCD_ROLE_NONE);
    expect_roles(4, ETCD_ROLE_VOTER, ETCD_ROLE_VOTER);
}
END_TEST

START_TEST(an_unknown_kind_of_change_raises_doubt)
{
    change(ADD_VOTER, 3, 3);
    entries[0].type++;
    read_members(1, 1);
    ck_assert(all.is_in_doubt);
}
END_TEST

static void tests(TCase *tc)
{
    tcase_add_test(tc, an_uncommitted_change_leaves_both_roles);
    tcase_add_test(tc, a_change_to_a_taken_address_is_rejected);
    tcase_add_test(tc, the_database_can_rule_out_a_learner_but_not_a_voter);
    tcase_add_test(tc, an_unknown_kind_of_change_raises_doubt);
}

int main(void)
{
    return run_tests("membership", setup, teardown, tests);
}
