/* env_file.h -- reads the -env-file as systemd reads an EnvironmentFile (systemd.exec(5)).
 *
 * The syntax differs from the shell's: nothing is expanded, there is no "export", and a "#" after a
 * value is part of the value. A line that systemd would skip is an error here, because a server
 * that silently lost an option such as -cluster could start as a separate single-member cluster. */
#ifndef CMD_OPTIONS_ENV_FILE_H
#define CMD_OPTIONS_ENV_FILE_H

#include "base/err.h"

/* Sets the file's variables in the environment. Changing the environment is not thread-safe, so no
 * other thread may be running. The path "-" means standard input. On ERR_INVALID, *why gives the
 * file and the line, and the variables of earlier lines have been set. */
enum err env_file_load(const char *path, struct why *why);

#endif
