/* Translates etcd's flags, except for the URLs and TLS, into raftd's options. */
#include <stdckdint.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "auth/limits.h"
#include "base/checksum.h"
#include "base/text.h"
#include "cmd/as_etcd/as_etcd.h"
#include "cmd/limits.h"
#include "cmd/options/options.h"
#include "store/disk/file.h"

#define DIGITS    "0123456789"
#define HOUR_MS   3600000
#define NS_PER_MS 1000000

void as_etcd_ignore(struct as_etcd *e, const char *flag)
{
    if (flags_get(&e->flags, flag) != NULL)
        bytes_printf(&e->ignored, " %s", flag);
}

static enum err translate_row(struct as_etcd *e, const struct flag *flag, struct options *o, struct why *why)
{
    const char *value = flags_get(&e->flags, flag->name);
    char label[ETCD_FLAG_NAME_SIZE];
    uint64_t number = 0;

    if (value == NULL)
        return 0;
    snprintf(label, sizeof label, "--%s", flag->name);
    switch (flag->use) {
    case FLAG_OPTION:
        if (!flag->is_number || text_u64(value, UINT64_MAX, &number) != 0 || number == 0)
            return options_set(o, flag->text, label, value, why);
        options_set_nearest(o, flag->text, number);
        break;
    case FLAG_REFUSED:
        return why_set(why, ERR_INVALID, "%s is not supported and must be removed: %s", label, flag->text);
    case FLAG_IGNORED:
        as_etcd_ignore(e, flag->name);
        break;
    case FLAG_DERIVED:
    case FLAG_DISCOVERY:
        break;
    }
    return 0;
}

static enum err translate_discovery(struct as_etcd *e, struct why *why)
{
    for (const struct flag *flag = flags_table; flag->name != NULL; flag++) {
        if (flag->use != FLAG_DISCOVERY || flags_get(&e->flags, flag->name) == NULL)
            continue;
        if (!e->survey.expects_data)
            return why_set(why, ERR_INVALID, "--%s is not supported for a new member: %s", flag->name, flag->text);
        bytes_printf(&e->ignored, " %s", flag->name);
    }
    return 0;
}

static enum err translate_validity(struct as_etcd *e, struct why *why)
{
    uint64_t years = 1;
    const enum err err = flags_get_number(&e->flags, "self-signed-cert-validity", &years, why);

    e->auto_tls.years = MIN(MAX(years, 1), ETCD_SELF_SIGNED_YEARS_MAX);
    return err;
}

static enum err check_bcrypt_cost(struct as_etcd *e, struct why *why)
{
    uint64_t cost = PASSWORD_COST;
    const enum err err = flags_get_number(&e->flags, "bcrypt-cost", &cost, why);

    if (cost > PASSWORD_COST)
        flags_warn(&e->flags,
                   "--bcrypt-cost has no effect, and new passwords are hashed with cost %u; use long "
                   "random passwords, and remove the flag",
                   PASSWORD_COST);
    else if (cost < PASSWORD_COST)
        bytes_append_text(&e->ignored, " bcrypt-cost");
    return err;
}

/* Sets `option` to `factor` times the value of `flag`. */
static enum err translate_size(const struct as_etcd *e, const char *flag, unsigned factor, struct options *o,
                               const char *option, struct why *why)
{
    const char *value = flags_get(&e->flags, flag);
    uint64_t size = 0;

    if (value == NULL || (value[0] == '-' && text_consists_of(value + 1, DIGITS))) /* no quota */
        return 0;
    if (text_size(value, UINT64_MAX, &size) != 0)
        return why_set(why, ERR_INVALID, "--%s must be a number of bytes, not \"%s\"", flag, value);
    if (ckd_mul(&size, size, factor))
        size = UINT64_MAX;
    options_set_nearest(o, option, size);
    return 0;
}

/* The option table has the bounds for both values, so the larger one passes through it first. */
static enum err translate_quota(const struct as_etcd *e, struct options *o, struct why *why)
{
    const enum err err = translate_size(e, "quota-backend-bytes", ETCD_QUOTA_FACTOR, o, "max-db-size", why);

    o->imported_max_db_size = o->max_db_size;
    return err != 0 ? err : translate_size(e, "quota-backend-bytes", 1, o, "max-db-size", why);
}

static enum err translate_retention(struct as_etcd *e, struct options *o, struct why *why)
{
    const char *mode = flags_get(&e->flags, "auto-compaction-mode");
    const char *value = flags_get(&e->flags, "auto-compaction-retention");
    uint64_t time = 0;

    if (mode != NULL && strcmp(mode, "revision") != 0)
        return why_set(why, ERR_INVALID, "--auto-compaction-mode must be periodic or revision, not \"%s\"", mode);
    if (value == NULL)
        return 0;
    if (mode != NULL) {
        bytes_append_text(&e->ignored, " auto-compaction-mode auto-compaction-retention");
        return 0;
    }
    const bool is_in_hours = text_consists_of(value, DIGITS);
    if (text_go_ms(value, UINT64_MAX / HOUR_MS, &time) != 0 || (!is_in_hours && text_consists_of(value, DIGITS ".")))
        return why_set(why, ERR_INVALID,
                       "--auto-compaction-retention must be whole hours or a duration such as 30m, not \"%s\"", value);
    if (time != 0)
        options_set_nearest(o, "history-time", is_in_hours ? time * HOUR_MS : time);
    return 0;
}

