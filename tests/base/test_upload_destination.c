/* When raftd-offsite is asked for its destination, and what its answers mean. A script stands in
 * for it. tests/e2e/offsite/destination.sh has the settings that make a new destination. */
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../suite.h"
#include "base/clock.h"
#include "base/upload_destination.h"

#define ANSWERS "[ \"$*\" = destination ] && sha256sum <keys | head -c 64"

static char directory[PATH_MAX];
static struct upload_destination d;
static uint64_t fingerprint;

static void provide(const char *name, const char *first, const char *rest)
{
    FILE *file = fopen(name, "w");

    ck_assert(file != NULL);
    fprintf(file, "%s\n%s\n", first, rest);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(chmod(name, 0700), 0);
}

static void begin(const char *script, const char *upload_program)
{
    char path[2 * PATH_MAX];

    snprintf(directory, sizeof directory, "%s/destination.XXXXXX", scratch_directory());
    ck_assert(mkdtemp(directory) != NULL && chdir(directory) == 0);
    snprintf(path, sizeof path, ".:%s", getenv("PATH"));
    setenv("PATH", path, 1);
    setenv("OFFSITE_RECIPIENTS", "keys", 1);
    setenv("RCLONE_CONFIG", "rclone.conf", 1);
    provide("raftd-offsite", "#!/bin/sh", script);
    provide("keys", "first", "");
    fingerprint = 7;
    upload_destination_init(&d, upload_program);
}

static void end(void)
{
    upload_destination_clear(&d);
    unlink("raftd-offsite");
    unlink("keys");
    unlink("rclone.conf");
    ck_assert_int_eq(chdir(".."), 0);
    ck_assert_int_eq(rmdir(strrchr(directory, '/') + 1), 0);
}

static enum upload_destination_news watch(void)
{
    struct why why;

    return upload_destination_watch(&d, &fingerprint, &why);
}

/* Ends the delay before the question that is due, and waits for its result. */
static enum upload_destination_news answer(void)
{
    enum upload_destination_news news;

    ck_assert_uint_ne(d.retry.due_ms, UINT64_MAX);
    d.retry.due_ms = 0;
    for (news = watch(); d.question.pid != 0; news = watch())
        usleep(1000);
    ck_assert(!d.is_in_doubt);
    return news;
}

static void modify(const char *name, const char *text)
{
    provide(name, text, "");
    ck_assert_int_eq(watch(), UPLOAD_DESTINATION_NO_NEWS);
    ck_assert(d.is_in_doubt);
    ck_assert_int_eq(d.question.pid, 0);
}

START_TEST(only_the_start_and_a_modified_file_cause_a_question)
{
    setenv("OFFSITE_REMOTE", "far:raftd", 1);
    begin(ANSWERS, _i == 0 ? "./raftd-offsite" : "./a-wrapper");
    ck_assert(d.is_in_doubt);
    ck_assert_int_eq(answer(), UPLOAD_DESTINATION_NEW);
    ck_assert_int_eq(watch(), UPLOAD_DESTINATION_NO_NEWS);
    ck_assert_uint_eq(d.retry.due_ms, UINT64_MAX);

    modify("rclone.conf", "a new token");
    ck_assert_int_eq(answer(), UPLOAD_DESTINATION_NO_NEWS);
    modify("keys", "");
    modify("keys", "first");
    ck_assert_int_eq(answer(), UPLOAD_DESTINATION_NO_NEWS);
    modify("keys", "second");
    ck_assert_int_eq(answer(), UPLOAD_DESTINATION_NEW);
    end();
}

START_TEST(a_modified_file_voids_a_running_question)
{
    setenv("OFFSITE_REMOTE", "far:raftd", 1);
    begin("exec sleep 60", "./raftd-offsite");
    ck_assert_int_eq(watch(), UPLOAD_DESTINATION_NO_NEWS);
    ck_assert_int_ne(d.question.pid, 0);
    modify("keys", "second");
    end();
}

static const char *const failures[] = {"exit 64", "true", "echo uploaded", ANSWERS "; exit 3"};

START_TEST(a_failure_is_no_new_destination)
{
    setenv("OFFSITE_REMOTE", "far:raftd", 1);
    begin(failures[_i], "./raftd-offsite");
    ck_assert_int_eq(answer(), UPLOAD_DESTINATION_UNKNOWN);
    ck_assert_uint_gt(d.retry.due_ms, clock_now_ms());
    ck_assert_int_eq(answer(), UPLOAD_DESTINATION_NO_NEWS);
    ck_assert_uint_eq(fingerprint, 7);

    provide("raftd-offsite", "#!/bin/sh", ANSWERS);
    ck_assert_int_eq(answer(), UPLOAD_DESTINATION_NEW);
    end();
}

START_TEST(without_a_remote_nobody_is_asked)
{
    setenv("OFFSITE_REMOTE", "", 1);
    begin(ANSWERS, "./raftd-offsite");
    ck_assert(!d.is_in_doubt);
    ck_assert_int_eq(watch(), UPLOAD_DESTINATION_NEW);
    ck_assert_uint_eq(fingerprint, 0);
    ck_assert_int_eq(watch(), UPLOAD_DESTINATION_NO_NEWS);
    ck_assert_int_eq(d.question.pid, 0);
    end();
}

int main(void)
{
    TCase *all = new_cases("upload_destination");

    tcase_add_loop_test(all, only_the_start_and_a_modified_file_cause_a_question, 0, 2);
    tcase_add_test(all, a_modified_file_voids_a_running_question);
    tcase_add_loop_test(all, a_failure_is_no_new_destination, 0, (int)countof(failures));
    tcase_add_test(all, without_a_remote_nobody_is_asked);
    return run_cases("upload_destination", all);
}
