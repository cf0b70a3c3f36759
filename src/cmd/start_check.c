/* start_check.c -- raftd -check: whether a start would succeed.
 *
 * The ports are opened for a moment, because there is no other way to know whether they are free.
 * The store is not read: a start replaces a damaged one, and reading a large one takes long. */
#include "base/err.h"
#include "cmd/run.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api_common/users.h"
#include "base/logger.h"
#include "base/text.h"
#include "net/secret.h"
#include "net/socket.h"
#include "net/tls.h"
#include "store/datadir.h"
#include "store/file.h"
#include "store/verify.h"

static void print_error(void *context, const char *text)
{
    (void)context;
    fprintf(stderr, "raftd: %s\n", text);
}

/* ---- files ---- */

static bool is_writable(const char *path)
{
    return faccessat(AT_FDCWD, path, W_OK, AT_EACCESS) == 0;
}

/* Whether the file can be written, or created in an existing directory or in DATADIR, which the
 * start makes. */
static void check_record(const char *path, const char *datadir, struct verify *v)
{
    const struct path directory = path_parent(path);

    if (is_writable(path))
        return;
    if (errno == ENOENT && is_writable(directory.text))
        return;
    /* The name "file" only serves to spell DATADIR in the way of path_parent. */
    if (errno == ENOENT && strcmp(directory.text, path_parent(path_add(datadir, "/file").text).text) == 0)
        return;
    verify_fault(v, "cannot write the recording %s: %s", path, strerror(errno));
}

static void check_new(const char *path, struct verify *v)
{
    struct path parent = path_add(path, "");
    struct why why = {""};

    if (is_writable(path)) {
        if (datadir_check_foreign(path, &why) != 0)
            verify_fault(v, "%s", why.text);
    } else if (errno != ENOENT) {
        verify_fault(v, "cannot write to %s: %s", path, strerror(errno));
    } else {
        while (!is_writable(parent.text) && errno == ENOENT) /* a start makes missing parents */
            parent = path_parent(parent.text);
        if (!is_writable(parent.text))
            verify_fault(v, "cannot make %s: %s: %s", path, parent.text, strerror(errno));
    }
}

/* A start as root leaves files that belong to root. */
static void check_permissions(const char *path, struct verify *v)
{
    static const char *const names[] = {"", "lock", "raftd", "log/data.mdb", "log/journal", "kv/data.mdb"};
    char file[PATH_MAX];

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (path_join(file, sizeof file, path, names[i]) == 0 && !is_writable(file) && errno != ENOENT) {
            verify_fault(v, "cannot write to %s: %s", file, strerror(errno));
            return;
        }
    }
}

static void check_member(const struct options *o, const struct datadir *d, struct verify *v)
{
    const struct identity *i = datadir_identity(d);
    const struct verify_store no_map = {.whole = false};
    struct verify_log log;
    struct why why = {""};

    check_permissions(o->datadir, v);
    if (i->joined == 0 || i->removed)
        return; /* a start creates new stores */
    if (datadir_check_log(d, &why) != 0)
        verify_fault(v, "%s", why.text);
    else
        verify_log(datadir_path(d, DATADIR_LOG), &no_map, v, &log);
}

int start_check_identity(const struct options *o, const struct identity *i, struct why *why)
{
    if (!i->removed || o->rejoins)
        return 0;
    return why_set(why, ERR_INVALID,
                   "%s belongs to member %s, which was removed from its cluster: start it with -join to join anew as "
                   "another member, or use another DATADIR",
                   o->datadir, i->name);
}

void start_check_certificate(const struct options *o, const struct tls_context *tls)
{
    if (o->tls_cert == NULL || tls_context_is_for(tls, o->host))
        return;
    log_warn("the certificate is for another host, so clients that are redirected here refuse it: file=%s host=%s "
             "to-do=\"make one that names -host, or set -host to a name in it\"",
             o->tls_cert, o->host);
}

/* ---- the check ---- */

static void check_port(const char *bind, uint64_t port, struct verify *v)
{
    struct why why = {""};
    int fd = -1;

    if (port != 0 && socket_listen(bind, (uint16_t)port, &fd, &why) != 0)
        verify_fault(v, "%s", why.text);
    socket_close(fd);
}

static void print_plan(const struct options *o, const struct identity *i)
{
    if (i != NULL && i->joined != 0 && !i->removed)
        printf("%s: a start goes on as member %s of cluster %" PRIu64 "\n", o->datadir, i->name, i->cluster);
    else if (o->cluster != NULL && o->cluster_size > 1)
        printf("%s: a start forms the cluster %s, or joins it\n", o->datadir, o->cluster);
    else if (o->join != NULL)
        printf("%s: a start joins the cluster of %s\n", o->datadir, o->join);
    else
        printf("%s: a start makes a new cluster, with this server as its only member\n", o->datadir);
}

int start_check(const struct options *o)
{
    struct datadir *d = NULL;
    const struct tls_files files = {o->tls_cert, o->tls_key, o->tls_ca};
    struct tls_context *tls = NULL;
    struct secret secret;
    struct why why = {""};
    struct verify v = {.on_fault = print_error};
    int err;

    if (o->secret != NULL && secret_load(o->secret, &secret, &why) != 0)
        verify_fault(&v, "%s", why.text);
    if (o->users != NULL && users_load(o->users, (uint8_t[USERS_HASH_SIZE]){0}, &why) != 0)
        verify_fault(&v, "%s", why.text);
    if (tls_context_new(&files, &tls, &why) != 0)
        verify_fault(&v, "%s", why.text);
    else
        start_check_certificate(o, tls);
    tls_context_free(tls);
    if (o->record != NULL)
        check_record(o->record, o->datadir, &v);
    err = datadir_look(o->datadir, &d, &why);
    if (err == 0)
        err = start_check_identity(o, datadir_identity(d), &why);
    if (err == 0)
        check_member(o, d, &v);
    else if (err == ERR_NOT_FOUND)
        check_new(o->datadir, &v);
    else
        verify_fault(&v, "%s", why.text);
    if (err != ERR_LOCKED) { /* else the running server uses the ports */
        check_port(o->client_bind != NULL ? o->client_bind : o->listen, o->port, &v);
        check_port(o->listen, o->peer_port, &v);
        check_port(o->listen, o->admin_port, &v);
    }
    if (v.faults == 0)
        print_plan(o, d != NULL ? datadir_identity(d) : NULL);
    datadir_close(d);
    return v.faults == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
