/* Which changes to the settings of raftd-offsite make a new destination. */
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../suite.h"
#include "base/upload_destination.h"

#define KEYS  "age1one\nssh-ed25519 AAAA ann@laptop\n"
#define ALIAS "[far]\ntype = alias\nremote = s3:backups\n"
#define S3    "[s3]\ntype = s3\nendpoint = https://one\n"

/* NULL stands for the original setting. */
static const struct row {
    bool is_same;
    const char *remote, *keys, *configuration;
    const char *variable; /* is set as well */
} rows[] = {
    {.is_same = true},
    {.is_same = true, .remote = "far:raftd/"},
    {.is_same = false, .remote = "far:other"},
    {.is_same = true, .keys = "# ours\r\n\r\nssh-ed25519 AAAA ann@desk\r\n  age1one"},
    {.is_same = false, .keys = "age1two\nssh-ed25519 AAAA ann@laptop\n"},
    {.is_same = false, .keys = "age1one\nssh-ed25519 BBBB ann@laptop\n"},
    {.is_same = false, .keys = KEYS "age1two\n"},
    {.is_same = false, .keys = "age1one\n"},
    {.is_same = true, .configuration = "[s3]\r\n; a=b\r\nendpoint=https://one\r\n# c=d\r\ntype=s3\r\n\r\n" ALIAS},
    {.is_same = true, .configuration = ALIAS S3 "access_key_id = a\nsecret_access_key = b\npass = c\ntoken = d\n"},
    {.is_same = true, .configuration = ALIAS S3 "region =\n"},
    {.is_same = true, .configuration = ALIAS S3 "[unrelated]\nendpoint = https://two\n"},
    {.is_same = true, .configuration = ALIAS "[s3]\ntype = s3\nendpoint = https://one?sig=2\n"},
    {.is_same = false, .configuration = ALIAS "[s3]\ntype = s3\nendpoint = https://two\n"},
    {.is_same = false, .configuration = ALIAS S3 "region = north\n"},
    {.is_same = false, .configuration = "[far]\ntype = alias\nremote = s3:others\n" S3},
    {.is_same = false, .configuration = "[far]\ntype = alias\nremote = far:loop\n" S3},
    {.is_same = false, .variable = "RCLONE_CONFIG_S3_ENDPOINT"},
    {.is_same = true, .variable = "RCLONE_CONFIG_S3_SECRET_ACCESS_KEY"},
    {.is_same = true, .variable = "RCLONE_CONFIG_UNRELATED_ENDPOINT"},
};

/* Creates a file, and names it in a variable. */
static void provide(const char *variable, const char *text)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/destination.XXXXXX", scratch_directory());

    const int fd = mkstemp(path);
    ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
    setenv(variable, path, 1);
}

static void withdraw(const char *variable)
{
    const char *path = getenv(variable);

    ck_assert(path != NULL && unlink(path) == 0);
}

static uint64_t fingerprint_of(struct row row)
{
    setenv("OFFSITE_REMOTE", row.remote != NULL ? row.remote : "far:raftd", 1);
    provide("OFFSITE_RECIPIENTS", row.keys != NULL ? row.keys : KEYS);
    provide("RCLONE_CONFIG", row.configuration != NULL ? row.configuration : ALIAS S3);
    if (row.variable != NULL)
        setenv(row.variable, "value", 1);

    const uint64_t fingerprint = upload_destination();
    if (row.variable != NULL)
        unsetenv(row.variable);
    withdraw("OFFSITE_RECIPIENTS");
    withdraw("RCLONE_CONFIG");
    return fingerprint;
}

START_TEST(only_the_place_and_the_keys_count)
{
    const uint64_t original = fingerprint_of((struct row){});

    for (size_t i = 0; i < countof(rows); i++) {
        const uint64_t fingerprint = fingerprint_of(rows[i]);

        ck_assert_uint_ne(fingerprint, 0);
        ck_assert_msg((fingerprint == original) == rows[i].is_same, "row %zu", i);
    }
}
END_TEST

START_TEST(other_commands_have_no_destination)
{
    ck_assert_uint_eq(fingerprint_of((struct row){.remote = ""}), 0);
    unsetenv("OFFSITE_REMOTE");
    ck_assert_uint_eq(upload_destination(), 0);
}
END_TEST

START_TEST(a_missing_file_and_a_fifo_count_as_empty)
{
    const uint64_t empty = fingerprint_of((struct row){.keys = "", .configuration = ""});
    const char *path = getenv("OFFSITE_RECIPIENTS");

    ck_assert_uint_eq(upload_destination(), empty);
    ck_assert(path != NULL && mkfifo(path, 0600) == 0);
    ck_assert_uint_eq(upload_destination(), empty);
    withdraw("OFFSITE_RECIPIENTS");
}
END_TEST

TEST_MAIN("upload_destination", only_the_place_and_the_keys_count, other_commands_have_no_destination,
          a_missing_file_and_a_fifo_count_as_empty)
