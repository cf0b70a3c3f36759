/* backup -list, for the members' scheduled backups. */
#include <err.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "ctl/args/consent.h"
#include "ctl/backup/from_archive.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/members/backup_search.h"

/* The column UPLOADED exists only if a member has -backup-command. Otherwise member_width is 0. */
struct columns {
    int revision_width, member_width;
};

static struct columns columns_for(const json_t *backups)
{
    const int highest_width = snprintf(NULL, 0, "%ld", field_number(json_array_get(backups, 0), "revision"));
    int member_width = (int)strlen("MEMBER");
    bool has_uploads = false;

    for (size_t i = 0; i < json_array_size(backups); i++) {
        const json_t *backup = json_array_get(backups, i);

        member_width = MAX(member_width, (int)strlen(field_text(backup, "member")));
        has_uploads = has_uploads || field_exists(backup, "uploaded");
    }
    return (struct columns){MAX(highest_width, (int)strlen("REVISION")), has_uploads ? member_width : 0};
}

static void print_heading(struct columns c)
{
    printf("%-19s  %*s  %9s  %10s  %-*s%s\n", "TIME", c.revision_width, "REVISION", "KEYS", "SIZE", c.member_width,
           "MEMBER", c.member_width > 0 ? "  UPLOADED" : "");
}

static const char *upload_in_words(const json_t *backup)
{
    if (!field_exists(backup, "uploaded"))
        return "-";
    return field_is_true(backup, "uploaded") ? "yes" : "no";
}

static void print_row(const json_t *backup, struct columns c)
{
    const char *member = field_text(backup, "member");

    printf("%-19s  %*ld  %9ld  %10s  ", when_in_local_time(field_text(backup, "time")).text, c.revision_width,
           field_number(backup, "revision"), field_number(backup, "keys"),
           output_size((uint64_t)field_number(backup, "size")).text);
    visible_print_text(member);
    if (c.member_width > 0)
        printf("%*s  %s", c.member_width - (int)strlen(member), "", upload_in_words(backup));
    putchar('\n');
}

static int list_scheduled(struct ctl *ctl)
{
    bool is_partial = false;
    json_auto_t *backups = backup_search_all(ctl, &is_partial);
    const struct columns columns = columns_for(backups);

    if (!ctl->args.json)
        print_heading(columns);
    for (size_t i = 0; i < json_array_size(backups); i++) {
        if (backup_search_repeats(backups, i))
            continue;
        if (ctl->args.json) {
            json_dumpf(json_array_get(backups, i), stdout, JSON_COMPACT);
            putchar('\n');
        } else {
            print_row(json_array_get(backups, i), columns);
        }
    }
    output_flush();
    if (!is_partial || consent_is_forced(&ctl->args, PROBLEM_INCOMPLETE))
        return EXIT_DONE;
    warnx("the list may be incomplete: add -force=incomplete to accept that");
    return EXIT_NOT_APPLIED;
}

int run_backup_list(struct ctl *ctl)
{
    if (ctl->args.archive != NULL)
        return from_archive_list(&ctl->args);
    if (ctl->args.cluster != 0)
        errx(EXIT_USAGE, "backup takes -cluster only with -archive");
    return list_scheduled(ctl);
}
