/* check.c -- raftd -check: whether a start would succeed.
 *
 * The ports are opened for a moment, because there is no other way to know whether they are free.
 * The store is not read: a start replaces a corrupt one, and reading a large one takes long. */
#include "base/err.h"
#include "cmd/run.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "auth/users.h"
#include "base/advice.h"
#include "base/check.h"
#include "base/line_file.h"
#include "base/logger.h"
#include "base/text.h"
#include "base/thread.h"
#include "cmd/limits.h"
#include "cmd/security_files.h"
#include "net/socket.h"
#include "net/tls.h"
#include "store/backup_directory.h"
#include "store/datadir.h"
#include "store/disk/file.h"
#include "store/verify.h"

static void print_error(void *, const char *text)
{
    fprintf(stderr, "raftd: %s\n", text);
}

/* ---- files ---- */

static bool is_writable(const char *path)
{
    return faccessat(AT_FDCWD, path, W_OK, AT_EACCESS) == 0;
}

/* Returns 0 if a file can be made in the directory, or an errno. The permissions alone do not tell:
 * they let root write to /proc. A file without a name does, and leaves nothing behind. */
static int try_directory(const char *path)
{
    int fd = -1;

    if (faccessat(AT_FDCWD, path, W_OK | X_OK, AT_EACCESS) != 0)
        return errno;
    fd = open(path, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0) {
        close(fd);
        return 0;
    }
    if (errno != EOPNOTSUPP)
        return errno;
    /* NFS has no such files either, but unlike the kernel's own file systems it has a size. */
    return dir_disk_size(path) == UINT64_MAX ? EOPNOTSUPP : 0;
}

/* Whether the file can be written, or created in an existing directory or in DATADIR, which the
 * start makes. */
static void check_record(const char *path, const char *datadir, struct verify *v)
{
    const struct path directory = path_parent(path);
    int error = 0;

    if (is_writable(path))
        return;
    error = errno == ENOENT ? try_directory(directory.text) : errno;
    /* The name "file" only serves to spell DATADIR in the way of path_parent. */
    if (error == ENOENT && strcmp(directory.text, path_parent(path_add(datadir, "/file").text).text) == 0)
        return;
    if (error != 0)
        verify_error(v, "cannot write the recording %s: %s", path, strerror(error));
}

/* A link that leads nowhere is not missing: mkdir does not follow it. */
static bool is_missing(const char *path)
{
    char name[PATH_MAX + 1];
    struct stat st;
    size_t length = (size_t)snprintf(name, sizeof name, "%.*s", PATH_MAX, path);

    while (length > 1 && name[length - 1] == '/') /* lstat would follow a link before a slash */
        name[--length] = '\0';
    return lstat(name, &st) != 0 && errno == ENOENT;
}

static bool has_overlong_name(const char *path)
{
    struct view rest = view_of_text(path);

    while (rest.size > 0)
        if (text_cut(&rest, '/').size > NAME_MAX)
            return true;
    return false;
}

/* A start makes missing parents. */
static struct path nearest_existing(const char *path)
{
    struct path nearest = path_add(path, "");

    while (is_missing(nearest.text))
        nearest = path_parent(nearest.text);
    return nearest;
}

/* A member serves without its backups, so this is no error. */
static void warn_of_backup_dir(const char *path)
{
    const int error = try_directory(nearest_existing(path).text);

    if (error != 0)
        log_warn("backups will fail, since -backup-dir cannot be written to: dir=%s error=\"%s\"", path,
                 strerror(error));
}

/* A member also serves without its audit log. Opening the file could block. */
static void warn_of_audit_log(const char *path)
{
    struct stat st;
    int error = 0;

    if (stat(path, &st) != 0)
        error = errno == ENOENT ? try_directory(path_parent(path).text) : errno;
    else if (S_ISDIR(st.st_mode))
        error = EISDIR;
    else if (access(path, S_ISREG(st.st_mode) ? R_OK | W_OK : W_OK) != 0)
        error = errno;
    if (error != 0)
        log_warn("the audit log cannot be written: file=%s error=\"%s\"", path, strerror(error));
}

static void check_new(const char *path, struct verify *v)
{
    const struct path nearest = nearest_existing(path);
    struct why why = {};
    const int error = has_overlong_name(path) ? ENAMETOOLONG : try_directory(nearest.text);

    if (error == ENOENT)
        verify_error(v, "cannot create %s: %s is a dangling symbolic link, or was removed", path, nearest.text);
    else if (error != 0 && is_missing(path))
        verify_error(v, "cannot create %s: %s: %s", path, nearest.text, strerror(error));
    else if (error != 0)
        verify_error(v, "cannot write to %s: %s", path, strerror(error));
    else if (!is_missing(path) && datadir_check_foreign(path, &why) != 0)
        verify_error(v, "%s", why.text);
}

