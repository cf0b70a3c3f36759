/* init_layout.h -- the files of raftctl init: their names, and the texts of those that are not
 * keys or certificates. raftctl(1) lists them for the user.
 *
 * The directory is all that later runs know. Each directory in it is complete by itself, so that
 * any tool can copy or mount it. */
#ifndef CTL_INIT_INIT_LAYOUT_H
#define CTL_INIT_INIT_LAYOUT_H

#include "base/bytes.h"
#include "ctl/init/init_machines.h"

#define LAYOUT_DEFAULT_DIR "raftd-cluster"
#define LAYOUT_ON_MACHINE  "/etc/raftd" /* raftd.service reads LAYOUT_OPTIONS there */

/* At the top. */
#define LAYOUT_CA_KEY  "ca.key"
#define LAYOUT_ALIASES "aliases"
#define LAYOUT_ADMIN   "admin"
/* At the top, and in the directories. */
#define LAYOUT_CA      "ca.pem"
#define LAYOUT_SERVERS "servers"
/* In the directories of machines and of clients. */
#define LAYOUT_CERTIFICATE "cert.pem"
/* In those of machines. */
#define LAYOUT_OPTIONS "raftd.env"
#define LAYOUT_SECRET  "secret"
#define LAYOUT_USERS   "users"
/* In those of clients. */
#define LAYOUT_ENV   "env"
#define LAYOUT_TOKEN "token" /* the administrator's alone */

#define LAYOUT_CLUSTER_IS "RAFTD_CLUSTER=" /* begins the list of members in LAYOUT_OPTIONS */

/* Whether the top has a use of its own for this name. */
bool layout_reserves(const char *name);

/* Each appends the text of a file. */
void layout_write_options(const struct machine *m, const struct machines *cluster, struct bytes *out);
void layout_write_servers(const struct machines *cluster, struct bytes *out);
void layout_write_env(const char *absolute_directory, struct bytes *out);
/* Appends the options `old`, with `cluster` as their list of members. False: they have no list. */
bool layout_update_options(struct view old, const struct machines *cluster, struct bytes *out);
/* `files` has the options of each member `present`. Appends the settings that were added to or
 * changed in all of them, for a new member, and warns of the others. */
void layout_inherit_options(const struct machines *present, const struct view *files, struct bytes *out);

#endif
