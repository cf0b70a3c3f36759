#include "ctl/init/init_steps.h"

#include <glob.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "ctl/init/init_draft.h"
#include "ctl/init/init_layout.h"
#include "ctl/io/output.h"
#include "ctl/io/shell.h"

#define GOES_ON " \\\n    "

/* The archive carries the owners, by name. The service may read its files, but not change them. */
#define TAR_ACCESS "--owner=root --group=raftd --mode=g+rX"

/* tar and sed do not flush. A power failure in the next half minute would leave empty files on
 * every machine, and no member would start. */
#define FLUSH "sync -f " LAYOUT_ON_MACHINE

#define SERVER_PACKAGE  "raftd_*.deb"
#define CLIENT_PACKAGE  "raftd-client_*.deb"
#define UPLOAD_PACKAGES "age rclone zstd"
/* Of several versions of a package, apt-get installs the one that is named last. The shell would
 * sort them as text, which puts 0.9.0 after 0.10.0. */
#define BY_VERSION(pattern) "$(ls -v " pattern ")"

void steps_init(struct steps *s, const char *dir)
{
    *s = (struct steps){.dir = dir, .text = {.limit = BYTES_NO_LIMIT}, .commands = json_array()};
}

void steps_init_script(struct steps *s, const char *dir)
{
    steps_init(s, dir);
    s->is_script = true;
    bytes_append_text(&s->text, "#!/bin/sh\n"
                                "# Written by raftctl init offsite; repeat that command if the machines change.\n"
                                "# Run it in the directory in which that command ran. It can be repeated.\n");
}

void steps_clear(struct steps *s)
{
    bytes_clear(&s->text);
    json_decref(s->commands);
}

void steps_say(struct steps *s, const char *format, ...)
{
    char *paragraph = NULL;
    va_list arguments;

    va_start(arguments, format);
    if (vasprintf(&paragraph, format, arguments) < 0)
        DIE("out of memory");
    va_end(arguments);
    if (s->is_script) {
        bytes_append_text(&s->text, "\necho ");
        shell_quote(&s->text, paragraph);
        bytes_append_char(&s->text, '\n');
    } else {
        bytes_printf(&s->text, "%s%s\n", s->text.size > 0 ? "\n" : "", paragraph);
    }
    free(paragraph);
}

/* ---- commands ---- */

static void append_indented(struct bytes *text, struct view lines)
{
    while (lines.size > 0) {
        const struct view line = text_cut(&lines, '\n');

        bytes_printf(text, "    %.*s\n", (int)line.size, (const char *)line.data);
    }
}

/* It clears `command`. */
static void add_command(struct steps *s, struct bytes *command)
{
    json_array_append_new(s->commands, json_stringn((const char *)command->data, command->size));
    if (s->is_script)
        bytes_printf(&s->text, "%.*s || exit\n", (int)command->size, (const char *)command->data);
    else
        append_indented(&s->text, bytes_view(command));
    bytes_clear(command);
}

static void append_loop(struct bytes *command, const struct machines *list)
{
    bytes_append_text(command, "for h in");
    for (unsigned i = 0; i < list->count; i++)
        bytes_printf(command, " %s", list->all[i].directory);
    bytes_append_text(command, "; do ");
}

static struct bytes begin_loop(const struct machines *list)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    append_loop(&command, list);
    return command;
}

static bool is_found(const char *pattern)
{
    glob_t found = {};
    const bool has_match = glob(pattern, GLOB_NOSORT, NULL, &found) == 0;

    globfree(&found);
    return has_match;
}

/* No archive has the packages. At the top of the sources they are where package.sh has put them.
 * Returns the prefix of the package's path, or NULL if it is missing. */
static const char *find_package(const char *pattern)
{
    if (is_found(pattern))
        return "";
    return is_found(path_of("build", pattern).text) ? "build/" : NULL;
}

