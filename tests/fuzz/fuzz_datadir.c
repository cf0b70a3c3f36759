/* The identity file of a DATADIR, corrupt or of another program: it is refused, or decodes to a
 * valid identity. If the first byte is odd the input gets a correct checksum, which no fuzzer would
 * guess. The input is also tried as the name of a file in -backup-dir. */
#include <inttypes.h>
#include <string.h>

#include "base/checksum.h"
#include "fuzz.h"
#include "scratch.h"
#include "store/datadir.h"
#include "wire/backup_name.h"

static void write_identity(const uint8_t *data, size_t size, bool fix)
{
    int fd = open(scratch_path("raftd"), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    char line[32];

    CHECK(fd >= 0);
    CHECK(write(fd, data, size) == (ssize_t)size);
    snprintf(line, sizeof line, "checksum=%016" PRIx64 "\n", checksum(data, size, 0));
    if (fix)
        CHECK(write(fd, line, strlen(line)) == (ssize_t)strlen(line));
    close(fd);
}

static void try_as_backup_name(const uint8_t *data, size_t size)
{
    char text[2 * sizeof(struct backup_file_name)] = "";
    struct backup_name name;

    memcpy(text, data, size < sizeof text ? size : sizeof text - 1);
    if (!backup_name_parse(text, &name))
        return;
    CHECK(strchr(text, '/') == NULL);
    CHECK(strcmp(backup_name_format(&name).text, text) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct datadir *d = NULL;
    struct why why = {};
    enum err err;

    if (size == 0)
        return 0;
    try_as_backup_name(data, size);
    write_identity(data + 1, size - 1, data[0] & 1);
    err = datadir_open_read_only(scratch, &d, &why);
    CHECK(err == 0 || err == ERR_CORRUPT || err == ERR_FORMAT);
    if (err == 0)
        CHECK(datadir_identity(d)->name[0] == '\0' || member_name_valid(datadir_identity(d)->name));
    else
        CHECK(why.text[0] != '\0');
    datadir_close(d);
    return 0;
}
