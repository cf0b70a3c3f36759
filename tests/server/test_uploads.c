/* Which backups count as uploaded by -backup-command (service_uploads_include). */
#include "../suite.h"
#include "server/service/service_types.h"

static struct backup_name with_keys(uint64_t serial)
{
    return (struct backup_name){.serial = serial, .time_ms = serial * 1000, .keys = 1};
}

static struct backup_name empty(uint64_t serial)
{
    return (struct backup_name){.serial = serial, .time_ms = serial * 1000};
}

static bool is_uploaded(struct service_uploads uploads, struct backup_name name)
{
    return service_uploads_include(&uploads, &name);
}

/* The upload of backup 3 has failed, and those of 4 and 5 have succeeded. */
START_TEST(only_the_newest_upload_after_a_failure_is_known)
{
    const struct service_uploads uploads = {.sent = 2, .newest = with_keys(5)};

    ck_assert(is_uploaded(uploads, with_keys(1)));
    ck_assert(is_uploaded(uploads, with_keys(2)));
    ck_assert(!is_uploaded(uploads, with_keys(3)));
    ck_assert(!is_uploaded(uploads, with_keys(4)));
    ck_assert(is_uploaded(uploads, with_keys(5)));
    ck_assert(!is_uploaded(uploads, with_keys(6)));
}
END_TEST

START_TEST(an_empty_backup_counts_only_as_the_newest_upload)
{
    const struct service_uploads uploads = {.sent = 2, .newest = empty(5)};

    ck_assert(!is_uploaded(uploads, empty(1)));
    ck_assert(!is_uploaded(uploads, empty(2)));
    ck_assert(is_uploaded(uploads, empty(5)));
}
END_TEST

START_TEST(after_a_restart_the_saved_number_names_the_last_upload)
{
    const struct service_uploads uploads = {.sent = 2};

    ck_assert(!is_uploaded(uploads, empty(1)));
    ck_assert(is_uploaded(uploads, empty(2)));
    ck_assert(!is_uploaded(uploads, empty(3)));
}
END_TEST

/* Serial numbers start again if the backup directory is lost (wire/backup_name.h). */
START_TEST(another_backup_with_the_newest_number_is_not_uploaded)
{
    const struct service_uploads uploads = {.sent = 2, .newest = with_keys(2)};
    struct backup_name other = with_keys(2);

    other.time_ms += 1000;
    ck_assert(!is_uploaded(uploads, other));
}
END_TEST

START_TEST(backups_at_an_earlier_destination_are_not_uploaded)
{
    const struct service_uploads uploads = {.elsewhere = 2, .sent = 3};

    ck_assert(!is_uploaded(uploads, with_keys(2)));
    ck_assert(is_uploaded(uploads, with_keys(3)));
}
END_TEST

TEST_MAIN("uploads", only_the_newest_upload_after_a_failure_is_known, an_empty_backup_counts_only_as_the_newest_upload,
          after_a_restart_the_saved_number_names_the_last_upload, another_backup_with_the_newest_number_is_not_uploaded,
          backups_at_an_earlier_destination_are_not_uploaded)
