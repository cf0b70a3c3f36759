/* init_remote.h -- checks the destination of uploads, and rclone's configuration for it. On error,
 * these functions exit. */
#ifndef CTL_INIT_INIT_REMOTE_H
#define CTL_INIT_INIT_REMOTE_H

#include "base/bytes.h"

/* Accepts NAME:PATH, :BACKEND:PATH or an absolute path, if an options file can carry it. */
void remote_check(const char *remote);
bool remote_is_path(const char *remote);
/* Rejects a path that the sandbox of the packaged services hides. */
void remote_check_for_service(const char *remote);
/* Appends the drop-in file that lets a service write to this path. */
void remote_write_drop_in(const char *path, struct bytes *out);

/* Appends the text of a file or pipe, with LF as its line end. */
void remote_read_config(const char *file, struct bytes *out);
/* Checks that a service can use `config` for the remote. `file` is its name, or NULL if the user
 * has given none. Returns the number of remotes that it defines. */
unsigned remote_check_config(const char *remote, const char *file, struct view config);

#endif
