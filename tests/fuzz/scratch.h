/* scratch.h -- a temporary directory for a target that needs files: in memory if possible, because
 * most writes are flushed. It is deleted when the process ends. */
#ifndef TESTS_FUZZ_SCRATCH_H
#define TESTS_FUZZ_SCRATCH_H

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"

static char scratch[256];

static void scratch_remove(void)
{
    DIR *dir = opendir(scratch);
    const struct dirent *e;

    while (dir != NULL && (e = readdir(dir)) != NULL)
        (void)unlinkat(dirfd(dir), e->d_name, 0);
    if (dir != NULL)
        closedir(dir);
    (void)rmdir(scratch);
}

/* The path of `name` in it. */
static const char *scratch_path(const char *name)
{
    static char path[sizeof scratch + 32];

    if (scratch[0] == '\0') {
        const char *memory = getenv("TEST_MEMORY"); /* from tests/timed.sh */

        snprintf(scratch, sizeof scratch, "%s/raftd-fuzz-XXXXXX", memory != NULL ? memory : "/tmp");
        CHECK(mkdtemp(scratch) != NULL);
        atexit(scratch_remove);
    }
    snprintf(path, sizeof path, "%s/%s", scratch, name);
    return path;
}

#endif
