/* security_files.h -- loads and reloads a server's cluster secret, certificates and users file.
 *
 * A "node" is the running member (server/node.h), which a process may close and open again, for
 * example to join a cluster. If a changed file is rejected, the old contents stay in use and a
 * condition is raised. Only the main thread may call these functions. */
#ifndef CMD_SECURITY_FILES_H
#define CMD_SECURITY_FILES_H

#include "auth/users.h"
#include "base/err.h"
#include "base/options.h"
#include "cmd/file_watch.h"
#include "cmd/tls_info.h"
#include "front/http.h"
#include "net/secret.h"
#include "net/validity.h"
#include "server/node.h"
#include "store/verify.h"

/* A certificate with its key and CAs. */
struct certificate_files {
    struct file_watch watch;
    const char *path, *options; /* the file and option names to use in messages */
    struct validity dates;      /* the validity period of the certificate in use */
    /* If a new certificate was not loaded because it is not valid yet, the time at which it becomes
     * valid. Otherwise 0. */
    int64_t reload_at_s;
};

struct security_files {
    const struct options *options;
    /* A hash of the users file as it was last read, and of tls_client_ca. */
    uint8_t users_hash[32];
    struct secret secret;
    struct users *users;
    /* Why the last reload of the users file failed, or "". It is stored here, outside the node, so
     * that it can be reported again after the node is reopened. */
    struct why users_refusal;
    /* The TLS context for clients, or NULL without TLS. This struct owns it until the HTTP server
     * takes it. */
    struct tls_context *tls;
    struct tls_info tls_info;
    struct file_watch secret_file, users_file;
    struct certificate_files client, peer;
    /* Why other members would reject the peer certificate in use, or "". Only a server that is
     * started as etcd uses such a certificate. */
    struct why peer_unsuitable;
};

/* Reads the users file. Call security_files_clear even after an error. */
enum err security_files_init(struct security_files *f, const struct options *o, struct why *why);
void security_files_clear(struct security_files *f);
/* Reads the secret and the certificates. Call it before each node is opened. A certificate is
 * accepted even if it has expired or is not valid yet, because the member may be needed for a
 * quorum or for a backup. */
enum err security_files_load(struct security_files *f, struct why *why);
/* For raftd -check: loads every file as a start would, and adds each error to the report `v`.
 * Returns the text that `peer_unsuitable` would have. */
struct why security_files_check(const struct options *o, struct verify *v);
/* Raises the conditions that concern these files, such as an expiring certificate, on a node that
 * has just been opened. */
void security_files_report(struct security_files *f, struct node *n);
void security_files_reload(struct security_files *f, struct node *n, struct http *http);
/* Reloads the files that have changed, and updates the expiry conditions. Call it periodically. */
void security_files_poll(struct security_files *f, struct node *n, struct http *http);

#endif
