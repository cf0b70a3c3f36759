#include "ctl/init/init_layout.h"

#include <stddef.h>
#include <string.h>

#include "base/text.h"
#include "ctl/init/init_draft.h"
#include "ctl/io/shell.h"

#define CLUSTER_IS "RAFTD_CLUSTER="
/* The package and the image make it, and the service may write to it. */
#define BACKUPS_ON_MACHINE "/var/backups/raftd"

bool layout_reserves(const char *name)
{
    static const char *const names[] = {
        LAYOUT_AUTHORITY_KEY, LAYOUT_AUTHORITY, LAYOUT_ALIASES, LAYOUT_SERVERS, LAYOUT_ADMIN, DRAFT_REPLACED,
    };

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

static void write_cluster(const struct machines *cluster, struct bytes *out)
{
    bytes_append_text(out, CLUSTER_IS);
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
    bytes_printf(out, "RAFTD_TLS_CA=%s" LAYOUT_AUTHORITY "\n", place);
    bytes_printf(out, "RAFTD_TLS_CLIENT_CA=%s" LAYOUT_AUTHORITY "\n", place);
    bytes_printf(out, "RAFTD_BACKUP_DIR=%s\n", is_local ? "backups" : BACKUPS_ON_MACHINE);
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

        if (text_skip(&rest, CLUSTER_IS)) {
            write_cluster(cluster, out);
            has_list = true;
        } else {
            bytes_printf(out, "%.*s\n", (int)line.size, (const char *)line.data);
        }
    }
    return has_list;
}

void layout_write_servers(const struct machines *cluster, struct bytes *out)
{
    machines_format(cluster, out);
    bytes_append_char(out, '\n');
}

static const char env_head[] =
    "# Sets up a shell for raftctl, etcdctl and raftcurl, as this client: \". FOLDER/" LAYOUT_ENV "\".\n"
    "# bash and zsh find the folder wherever it is; other shells take the place in the next line.\n";

/* A token would count in the place of the certificate, and another key would not fit it. */
static const char env_rest[] =
    "raftd_env=${BASH_SOURCE:-${ZSH_VERSION:+$0}}\n"
    "[ -z \"$raftd_env\" ] || raftd_folder=$(CDPATH='' cd -- \"$(dirname -- \"$raftd_env\")\" >/dev/null && pwd)\n"
    "\n"
    "RAFTCTL_SERVERS=$(tr -d '\\r' <\"$raftd_folder/" LAYOUT_SERVERS "\")\n"
    "export RAFTCTL_SERVERS ETCDCTL_ENDPOINTS=\"$RAFTCTL_SERVERS\"\n"
    "export RAFTCTL_CA=\"$raftd_folder/" LAYOUT_AUTHORITY "\" RAFTCTL_CERT=\"$raftd_folder/" LAYOUT_CERTIFICATE "\"\n"
    "export ETCDCTL_CACERT=\"$RAFTCTL_CA\" ETCDCTL_CERT=\"$RAFTCTL_CERT\" ETCDCTL_KEY=\"$RAFTCTL_CERT\"\n"
    "unset RAFTCTL_KEY RAFTCTL_TOKEN_FILE raftd_env raftd_folder\n"
    "\n"
    "# curl takes a colon in --cert for the beginning of a password.\n"
    "raftcurl() {\n"
    "    curl -L --cacert \"$RAFTCTL_CA\" --cert \"$(printf %s \"$RAFTCTL_CERT\" | sed 's/[\\\\:]/\\\\&/g')\" \"$@\"\n"
    "}\n";

void layout_write_env(const char *absolute_folder, struct bytes *out)
{
    bytes_append_text(out, env_head);
    bytes_append_text(out, "raftd_folder=");
    shell_quote(out, absolute_folder);
    bytes_append_char(out, '\n');
    bytes_append_text(out, env_rest);
}
