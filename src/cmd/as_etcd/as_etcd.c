#include "cmd/as_etcd/as_etcd.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/etcd_release.h"
#include "base/logger.h"
#include "base/text.h"
#include "cmd/as_etcd/etcd_takeover.h"
#include "cmd/as_etcd/peer_file.h"
#include "cmd/offline/recover.h"
#include "cmd/options/env_file.h"
#include "cmd/options/options.h"
#include "store/datadir.h"

static bool any_starts_with(char *const *words, const char *prefix)
{
    for (; *words != NULL; words++)
        if (strncmp(*words, prefix, strlen(prefix)) == 0)
            return true;
    return false;
}

static bool describes_member(const struct options *o)
{
    const bool has_address = o->port != CLIENT_PORT || strcmp(o->host, "localhost") != 0 || o->bind != NULL;

    return has_address || o->name != NULL || o->join != NULL || o->cluster != NULL || o->tls_cert != NULL;
}

/* In "raftd etcd -p 4001" the word has always been a data directory. A few options, such as -name,
 * are also etcd flags; two dashes or an ETCD_* variable then decide for etcd. */
static bool has_raftd_options(int argc, char **argv)
{
    const bool suggests_etcd = any_starts_with(argv + 2, "--") || any_starts_with(environ, "ETCD_");
    struct options *options = xcalloc(1, sizeof *options);
    bool are_ours = options_parse(argc, argv, options, NULL) == 0 && !options->help && !options->version;
    struct flags flags;

    flags_init(&flags);
    if (are_ours && flags_read_command_line(&flags, argv + 2, NULL) == 0)
        are_ours = !suggests_etcd && (argc > 2 || describes_member(options));
    flags_clear(&flags);
    free(options);
    return are_ours;
}

char **as_etcd_arguments(int argc, char **argv)
{
    if (argc > 0 && strcmp(basename(argv[0]), "etcd") == 0)
        return argv + 1;
    if (argc < 2 || strcmp(argv[1], "etcd") != 0)
        return NULL;
    return access("etcd/raftd", F_OK) == 0 || has_raftd_options(argc, argv) ? NULL : argv + 2;
}

struct as_etcd *as_etcd_new(void)
{
    struct as_etcd *e = xcalloc(1, sizeof *e);

    flags_init(&e->flags);
    bytes_init(&e->ignored, BYTES_NO_LIMIT);
    return e;
}

void as_etcd_free(struct as_etcd *e)
{
    flags_clear(&e->flags);
    bytes_clear(&e->ignored);
    free(e);
}

/* As in etcd, a configuration file replaces all other flags and variables. */
static enum err replace_by_file(struct as_etcd *e, struct why *why)
{
    struct flags given = e->flags;

    for (const struct flag *flag = flags_table; flag->name != NULL; flag++)
        if (flags_get(&given, flag->name) != NULL && strcmp(flag->name, "config-file") != 0)
            bytes_printf(&e->ignored, " %s (outside the configuration file)", flag->name);
    flags_init(&e->flags);
    e->flags.errors = given.errors;
    const enum err err = flags_read_file(&e->flags, flags_get(&given, "config-file"), why);
    flags_clear(&given);
    return err;
}

static enum err read_raftd_variables(struct options *o, struct why *why)
{
    if (options_from_environment(o, why) != 0)
        return ERR_INVALID;
    if (o->env_file != NULL && (env_file_load(o->env_file, why) != 0 || options_from_environment(o, why) != 0))
        return ERR_INVALID;
    if (o->datadir != NULL || o->bind != NULL || o->cluster != NULL || o->join != NULL)
        return why_set(why, ERR_INVALID,
                       "RAFTD_DATADIR, RAFTD_BIND, RAFTD_CLUSTER and RAFTD_JOIN do not apply when started as etcd: use "
                       "--data-dir, the URL flags and --initial-cluster");
    return 0;
}

enum err as_etcd_parse(struct as_etcd *e, char *const *words, struct options *o, struct why *why)
{
    advice_set_renamer(flags_rename_option);
    if (flags_read_environment(&e->flags, why) != 0 || flags_read_command_line(&e->flags, words, why) != 0)
        return ERR_INVALID;
    o->help = flags_get(&e->flags, "help") != NULL;
    o->version = flags_get(&e->flags, "version") != NULL;
    if (o->help || o->version)
        return 0;
    if (flags_get(&e->flags, "config-file") != NULL && replace_by_file(e, why) != 0)
        return ERR_INVALID;
    if (read_raftd_variables(o, why) != 0)
        return ERR_INVALID;
    return as_etcd_translate(e, o, why);
}

