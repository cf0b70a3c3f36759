#include "ctl/key_sets/exclusion.h"

#include <err.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "ctl/io/exit_status.h"
#include "wire/key.h"

void exclusion_check(const char *const *globs)
{
    for (; *globs != NULL; globs++) {
        if (**globs == '\0')
            errx(EXIT_USAGE, "-exclude requires a non-empty GLOB");
        if (strstr(*globs, "**") != NULL)
            errx(EXIT_USAGE, "-exclude does not support **: a pattern without a slash matches at any depth");
    }
}

/* A slash at the end requires a directory, and any other anchors the pattern. */
static bool glob_matches(const char *glob, struct view name, mode_t type)
{
    struct view rest = view_of_text(glob);

    if (rest.data[rest.size - 1] == '/') {
        if (!S_ISDIR(type))
            return false;
        rest.size--;
    }
    const bool is_anchored = memchr(rest.data, '/', rest.size) != NULL;
    if (!text_skip(&rest, "./"))
        (void)text_skip(&rest, "/");

    char *pattern = text_new(rest), *path = text_new(name);
    const bool matches = fnmatch(pattern, is_anchored ? path : basename(path), FNM_PATHNAME) == 0;
    free(path);
    free(pattern);
    return matches;
}

/* A pattern may be copied from a preview, which prints names percent-encoded. */
static bool glob_matches_encoded(const char *glob, struct view name, mode_t type)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};

    if (strchr(glob, '%') == NULL)
        return false;
    key_encode(&encoded, name);
    return glob_matches(glob, bytes_view(&encoded), type);
}

bool exclusion_matches(const char *const *globs, struct view name, mode_t type)
{
    for (; *globs != NULL; globs++)
        if (glob_matches(*globs, name, type) || glob_matches_encoded(*globs, name, type))
            return true;
    return false;
}

bool exclusion_covers_by(exclusion_rule *excludes, void *context, struct view name)
{
    for (size_t size = 1; size < name.size; size++)
        if (name.data[size] == '/' && excludes(context, view_of(name.data, size), S_IFDIR))
            return true;
    return excludes(context, name, S_IFREG);
}

static bool matches_globs(void *context, struct view name, mode_t type)
{
    const char *const **globs = context;

    return exclusion_matches(*globs, name, type);
}

bool exclusion_covers(const char *const *globs, struct view name)
{
    return exclusion_covers_by(matches_globs, &globs, name);
}
