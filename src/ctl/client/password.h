/* password.h -- obtains a password from a file, the environment or the terminal. */
#ifndef CTL_CLIENT_PASSWORD_H
#define CTL_CLIENT_PASSWORD_H

#include "ctl/client/token.h"
#include "ctl/limits.h"

#define PASSWORD_VARIABLE "RAFTCTL_PASSWORD"

/* Moves the password out of the environment, so that no child process inherits it. Sets `password`
 * to "" if the variable is unset. */
void password_take_from_environment(char password[PASSWORD_SIZE]);

/* Reads the first line of a text file (text_file.h), without its line end. Exits with
 * EXIT_LOCAL_ERROR if the file cannot be read, or with EXIT_USAGE if that line is no password.
 * The messages name the `source`. */
void password_read(const char *path, const char *source, char password[PASSWORD_SIZE]);
/* Replaces `password` if the file now has a different one. */
enum token_change password_reread(const char *path, char password[PASSWORD_SIZE]);

/* Returns whether the process has a controlling terminal, which password_prompt requires. */
bool password_can_prompt(void);
/* Reads a line from the terminal without echo. The terminal is restored before a signal ends or
 * stops the process. */
void password_prompt(const char *user, char password[PASSWORD_SIZE]);
/* Prompts twice in the same way. Exits with EXIT_USAGE if the lines are empty or differ. */
void password_prompt_new(const char *user, char password[PASSWORD_SIZE]);

#endif
