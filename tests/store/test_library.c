/* test_library.c -- LMDB 0.9 and 1.0, and libraries that raftd cannot use (store/lmdb/library.c).
 * Functions of this program replace those of the installed LMDB, and give it other traits. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "store/kv/kv_private.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/library.h"
#include "store/verify.h"
#include "store_test.h"

static enum trait { SHORT_KEYS, LARGE_HEADER, OTHER_NAMES, LATE_SPILL, OTHER_FREE_LIST, INSTALLED, LIKE_1_0 } trait;
static const char *const faults[] = {"key size", "page header", "spill", "spill", "free pages"};

#define FIND_REAL(name)                                                                                                \
    typeof(name) *real = NULL;                                                                                         \
    memcpy(&real, &(void *){dlsym(RTLD_NEXT, #name)}, sizeof real)

static bool is_1_0_installed(void)
{
    int major = 0;

    FIND_REAL(mdb_version);
    real(&major, NULL, NULL);
    return major > 0;
}

static bool imitates_1_0(void)
{
    return trait == LIKE_1_0 && !is_1_0_installed();
}

/* A caller that asks for the patch level gets the truth, since the leak of 0.9.24 remains. */
char *mdb_version(int *major, int *minor, int *patch)
{
    FIND_REAL(mdb_version);
    char *text = real(major, minor, patch);

    if (imitates_1_0() && major != NULL && patch == NULL)
        *major = 1;
    return text;
}

int mdb_env_get_maxkeysize(MDB_env *env)
{
    FIND_REAL(mdb_env_get_maxkeysize);
    return trait == SHORT_KEYS ? 255 : real(env);
}

/* A tilde stands for the NUL that LMDB 1.0 stores with the name of a table. */
int mdb_dbi_open(MDB_txn *txn, const char *name, unsigned flags, MDB_dbi *dbi)
{
    char stored[64];

    FIND_REAL(mdb_dbi_open);
    if (name == NULL || (!imitates_1_0() && trait != OTHER_NAMES))
        return real(txn, name, flags, dbi);
    snprintf(stored, sizeof stored, "%s~", name);
    return real(txn, stored, flags, dbi);
}

static MDB_val stored_key(MDB_dbi dbi, MDB_val key)
{
    static char stored[64];

    if (dbi != META_DBI || !imitates_1_0() || memchr(key.mv_data, 0, key.mv_size) == NULL)
        return key;
    snprintf(stored, sizeof stored, "%s~", (const char *)key.mv_data);
    return (MDB_val){key.mv_size, stored};
}

int mdb_get(MDB_txn *txn, MDB_dbi dbi, MDB_val *key, MDB_val *data)
{
    MDB_val stored = stored_key(dbi, *key);

    FIND_REAL(mdb_get);
    return real(txn, dbi, &stored, data);
}

int mdb_put(MDB_txn *txn, MDB_dbi dbi, MDB_val *key, MDB_val *data, unsigned flags)
{
    MDB_val stored = stored_key(dbi, *key);

    FIND_REAL(mdb_put);
    if (trait == LATE_SPILL && dbi == META_DBI)
        data->mv_size /= 2;
    if (trait == LARGE_HEADER)
        data->mv_size += 8;
    return real(txn, dbi, &stored, data, flags);
}

int mdb_cursor_get(MDB_cursor *cursor, MDB_val *key, MDB_val *data, MDB_cursor_op op)
{
    FIND_REAL(mdb_cursor_get);
    const int rc = real(cursor, key, data, op);

    if (rc == 0 && trait == OTHER_FREE_LIST && op == MDB_LAST)
        data->mv_size /= 2;
    return rc;
}

static struct why why;

static void setup(void)
{
    temp_make();
    trait = INSTALLED;
}

static void teardown(void)
{
    temp_remove(temp_path(""));
}

static void note_fault(void *, const char *fault)
{
    why_printf(&why, "%s", fault);
}

static unsigned faults_of_store(void)
{
    struct verify v = {.on_error = note_fault};
    struct verify_store verified;

    verify_store(temp_path("kv"), &v, &verified);
    return v.errors;
}

static struct kv_store *open_store(void)
{
    struct kv_store *s = NULL;

    ck_assert_msg(kv_store_open(temp_path("kv"), 64u << 20, 1, &s, &why) == 0, "%s", why.text);
    return s;
}

static void apply(struct kv_store *s, struct entry *e)
{
    struct command_result result;

    ck_assert_int_eq(kv_store_apply(s, &e, 1, &result, NULL, NULL), 0);
    entry_unref(e);
}

/* Makes more changes in one transaction than lie between two spills. */
static void fill(struct kv_store *s)
{
    static const uint8_t value[1000];
    const struct command set = {.op = COMMAND_SET,
                                .key = view_of_text("k"),
                                .value = view_of(value, sizeof value),
                                .has_envelope = true,
                                .envelope = {.origin.time_ms = 1, .history_limit = UINT64_MAX}};

    apply(s, config_at(1, 1, 1));
    apply(s, command_at(2, 1, &(struct command){.op = COMMAND_FORMAT, .format = KV_STORE_FORMAT, .hash_key = {1, 2}}));
    for (raft_index i = 3; i < 200; i++)
        apply(s, command_at(i, 1, &set));
    ck_assert_int_eq(kv_store_commit(s), 0);
}

