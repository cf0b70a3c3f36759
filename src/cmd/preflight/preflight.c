/* raftd preflight: its command line, its output, and the checks of etcd's flags. */
#include "cmd/preflight/preflight.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"
#include "cmd/run.h"
#include "cmd/subcommand.h"

static void report_refusal(void *context, const char *text)
{
    struct preflight *p = context;

    rehearsal_report(&p->rehearsal, FINDING_REFUSED, "%s", text);
}

/* ---- flags ---- */

static const char *flag_value(const struct preflight *p, const char *name)
{
    const char *value = flags_get(&p->etcd->flags, name);

    return value != NULL ? value : "";
}

static void report_ignored(struct preflight *p, const char *what, const struct bytes *names)
{
    if (names->size > 0)
        rehearsal_report(&p->rehearsal, FINDING_IGNORED, "%s:%.*s", what, (int)names->size, (const char *)names->data);
}

static void report_differences(struct preflight *p)
{
    const struct options *o = &p->options;
    const bool has_retention =
        flag_value(p, "auto-compaction-retention")[0] != '\0' && flag_value(p, "auto-compaction-mode")[0] == '\0';

    if (strchr(flag_value(p, "advertise-client-urls"), ',') != NULL)
        rehearsal_report(&p->rehearsal, FINDING_DIFFERENT, "only one client URL is advertised: %s", o->client);
    for (struct view rest = bytes_view(&p->etcd->flags.warnings); rest.size > 0;) {
        const struct view line = text_cut(&rest, '\n');

        rehearsal_report(&p->rehearsal, FINDING_DIFFERENT, "members report ineffective_protection: %.*s",
                         (int)line.size, (const char *)line.data);
    }
    if (as_etcd_only_verifies_jwts(p->etcd))
        report_refusal(p, AS_ETCD_FOREIGN_JWTS);
    else if (strncmp(flag_value(p, "auth-token"), "jwt", strlen("jwt")) == 0)
        rehearsal_report(&p->rehearsal, FINDING_DIFFERENT,
                         "login tokens are not JWTs, and JWTs that another service signs are rejected");
    if (strcmp(flag_value(p, "enable-v2"), "true") == 0)
        rehearsal_report(&p->rehearsal, FINDING_DIFFERENT, "the v2 API is not served");
    if (o->has_force_flag)
        rehearsal_report(&p->rehearsal, FINDING_DIFFERENT, "--force-new-cluster makes this server the only member");
    rehearsal_report(&p->rehearsal, FINDING_DIFFERENT,
                     "member/snap/db is no longer updated, and a copy of member is no backup; change jobs that copy "
                     "them to etcdctl snapshot save");
    if (!has_retention)
        rehearsal_report(&p->rehearsal, FINDING_DIFFERENT,
                         "revisions are compacted automatically after %.4g hours; RAFTD_HISTORY_TIME changes that",
                         (double)o->history_ms / 3600000);
}

/* Returns why peers would reject the peer certificate, or an empty text. */
static struct why check_files(struct preflight *p, struct verify *refusals)
{
    struct options *o = &p->options;
    struct address peer;
    struct why why = {};

    if (start_check_outside_datadir(o, p->etcd->etcd_dir, &why) != 0)
        report_refusal(p, why.text);
    if (o->peer_tls.cert != NULL && (o->peer_tls.ca == NULL || address_parse(o->peer, &peer) != 0)) {
        rehearsal_report(&p->rehearsal, FINDING_NOTE,
                         "the peer certificate cannot be checked until the flags are corrected");
        o->peer_tls.cert = NULL;
    }
    return start_check_files(o, refusals);
}

static void check_directory(struct preflight *p)
{
    const struct as_etcd *e = p->etcd;
    const struct start_plan plan = start_survey_plan(&e->survey, &p->options);
    struct stat status;
    struct why action;

    if (start_survey_explain(&e->survey, &p->options, plan, &action) != 0)
        report_refusal(p, action.text);
    else if (e->survey.member.has_identity)
        rehearsal_report(&p->rehearsal, FINDING_REFUSED,
                         "raftd already has data in %s, so a start would not import etcd's", e->survey.dir.source.text);
    else
        rehearsal_report(&p->rehearsal, FINDING_NOTE, "a start %s%s",
                         plan.sets_aside ? "sets raftd's data aside, and " : "", action.text);
    if (stat(e->etcd_dir, &status) != 0)
        return; /* preflight_check_members reports it */
    if (faccessat(AT_FDCWD, e->etcd_dir, W_OK | X_OK, AT_EACCESS) != 0)
        rehearsal_report(&p->rehearsal, FINDING_REFUSED, "cannot write to %s: %s", e->etcd_dir, strerror(errno));
    if (status.st_uid != geteuid())
        rehearsal_report(&p->rehearsal, FINDING_NOTE,
                         "%s belongs to another user; to check file permissions, run as that user", e->etcd_dir);
}