static void install(struct steps *s, const struct machines *list, enum upload_kind kind)
{
    const char *found = find_package(SERVER_PACKAGE), *place = found != NULL ? found : "";
    struct bytes command = begin_loop(list);

    if (found != NULL)
        steps_say(s, "Install the package:");
    else
        steps_say(s, "Put the packages built by scripts/package.sh into this directory, and install them:");
    bytes_printf(&command,
                 "tar -c %sraftd*.deb | ssh root@$h" GOES_ON
                 "'tar -x && apt-get update && apt-get install -y " BY_VERSION("./%sraftd*.deb") "%s'; done",
                 place, place, kind != UPLOADS_NONE ? " " UPLOAD_PACKAGES : "");
    add_command(s, &command);
}

/* Continues a command for a machine that has LAYOUT_DROP_IN in `place`. */
#define ALLOW_PATH(place, unit)                                                                                        \
    GOES_ON "'&& install -D -m 644 " place "/" LAYOUT_DROP_IN "'" GOES_ON "'/etc/systemd/system/" unit                 \
            ".service.d/" LAYOUT_DROP_IN " && systemctl daemon-reload'"

/* `there` is the command for each machine, quoted for the local shell. */
static void send_files(struct steps *s, const struct machines *list, const char *files, const char *there)
{
    struct bytes command = begin_loop(list);

    bytes_append_text(&command, "tar -C ");
    shell_quote(&command, s->dir);
    bytes_printf(&command, "/$h" GOES_ON TAR_ACCESS " -c %s | ssh root@$h" GOES_ON "%s; done", files, there);
    add_command(s, &command);
}

/* With -k tar replaces no file of a cluster that the machine has already. Without its files the
 * service would found a cluster of its own, so it starts only if they have arrived. */
#define UNPACK_NEW    "'tar -C " LAYOUT_ON_MACHINE " -xmk && " FLUSH "'"
#define ENABLE_MEMBER GOES_ON "'&& systemctl enable --now raftd'"

static void start_services(struct steps *s, const struct machines *list, enum upload_kind kind)
{
    steps_say(s, "Copy each directory to its machine, and start the service:");
    if (kind == UPLOADS_TO_PATH)
        send_files(s, list, ".", UNPACK_NEW ALLOW_PATH(LAYOUT_ON_MACHINE, "raftd") ENABLE_MEMBER);
    else
        send_files(s, list, ".", UNPACK_NEW ENABLE_MEMBER);
}

static void start_in_place(struct steps *s, const struct machines *list)
{
    struct bytes command = begin_loop(list);

    steps_say(s, "Start each member in its directory, which will also hold its data and log:");
    bytes_append_text(&command, "\\\n    (cd ");
    shell_quote(&command, s->dir);
    bytes_append_text(&command, "/$h && exec raftd -env-file " LAYOUT_OPTIONS " 2>>log) & done");
    add_command(s, &command);
}

/* As short as raftctl takes it. */
static void append_server(struct bytes *out, const struct address *a)
{
    const bool is_plain = a->port == CLIENT_PORT && strchr(a->host, ':') == NULL;
    char address[ADDRESS_MAX];

    bytes_append_char(out, ' ');
    shell_quote(out, is_plain ? a->host : address_format(a, address, sizeof address));
}

static void append_admin_env(const struct steps *s, struct bytes *command)
{
    bytes_append_text(command, ". ");
    shell_quote(command, path_of(s->dir, LAYOUT_ADMIN "/" LAYOUT_ENV).text);
}

void steps_suggest(struct steps *s, const char *format, ...)
{
    char words[ADDRESS_MAX];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(words, sizeof words, format, arguments);
    va_end(arguments);
    bytes_append_text(&s->text, "  (");
    append_admin_env(s, &s->text);
    bytes_printf(&s->text, " && raftctl %s)\n", words);
}

/* Until the members have found each other, status would report an outage. */
void steps_show_cluster(struct steps *s, const struct machines *list)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    steps_say(s, "Set up this shell for raftctl, etcdctl and raftcurl, and wait for the members:");
    append_admin_env(s, &command);
    add_command(s, &command);
    bytes_append_text(&command, "raftctl ready -timeout 1m");
    for (unsigned i = 0; i < list->count; i++)
        append_server(&command, &list->all[i].address);
    bytes_append_text(&command, " && raftctl status");
    add_command(s, &command);
}

