#include "ctl/init/init_remote.h"

#include <err.h>
#include <limits.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/plain_text.h"
#include "base/text.h"
#include "base/text_file.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

#define BLANKS " \t\r"
#define SECTION_ADVICE                                                                                                 \
    "run \"rclone config show\" without naming a remote, and give a file with the section that the uploads need"

/* ---- the destination ---- */

bool remote_is_path(const char *remote)
{
    return remote[0] == '/';
}

/* The section of the configuration; empty for a path or :BACKEND. Parameters follow a comma. */
static struct view name_of(const char *remote)
{
    return view_of(remote, strcspn(remote, ":,/"));
}

void remote_check(const char *remote)
{
    const struct view text = view_of_text(remote);

    if (text.size >= PATH_MAX)
        errx(EXIT_USAGE, "the remote must be shorter than %d bytes", PATH_MAX);
    if (!text_is_utf8(text))
        errx(EXIT_USAGE, "the remote must be in UTF-8, because systemd rejects other options files");
    for (const char *c = remote; *c != '\0'; c++)
        if ((unsigned char)*c < ' ' || *c == '\x7f')
            errx(EXIT_USAGE, "the remote has a line break or another control character: type it again");
    if (text_trim(text, " ").size != text.size)
        errx(EXIT_USAGE, "the remote begins or ends with a space: remove the space");
    if (remote_is_path(remote))
        return;
    /* To rclone, a word without a colon is a local directory, and nothing would leave the site. */
    const bool has_colon = text.size > 0 && strchr(remote + 1, ':') != NULL;
    if (!has_colon || remote[0] == '-' || remote[name_of(remote).size] == '/')
        errx(EXIT_USAGE, "the remote must be NAME:PATH for rclone, such as s3:backups/raftd, or an absolute path");
}

static bool is_below(const char *path, const char *directory)
{
    const size_t length = strlen(directory);

    return strncmp(path, directory, length) == 0 && (path[length] == '/' || path[length] == '\0');
}

/* Uploads into a private directory would even succeed, and vanish when the service stops. */
void remote_check_for_service(const char *remote)
{
    static const char *const hidden[] = {"/tmp", "/var/tmp", "/dev", "/home", "/root", "/run/user"};

    for (size_t i = 0; i < countof(hidden); i++)
        if (is_below(remote, hidden[i]))
            errx(EXIT_USAGE, "the service's sandbox hides %s: use a directory such as /mnt/backups", hidden[i]);
    if (remote_is_path(remote) && (strstr(remote, "/../") != NULL || strstr(remote, "//") != NULL))
        errx(EXIT_USAGE, "systemd needs the path without \"..\" and repeated slashes");
}

/* With the dash, the service also starts while the directory is missing. */
void remote_write_drop_in(const char *path, struct bytes *out)
{
    CHECK(remote_is_path(path));
    bytes_append_text(out, "[Service]\nReadWritePaths=\"-");
    for (const char *c = path; *c != '\0'; c++) {
        if (*c == '%')
            bytes_append_char(out, '%');
        if (*c == '"' || *c == '\\')
            bytes_append_char(out, '\\');
        bytes_append_char(out, *c);
    }
    bytes_append_text(out, "\"\n");
}

/* ---- rclone's configuration ---- */

void remote_read_config(const char *file, struct bytes *out)
{
    text_file_auto_t config = {};
    struct why why;

    if (text_file_load(&config, file, INIT_RCLONE_CONFIG_MAX_BYTES, TEXT_FILE_STRICT, &why) != 0) {
        warnx("%s: %s", file, why.text);
        errx(EXIT_LOCAL_ERROR, "-rclone-config needs the file that \"rclone config file\" names");
    }
    char *text = plain_text_new(config.text);
    bytes_append_text(out, text);
    free(text);
}

/* "rclone config show REMOTE" prints the first for a password, and "rclone config redacted" the
 * second for every sensitive value. */
static void check_setting(const char *file, struct view line)
{
    const struct view name = text_trim(text_cut(&line, '='), BLANKS), value = text_trim(line, BLANKS);

    if (name.size == 0 || name.data[0] == '#' || name.data[0] == ';')
        return;
    if (view_equal(value, view_of_text("*** ENCRYPTED ***")) || view_equal(value, view_of_text("XXX")))
        errx(EXIT_LOCAL_ERROR, "rclone has hidden the value of %.*s in %s: " SECTION_ADVICE, (int)name.size,
             (const char *)name.data, file);
}

unsigned remote_check_config(const char *remote, const char *file, struct view config)
{
    const struct view name = name_of(remote);
    unsigned sections = 0;
    bool is_defined = name.size == 0;

    while (config.size > 0) {
        struct view line = text_trim(text_cut(&config, '\n'), BLANKS);

        if (text_skip(&line, "RCLONE_ENCRYPT_V"))
            errx(EXIT_LOCAL_ERROR, "%s is encrypted, and a service cannot ask for its password: " SECTION_ADVICE, file);
        if (!text_skip(&line, "[")) {
            check_setting(file, line);
            continue;
        }
        sections++;
        is_defined = is_defined || view_equal(text_cut(&line, ']'), name);
    }
    if (!is_defined && file == NULL)
        errx(EXIT_USAGE, "add -rclone-config FILE, with the file that defines the remote %.*s", (int)name.size,
             (const char *)name.data);
    if (!is_defined)
        errx(EXIT_USAGE, "%s has no section [%.*s]: correct the remote, or give another file with -rclone-config", file,
             (int)name.size, (const char *)name.data);
    return sections;
}