/* A configuration file gives this duration in nanoseconds, without a unit. */
static enum err translate_progress(const struct as_etcd *e, struct options *o, struct why *why)
{
    const char *value = flags_get(&e->flags, "watch-progress-notify-interval");
    uint64_t time = 0;

    if (value == NULL)
        return 0;
    if (text_u64(value, UINT64_MAX, &time) == 0)
        time /= NS_PER_MS;
    else if (text_go_ms(value, UINT32_MAX, &time) != 0)
        return why_set(why, ERR_INVALID, "--watch-progress-notify-interval must be a duration such as 5s, not \"%s\"",
                       value);
    if (time != 0)
        options_set_nearest(o, "progress-notify", time);
    return 0;
}

static enum err translate_log_level(const struct as_etcd *e, struct options *o, struct why *why)
{
    static const struct {
        const char *name;
        enum log_level level;
    } levels[] = {{"debug", LOG_LEVEL_DEBUG},  {"warn", LOG_LEVEL_WARN},   {"error", LOG_LEVEL_ERROR},
                  {"dpanic", LOG_LEVEL_ERROR}, {"panic", LOG_LEVEL_ERROR}, {"fatal", LOG_LEVEL_ERROR}};
    const char *name = flags_get(&e->flags, "log-level");

    if (name == NULL)
        return 0;
    for (size_t i = 0; i < countof(levels); i++) {
        if (strcasecmp(name, levels[i].name) == 0) {
            o->log_level = levels[i].level;
            return 0;
        }
    }
    return why_set(why, ERR_INVALID, "--log-level must be debug, info, warn, error, panic or fatal, not \"%s\"", name);
}

/* The default format remains text, as in earlier releases, although etcd 3.5 writes JSON. */
static void translate_log_outputs(const struct as_etcd *e, struct options *o)
{
    o->log_outputs = flags_get(&e->flags, "log-outputs");
    if (o->log_outputs == NULL)
        o->log_outputs = flags_get(&e->flags, "log-output");
    if (o->log_format == LOG_FORMAT_JSON)
        o->log_format = LOG_FORMAT_ETCD_JSON;
}

/* Returns the value after the last `prefix`, such as "ttl=", in a list of options, or an empty
 * view. */
static struct view find_token_option(struct view options, const char *prefix)
{
    struct view value = view_of_text("");

    while (options.size > 0) {
        struct view option = text_cut(&options, ',');

        if (text_skip(&option, prefix))
            value = option;
    }
    return value;
}

/* Without a private key, etcd issues no tokens, so its clients must get them elsewhere. */
bool as_etcd_only_verifies_jwts(const struct as_etcd *e)
{
    const char *provider = flags_get(&e->flags, "auth-token");
    struct view options = view_of_text(provider != NULL ? provider : "simple");

    if (!view_equal(text_cut(&options, ','), view_of_text("jwt")))
        return false;
    if (find_token_option(options, "priv-key=").size > 0)
        return false;
    return find_token_option(options, "pub-key=").size > 0;
}

/* Returns 0 for an invalid duration, or one without a unit. */
static uint64_t parse_ttl_ms(struct view ttl)
{
    char text[64];
    uint64_t ms = 0;

    if (text_copy(text, sizeof text, ttl) != 0)
        return 0;
    if (text_consists_of(text, DIGITS "."))
        return 0;
    if (text_go_ms(text, UINT64_MAX, &ms) != 0)
        return 0;
    return ms;
}

/* etcd reads --auth-token-ttl only for simple tokens, and the option ttl only for JWTs. It takes 0
 * for its default. */
static enum err translate_token_ttl(struct as_etcd *e, struct options *o, struct why *why)
{
    const char *provider = flags_get(&e->flags, "auth-token");
    struct view options = view_of_text(provider != NULL ? provider : "simple");
    const bool is_jwt = view_equal(text_cut(&options, ','), view_of_text("jwt"));
    const struct view ttl = find_token_option(options, "ttl=");
    const uint64_t option_ms = parse_ttl_ms(ttl);
    uint64_t flag_s = 0;

    if (flags_get_number(&e->flags, "auth-token-ttl", &flag_s, why) != 0)
        return ERR_INVALID;
    if (ttl.size > 0 && !is_jwt)
        flags_warn(&e->flags, "the ttl in --auth-token has no effect on simple tokens; use --auth-token-ttl");
    else if (ttl.size > 0 && option_ms == 0)
        flags_warn(&e->flags, "the ttl in --auth-token has no effect; use a positive duration such as ttl=10m");

