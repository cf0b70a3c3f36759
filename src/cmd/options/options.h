/* options.h -- parses a server's command line and environment, and prints -help, all from the table
 * in options_table.c. */
#ifndef CMD_OPTIONS_OPTIONS_H
#define CMD_OPTIONS_OPTIONS_H

#include "base/err.h"
#include "base/options.h"

/* Selects the profile (the client API, see base/profile.h) and parses the options of that profile.
 * The command line (`-x v`, `-x=v`, `--x v`, `--x=v`) overrides the environment
 * (RAFTD_PEER_PORT=... for -peer-port), which overrides the defaults. The strings point into argv,
 * the environment and *out itself, so *out must not be moved. On ERR_INVALID, *why is the line to
 * print before exiting with status 64. */
int options_parse(int argc, char **argv, struct options *out, struct why *why);
/* Validates the options and sets the derived ones. This is the last step of options_parse. */
int options_complete(struct options *o, struct why *why);
void options_help(const struct options *o); /* prints the help for o->profile to stdout */

/* ---- for options that are translated from etcd's flags ---- */

/* Sets the defaults and reads the RAFTD_* variables, but does not call options_complete. */
int options_from_environment(struct options *out, struct why *why);
/* Sets the option `name`, which must exist. Error messages refer to the option as `from`. */
int options_set(struct options *out, const char *name, const char *from, const char *value, struct why *why);
/* Sets a numeric option to the nearest value that it allows. */
void options_set_nearest(struct options *out, const char *name, uint64_t value);
int options_parse_boolean(bool *out, const char *from, const char *value, struct why *why);

#endif
