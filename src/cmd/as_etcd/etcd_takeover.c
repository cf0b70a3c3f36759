#include "cmd/as_etcd/etcd_takeover.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/check.h"
#include "base/logger.h"
#include "cmd/as_etcd/member_dir.h"
#include "cmd/as_etcd/takeover_draft.h"
#include "cmd/as_etcd/takeover_election.h"
#include "cmd/as_etcd/takeover_vote.h"
#include "etcd_files/etcd_dir.h"
#include "etcd_files/redo.h"

/* ---- the first start ---- */

static bool is_only_member(const struct etcd_dir *etcd)
{
    return etcd->members.count == 1 && etcd->members.list[0].id == etcd->wal.member;
}

static enum err make_draft(struct options *o, const struct etcd_dir *etcd, struct why *why)
{
    if (o->has_force_flag)
        return takeover_draft_import(o, etcd, why);
    if (etcd->members.is_self_removed)
        return why_set(why, ERR_REFUSED,
                       "%.200s belongs to an etcd member that was removed from its cluster; see raftd-migration(7), "
                       "MIGRATING FROM ETCD",
                       etcd->member_path.text);
    if (etcd->members.is_in_doubt)
        return why_set(why, ERR_REFUSED, "the members of etcd's cluster cannot be determined from %.200s; " REDO_REMEDY,
                       etcd->member_path.text);
    if (is_only_member(etcd))
        return takeover_draft_import(o, etcd, why);
    return takeover_election_run(o, etcd, why);
}

static enum err create_datadir(struct options *o, struct etcd_dir *etcd, struct why *why)
{
    enum err err = etcd_dir_read(etcd, why);

    if (err == 0)
        err = make_draft(o, etcd, why);
    if (err == 0)
        err = takeover_draft_publish(o, etcd, why);
    if (err != 0)
        takeover_draft_remove(o);
    return err;
}

/* ---- later starts ---- */

#define TO_CHOOSE_DATA "to keep raftd's data, move %s away; to import etcd's data without raftd's writes, "

static bool has_same_data(const struct takeover_checksum *a, const struct takeover_checksum *b)
{
    const size_t line = TAKEOVER_CHECKSUM_LINE;
    const bool has_same_files = memcmp(a->text, b->text, line) == 0;
    const bool has_same_content = memcmp(a->text + line, b->text + line, line) == 0;

    return has_same_files || has_same_content;
}

static enum err refuse_both(const struct options *o, const char *datadir, const struct etcd_dir *etcd,
                            const char *cause, struct why *why)
{
    const struct path marker = path_add(o->etcd_dir, MEMBER_DIR_MARKER);
    const bool has_marker = dir_contains(datadir, "/" DATADIR_MARKER_ID);

    if (has_marker)
        return why_set(why, ERR_EXISTS, "%s; " TO_CHOOSE_DATA "delete %s (raftd then sets its data aside)", cause,
                       etcd->db_path.text, marker.text);
    return why_set(why, ERR_EXISTS, "%s; " TO_CHOOSE_DATA "move %s away", cause, etcd->db_path.text, datadir);
}

/* Updates the checksums if only one of them matches. */
static enum err check_unchanged(const struct options *o, const char *datadir, const struct etcd_dir *etcd,
                                struct why *why)
{
    const struct path path = path_add(datadir, ETCD_TAKEOVER_FILE);
    const struct takeover_checksum found = takeover_draft_checksum(etcd);
    struct takeover_checksum saved = {};
    const int size = file_load(path.text, saved.text, sizeof saved.text - 1);

    if (size < 0 && size != ERR_NOT_FOUND)
        return file_explain(why, size, "read", path.text);
    if (has_same_data(&saved, &found)) {
        if (!o->check && strcmp(saved.text, found.text) != 0)
            (void)file_replace(path.text, found.text, strlen(found.text)); /* optional */
        return 0;
    }
    if (size < 0)
        return refuse_both(o, datadir, etcd, "both etcd and raftd have data here", why);
    if (etcd->segment_count == 0)
        return why_set(why, ERR_NOT_FOUND,
                       "etcd's WAL is missing from %.150s: set --wal-dir as at the import, or move %.150s away",
                       etcd->wal_path.text, etcd->db_path.text);
    return refuse_both(o, datadir, etcd, "etcd's files have changed since raftd imported them", why);
}

/* A directory that cannot be opened is reported when the server starts. */
static bool has_yet_to_join(struct start_survey *s, const struct options *o)
{
    struct datadir *d = NULL;

    if (datadir_open_read_only(o->datadir, &d, NULL) != 0)
        return false;
    const struct start_plan plan = start_survey_replan(s, d, o);

    datadir_close(d);
    return plan.action == START_JOIN_TAKEOVER;
}

static enum err resume(struct start_survey *s, struct options *o, struct etcd_dir *etcd, struct why *why)
{
    enum err err = check_unchanged(o, o->datadir, etcd, why);

    if (err != 0)
        return err;
    if (!has_yet_to_join(s, o))
        return 0;
    err = etcd_dir_read(etcd, why);
    if (err == 0)
        takeover_election_set_join(o, etcd, "");
    return err;
}

/* Another raftd may have imported since the survey, so the identity file is checked again. */
static enum err take_over(struct start_survey *s, struct options *o, struct etcd_dir *etcd, struct why *why)
{
    const bool has_own_data = access(path_add(o->datadir, "/raftd").text, F_OK) == 0;
    const bool has_db = etcd->db_fd >= 0 && s->dir.facts.has_etcd_database;
    enum err err = 0;

    if (o->check)
        return has_db ? check_unchanged(o, s->dir.source.text, etcd, why) : 0;
    if (!has_own_data && errno != ENOENT)
        return why_set(why, ERR_PERMISSION,
                       "cannot read %.200s: %s; if another user created it, change its owner with chown -R", o->datadir,
                       strerror(errno));
    if (has_own_data && !has_db)
        return 0;
    if (!has_db && etcd->segment_count == 0) /* a WAL alone makes the import fail */
        return 0;
    if (has_own_data)
        err = resume(s, o, etcd, why);
    else
        err = create_datadir(o, etcd, why);
    if (err == 0)
        err = takeover_vote_mark_used(o->etcd_dir, etcd, why);
    if (err != 0)
        return err;
    log_warn("etcd's files are no longer updated: going back to etcd loses all writes since the import; when you no "
             "longer need them, archive only the database and the WAL db=\"%s\" wal=\"%s\"",
             etcd->db_path.text, etcd->wal_path.text);
    etcd->db_fd = -1; /* stays open, for its lock */
    return 0;
}

enum err etcd_takeover(struct start_survey *s, struct options *o, struct why *why)
{
    struct etcd_dir *etcd = xmalloc(sizeof *etcd);
    enum err err = etcd_dir_open(etcd, o->etcd_dir, o->etcd_wal_dir, why);
    /* The database's lock is shared, so it does not keep another raftd from removing the draft. */
    const int lock = o->check ? -1 : open(etcd->member_path.text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (err == 0 && lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        err = why_set(why, ERR_LOCKED, "another raftd is importing %.200s", etcd->member_path.text);
    if (err == 0)
        err = take_over(s, o, etcd, why);
    if (lock >= 0)
        close(lock);
    etcd_dir_close(etcd);
    free(etcd);
    return err;
}
