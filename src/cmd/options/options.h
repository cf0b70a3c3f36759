/* options.h -- parses a server's command line and environment, and prints -help, all from the table
 * in options_table.c. */
#ifndef CMD_OPTIONS_OPTIONS_H
#define CMD_OPTIONS_OPTIONS_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/options.h"

/* Parses a server's options into *out. The available options depend on the "profile", which is the
 * API that the server offers: raftd's own, or an imitation of another server's (base/profile.h).
 * The command line (`-x v`, `-x=v`, `--x v`, `--x=v`) overrides the environment
 * (RAFTD_PEER_PORT=... for -peer-port), which overrides the defaults. The strings point into argv,
 * the environment and *out itself, so *out must not be moved. On ERR_INVALID, *why is the line to
 * print before exiting with status 64. */
enum err options_parse(int argc, char **argv, struct options *out, struct why *why);
/* Validates the options, and computes the values that depend on other options. options_parse calls
 * this function last. */
enum err options_complete(struct options *o, struct why *why);
void options_help(const struct options *o); /* prints the help for o->profile to stdout */

/* ---- for options that are translated from etcd's flags ---- */

/* Fills *out with the defaults and the RAFTD_* variables. The caller must call options_complete
 * after setting further options. */
enum err options_from_environment(struct options *out, struct why *why);
/* Sets the option `name`, which must exist. Error messages refer to the option as `from`. */
enum err options_set(struct options *out, const char *name, const char *from, const char *value, struct why *why);
/* Appends the environment variable of the option `name`. Returns false for an unknown name. */
bool options_append_variable(struct view name, struct bytes *out);
/* Sets the numeric option `name` to `value`, or to its minimum or maximum if `value` is out of
 * range. */
void options_set_nearest(struct options *out, const char *name, uint64_t value);
enum err options_parse_boolean(bool *out, const char *from, const char *value, struct why *why);
/* Parses the value of -max-prefix-size. Returns 0 or ERR_INVALID. */
enum err options_parse_quotas(const char *text, struct quota_list *out, struct why *why);

#endif