void steps_start(struct steps *s, const struct machines *list, enum upload_kind kind)
{
    if (machines_are_local(list)) {
        start_in_place(s, list);
    } else {
        install(s, list, kind);
        start_services(s, list, kind);
    }
    steps_show_cluster(s, list);
}

void steps_copy(struct steps *s, const struct machines *list, const char *file)
{
    if (machines_are_local(list)) {
        steps_say(s, "The members reload the file %s automatically, and need no restart.", file);
        return;
    }
    steps_say(s, "Copy the file %s to the machines, whose members need no restart:", file);
    send_files(s, list, file, "'tar -C " LAYOUT_ON_MACHINE " -xm && " FLUSH "'");
}

/* No character of an address is special between these quotes, or to sed. Without the redirection
 * ssh would consume the commands that are pasted after it. */
void steps_update_cluster(struct steps *s, const struct machines *list, const struct machines *cluster)
{
    struct bytes command = begin_loop(list);

    steps_say(s, "Update the list in " LAYOUT_OPTIONS " on the machines, whose members need no restart:");
    bytes_append_text(&command, "ssh root@$h sed -i" GOES_ON "\"'/^" LAYOUT_CLUSTER_IS "/s|=.*|=");
    machines_format(cluster, &command);
    bytes_append_text(&command, "|'\"" GOES_ON LAYOUT_ON_MACHINE "/" LAYOUT_OPTIONS " '&& " FLUSH "' </dev/null; done");
    add_command(s, &command);
}

/* ---- uploads ----
 *
 * A command for other machines is a subshell, so that "exit" ends it with a status. In it, $h is
 * the machine, and $d is its directory here. */

static void append_dir_option(const struct steps *s, struct bytes *command)
{
    if (strcmp(s->dir, LAYOUT_DEFAULT_DIR) == 0)
        return;
    bytes_append_text(command, " -dir ");
    shell_quote(command, s->dir);
}

static void append_directory(const struct steps *s, struct bytes *command, const char *name)
{
    bytes_append_text(command, "d=");
    shell_quote(command, s->dir);
    bytes_printf(command, "/%s;", name);
}

/* Stops if the machine's options file has a setting that the new file lacks, even as a comment. */
static void append_line_check(struct bytes *command, const char *file)
{
    bytes_printf(command,
                 GOES_ON "old=$(ssh root@$h 'cd " LAYOUT_ON_MACHINE " 2>/dev/null && test -e %s || exit 0;'" GOES_ON
                         "    'cat %s' </dev/null) || exit;",
                 file, file);
    bytes_printf(command,
                 GOES_ON "printf '%%s\\n' \"$old\" | sed 's/^\\s*//; s/\\r$//' | grep '^[A-Za-z]' |" GOES_ON
                         "    grep -vxFe \"$(sed 's/^[#[:space:]]*//; s/\\r$//' \"$d/%s\")\" &&" GOES_ON
                         "    echo \"Only $h has these lines. Add them to $d/%s,\"" GOES_ON
                         "        'after a # if they are obsolete, and repeat.' && exit 1;",
                 file, file);
}

/* The package's file overrides the options file, and is not part of a recovery. */
static void append_override_check(struct bytes *command)
{
    bytes_append_text(
        command,
        GOES_ON "old=$(ssh root@$h cat /etc/default/raftd </dev/null 2>/dev/null |" GOES_ON
                "    grep '^\\s*[A-Z]' | grep -vx RAFTD_DATADIR=/var/lib/raftd) && printf '%s\\n' \"$old\"" GOES_ON
                "    \"Move these lines from /etc/default/raftd on $h to $d/" LAYOUT_OPTIONS ".\";" GOES_ON
                "case $old in *OFFSITE_*|*RCLONE_CONFIG=*|*BACKUP_COMMAND*|*EXPECT_ARCHIVE*) exit 1; esac;");
}