/* ---- the snapshot ---- */

/* The pages of etcd's own database would change while they are read. */
static bool is_live_database(const struct preflight *p, const struct stat *snapshot)
{
    struct stat db;

    if (stat(path_add(p->etcd->etcd_dir, "/member/snap/db").text, &db) != 0)
        return false;
    return db.st_dev == snapshot->st_dev && db.st_ino == snapshot->st_ino;
}

static enum err open_snapshot(struct preflight *p, int fd, struct why *why)
{
    struct stat status;

    if (fd < 0 || fstat(fd, &status) != 0)
        return why_set(why, ERR_IO, "%s", strerror(errno));
    if (!S_ISREG(status.st_mode) || is_live_database(p, &status))
        return why_set(why, ERR_INVALID, "it must be a file from etcdctl snapshot save");
    p->rehearsal.snapshot_size = (uint64_t)status.st_size;
    if (!bbolt_init(&p->rehearsal.snapshot, fd, p->rehearsal.snapshot_size))
        return why_set(why, p->rehearsal.snapshot.err, "%s", p->rehearsal.snapshot.why.text);
    return 0;
}

static void check_snapshot(struct preflight *p)
{
    const int fd = open(p->rehearsal.snapshot_path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    struct why why = {};

    if (open_snapshot(p, fd, &why) != 0) {
        rehearsal_report(&p->rehearsal, FINDING_REFUSED, "cannot read the snapshot %s: %s", p->rehearsal.snapshot_path,
                         why.text);
    } else {
        preflight_check_members(p);
        rehearsal_run(&p->rehearsal);
    }
    if (fd >= 0)
        close(fd);
}

/* ---- the command ---- */

static void check_all(struct preflight *p, char *const *words)
{
    struct verify refusals = {.on_error = report_refusal, .context = p};
    struct why why = {};

    p->etcd->flags.errors = &refusals;
    const enum err err = as_etcd_parse(p->etcd, words, &p->options, &why);
    p->etcd->flags.errors = NULL;
    if (err == 0 && (p->options.help || p->options.version))
        why_printf(&why, "--help and --version do not start a member");
    if (err != 0 || p->options.help || p->options.version) {
        report_refusal(p, why.text);
        rehearsal_report(&p->rehearsal, FINDING_NOTE, "nothing else can be checked until this is corrected");
        return;
    }
    const struct why unsuitable = check_files(p, &refusals);

    check_directory(p);
    report_ignored(p, "flags without effect", &p->etcd->ignored);
    report_ignored(p, "unknown settings", &p->etcd->flags.unknown);
    if (p->options.unknown_variables[0] != '\0')
        rehearsal_report(&p->rehearsal, FINDING_IGNORED, "variables that are no options of raftd: %s",
                         p->options.unknown_variables);
    report_differences(p);
    check_snapshot(p);
    if (unsuitable.text[0] != '\0') /* a member without peers only reports it */
        rehearsal_report(&p->rehearsal, p->rehearsal.members == 1 ? FINDING_DIFFERENT : FINDING_REFUSED, "%s",
                         unsuitable.text);
}

int preflight_main(int argc, char **argv)
{
    const struct subcommand command = {
        .name = "preflight",
        .usage = "SNAPSHOT [ETCD-FLAG...]",
        .about = "Checks whether raftd can take over the etcd member on this machine, which may be\n"
                 "running. Give it a file from etcdctl snapshot save, and that member's flags,\n"
                 "ETCD_* variables or --config-file. Lists what would be refused, skipped, ignored\n"
                 "or different, and the disk space needed. Changes nothing.",
        .operands = {"SNAPSHOT"},
    };
    const char *path = NULL;
    const int status = subcommand_parse(&command, argc < 2 ? argc : 2, argv, &path);

    if (status != SUBCOMMAND_RUNS)
        return status;
    struct preflight *p = xcalloc(1, sizeof *p);

    p->etcd = as_etcd_new();
    p->rehearsal.options = &p->options;
    p->rehearsal.output = stdout;
    p->rehearsal.snapshot_path = path;
    p->rehearsal.scratch = path_add(dir_temporary(), "/raftd-preflight");
    check_all(p, argv + 2);
    const unsigned refusals = p->rehearsal.refusals;
    as_etcd_free(p->etcd);
    free(p);
    if (refusals == 0)
        puts("A takeover would work.");
    else
        printf("A takeover would not work: %u refusal%s.\n", refusals, text_plural(refusals));
    return refusals == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
