#include "ctl/init/init_layout.h"

#include <err.h>
#include <stdcountof.h>
#include <stddef.h>
#include <string.h>

#include "base/text.h"
#include "ctl/init/init_draft.h"
#include "ctl/io/shell.h"

bool layout_reserves(const char *name)
{
    static const char *const names[] = {
        LAYOUT_CA_KEY, LAYOUT_CA, LAYOUT_ALIASES, LAYOUT_SERVERS, LAYOUT_ADMIN, DRAFT_REPLACED,
    };

    for (size_t i = 0; i < countof(names); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

static void write_cluster(const struct machines *cluster, struct bytes *out)
{
    bytes_append_text(out, LAYOUT_CLUSTER_IS);
    layout_write_servers(cluster, out);
}

void layout_write_options(const struct machine *m, const struct machines *cluster, struct bytes *out)
{
    const bool is_local = machines_are_local(cluster);
    const char *place = is_local ? "" : LAYOUT_ON_MACHINE "/";

    bytes_append_text(out, "# The options of a member, from raftctl init: see raftd(8), ENVIRONMENT.\n");
    bytes_printf(out, "RAFTD_NAME=%s\n", m->name);
    bytes_printf(out, "RAFTD_HOST=%s\n", m->address.host);
    bytes_printf(out, "RAFTD_PORT=%u\n", (unsigned)m->address.port);
    write_cluster(cluster, out);
    bytes_printf(out, "RAFTD_SECRET=%s" LAYOUT_SECRET "\n", place);
    bytes_printf(out, "RAFTD_USERS=%s" LAYOUT_USERS "\n", place);
    bytes_printf(out, "RAFTD_TLS_CERT=%s" LAYOUT_CERTIFICATE "\n", place);
    bytes_printf(out, "RAFTD_TLS_CA=%s" LAYOUT_CA "\n", place);
    bytes_printf(out, "RAFTD_TLS_CLIENT_CA=%s" LAYOUT_CA "\n", place);
    bytes_printf(out, "RAFTD_BACKUP_DIR=%s\n", is_local ? "backups" : LAYOUT_BACKUPS_ON_MACHINE);
    if (is_local) {
        bytes_printf(out, "RAFTD_BIND=%s\n", m->address.host);
        bytes_append_text(out, "RAFTD_DATADIR=data\n");
    }
}

bool layout_update_options(struct view old, const struct machines *cluster, struct bytes *out)
{
    bool has_list = false;

    while (old.size > 0) {
        const struct view line = text_cut(&old, '\n');
        struct view rest = line;

        if (text_skip(&rest, LAYOUT_CLUSTER_IS)) {
            write_cluster(cluster, out);
            has_list = true;
        } else {
            bytes_printf(out, "%.*s\n", (int)line.size, (const char *)line.data);
        }
    }
    return has_list;
}

/* ---- options that the operator has added ---- */

#define SPACES " \t\r\n"

struct setting {
    struct view name, value; /* as written; the name is empty at the end of the file */
};

/* A value continues on the next line within leading quotes, or after a backslash. */
static struct view take_value(struct view *rest)
{
    struct view value = view_of(rest->data, 0);
    bool may_quote = true;
    uint8_t quote = 0;

    while (value.size < rest->size) {
        const uint8_t c = rest->data[value.size++];

        if (c == '\\' && quote != '\'' && value.size < rest->size)
            value.size++;
        else if (quote != 0)
            quote = c == quote ? 0 : quote;
        else if (c == '\n')
            break;
        else if (may_quote && (c == '"' || c == '\''))
            quote = c;
        else if (c != ' ' && c != '\t')
            may_quote = false;
    }
    *rest = view_of(rest->data + value.size, rest->size - value.size);
    return text_trim(value, SPACES);
}

static struct setting take_setting(struct view *rest)
{
    while (rest->size > 0) {
        struct view from_line = *rest;
        const struct view line = text_trim(text_cut(rest, '\n'), SPACES);

        if (line.size == 0 || strchr("#;=", line.data[0]) != NULL || memchr(line.data, '=', line.size) == NULL)
            continue;
        const struct view name = text_trim(text_cut(&from_line, '='), SPACES);

        *rest = from_line;
        return (struct setting){.name = name, .value = take_value(rest)};
    }
    return (struct setting){};
}

/* The last line with a name takes effect. */
static bool is_in_effect(struct setting wanted, struct view file)
{
    bool is_equal = false;

    for (struct setting s = take_setting(&file); s.name.size > 0; s = take_setting(&file))
        if (view_equal(s.name, wanted.name))
            is_equal = view_equal(s.value, wanted.value);
    return is_equal;
}

static bool is_listed(struct view name, const char *names)
{
    for (struct view rest = view_of_text(names); rest.size > 0;)
        if (view_equal(name, text_cut(&rest, ' ')))
            return true;
    return false;
}

static bool is_inherited(struct setting s, const struct machines *present, const struct view *files)
{
    if (is_listed(s.name, "RAFTD_JOIN RAFTD_LEARNER RAFTD_IGNORE_BACKUP_AUTH"))
        return false;
    /* An address suits another machine only if several have it already. */
    if (present->count == 1 && is_listed(s.name, "RAFTD_BIND RAFTD_METRICS RAFTD_PEER_PORT"))
        return false;
    if (machines_are_local(present) && is_listed(s.name, "RAFTD_DATADIR RAFTD_ADMIN RAFTD_RECORD"))
        return false;
    for (unsigned i = 0; i < present->count; i++)
        if (!is_in_effect(s, files[i]))
            return false;
    return true;
}

void layout_inherit_options(const struct machines *current, const struct view *files, struct bytes *out)
{
    for (unsigned i = 0; i < current->count; i++) {
        bytes_auto_t original = {.limit = BYTES_NO_LIMIT};
        struct view rest = files[i];

        layout_write_options(&current->all[i], current, &original);
        for (struct setting s = take_setting(&rest); s.name.size > 0; s = take_setting(&rest)) {
            if (is_listed(s.name, "RAFTD_NAME RAFTD_HOST RAFTD_PORT RAFTD_CLUSTER"))
                continue;
            if (!is_in_effect(s, files[i]) || is_in_effect(s, bytes_view(&original)))
                continue;
            if (!is_inherited(s, current, files))
                warnx("%.*s in %s/" LAYOUT_OPTIONS " is specific to that member, and is not copied: add it by hand "
                      "if a new member needs it",
                      (int)s.name.size, (const char *)s.name.data, current->all[i].directory);
            else if (i == 0)
                bytes_printf(out, "%.*s=%.*s\n", (int)s.name.size, (const char *)s.name.data, (int)s.value.size,
                             (const char *)s.value.data);
        }
    }
}

/* ---- single options ---- */

#define PLAIN_IN_OPTIONS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./@:,[]"

/* The last line with a name takes effect. */
static struct setting find_setting(struct view file, const char *name)
{
    struct setting found = {};

    for (struct setting s = take_setting(&file); s.name.size > 0; s = take_setting(&file))
        if (view_equal(s.name, view_of_text(name)))
            found = s;
    return found;
}

struct view layout_find_option(struct view file, const char *name)
{
    return find_setting(file, name).value;
}

/* systemd, raftd -env-file and sh all read this form. */
static void quote_value(const char *value, struct bytes *out)
{
    if (text_consists_of(value, PLAIN_IN_OPTIONS)) {
        bytes_append_text(out, value);
        return;
    }
    bytes_append_char(out, '"');
    for (const char *c = value; *c != '\0'; c++) {
        if (strchr("\"\\`$", *c) != NULL)
            bytes_append_char(out, '\\');
        bytes_append_char(out, *c);
    }
    bytes_append_char(out, '"');
}

/* A setting of several lines stays, and the new line overrides it. */
static void comment_out(struct bytes *file, struct setting s)
{
    const size_t offset = (size_t)(s.name.data - file->data);

    if (memchr(s.value.data, '\n', s.value.size) != NULL)
        return;
    bytes_append_char(file, '#');
    memmove(file->data + offset + 1, file->data + offset, file->size - 1 - offset);
    file->data[offset] = '#';
}

/* After a backslash, only an empty line ends a value or a comment. */
static void end_last_line(struct bytes *file)
{
    if (file->size > 0 && file->data[file->size - 1] != '\n')
        bytes_append_char(file, '\n');
    if (file->size > 1 && file->data[file->size - 2] == '\\')
        bytes_append_char(file, '\n');
}

void layout_set_option(struct bytes *file, const char *name, const char *value)
{
    const struct setting old = find_setting(bytes_view(file), name);
    bytes_auto_t quoted = {.limit = BYTES_NO_LIMIT};

    quote_value(value, &quoted);
    if (!view_equal(old.value, bytes_view(&quoted))) {
        if (old.name.size > 0)
            comment_out(file, old);
        end_last_line(file);
        bytes_printf(file, "%s=%.*s\n", name, (int)quoted.size, (const char *)quoted.data);
    }
}

void layout_default_option(struct bytes *file, const char *name, const char *value)
{
    if (find_setting(bytes_view(file), name).name.size == 0)
        layout_set_option(file, name, value);
}

/* ---- the files of clients ---- */

void layout_write_servers(const struct machines *cluster, struct bytes *out)
{
    machines_format(cluster, out);
    bytes_append_char(out, '\n');
}

static const char env_head[] =
    "# Sets up a shell for raftctl, etcdctl and raftcurl, as this client: \". DIR/" LAYOUT_ENV "\".\n"
    "# bash and zsh find the directory wherever it is; other shells use the path on the next line.\n";

/* A token would count in the place of the certificate, and another key would not fit it. */
static const char env_rest[] =
    "raftd_env=${BASH_SOURCE:-${ZSH_VERSION:+$0}}\n"
    "[ -z \"$raftd_env\" ] || raftd_folder=$(CDPATH='' cd -- \"$(dirname -- \"$raftd_env\")\" >/dev/null && pwd)\n"
    "\n"
    "RAFTCTL_SERVERS=$(tr -d '\\r' <\"$raftd_folder/" LAYOUT_SERVERS "\")\n"
    "export RAFTCTL_SERVERS ETCDCTL_ENDPOINTS=\"$RAFTCTL_SERVERS\"\n"
    "export RAFTCTL_CA=\"$raftd_folder/" LAYOUT_CA "\" RAFTCTL_CERT=\"$raftd_folder/" LAYOUT_CERTIFICATE "\"\n"
    "export ETCDCTL_CACERT=\"$RAFTCTL_CA\" ETCDCTL_CERT=\"$RAFTCTL_CERT\" ETCDCTL_KEY=\"$RAFTCTL_CERT\"\n"
    "unset RAFTCTL_KEY RAFTCTL_TOKEN_FILE RAFTCTL_USER raftd_env raftd_folder\n"
    "\n"
    "# curl takes a colon in --cert for the beginning of a password.\n"
    "raftcurl() {\n"
    "    curl -L --cacert \"$RAFTCTL_CA\" --cert \"$(printf %s \"$RAFTCTL_CERT\" | sed 's/[\\\\:]/\\\\&/g')\" \"$@\"\n"
    "}\n";

void layout_write_env(const char *absolute_directory, struct bytes *out)
{
    bytes_append_text(out, env_head);
    bytes_append_text(out, "raftd_folder=");
    shell_quote(out, absolute_directory);
    bytes_append_char(out, '\n');
    bytes_append_text(out, env_rest);
}