void as_etcd_print_help(void)
{
    static const char *const headings[] = {
        [FLAG_OPTION] = "Flags that set a raftd option",
        [FLAG_DERIVED] = "Other supported flags",
        [FLAG_IGNORED] = "Flags that are accepted and have no effect",
        [FLAG_DISCOVERY] = "Flags that are ignored if the member has data, and unsupported otherwise",
        [FLAG_REFUSED] = "Unsupported flags, with their alternatives",
    };

    puts("usage: etcd [FLAG...], or raftd etcd [FLAG...]\n\n"
         "Runs raftd with etcd's flags, ETCD_* variables or --config-file. Set raftd's own\n"
         "options with RAFTD_* variables. See raftd-etcd(7), STARTING AS ETCD.");
    for (const struct flag *flag = flags_table; flag->name != NULL; flag++) {
        if (flag == flags_table || flag->use != flag[-1].use)
            printf("\n%s:\n", headings[flag->use]);
        if (flag->text == NULL)
            printf("  --%s\n", flag->name);
        else
            printf("  --%-29s %s%s\n", flag->name, flag->use == FLAG_OPTION ? "-" : "", flag->text);
    }
}

/* --version succeeds even if a variable is invalid. */
static enum etcd_series read_series(void)
{
    struct options *o = xcalloc(1, sizeof *o);
    enum etcd_series series = ETCD_3_5;
    struct why ignored;

    (void)read_raftd_variables(o, &ignored);
    (void)etcd_release_parse_series(o->etcd_version, &series);
    free(o);
    return series;
}

/* Installers parse the first line. */
void as_etcd_print_version(void)
{
    printf("etcd Version: %s\nThis is raftd %s, which implements the API of that release.\n",
           etcd_release_of(read_series())->server, PACKAGE_VERSION);
}

static void log_names(const char *event, const struct bytes *names)
{
    if (names->size > 0)
        log_warn("%s: names=\"%.*s\"", event, (int)names->size - 1, (const char *)names->data + 1);
}

/* A condition has room for one warning. */
static void report_warnings(struct as_etcd *e, struct options *o)
{
    for (struct view rest = bytes_view(&e->flags.warnings); rest.size > 0;) {
        const struct view line = text_cut(&rest, '\n');

        log_warn("ineffective protection: problem=\"%.*s\"", (int)line.size, (const char *)line.data);
        if (o->ineffective_protection == NULL)
            why_printf(&e->warning, "%.*s%s", (int)line.size, (const char *)line.data,
                       rest.size > 0 ? "; the log lists further problems" : "");
        o->ineffective_protection = e->warning.text;
    }
}

/* --force-new-cluster takes effect only if the previous start lacked it. A server without data
 * records the flag too, or it would leave the cluster that it joins at its first restart. */
static enum err record_force_flag(const struct options *o, struct why *why)
{
    const struct path path = path_add(o->datadir, MEMBER_DIR_FORCED);
    struct datadir *d = NULL;
    enum err err = 0;

    if (o->has_force_flag == (access(path.text, F_OK) == 0))
        return 0;
    err = datadir_open(o->datadir, "raftd etcd", &d, why); /* for its lock */
    if (err != 0)
        return err;
    err = o->has_force_flag ? file_save(path.text, "", 0) : file_remove(path.text);
    if (err == 0)
        err = dir_sync(o->datadir);
    err = file_explain(why, err, "update", path.text);
    datadir_close(d);
    return err;
}

static enum err force_new_cluster(struct options *o, struct why *why)
{
    const enum err err = recover_force_new_cluster(o->datadir, why);

    if (!peer_file_exists(o->datadir)) /* it has been removed since the options were translated */
        o->is_flag_peer_new = true;
    return err;
}

static enum err prepare_directory(struct as_etcd *e, struct options *o, struct why *why)
{
    const struct member_dir *dir = &e->survey.dir;
    const struct start_plan plan = start_survey_plan(&e->survey, o);

    if (dir->err != 0 || start_lacks_data(plan.action))
        return start_survey_explain(&e->survey, o, plan, why);
    enum err err = member_dir_arrange(dir, plan, why);

    if (err == 0)
        err = auto_tls_generate(&e->auto_tls, o, why);
    if (err == 0)
        err = etcd_takeover(&e->survey, o, why);
    if (err == 0)
        err = member_dir_mark(dir, why);
    if (err == 0 && plan.forces)
        err = force_new_cluster(o, why);
    if (err == 0)
        err = record_force_flag(o, why);
    return err;
}

/* start_check reports all other errors. */
static enum err check_etcd_files(struct as_etcd *e, struct options *o, struct why *why)
{
    if (e->survey.dir.err != 0)
        return 0;
    if (!e->survey.member.has_identity)
        return 0;
    return etcd_takeover(&e->survey, o, why);
}

enum err as_etcd_prepare(struct as_etcd *e, struct options *o, struct why *why)
{
    log_info("raftd started as etcd: version=%s", PACKAGE_VERSION);
    log_names("etcd flags without effect", &e->ignored);
    log_names("unknown etcd settings ignored", &e->flags.unknown);
    report_warnings(e, o);
    if (as_etcd_only_verifies_jwts(e))
        log_warn("clients may be locked out: problem=\"%s\"", AS_ETCD_FOREIGN_JWTS);
    if (o->check)
        return check_etcd_files(e, o, why);
    return prepare_directory(e, o, why);
}

struct path as_etcd_find_datadir(const char *path)
{
    struct why warning = {};
    const struct path found = member_dir_find_data(path, &warning);

    if (warning.text[0] != '\0')
        fprintf(stderr, "raftd: warning: %s\n", warning.text);
    return found;
}