    const uint64_t flag_ms = 1000 * MIN(flag_s, ETCD_TOKEN_TTL_MAX_S);
    const uint64_t ms = is_jwt ? MIN(option_ms, 1000 * ETCD_TOKEN_TTL_MAX_S) : flag_ms;
    o->etcd.token_ttl = (struct token_ttl){.ms = ms != 0 ? ms : ETCD_TOKEN_TTL_MS, .is_fixed = is_jwt};
    return 0;
}

static enum err translate_directory(struct as_etcd *e, struct options *o, struct why *why)
{
    const char *given = flags_get(&e->flags, "data-dir");
    const char *name = flags_get(&e->flags, "name");

    if (given != NULL)
        snprintf(e->etcd_dir, sizeof e->etcd_dir, "%s", given);
    else
        snprintf(e->etcd_dir, sizeof e->etcd_dir, "%s.etcd", name != NULL ? name : o->name);
    if (strlen(e->etcd_dir) + sizeof MEMBER_DIR_DATA > PATH_MAX)
        return why_set(why, ERR_INVALID, "--data-dir is too long");
    o->etcd_dir = e->etcd_dir;
    o->etcd_wal_dir = flags_get(&e->flags, "wal-dir");
    o->has_force_flag = flags_get(&e->flags, "force-new-cluster") != NULL;
    start_survey_read(&e->survey, o);
    o->datadir = e->survey.dir.datadir.text;
    return 0;
}

/* An address is missing only after an error that has been collected, and would cause another. */
static enum err complete_options(const struct as_etcd *e, struct options *o, struct why *why)
{
    const bool has_addresses = e->client.port != 0 && e->peer.port != 0;
    struct why cause = {};

    if (options_complete(o, &cause) == 0 || !has_addresses)
        return 0;
    return why_set(why, ERR_INVALID, "%s", cause.text);
}

/* Earlier releases enforced the setting on such a member, so ignoring it admits more clients. */
static enum err check_misplaced(const struct as_etcd *e, struct why *why)
{
    if (!e->survey.predates_marker || e->flags.misplaced == NULL)
        return 0;
    return why_set(why, ERR_INVALID,
                   "%s no longer applies at the top level of --config-file: move it into its TLS section, or remove it",
                   e->flags.misplaced);
}

enum err as_etcd_translate(struct as_etcd *e, struct options *o, struct why *why)
{
    const struct flags *f = &e->flags;
    const char *token = flags_get(f, "initial-cluster-token");
    enum err err = 0;

    o->etcd = (struct etcd_conventions){.names_etcd_flags = true,
                                        .uses_only_peer_urls = true,
                                        .follows_member_update = true,
                                        .requires_member_add = true,
                                        .forms_with_majority = true,
                                        .waits_for_etcd_peers = true,
                                        .logs_for_scripts = true,
                                        .has_health_parameters = true,
                                        .sends_etcd_snapshots = true,
                                        .sends_stale_snapshots = true,
                                        .tolerates_weak_tls = true};
    o->name = "default";
    o->is_token_unchecked = flags_get(f, "initial-cluster-state") != NULL;
    o->cluster_token = token != NULL ? (uint32_t)checksum(token, strlen(token), 0) : 0;
    o->election_ms = ETCD_ELECTION_MS;
    options_set_nearest(o, "join-timeout", UINT64_MAX); /* etcd waits indefinitely */
    err = translate_directory(e, o, why);
    if (err == 0)
        err = flags_collect(f, check_misplaced(e, why), why);
    for (const struct flag *flag = flags_table; flag->name != NULL && err == 0; flag++)
        err = flags_collect(f, translate_row(e, flag, o, why), why);
    if (err == 0)
        err = flags_collect(f, translate_quota(e, o, why), why);
    if (err == 0)
        err = flags_collect(f, translate_size(e, "max-request-bytes", 1, o, "max-value-size", why), why);
    if (err == 0)
        err = flags_collect(f, translate_retention(e, o, why), why);
    if (err == 0)
        err = flags_collect(f, translate_progress(e, o, why), why);
    if (err == 0)
        err = flags_collect(f, translate_validity(e, why), why);
    if (err == 0)
        err = flags_collect(f, check_bcrypt_cost(e, why), why);
    if (err == 0)
        err = flags_collect(f, translate_token_ttl(e, o, why), why);
    if (err == 0)
        err = flags_collect(f, translate_discovery(e, why), why);
    if (err == 0)
        err = as_etcd_translate_client_urls(e, o, why);
    if (err == 0)
        err = as_etcd_translate_peer_urls(e, o, why);
    if (err == 0)
        err = flags_collect(f, as_etcd_translate_client_tls(e, o, why), why);
    if (err == 0)
        err = flags_collect(f, as_etcd_translate_peer_tls(e, o, why), why);
    if (err != 0)
        return err;
    as_etcd_restrict_client_urls(e, o);
    if (flags_collect(f, complete_options(e, o, why), why) != 0)
        return ERR_INVALID;
    o->etcd.admits_monitors = o->users == NULL && (o->tls_client_ca == NULL || o->tls_policy.needs_certificate);
    translate_log_outputs(e, o);
    o->listen_ms = o->election_ms;
    return flags_collect(f, translate_log_level(e, o, why), why);
}
