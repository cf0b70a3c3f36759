#include "ctl/init/init_uploads.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/init/init_layout.h"
#include "ctl/init/init_recipients.h"
#include "ctl/init/init_remote.h"

/* Without a directory, so that it is also found after make install, or in the tarball. */
#define UPLOAD_PROGRAM "raftd-offsite"

#define ARCHIVER_HOST    LAYOUT_ARCHIVER "/" LAYOUT_ARCHIVER_HOST
#define ARCHIVER_OPTIONS LAYOUT_ARCHIVER "/" LAYOUT_ARCHIVER_OPTIONS

/* ---- the originals ---- */

/* The caller frees the result. */
static char *read_line(const struct setup *s, const char *name)
{
    bytes_auto_t buffer = {};
    const struct view line = text_trim(setup_read_text(s, name, &buffer), "\r\n");
    char *text = xmalloc(line.size + 1);

    CHECK(text_copy(text, line.size + 1, line) == 0);
    return text;
}

/* A directory with that name belongs to a host or a client. */
static bool has_file(const struct setup *s, const char *name)
{
    return draft_finds(s->draft, name) && !draft_finds_directory(s->draft, name);
}

struct uploads uploads_load(const struct setup *s)
{
    struct uploads u = {.recipients = {.limit = BYTES_NO_LIMIT}, .rclone_config = {.limit = BYTES_NO_LIMIT}};

    if (!has_file(s, LAYOUT_REMOTE))
        return u;
    u.remote = read_line(s, LAYOUT_REMOTE);
    remote_check(u.remote);
    recipients_read(s, &u.recipients);
    if (has_file(s, LAYOUT_RCLONE))
        remote_read_config(path_of(s->dir, LAYOUT_RCLONE).text, &u.rclone_config);
    remote_check_config(u.remote, path_of(s->dir, LAYOUT_RCLONE).text, bytes_view(&u.rclone_config));
    u.has_archiver = uploads_is_archiver(s, LAYOUT_ARCHIVER);
    return u;
}

void uploads_clear(struct uploads *u)
{
    free(u->remote);
    bytes_clear(&u->recipients);
    bytes_clear(&u->rclone_config);
}

enum upload_kind uploads_kind(const struct uploads *u)
{
    if (u->remote == NULL)
        return UPLOADS_NONE;
    return remote_is_path(u->remote) ? UPLOADS_TO_PATH : UPLOADS_TO_REMOTE;
}

/* ---- a machine's directory ---- */

static void put_files(struct setup *s, const struct uploads *u, const char *directory)
{
    bytes_auto_t drop_in = {.limit = BYTES_NO_LIMIT};

    draft_put_file(s->draft, path_of(directory, LAYOUT_RECIPIENTS).text, bytes_view(&u->recipients));
    if (u->rclone_config.size > 0)
        draft_put_file(s->draft, path_of(directory, LAYOUT_RCLONE).text, bytes_view(&u->rclone_config));
    if (!remote_is_path(u->remote) || machines_are_local(&s->machines))
        return;
    remote_write_drop_in(u->remote, &drop_in);
    draft_put_file(s->draft, path_of(directory, LAYOUT_DROP_IN).text, bytes_view(&drop_in));
}

/* `place` is the directory of the files, as the program sees it. */
static void set_upload_options(const struct uploads *u, const char *place, struct bytes *options)
{
    layout_set_option(options, "OFFSITE_REMOTE", u->remote);
    layout_set_option(options, "OFFSITE_RECIPIENTS", path_of(place, LAYOUT_RECIPIENTS).text);
    if (u->rclone_config.size > 0)
        layout_set_option(options, "RCLONE_CONFIG", path_of(place, LAYOUT_RCLONE).text);
}

static struct view find_backup_command(struct view options)
{
    return text_trim(layout_find_option(options, "RAFTD_BACKUP_COMMAND"), "\"'");
}

void uploads_check_member_command(const struct arguments *args, const struct machine *m, struct view options)
{
    const struct view command = find_backup_command(options);

    if (memmem(command.data, command.size, UPLOAD_PROGRAM, strlen(UPLOAD_PROGRAM)) == NULL)
        consent_object_unless_forced(args, PROBLEM_INCOMPLETE,
                                     "%s/" LAYOUT_OPTIONS " keeps its own RAFTD_BACKUP_COMMAND, and uploads nothing "
                                     "unless that runs " UPLOAD_PROGRAM ". Put a # before the line",
                                     m->directory);
}

