/* run.h -- runs a server, or checks whether it would start. */
#ifndef CMD_RUN_H
#define CMD_RUN_H

#include "auth/users.h"
#include "base/err.h"
#include "cmd/options/options.h"
#include "cmd/start/survey.h"
#include "net/tls.h"
#include "store/verify.h"

/* Runs a server, from opening DATADIR until the member stops or is removed. Returns false on
 * failure, and *why then gives the cause unless it has already been logged. */
bool run_server(struct start_survey *s, const struct options *o, struct why *why);
/* Starts a server in the empty directory `datadir`, calls `work`, and stops the server again. The
 * server belongs to no cluster: it responds to probes and status requests, and rejects all others.
 * Returns the error of the start, or the result of `work`. */
struct node;
typedef enum err run_work(void *context, struct node *node, struct why *why);
enum err run_unjoined(const struct options *given, const char *datadir, run_work *work, void *context, struct why *why);

/* Runs raftd -check, which changes nothing. Prints a line to stderr for each error, or a line to
 * stdout that says what a start would do. Returns the exit status. */
int start_check(const struct start_survey *s, const struct options *o);
/* Performs the part of start_check that opens neither DATADIR nor a port: it checks the
 * certificates and the other files that the options name.
 * Returns the result of security_files_check. */
struct why start_check_files(const struct options *o, struct verify *v);
/* Logs a warning if the -tls-cert certificate does not name -host. This is not an error, because
 * clients may connect through a proxy or use another name. */
void start_check_certificate(const struct options *o, const struct tls_context *tls);
/* Logs a message if clients need no credentials, but the settings suggest that the operator expects
 * access control. The two cases are TLS without client authentication, and an ignored environment
 * variable of etcd, such as ETCD_CLIENT_CERT_AUTH. */
void start_check_admission(struct users *users, const struct options *o);
/* Returns ERR_INVALID if -backup-dir or -audit-log is inside DATADIR. */
enum err start_check_outside_datadir(const struct options *o, const char *datadir, struct why *why);
/* Warns about backup options that cannot work. The member still starts. */
void start_check_backups(const struct options *o);

#endif
