/* The subcommand init offsite: the keys, files and options for copies off site. Like the other
 * subcommands of init, it asks no server, and writes all of its files or none. */
#include <err.h>
#include <stdcountof.h>
#include <string.h>

#include "base/check.h"
#include "ctl/args/consent.h"
#include "ctl/ctl.h"
#include "ctl/init/init_layout.h"
#include "ctl/init/init_recipients.h"
#include "ctl/init/init_remote.h"
#include "ctl/init/init_setup.h"
#include "ctl/init/init_uploads.h"
#include "ctl/io/exit_status.h"

/* ---- the top directory ---- */

static void check_arguments(const struct arguments *args)
{
    if (args->operand_count != 1)
        errx(EXIT_USAGE, "specify one remote, as in: raftctl init offsite s3:backups/raftd -rclone-config rclone.conf");
    if (args->alias != NULL)
        errx(EXIT_USAGE, "init offsite does not take -alias");
    remote_check(args->operands[0]);
}

static void check_names(const struct setup *s)
{
    static const char *const names[] = {LAYOUT_OFFSITE_KEY, LAYOUT_REMOTE, LAYOUT_RCLONE, LAYOUT_RECIPIENTS,
                                        LAYOUT_SCRIPT};

    for (size_t i = 0; i < countof(names); i++)
        if (draft_finds_directory(s->draft, names[i]))
            errx(EXIT_LOCAL_ERROR,
                 "%s/%s is a directory, but init offsite needs that name for a file: rename the client's directory, "
                 "or replace the member with one of another name",
                 s->dir, names[i]);
}

static void take_rclone_config(struct setup *s, const struct arguments *args, struct uploads *u)
{
    const char *given = args->rclone_config;
    const struct path kept = path_of(s->dir, LAYOUT_RCLONE);
    const char *file = given;

    if (given == NULL && draft_finds(s->draft, LAYOUT_RCLONE))
        file = kept.text;
    if (file != NULL)
        remote_read_config(file, &u->rclone_config);
    const unsigned remotes = remote_check_config(u->remote, file, bytes_view(&u->rclone_config));
    if (given != NULL && remotes > 1)
        consent_object_unless_forced(args, PROBLEM_LOCAL,
                                     "%s defines %u remotes, and every member would get the credentials of all. Give "
                                     "a file with only the sections that the uploads need",
                                     file, remotes);
    if (file != NULL)
        draft_put_file(s->draft, LAYOUT_RCLONE, bytes_view(&u->rclone_config));
}

static void put_remote(struct setup *s, const char *remote)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&line, "%s\n", remote);
    draft_put_file(s->draft, LAYOUT_REMOTE, bytes_view(&line));
}

/* ---- the machines ---- */

static void equip_member(struct setup *s, const struct arguments *args, const struct uploads *u,
                         const struct machine *m)
{
    const struct path path = path_of(m->directory, LAYOUT_OPTIONS);
    bytes_auto_t buffer = {}, options = {.limit = BYTES_NO_LIMIT};
    const struct view old = setup_read_text(s, path.text, &buffer);

    bytes_append(&options, old.data, old.size);
    uploads_equip_member(s, u, m, &options);
    uploads_check_member_command(args, m, bytes_view(&options));
    draft_put_file(s->draft, path.text, bytes_view(&options));
}

static struct machine choose_archiver_machine(const struct setup *s, const char *given)
{
    const struct machine m =
        given != NULL ? setup_parse_machine("-archiver", view_of_text(given)) : uploads_archiver_machine(s);
    const bool is_local = address_is_loopback(m.address.host);

    if (is_local && !machines_are_local(&s->machines))
        errx(EXIT_USAGE,
             "-archiver needs the name or address by which ssh reaches the machine, not a loopback address");
    if (!is_local && machines_are_local(&s->machines))
        errx(EXIT_USAGE, "other machines cannot reach members on loopback addresses: use -archiver localhost");
    return m;
}

/* Only an administrator's backups contain the users. */
static void add_archiver_client(struct setup *s, const struct arguments *args)
{
    const struct new_user user = {.name = LAYOUT_ARCHIVER, .permissions = "admin"};

    for (unsigned i = 0; i < s->machines.count; i++)
        setup_admit(s, &s->machines.all[i], &user);
    if (uploads_is_archiver(s, LAYOUT_ARCHIVER))
        return;
    setup_choose_expiry(s, args);
    setup_load_ca(s);
    draft_add_directory(s->draft, LAYOUT_ARCHIVER);
    setup_add_client_files(s, LAYOUT_ARCHIVER);
}