/* The first value joins as many pieces as it can. */
static size_t size_of_first_piece(struct kv_store *s)
{
    struct env_reader *r = NULL;
    MDB_val key, piece;

    ck_assert_int_eq(env_read_begin(s->env, &r), 0);
    ck_assert_int_eq(env_step(s->env, r, HISTORY_RECORDS, MDB_FIRST, &key, &piece), 0);
    env_read_end(s->env, r);
    return piece.mv_size / howmany(piece.mv_size, KV_PIECE_PAGE);
}

START_TEST(both_lines_apply_many_changes_and_keep_a_piece_of_history_in_one_page)
{
    struct kv_store *s = NULL;

    trait = (enum trait)_i;
    s = open_store();
    fill(s);
    ck_assert_uint_eq(size_of_first_piece(s), trait == LIKE_1_0 || is_1_0_installed() ? 4072 : 4080);
    kv_store_close(s);
    ck_assert_uint_eq(faults_of_store(), 0);
    ck_assert_msg(library_check(&why) == 0, "%s", why.text);
}
END_TEST

static enum err delete_page_header(void *context, MDB_txn *txn)
{
    MDB_val key = env_val(view_of_text("page.header"));

    return env_error(context, mdb_del(txn, META_DBI, &key, NULL));
}

START_TEST(a_store_that_an_earlier_release_made_with_1_0_keeps_its_pieces)
{
    struct kv_store *s = NULL;

    trait = LIKE_1_0;
    s = open_store();
    ck_assert_int_eq(env_write(s->env, delete_page_header, s->env), 0);
    kv_store_close(s);
    s = open_store();
    fill(s);
    ck_assert_uint_eq(size_of_first_piece(s), 4080);
    kv_store_close(s);
    ck_assert_uint_eq(faults_of_store(), 0);
}
END_TEST

START_TEST(a_library_with_another_trait_is_refused)
{
    trait = (enum trait)_i;
    ck_assert_int_eq(library_check(&why), ERR_INTERNAL);
    ck_assert_msg(strstr(why.text, faults[_i]) != NULL, "%s", why.text);
}
END_TEST

/* How the files of each line begin. */
#define START_WORDS 8
static const uint32_t starts[][START_WORDS] = {{0, 0, 0x80000, 0, 0xBEEFC0DE, 1},
                                               {0, 0, 0, 0, 0x80000, 0, 0xBEEFC0DE, 3}};

static void overwrite_start(const char *file, const uint32_t start[START_WORDS])
{
    const int fd = open(temp_path(file), O_WRONLY);

    ck_assert_int_eq(file_write(fd, 0, start, START_WORDS * sizeof *start), 0);
    close(fd);
}

static void expect_advice(void)
{
    const char *writer = is_1_0_installed() ? "written with LMDB 0.9" : "written with LMDB 1.0";

    ck_assert_msg(strstr(why.text, writer) != NULL && strstr(why.text, "raftd-upgrading") != NULL, "%s", why.text);
    why.text[0] = '\0';
}

/* A member replaces its store after ERR_CORRUPT, and after no other error. */
START_TEST(a_file_of_the_other_line_is_not_corrupt)
{
    const uint32_t *other = starts[is_1_0_installed() ? 0 : 1];
    struct log_store *log = NULL;
    struct kv_store *s = NULL;

    kv_store_close(open_store());
    overwrite_start("kv" ENV_DATA, other);
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 0, 1, &s, &why), ERR_FORMAT);
    expect_advice();
    ck_assert_uint_eq(faults_of_store(), 1);
    expect_advice();

    ck_assert_int_eq(log_store_open(temp_path("log"), 64u << 20, &log, &why), 0);
    log_store_close(log);
    overwrite_start("log" ENV_DATA, other);
    ck_assert_int_eq(log_store_open(temp_path("log"), 64u << 20, &log, &why), ERR_FORMAT);
    expect_advice();

    overwrite_start("kv" ENV_DATA, (uint32_t[START_WORDS]){});
    ck_assert_int_eq(kv_store_open(temp_path("kv"), 0, 1, &s, &why), ERR_CORRUPT);
}
END_TEST

static void add(TCase *c)
{
    tcase_add_loop_test(c, both_lines_apply_many_changes_and_keep_a_piece_of_history_in_one_page, INSTALLED,
                        LIKE_1_0 + 1);
    tcase_add_test(c, a_store_that_an_earlier_release_made_with_1_0_keeps_its_pieces);
    tcase_add_loop_test(c, a_library_with_another_trait_is_refused, 0, INSTALLED);
    tcase_add_test(c, a_file_of_the_other_line_is_not_corrupt);
}

int main(void)
{
    return run_tests("library", setup, teardown, add);
}