/* A start as root leaves files that belong to root. */
static void check_permissions(const char *path, struct verify *v)
{
    static const char *const names[] = {"", "lock", "raftd", "log/data.mdb", "log/journal", "kv/data.mdb"};
    char file[PATH_MAX];

    for (size_t i = 0; i < countof(names); i++) {
        if (path_join(file, sizeof file, path, names[i]) == 0 && !is_writable(file) && errno != ENOENT) {
            verify_error(v, "cannot write to %s: %s", file, strerror(errno));
            return;
        }
    }
}

static void check_log(const struct datadir *d, struct verify *v)
{
    const struct verify_store no_map = {};
    struct verify_log log;
    struct why why = {};

    if (datadir_check_log(d, &why) != 0)
        verify_error(v, "%s", why.text);
    else
        verify_log(datadir_path(d, DATADIR_LOG), &no_map, v, &log);
}

void start_check_certificate(const struct options *o, const struct tls_context *tls)
{
    if (o->tls_cert == NULL || tls_context_is_for(tls, o->host))
        return;
    log_warn("the certificate is for another host, so clients that are redirected here refuse it: file=%s host=%s "
             "to-do=\"issue a certificate for that host, or set %s to a name in the certificate\"",
             o->tls_cert, o->host, options_client_host_option(o));
}

void start_check_admission(struct users *users, const struct options *o)
{
    static const char *const of_etcd[] = {"ETCD_CLIENT_CERT_AUTH", "ETCD_TRUSTED_CA_FILE"};

    if (users_need_credentials(users) || o->tls_policy.needs_certificate)
        return;
    for (size_t i = 0; i < countof(of_etcd); i++) {
        const char *value = getenv(of_etcd[i]);

        if (!o->etcd.names_etcd_flags && value != NULL && value[0] != '\0' && strcmp(value, "false") != 0)
            log_warn("a variable of etcd is ignored, so no client is kept out: variable=%s to-do=\"set "
                     "RAFTD_TLS_CLIENT_CA to the CA file\"",
                     of_etcd[i]);
    }
    if (options_refuse_other_machines(o))
        log_warn("the clients of other machines are refused, because authentication is disabled: to-do=\"set -users, "
                 "or -trusted-network\"");
    if (o->tls_cert != NULL)
        log_info(advice(
            "every client may do everything: TLS does not authenticate clients without users or -tls-client-ca"));
}

struct containment {
    struct path path, directory;
    bool is_within;
};

static void *find_containment(void *containment)
{
    struct containment *c = containment;

    c->is_within = path_is_within(c->path.text, c->directory.text);
    return NULL;
}

/* Resolving the path blocks if its disk hangs, and a member also starts without its audit log. */
static bool audit_log_is_within(const char *path, const char *datadir)
{
    struct containment *c = xmalloc(sizeof *c);
    pthread_t thread;

    *c = (struct containment){.path = path_add(path, ""), .directory = path_add(datadir, "")};
    if (thread_start(&thread, "audit path", 0, find_containment, c) != 0)
        (void)find_containment(c);
    else if (!thread_join_within(thread, AUDIT_PATH_WAIT_MS))
        return false; /* the thread keeps `c` */
    const bool is_within = c->is_within;
    free(c);
    return is_within;
}

enum err start_check_outside_datadir(const struct options *o, const char *datadir, struct why *why)
{
    if (o->audit_log != NULL && audit_log_is_within(o->audit_log, datadir))
        return why_set(
            why, ERR_INVALID,
            "-audit-log %.100s is inside DATADIR, which is emptied during recovery: choose a file outside %.100s",
            o->audit_log, datadir);
    if (o->backup_dir == NULL || !path_is_within(o->backup_dir, datadir))
        return 0;
    return why_set(
        why, ERR_INVALID,
        "-backup-dir %.100s is inside DATADIR, which is emptied during recovery: choose a directory outside %.100s",
        o->backup_dir, datadir);
}

static bool is_program(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISREG(st.st_mode) && faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) == 0;
}

/* Searches as posix_spawnp does. */
static bool finds_program(const char *name)
{
    const char *rest = getenv("PATH");

    if (strchr(name, '/') != NULL)
        return is_program(name);
    if (rest == NULL)
        rest = "/bin:/usr/bin";
    for (;;) {
        const int length = (int)strcspn(rest, ":");
        struct path path;

        snprintf(path.text, sizeof path.text, "%.*s%s%s", length, rest, length > 0 ? "/" : "", name);
        if (is_program(path.text))
            return true;
        if (rest[length] == '\0')
            return false;
        rest += length + 1;
    }
}