void uploads_equip_member(struct setup *s, const struct uploads *u, const struct machine *m, struct bytes *options)
{
    const bool is_local = machines_are_local(&s->machines);

    put_files(s, u, m->directory);
    layout_default_option(options, "RAFTD_BACKUP_DIR", is_local ? "backups" : LAYOUT_BACKUPS_ON_MACHINE);
    /* The operator's own command may be a wrapper. */
    if (find_backup_command(bytes_view(options)).size == 0)
        layout_set_option(options, "RAFTD_BACKUP_COMMAND", UPLOAD_PROGRAM);
    set_upload_options(u, is_local ? "." : LAYOUT_ON_MACHINE, options);
    if (u->has_archiver)
        layout_default_option(options, "RAFTD_EXPECT_ARCHIVE", "1");
}

/* ---- the archiver ---- */

bool uploads_is_archiver(const struct setup *s, const char *client)
{
    return strcmp(client, LAYOUT_ARCHIVER) == 0 && draft_finds(s->draft, ARCHIVER_HOST);
}

struct machine uploads_archiver_machine(const struct setup *s)
{
    char *host = read_line(s, ARCHIVER_HOST);
    const struct machine m = setup_parse_machine(path_of(s->dir, ARCHIVER_HOST).text, view_of_text(host));

    free(host);
    return m;
}

/* Returns the options file, with the current members. */
static struct bytes read_archiver_options(const struct setup *s)
{
    struct bytes options = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t servers = {.limit = BYTES_NO_LIMIT}, buffer = {};

    if (draft_finds(s->draft, ARCHIVER_OPTIONS)) {
        const struct view old = setup_read_text(s, ARCHIVER_OPTIONS, &buffer);

        bytes_append(&options, old.data, old.size);
    } else {
        bytes_append_text(&options, "# The archiver's options, from raftctl init: see raftd-recovery(7).\n");
    }
    machines_format(&s->machines, &servers);
    bytes_append_char(&servers, '\0');
    layout_set_option(&options, "RAFTCTL_SERVERS", (const char *)servers.data);
    return options;
}

static void check_archiver_command(const struct setup *s, const struct arguments *args, struct view options)
{
    const struct view value = layout_find_option(options, "ARCHIVE_OPTIONS");

    if (value.size == 0 || memmem(value.data, value.size, "-command", strlen("-command")) == NULL)
        consent_object_unless_forced(args, PROBLEM_INCOMPLETE,
                                     "the archiver would upload nothing. Give ARCHIVE_OPTIONS in %s/" ARCHIVER_OPTIONS
                                     " the option -command " UPLOAD_PROGRAM,
                                     s->dir);
}

void uploads_equip_archiver(struct setup *s, const struct arguments *args, const struct uploads *u, const char *host)
{
    const char *place = machines_are_local(&s->machines) ? "." : LAYOUT_ARCHIVER_PLACE;
    bytes_auto_t options = read_archiver_options(s), line = {.limit = BYTES_NO_LIMIT};

    layout_default_option(&options, "RAFTCTL_CA", path_of(place, LAYOUT_CA).text);
    layout_default_option(&options, "RAFTCTL_CERT", path_of(place, LAYOUT_CERTIFICATE).text);
    layout_default_option(&options, "ARCHIVE_OPTIONS", "-keep 30d -command " UPLOAD_PROGRAM);
    check_archiver_command(s, args, bytes_view(&options));
    set_upload_options(u, place, &options);
    put_files(s, u, LAYOUT_ARCHIVER);
    draft_put_file(s->draft, ARCHIVER_OPTIONS, bytes_view(&options));
    bytes_printf(&line, "%s\n", host);
    draft_put_file(s->draft, ARCHIVER_HOST, bytes_view(&line));
}

void uploads_restart_archiver(struct setup *s)
{
    const struct machine m = uploads_archiver_machine(s);

    steps_start_archiver(&s->steps, &m, &s->machines, UPLOADS_NONE);
}

void uploads_update_archiver(struct setup *s)
{
    if (!uploads_is_archiver(s, LAYOUT_ARCHIVER))
        return;
    bytes_auto_t options = read_archiver_options(s);

    draft_put_file(s->draft, ARCHIVER_OPTIONS, bytes_view(&options));
    uploads_restart_archiver(s);
}
