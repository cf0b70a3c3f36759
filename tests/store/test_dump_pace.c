/* A snapshot or backup pauses between its pieces only while the applier is working. */
#include <time.h>

#include "../records.h"
#include "base/clock.h"
#include "store/disk/dump_file.h"
#include "store/disk/limits.h"
#include "store/kv/limits.h"
#include "store_test.h"

enum { PIECES = KV_DUMP_PAUSE_PIECES + 8 };

static unsigned steps_left, sleeps;

/* The linker redirects these calls (Makefile.inc). */
typeof(kv_store_steps) wrap_kv_store_steps __asm__("__wrap_kv_store_steps");
typeof(clock_now_ms) wrap_clock_now_ms __asm__("__wrap_clock_now_ms");
typeof(nanosleep) wrap_nanosleep __asm__("__wrap_nanosleep");

uint64_t wrap_kv_store_steps(const struct kv_store *)
{
    return PIECES - (steps_left > 0 ? steps_left-- : 0);
}

uint64_t wrap_clock_now_ms(void)
{
    static uint64_t now;

    return ++now;
}

int wrap_nanosleep(const struct timespec *, struct timespec *)
{
    sleeps++;
    return 0;
}

/* The applier takes a step during each of the first `busy_pieces` pieces. */
static unsigned sleeps_of_snapshot(struct kv_store *s, unsigned busy_pieces)
{
    const atomic_bool cancel = false;
    struct dump_id id;

    steps_left = busy_pieces;
    sleeps = 0;
    ck_assert_int_eq(kv_store_dump(s, 1, temp_path("fresh"), temp_path("dump"), &cancel, &id), 0);
    return sleeps;
}

static unsigned sleeps_of_backup(struct kv_store *s, unsigned busy_pieces)
{
    const atomic_bool cancel = false;
    struct dump_file *file = dump_file_new_counter();
    struct dump_id id;

    steps_left = busy_pieces;
    sleeps = 0;
    ck_assert_int_eq(kv_store_backup(s, 1, BACKUP_WITH_USERS, AUTH_MODE_NONE, file, &cancel, &id), 0);
    dump_file_free(file);
    return sleeps;
}

START_TEST(the_pauses_end_when_the_applier_is_idle)
{
    static char value[DUMP_FILE_PIECE];
    struct kv_store *s = NULL;

    ck_assert_int_eq(kv_store_open(temp_path("kv"), 1u << 28, 4, &s, &(struct why){}), 0);
    for (unsigned i = 0; i <= PIECES; i++) {
        const char key[] = {(char)('0' + i), '\0'};
        struct entry *e = i == 0 ? config_at(1, 1, 3) : set_at(i + 1, 1, key, value, sizeof value);
        struct command_result result;

        ck_assert_int_eq(apply_and_commit(s, &e, 1, &result), 0);
        unref_all(&e, 1);
    }
    ck_assert_uint_eq(sleeps_of_snapshot(s, 0), 0);
    ck_assert_uint_eq(sleeps_of_snapshot(s, PIECES), PIECES);
    ck_assert_uint_eq(sleeps_of_snapshot(s, 1), KV_DUMP_PAUSE_PIECES);
    ck_assert_uint_eq(sleeps_of_backup(s, 0), 0);
    ck_assert_uint_eq(sleeps_of_backup(s, PIECES), PIECES);
    kv_store_close(s);
}
END_TEST

static void setup(void)
{
    temp_make();
}

static void teardown(void)
{
    temp_remove(temp_path(""));
}

static void add(TCase *tc)
{
    tcase_add_test(tc, the_pauses_end_when_the_applier_is_idle);
}

int main(void)
{
    return run_tests("dump_pace", setup, teardown, add);
}