static void check_backups(const struct options *o, struct verify *v)
{
    struct why why = {};

    if (o->backup_dir == NULL)
        return;
    if (backup_directory_check_path(o->backup_dir, &why) != 0)
        verify_error(v, "%s", why.text);
    else if (o->backup_dir[strcspn(o->backup_dir, ":/")] == ':')
        log_warn("-backup-dir looks like a remote location, but is a local directory: "
                 "to-do=\"upload with %s\"",
                 advice("-backup-command"));
    if (o->backup_command != NULL && !finds_program(o->backup_command))
        verify_error(v,
                     "-backup-command %.200s is missing or not executable: give a program or script, without arguments",
                     o->backup_command);
}

static void log_backup_error(void *, const char *text)
{
    log_warn("backups are misconfigured: error=\"%s\"", text);
}

void start_check_backups(const struct options *o)
{
    check_backups(o, &(struct verify){.on_error = log_backup_error});
}

/* ---- the check ---- */

static void check_port(const char *bind, uint64_t port, struct verify *v)
{
    struct why why = {};
    int fd = -1;

    if (port != 0 && socket_listen(bind, (uint16_t)port, &fd, &why) != 0)
        verify_error(v, "%s", why.text);
    socket_close(fd);
}

/* Checks the files that the plan uses. Returns ERR_LOCKED if a server is running on them. */
static enum err check_datadir(const struct member_dir *m, struct start_plan plan, struct verify *v)
{
    const char *path = m->source.text[0] != '\0' ? m->source.text : m->datadir.text;
    struct datadir *d = NULL;
    struct why why = {};

    if (plan.sets_aside) {
        const int error = try_directory(m->top.text);

        if (error != 0)
            verify_error(v, "cannot write to %s: %s", m->top.text, strerror(error));
        if (!plan.brings_back)
            return 0;
    }
    const enum err err = datadir_open_read_only(path, &d, &why);

    if (err == 0)
        check_permissions(path, v);
    else if (err == ERR_NOT_FOUND)
        check_new(path, v);
    else
        verify_error(v, "%s", why.text);
    if (err == 0 && !start_erases(plan.action))
        check_log(d, v);
    datadir_close(d);
    return err;
}

struct why start_check_files(const struct options *o, struct verify *v)
{
    const struct why unsuitable = security_files_check(o, v);

    if (o->record != NULL)
        check_record(o->record, o->datadir, v);
    if (o->backup_dir != NULL)
        warn_of_backup_dir(o->backup_dir);
    if (o->audit_log != NULL && line_file_inherited(o->audit_log) < 0)
        warn_of_audit_log(o->audit_log);
    check_backups(o, v);
    return unsuitable;
}

static void check_port_on_all(const struct options *o, const char *bind, uint64_t port, struct verify *v)
{
    for (unsigned n = 0; options_listen_host(o, bind, n) != NULL; n++)
        check_port(options_listen_host(o, bind, n), port, v);
}

static void check_ports(const struct options *o, struct verify *v)
{
    for (unsigned i = 0; i < o->endpoint_count; i++)
        check_port(o->endpoints[i].address.host, o->endpoints[i].address.port, v);
    if (o->endpoint_count == 0)
        check_port_on_all(o, options_client_bind(o), o->port, v);
    check_port_on_all(o, o->listen, o->peer_port, v);
    for (unsigned i = 0; i < o->peer_listener_count; i++)
        check_port(o->peer_listeners[i].host, o->peer_listeners[i].port, v);
    check_port_on_all(o, o->listen, o->admin_port, v);
    check_port(o->metrics_address.host, o->metrics_address.port, v);
}

static void announce_reset(const struct start_survey *s, struct start_plan plan)
{
    const char *data = s->dir.current.text;

    if (plan.sets_aside)
        printf("%s: a start sets this data aside, because %s/member was deleted or replaced\n", data, s->dir.top.text);
    else if (s->dir.choice.source == SOURCE_CURRENT && dir_contains(data, MEMBER_DIR_RESET))
        printf("%s: this directory was missing at an earlier start, which reset the member to %s\n", data,
               start_survey_describe_substitute(s));
}

int start_check(const struct start_survey *s, const struct options *o)
{
    const struct start_plan plan = start_survey_plan(s, o);
    struct verify v = {.on_error = print_error};
    struct why action;
    enum err err = start_survey_explain(s, o, plan, &action);

    start_check_files(o, &v);
    if (err != 0)
        verify_error(&v, "%s", action.text);
    else
        err = check_datadir(&s->dir, plan, &v);
    if (err != ERR_LOCKED) /* else the running server uses the ports */
        check_ports(o, &v);
    announce_reset(s, plan);
    if (v.errors == 0)
        printf("%s: a start %s\n", o->datadir, action.text);
    return v.errors == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
