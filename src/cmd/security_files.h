/* security_files.h -- loads and reloads a server's secret, certificates and users file.
 *
 * If a changed file is rejected, the old contents stay in use and a condition is raised. For the
 * main thread. */
#ifndef CMD_SECURITY_FILES_H
#define CMD_SECURITY_FILES_H

#include "auth/users.h"
#include "base/options.h"
#include "cmd/file_watch.h"
#include "cmd/tls_facts.h"
#include "front/http.h"
#include "net/secret.h"
#include "net/validity.h"
#include "server/node.h"

/* A certificate with its key and CAs. */
struct certificate_files {
    struct file_watch watch;
    const char *path, *options; /* for messages */
    struct validity dates;      /* of the certificate in use */
    int64_t reload_at_s;        /* when a new certificate becomes valid; 0: none waits */
};

struct security_files {
    struct options *options;
    struct secret secret;
    struct users *users;
    struct why users_refusal; /* it outlasts a node, as the users do; "": there is none */
    struct tls_context *tls;  /* until the HTTP server takes it over; NULL: none */
    struct tls_facts tls_facts;
    struct file_watch secret_file, users_file;
    struct certificate_files client, peer;
};

/* Reads the users file. Call security_files_clear even after an error. */
int security_files_init(struct security_files *f, struct options *o, struct why *why);
void security_files_clear(struct security_files *f);
/* Reads the other files, before each node is opened. A certificate is accepted whatever its dates
 * are, because the member may be needed for a quorum or for a backup. */
int security_files_load(struct security_files *f, struct why *why);
/* Raises the conditions of a node that has just been opened. */
void security_files_report(struct security_files *f, struct node *n);
void security_files_reload(struct security_files *f, struct node *n, struct http *http);
/* Reloads the files that have changed, and updates the expiry conditions. Call it often. */
void security_files_poll(struct security_files *f, struct node *n, struct http *http);

#endif
