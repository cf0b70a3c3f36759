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

void steps_init(struct steps *s, const char *dir, time_t end)
{
    *s = (struct steps){.dir = dir, .end = end, .text = {.limit = BYTES_NO_LIMIT}, .commands = json_array()};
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
    bytes_printf(&s->text, "%s%s\n", s->text.size > 0 ? "\n" : "", paragraph);
    free(paragraph);
}

/* ---- commands ---- */

/* It clears `command`. */
static void add_command(struct steps *s, struct bytes *command)
{
    json_array_append_new(s->commands, json_stringn((const char *)command->data, command->size));
    for (struct view rest = bytes_view(command); rest.size > 0;) {
        const struct view line = text_cut(&rest, '\n');

        bytes_printf(&s->text, "    %.*s\n", (int)line.size, (const char *)line.data);
    }
    bytes_clear(command);
}

static struct bytes begin_loop(const struct machines *list)
{
    struct bytes command = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&command, "for h in");
    for (unsigned i = 0; i < list->count; i++)
        bytes_printf(&command, " %s", list->all[i].directory);
    bytes_append_text(&command, "; do ");
    return command;
}

static bool is_found(const char *pattern)
{
    glob_t found = {0};
    const bool has_match = glob(pattern, GLOB_NOSORT, NULL, &found) == 0;

    globfree(&found);
    return has_match;
}

/* No archive has the packages. At the top of the sources they are where package.sh has put them. */
static void install(struct steps *s, const struct machines *list)
{
    const bool are_here = is_found("raftd_*.deb"), are_built = is_found("build/raftd_*.deb");
    const char *packages = are_built && !are_here ? "build/raftd*.deb" : "raftd*.deb";
    struct bytes command = begin_loop(list);

    if (are_here || are_built)
        steps_say(s, "Install the package:");
    else
        steps_say(s, "Put the packages built by scripts/package.sh into this directory, and install them:");
    bytes_printf(&command,
                 "tar -c %s | ssh root@$h" GOES_ON "'tar -x && apt-get update && apt-get install -y ./%s'; done",
                 packages, packages);
    add_command(s, &command);
}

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
static void start_services(struct steps *s, const struct machines *list)
{
    steps_say(s, "Copy each directory to its machine, and start the service:");
    send_files(s, list, ".",
               "'tar -C " LAYOUT_ON_MACHINE " -xmk && " FLUSH "'" GOES_ON "'&& systemctl enable --now raftd'");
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

void steps_start(struct steps *s, const struct machines *list)
{
    if (machines_are_local(list)) {
        start_in_place(s, list);
    } else {
        install(s, list);
        start_services(s, list);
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

/* ---- printing ---- */

static struct timestamp end_of_certificates(const struct steps *s)
{
    return timestamp_of((uint64_t)s->end * 1000);
}

void steps_print_text(const struct steps *s)
{
    const struct timestamp end = end_of_certificates(s);
    struct bytes renewal = {.limit = BYTES_NO_LIMIT};

    output_write(&s->text);
    if (s->end == 0)
        return;
    bytes_printf(&renewal, "\nThe new certificates expire on %.10s. Before that, run: raftctl init renew", end.text);
    if (strcmp(s->dir, LAYOUT_DEFAULT_DIR) != 0) {
        bytes_append_text(&renewal, " -dir ");
        shell_quote(&renewal, s->dir);
    }
    bytes_append_char(&renewal, '\n');
    output_write(&renewal);
    bytes_clear(&renewal);
}

void steps_print_json(const struct steps *s)
{
    const struct timestamp end = end_of_certificates(s);
    json_t *all =
        json_pack("{s:s, s:s?, s:O}", "dir", s->dir, "expires", s->end != 0 ? end.text : NULL, "commands", s->commands);

    json_dumpf(all, stdout, JSON_COMPACT);
    putchar('\n');
    json_decref(all);
}