/* The local shell expands the names, because the machine may still have earlier packages. */
static void append_installation(struct bytes *command, const char *packages)
{
    const char *place = find_package(CLIENT_PACKAGE);

    if (place != NULL)
        bytes_printf(command,
                     GOES_ON "tar -c %s%s | ssh root@$h 'tar -x && apt-get update &&'" GOES_ON
                             "    apt-get install -y " UPLOAD_PACKAGES " " BY_VERSION("./%s%s") " || exit;",
                     place, packages, place, packages);
    else
        bytes_append_text(command, GOES_ON "ssh root@$h 'apt-get update && apt-get install -y " UPLOAD_PACKAGES
                                           " &&'" GOES_ON "    'raftd-offsite -help >/dev/null' </dev/null || exit;");
}

/* As in the function roll of raftd-operations(7). The option matters only with one or two voters,
 * and the list of machines does not say which of them are learners. */
#define CAN_STOP "raftctl members can-stop -with-pause -timeout 1m $h"

static void restart_services(struct steps *s, const struct machines *list, const char *files, enum upload_kind kind)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    steps_say(s, "Install the programs, copy the files, and restart the members one at a time:");
    bytes_append_char(&command, '(');
    append_admin_env(s, &command);
    bytes_append_text(&command, " && ");
    append_loop(&command, list);
    append_directory(s, &command, "$h");
    append_line_check(&command, LAYOUT_OPTIONS);
    append_override_check(&command);
    append_installation(&command, CLIENT_PACKAGE);
    bytes_append_text(&command, GOES_ON CAN_STOP " || exit;");
    bytes_printf(&command,
                 GOES_ON "tar -C \"$d\" " TAR_ACCESS GOES_ON "    -c %s | ssh root@$h" GOES_ON
                         "'tar -C " LAYOUT_ON_MACHINE " -xm && " FLUSH "'%s" GOES_ON
                         "'&& systemctl restart raftd' && raftctl ready -timeout 10m || exit;",
                 files, kind == UPLOADS_TO_PATH ? ALLOW_PATH(LAYOUT_ON_MACHINE, "raftd") : "");
    bytes_append_text(&command, " done)");
    add_command(s, &command);
}

/* Ends the process, if any, that has locked this file and written its ID there. */
#define STOP_OWNER(file)                                                                                               \
    "{ flock -n \"$d/" file "\" true || kill $(grep -om 1 '[0-9]\\+' \"$d/" file "\" | head -n 1); } &&" GOES_ON       \
    "flock -w 60 \"$d/" file "\" true"

static void restart_in_place(struct steps *s, const struct machines *list)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    steps_say(s, "Restart the members one at a time:");
    append_admin_env(s, &command);
    bytes_append_text(&command, " && ");
    append_loop(&command, list);
    append_directory(s, &command, "$h");
    bytes_append_text(&command,
                      GOES_ON "raftd-offsite -help >/dev/null && raftctl ready &&" GOES_ON CAN_STOP " &&" GOES_ON);
    bytes_append_text(&command, STOP_OWNER("data/lock"));
    bytes_append_text(&command, " && flock -w 60 \"$d/data\" true &&" GOES_ON
                                "{ (cd \"$d\" && exec raftd -env-file " LAYOUT_OPTIONS " 2>>log) & } &&" GOES_ON
                                "raftctl ready -timeout 1m || { h=; break; }; done && test \"$h\"");
    add_command(s, &command);
}

void steps_enable_uploads(struct steps *s, const struct machines *list, const char *files, enum upload_kind kind)
{
    if (machines_are_local(list))
        restart_in_place(s, list);
    else
        restart_services(s, list, files, kind);
}

