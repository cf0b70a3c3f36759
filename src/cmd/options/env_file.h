/* env_file.h -- reads the file of -env-file as systemd reads an EnvironmentFile (systemd.exec(5)).
 *
 * That is not the way of sh: nothing is expanded, there is no "export", and a "#" after a value is
 * a part of it. A line that systemd would skip is an error here, since an option that is lost in
 * silence may start a cluster of one. */
#ifndef CMD_ENV_FILE_H
#define CMD_ENV_FILE_H

#include "base/err.h"

/* Sets the variables of the file in the environment, so no other thread may run. The path "-" is
 * the standard input. ERR_INVALID: *why names file and line; the lines before it are set. */
int env_file_load(const char *path, struct why *why);

#endif
