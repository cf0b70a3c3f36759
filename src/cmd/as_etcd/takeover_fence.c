#include "cmd/as_etcd/takeover_fence.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/as_etcd/member_dir.h"
#include "store/disk/file.h"

#define VOTE_SIZE 128

static void format(const struct takeover_fence *f, char text[VOTE_SIZE])
{
    snprintf(text, VOTE_SIZE, "member=%" PRIu64 "\nterm=%" PRIu64 "\nindex=%" PRIu64 "\nchecksum=%016" PRIx64 "\n",
             f->vote.member, f->vote.last.term, f->vote.last.index, f->checksum);
}

/* The text is valid if formatting its fields gives the same text. */
static bool parse(const char *text, struct takeover_fence *f)
{
    char expected[VOTE_SIZE];

    if (sscanf(text, "member=%20" SCNu64 " term=%20" SCNu64 " index=%20" SCNu64 " checksum=%16" SCNx64, &f->vote.member,
               &f->vote.last.term, &f->vote.last.index, &f->checksum) != 4)
        return false;
    format(f, expected);
    return strcmp(text, expected) == 0;
}

int takeover_fence_load(const char *top, struct takeover_fence *out, struct why *why)
{
    const struct path path = path_add(top, MEMBER_DIR_VOTE);
    struct takeover_fence fence = {.checksum = 0};
    char text[VOTE_SIZE] = "";
    const int size = file_load(path.text, text, sizeof text - 1);

    if (size < 0 && errno != ENOENT && errno != ENOTDIR)
        return file_explain(why, size, "read", path.text);
    if (size >= 0 && !parse(text, &fence))
        return why_set(why, ERR_CORRUPT, "%.200s is corrupt; see raftd-migration(7), Abandoning a takeover", path.text);
    *out = fence;
    return 0;
}

int takeover_fence_save(const char *top, const struct takeover_fence *fence, struct why *why)
{
    const struct path path = path_add(top, MEMBER_DIR_VOTE);
    char text[VOTE_SIZE];
    const int err = member_dir_guard(top, why);

    if (err != 0)
        return err;
    format(fence, text);
    return file_explain(why, file_replace(path.text, text, strlen(text)), "write", path.text);
}
