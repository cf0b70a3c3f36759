#include "cmd/as_etcd/takeover_vote.h"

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

static void format(const struct takeover_vote *vote, char text[VOTE_SIZE])
{
    snprintf(text, VOTE_SIZE, "member=%" PRIu64 "\nterm=%" PRIu64 "\nindex=%" PRIu64 "\nchecksum=%016" PRIx64 "\n",
             vote->log.member, vote->log.last.term, vote->log.last.index, vote->checksum);
}

/* The text is valid if formatting its fields gives the same text. */
static bool parse(const char *text, struct takeover_vote *vote)
{
    char expected[VOTE_SIZE];

    if (sscanf(text, "member=%20" SCNu64 " term=%20" SCNu64 " index=%20" SCNu64 " checksum=%16" SCNx64,
               &vote->log.member, &vote->log.last.term, &vote->log.last.index, &vote->checksum) != 4)
        return false;
    format(vote, expected);
    return strcmp(text, expected) == 0;
}

static enum err load_use(const char *top, struct takeover_vote *vote, struct why *why)
{
    const struct path path = path_add(top, USE_FILE);
    char text[VOTE_SIZE] = "";
    char *state = NULL;
    const int size = file_load(path.text, text, sizeof text - 1);

    if (size < 0 && errno == ENOENT)
        return 0;
    if (size < 0)
        return file_explain(why, size, "read", path.text);
    vote->data_checksum = strtoull(text, &state, 16);
    vote->is_used = strcmp(state, " unused\n") != 0;
    return 0;
}

static enum err save_use(const char *top, const struct takeover_vote *vote, struct why *why)
{
    const struct path path = path_add(top, USE_FILE);
    char text[VOTE_SIZE];

    snprintf(text, sizeof text, "%016" PRIx64 " %s\n", vote->data_checksum, vote->is_used ? "used" : "unused");
    return file_explain(why, file_replace(path.text, text, strlen(text)), "write", path.text);
}

enum err takeover_vote_load(const char *top, struct takeover_vote *out, struct why *why)
{
    const struct path path = path_add(top, VOTE_FILE);
    struct takeover_vote vote = {};
    char text[VOTE_SIZE] = "";
    const int size = file_load(path.text, text, sizeof text - 1);

    if (size < 0) {
        if (errno != ENOENT && errno != ENOTDIR)
            return file_explain(why, size, "read", path.text);
        *out = vote;
        return 0;
    }
    if (!parse(text, &vote))
        return why_set(why, ERR_CORRUPT, "%.200s is corrupt; see raftd-migration(7), Abandoning a takeover", path.text);
    *out = vote;
    return load_use(top, out, why);
}

enum err takeover_vote_save(const char *top, const struct takeover_vote *vote, struct why *why)
{
    const struct path path = path_add(top, VOTE_FILE);
    char text[VOTE_SIZE];
    enum err err = member_dir_guard(top, why);

    if (err != 0)
        return err;
    format(vote, text);
    err = file_explain(why, file_replace(path.text, text, strlen(text)), "write", path.text);
    if (err != 0)
        return err;
    return save_use(top, vote, why);
}

enum err takeover_vote_mark_used(const char *top, const struct etcd_dir *etcd, struct why *why)
{
    struct takeover_vote vote = {};

    if (takeover_vote_load(top, &vote, NULL) != 0) /* such a vote also stops an election */
        return 0;
    if (vote.log.member == 0)
        return 0;
    if (vote.is_used)
        return 0;
    const bool is_from_0_6_0 = vote.data_checksum == 0;

    vote.data_checksum = etcd_dir_data_checksum(etcd);
    vote.is_used = true;
    const enum err err = save_use(top, &vote, why);

    /* A member must start after an upgrade from that release even if its disk is full. */
    return is_from_0_6_0 ? 0 : err;
}
