/* options.h -- the command line, the environment and -help of a server, all from the table in
 * options_table.c. */
#ifndef CMD_OPTIONS_H
#define CMD_OPTIONS_H

#include "base/err.h"
#include "base/options.h"

/* Chooses the profile and parses with its options. The command line (`-x v`, `-x=v`, `--x v`,
 * `--x=v`) has priority over the environment (RAFTD_PEER_PORT=... for -peer-port), and that over
 * the defaults. The strings point into argv, the environment and *out itself, which must not be
 * moved. ERR_INVALID: *why is the line to print before exit status 64. */
int options_parse(int argc, char **argv, struct options *out, struct why *why);
/* Its last step: checks the options, and sets those that follow from them. */
int options_complete(struct options *o, struct why *why);
void options_help(const struct options *o); /* prints the help of o->profile to stdout */

/* ---- for options that are translated from etcd's flags ---- */

/* Sets the defaults and reads the RAFTD_* variables, but does not call options_complete. */
int options_from_environment(struct options *out, struct why *why);
/* The option `name` must exist. Error messages call it `from`. */
int options_set(struct options *out, const char *name, const char *from, const char *value, struct why *why);
/* Sets a numeric option to the nearest value that it allows. */
void options_set_nearest(struct options *out, const char *name, uint64_t value);
int options_parse_boolean(bool *out, const char *from, const char *value, struct why *why);

#endif
