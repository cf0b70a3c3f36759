/* The fingerprint is a sum of checksums, so the order of keys and settings does not count. */
#include "base/upload_destination.h"

#include <fcntl.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/limits.h"
#include "base/text.h"

static const char blanks[] = " \t\r";

struct setting {
    struct view name, value;
};

static uint64_t sum_of_pair(struct view first, struct view second)
{
    return checksum(second.data, second.size, checksum(first.data, first.size, 0));
}

static const char *variable_or(const char *name, const char *otherwise)
{
    const char *value = getenv(name);

    return value != NULL && value[0] != '\0' ? value : otherwise;
}

/* Reads the beginning of a file into `buffer`, which has UPLOAD_SETTINGS_BYTES_MAX bytes. Opening a
 * FIFO would disturb its writer, and O_NONBLOCK covers one that appears after the check. */
static struct view load(const char *path, uint8_t *buffer)
{
    struct stat status;

    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode))
        return view_of(buffer, 0);

    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return view_of(buffer, 0);

    const ssize_t size = read(fd, buffer, UPLOAD_SETTINGS_BYTES_MAX);
    close(fd);

    struct view text = view_of(buffer, size > 0 ? (size_t)size : 0);
    (void)text_skip(&text, TEXT_BYTE_ORDER_MARK);
    return text;
}

/* A key of age is one word. A key of SSH is two words, which a comment may follow. */
static uint64_t sum_of_keys(struct view rest)
{
    uint64_t sum = 0;

    while (rest.size > 0) {
        struct view line = text_cut(&rest, '\n');
        struct view words = text_cut(&line, '#');
        const struct view first = text_word(&words, blanks);
        const struct view second = text_word(&words, blanks);

        if (first.size > 0)
            sum += sum_of_pair(first, second);
    }
    return sum;
}

static bool is_credential(struct view name)
{
    static const char *const words[] = {"key", "secret", "pass", "token", "credential", "cookie"};

    for (size_t at = 0; at < name.size; at++) {
        for (size_t i = 0; i < countof(words); i++) {
            struct view rest = view_of(name.data + at, name.size - at);

            if (text_skip(&rest, words[i]))
                return true;
        }
    }
    return false;
}

/* The query of a URL is a credential, as in Azure's sas_url. */
static uint64_t sum_of_setting(struct setting s)
{
    if (s.value.size == 0 || is_credential(s.name))
        return 0;
    return sum_of_pair(s.name, text_cut(&s.value, '?'));
}

static struct setting parse_setting(struct view line)
{
    const struct view name = text_cut(&line, '=');

    return (struct setting){.name = text_trim(name, blanks), .value = text_trim(line, blanks)};
}

/* Sets *inner to the remote that this one wraps, as an alias does, or to an empty view. */
static uint64_t sum_of_section(struct view rest, struct view section, struct view *inner)
{
    bool is_inside = false;
    uint64_t sum = 0;

    *inner = view_of_text("");
    while (rest.size > 0) {
        const struct view line = text_trim(text_cut(&rest, '\n'), blanks);

        if (line.size == 0 || line.data[0] == '#' || line.data[0] == ';')
            continue;
        if (line.data[0] == '[') {
            is_inside = view_equal(text_trim(line, "[]"), section);
            continue;
        }
        if (!is_inside)
            continue;

        const struct setting setting = parse_setting(line);
        sum += sum_of_setting(setting);
        if (text_equals_in_any_case(setting.name, "remote"))
            *inner = setting.value;
    }
    return sum;
}

/* A variable such as RCLONE_CONFIG_S3_ENDPOINT overrides a setting in the section [s3]. */
static uint64_t sum_of_variables(struct view section)
{
    char name[UPLOAD_REMOTE_NAME_SIZE];
    uint64_t sum = 0;

    if (text_copy(name, sizeof name, section) != 0)
        return 0;
    for (char **variable = environ; *variable != NULL; variable++) {
        struct view rest = view_of_text(*variable);

        if (text_skip(&rest, "RCLONE_CONFIG_") && text_skip(&rest, name) && text_skip(&rest, "_"))
            sum += sum_of_setting(parse_setting(rest));
    }
    return sum;
}

/* In "name,option=value:path", the name selects the section. */
static uint64_t sum_of_remote(struct view configuration, struct view remote)
{
    uint64_t sum = 0;

    for (unsigned depth = 0; depth < UPLOAD_REMOTE_DEPTH_MAX && remote.size > 0; depth++) {
        struct view head = text_cut(&remote, ':');
        const struct view section = text_cut(&head, ',');

        sum += sum_of_variables(section);
        sum += sum_of_section(configuration, section, &remote);
    }
    return sum;
}

uint64_t upload_destination(void)
{
    struct view remote = view_of_text(variable_or("OFFSITE_REMOTE", ""));

    if (remote.size == 0)
        return 0;
    if (remote.size > 1 && remote.data[remote.size - 1] == '/')
        remote.size--;

    uint8_t *buffer = xmalloc(UPLOAD_SETTINGS_BYTES_MAX);
    uint64_t sum = checksum(remote.data, remote.size, 0);

    sum += sum_of_keys(load(variable_or("OFFSITE_RECIPIENTS", "/etc/raftd/recipients"), buffer));
    sum += sum_of_remote(load(variable_or("RCLONE_CONFIG", "/etc/raftd/rclone.conf"), buffer), remote);
    free(buffer);
    return sum != 0 ? sum : 1;
}