static void mention_old_archiver(struct setup *s, const char *new_host)
{
    if (!uploads_is_archiver(s, LAYOUT_ARCHIVER))
        return;
    const struct machine old = uploads_archiver_machine(s);

    if (strcmp(old.address.host, new_host) != 0 && !machines_are_local(&s->machines))
        steps_say(&s->steps, "The archiver moves. On %s, run: systemctl disable --now raftd-archive", old.address.host);
}

static void set_up_archiver(struct setup *s, const struct uploads *u, const struct arguments *args,
                            struct steps *script)
{
    const struct machine m = choose_archiver_machine(s, args->archive_host);

    if (draft_finds(s->draft, LAYOUT_ARCHIVER) && !uploads_is_archiver(s, LAYOUT_ARCHIVER))
        errx(EXIT_LOCAL_ERROR, "%s/" LAYOUT_ARCHIVER " exists, but the archiver needs that name: rename the directory",
             s->dir);
    add_archiver_client(s, args);
    uploads_equip_archiver(s, args, u, m.address.host);
    mention_old_archiver(s, m.address.host);
    steps_start_archiver(script, &m, &s->machines, uploads_kind(u));
}

/* ---- the steps ---- */

static void introduce(struct setup *s, const struct uploads *u)
{
    steps_say(&s->steps,
              "Wrote the settings for copies off site into %s. Keep a copy of that directory away\n"
              "from the cluster and the bucket: without the private key, no upload can be read.\n"
              "If the cluster has never run, first run the commands that raftctl init printed.",
              s->dir);
    if (remote_is_path(u->remote) && !machines_are_local(&s->machines))
        steps_say(&s->steps, "Mount the destination on every machine, including this one, and let the user raftd\n"
                             "write to it.");
}

static void add_member_steps(const struct setup *s, const struct uploads *u, struct steps *script)
{
    bytes_auto_t files = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&files, LAYOUT_OPTIONS " " LAYOUT_RECIPIENTS);
    if (u->rclone_config.size > 0)
        bytes_append_text(&files, " " LAYOUT_RCLONE);
    if (remote_is_path(u->remote))
        bytes_append_text(&files, " " LAYOUT_DROP_IN);
    if (u->has_archiver)
        bytes_append_text(&files, " " LAYOUT_USERS);
    bytes_append_char(&files, '\0');
    steps_enable_uploads(script, &s->machines, (const char *)files.data, uploads_kind(u));
}

static void put_script(struct setup *s, const struct uploads *u, const struct arguments *args)
{
    struct steps script;

    steps_init_script(&script, s->dir);
    add_member_steps(s, u, &script);
    if (u->has_archiver)
        set_up_archiver(s, u, args, &script);
    steps_upload_backup(&script);
    draft_put_file(s->draft, LAYOUT_SCRIPT, bytes_view(&script.text));
    steps_clear(&script);
    steps_say(&s->steps, "Run this script, which restarts the members one at a time,%s and uploads a backup:",
              u->has_archiver ? " starts the archiver," : "");
    steps_run_script(&s->steps);
}

static int set_up_uploads(const struct arguments *args)
{
    struct setup *s = setup_load_without_ca(args);
    struct uploads u = {.remote = xstrdup(args->operands[0]),
                        .recipients = {.limit = BYTES_NO_LIMIT},
                        .rclone_config = {.limit = BYTES_NO_LIMIT},
                        .has_archiver = args->archive_host != NULL || uploads_is_archiver(s, LAYOUT_ARCHIVER)};

    check_names(s);
    if (!machines_are_local(&s->machines))
        remote_check_for_service(u.remote);
    take_rclone_config(s, args, &u);
    const bool has_private_key = recipients_provide(s, &u.recipients);

    for (unsigned i = 0; i < s->machines.count; i++)
        equip_member(s, args, &u, &s->machines.all[i]);
    introduce(s, &u);
    put_script(s, &u, args);
    put_remote(s, u.remote);
    if (!has_private_key)
        steps_say(&s->steps, "The keys are your own, so replace KEY below with the file of a private key.");
    steps_check_uploads(&s->steps, has_private_key ? NULL : "KEY");
    uploads_clear(&u);
    return setup_finish(s, args);
}

int run_init_offsite(struct ctl *ctl)
{
    check_arguments(&ctl->args);
    return set_up_uploads(&ctl->args);
}