/* A member's machine has the programs, and a new package would restart its member unchecked. */
static void start_archiver_service(struct steps *s, const struct machine *m, const struct machines *members,
                                   enum upload_kind kind)
{
    const bool installs = kind != UPLOADS_NONE && machines_find(members, m) == NULL;
    const char *host = m->directory;
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    if (installs && find_package(CLIENT_PACKAGE) == NULL)
        steps_say(s, "Start the archiver on %s, which must have both packages of raftd:", host);
    else
        steps_say(s, "Copy the archiver's files to %s, and start or restart it:", host);
    bytes_printf(&command, "(h=%s; ", host);
    append_directory(s, &command, LAYOUT_ARCHIVER);
    append_line_check(&command, LAYOUT_ARCHIVER_OPTIONS);
    if (installs)
        append_installation(&command, "raftd*.deb");
    bytes_printf(&command,
                 GOES_ON "tar -C \"$d\" " TAR_ACCESS " -c . | ssh root@$h" GOES_ON "'mkdir -p " LAYOUT_ARCHIVER_PLACE
                         " && cd " LAYOUT_ARCHIVER_PLACE " && tar -xm'" GOES_ON "'&& mv " LAYOUT_ARCHIVER_OPTIONS
                         " .. && " FLUSH "'%s" GOES_ON
                         "'&& systemctl enable raftd-archive && systemctl restart raftd-archive')",
                 kind == UPLOADS_TO_PATH ? ALLOW_PATH(LAYOUT_ARCHIVER_PLACE, "raftd-archive") : "");
    add_command(s, &command);
}

static void start_archiver_in_place(struct steps *s)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    steps_say(s, "Start or restart the archiver in its directory, which will also hold the archive and a log:");
    append_directory(s, &command, LAYOUT_ARCHIVER);
    bytes_append_text(&command, GOES_ON STOP_OWNER("pid"));
    bytes_append_text(&command, " &&" GOES_ON "{ (cd \"$d\" && . ./" LAYOUT_ENV
                                " && set -a && . ./" LAYOUT_ARCHIVER_OPTIONS " && exec flock -F pid sh -c" GOES_ON
                                "    'echo $$ >pid && exec raftctl archive data $ARCHIVE_OPTIONS' >>log 2>&1) & }");
    add_command(s, &command);
}

void steps_start_archiver(struct steps *s, const struct machine *m, const struct machines *members,
                          enum upload_kind kind)
{
    if (machines_are_local(members))
        start_archiver_in_place(s);
    else
        start_archiver_service(s, m, members, kind);
}

void steps_upload_backup(struct steps *s)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    steps_say(s, "Upload a backup:");
    append_admin_env(s, &command);
    bytes_append_text(&command, " && raftctl backup -now");
    add_command(s, &command);
}

void steps_run_script(struct steps *s)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&command, "sh ");
    shell_quote(&command, path_of(s->dir, LAYOUT_SCRIPT).text);
    add_command(s, &command);
}

void steps_check_uploads(struct steps *s, const char *identity)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    steps_say(s, "Rehearse a recovery. This machine needs raftd, age, rclone and zstd:");
    append_admin_env(s, &command);
    bytes_append_text(&command, " && ");
    bytes_append_text(&command, "raftd-offsite check");
    append_dir_option(s, &command);
    if (identity != NULL)
        bytes_printf(&command, " -identity %s", identity);
    add_command(s, &command);
}

/* ---- further runs of raftctl init ---- */

void steps_suggest_init(struct steps *s, const char *words)
{
    bytes_printf(&s->text, "  raftctl init %s", words);
    append_dir_option(s, &s->text);
    bytes_append_char(&s->text, '\n');
}

void steps_run_init(struct steps *s, const char *words)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&command, "raftctl init %s", words);
    append_dir_option(s, &command);
    add_command(s, &command);
}

/* ---- printing ---- */

void steps_print_text(const struct steps *s, time_t end)
{
    const struct timestamp expiry = timestamp_of((uint64_t)end * 1000);
    bytes_auto_t renewal = {.limit = BYTES_NO_LIMIT};

    output_write(&s->text);
    if (end == 0)
        return;
    bytes_printf(&renewal, "\nThe new certificates expire on %.10s. Before that, run: raftctl init renew", expiry.text);
    append_dir_option(s, &renewal);
    bytes_append_char(&renewal, '\n');
    output_write(&renewal);
}

void steps_print_json(const struct steps *s, time_t end)
{
    const struct timestamp expiry = timestamp_of((uint64_t)end * 1000);
    json_t *all =
        json_pack("{s:s, s:s?, s:O}", "dir", s->dir, "expires", end != 0 ? expiry.text : NULL, "commands", s->commands);

    json_dumpf(all, stdout, JSON_COMPACT);
    putchar('\n');
    json_decref(all);
}
