/* init_layout.h -- the names of the files that raftctl init writes, and the contents of those that
 * are not keys or certificates. raftctl(1) lists the files for the user.
 *
 * Later runs of raftctl init know only what is in the output directory (the "top directory"). It
 * has a subdirectory for each member's machine, and one for each client. Each subdirectory is
 * self-contained, so that any tool can copy or mount it. */
#ifndef CTL_INIT_INIT_LAYOUT_H
#define CTL_INIT_INIT_LAYOUT_H

#include "base/bytes.h"
#include "ctl/init/init_machines.h"

#define LAYOUT_DEFAULT_DIR "raftd-cluster"
/* The directory on each machine in which that machine's generated files are installed.
 * raftd.service reads its options file from there. */
#define LAYOUT_ON_MACHINE "/etc/raftd"

/* Names in the top directory. */
#define LAYOUT_CA_KEY  "ca.key"
#define LAYOUT_ALIASES "aliases"
#define LAYOUT_ADMIN   "admin"
/* The CAs of the last rotation, in the top directory. Each file has a certificate and its key. */
#define LAYOUT_OLD_CA "ca-old.key"
#define LAYOUT_NEW_CA "ca-new.key"
/* Files in both the top directory and the subdirectories. */
#define LAYOUT_CA      "ca.pem"
#define LAYOUT_SERVERS "servers"
/* A file in both machine and client directories. */
#define LAYOUT_CERTIFICATE "cert.pem"
/* Files in machine directories. */
#define LAYOUT_OPTIONS "raftd.env"
#define LAYOUT_SECRET  "secret"
#define LAYOUT_USERS   "users"
/* Files in client directories. */
#define LAYOUT_ENV   "env"
#define LAYOUT_TOKEN "token" /* only in the administrator's directory */

/* The files of init offsite. Their names are not reserved, because earlier releases accepted them
 * for hosts and clients. raftd-offsite reads the first three from the top directory. */
#define LAYOUT_OFFSITE_KEY "offsite.key" /* only in the top directory */
#define LAYOUT_REMOTE      "offsite.remote"
#define LAYOUT_RCLONE      "rclone.conf"
#define LAYOUT_RECIPIENTS  "recipients"
#define LAYOUT_SCRIPT      "offsite.sh"   /* the commands that bring the settings into effect */
#define LAYOUT_DROP_IN     "offsite.conf" /* for systemd, if the remote is a path */
/* The archiver is a client with this name, whose directory has two further files. */
#define LAYOUT_ARCHIVER         "raftd-archive"
#define LAYOUT_ARCHIVER_HOST    "host"
#define LAYOUT_ARCHIVER_OPTIONS "archive.env"
#define LAYOUT_ARCHIVER_PLACE   LAYOUT_ON_MACHINE "/archive" /* that directory on its machine */

/* The package and the image make this directory, and the service may write to it. */
#define LAYOUT_BACKUPS_ON_MACHINE "/var/backups/raftd"

/* The text that precedes the list of members in a machine's options file (LAYOUT_OPTIONS). */
#define LAYOUT_CLUSTER_IS "RAFTD_CLUSTER="

/* Returns whether the name is reserved in the top directory. */
bool layout_reserves(const char *name);

/* These append the contents of the files LAYOUT_OPTIONS, LAYOUT_SERVERS and LAYOUT_ENV to *out. */
void layout_write_options(const struct machine *m, const struct machines *cluster, struct bytes *out);
void layout_write_servers(const struct machines *cluster, struct bytes *out);
void layout_write_env(const char *absolute_directory, struct bytes *out);
/* Appends the options file `old`, with its member list replaced by `cluster`. Returns false if
 * `old` has no member list. */
bool layout_update_options(struct view old, const struct machines *cluster, struct bytes *out);
/* Appends the settings that a new member inherits from the existing members. These are settings
 * that the operator has added or changed in the same way in every member's options file. Warns
 * about other added or changed settings, which are not copied. `files` holds the options file of
 * each member in `current`. */
void layout_inherit_options(const struct machines *current, const struct view *files, struct bytes *out);

/* Returns the value that an options file gives to `name`, as written, or an empty view. */
struct view layout_find_option(struct view file, const char *name);
/* Makes an options file set `name` to `value`, which must be UTF-8 without control characters. A
 * line with another value becomes a comment, so the printed commands still recognize it in the
 * machine's copy. */
void layout_set_option(struct bytes *file, const char *name, const char *value);
/* The same, unless the file has a line for `name`. */
void layout_default_option(struct bytes *file, const char *name, const char *value);

#endif
