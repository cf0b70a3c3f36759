/* run.h -- runs a server, or checks whether it would start. */
#ifndef CMD_RUN_H
#define CMD_RUN_H

#include "auth/users.h"
#include "cmd/options/options.h"
#include "net/tls.h"
#include "store/datadir.h"

/* From opening DATADIR until the member stops or is removed. False: it failed, and *why has the
 * cause, unless that was logged. */
bool run_server(struct options *o, struct why *why);

/* raftd -check, which changes nothing. Prints a line on stderr for each error, or a line on stdout
 * that says what a start would do. Returns the exit status. */
int start_check(const struct options *o);
/* ERR_INVALID if the member was removed from its cluster and is not to join again. */
int start_check_identity(const struct options *o, const struct identity *i, struct why *why);
/* Logs a warning if the certificate of -tls-cert does not name -host. That is no error, since
 * clients may come through a proxy, or by another name. */
void start_check_certificate(const struct options *o, const struct tls_context *tls);
/* Says so if clients are not kept out, although the operator may believe that they are. */
void start_check_admission(struct users *users, const struct options *o);
/* ERR_INVALID if -backup-dir lies within DATADIR. */
int start_check_backup_dir(const struct options *o, const char *datadir, struct why *why);
/* Warns of backup options that cannot work. The member serves in spite of them. */
void start_check_backups(const struct options *o);

#endif
