#include "cmd/as_etcd/takeover_fence.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/as_etcd/member_dir.h"
#include "store/disk/file.h"

#define VOTE_FILE MEMBER_DIR_GUARD "/vote"
#define USE_FILE  MEMBER_DIR_GUARD "/vote-use"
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

static int load_use(const char *top, struct takeover_fence *f, struct why *why)
{
    const struct path path = path_add(top, USE_FILE);
    char text[VOTE_SIZE] = "", *state = NULL;
    const int size = file_load(path.text, text, sizeof text - 1);

    if (size < 0)
        return errno == ENOENT ? 0 : file_explain(why, size, "read", path.text);
    f->data_checksum = strtoull(text, &state, 16);
    f->is_used = strcmp(state, " unused\n") != 0;
    return 0;
}

static int save_use(const char *top, const struct takeover_fence *f, struct why *why)
{
    const struct path path = path_add(top, USE_FILE);
    char text[VOTE_SIZE];

    snprintf(text, sizeof text, "%016" PRIx64 " %s\n", f->data_checksum, f->is_used ? "used" : "unused");
    return file_explain(why, file_replace(path.text, text, strlen(text)), "write", path.text);
}

int takeover_fence_load(const char *top, struct takeover_fence *out, struct why *why)
{
    const struct path path = path_add(top, VOTE_FILE);
    struct takeover_fence fence = {.checksum = 0};
    char text[VOTE_SIZE] = "";
    const int size = file_load(path.text, text, sizeof text - 1);

    if (size < 0 && errno != ENOENT && errno != ENOTDIR)
        return file_explain(why, size, "read", path.text);
    if (size >= 0 && !parse(text, &fence))
        return why_set(why, ERR_CORRUPT, "%.200s is corrupt; see raftd-migration(7), Abandoning a takeover", path.text);
    *out = fence;
    return size >= 0 ? load_use(top, out, why) : 0;
}

int takeover_fence_save(const char *top, const struct takeover_fence *fence, struct why *why)
{
    const struct path path = path_add(top, VOTE_FILE);
    char text[VOTE_SIZE];
    int err = member_dir_guard(top, why);

    if (err != 0)
        return err;
    format(fence, text);
    err = file_explain(why, file_replace(path.text, text, strlen(text)), "write", path.text);
    return err != 0 ? err : save_use(top, fence, why);
}

/* A member must start after an upgrade from 0.6.0 even if its disk is full. */
int takeover_fence_mark_used(const char *top, const struct etcd_dir *etcd, struct why *why)
{
    struct takeover_fence fence = {.checksum = 0};

    if (takeover_fence_load(top, &fence, NULL) != 0) /* such a vote also stops an election */
        return 0;
    if (fence.vote.member == 0 || fence.is_used)
        return 0;
    const int err =
        save_use(top, &(struct takeover_fence){.data_checksum = etcd_dir_data_checksum(etcd), .is_used = true}, why);
    return fence.data_checksum != 0 ? err : 0;
}
