/* The table of raftctl's options, and the reading of its words. getopt cannot do that: with it,
 * each new option takes abbreviations away that scripts may use. */
#include "ctl/args/options.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"

/* A new option also belongs into man/raftctl.1 and scripts/completion. */
const struct ctl_option ctl_options[OPTION_COUNT] = {
    [OPTION_SERVERS] = {"servers", "HOST:PORT,...", .text = "default: localhost:4001", .variable = "RAFTCTL_SERVERS",
                        .keeps_abbreviations = true},
    [OPTION_TOKEN_FILE] = {"token-file", "FILE", .text = "authenticate with this token",
                           .variable = "RAFTCTL_TOKEN_FILE", .keeps_abbreviations = true},
    [OPTION_LOGIN] = {"user", "NAME", .text = "log in as this user, with a password", .variable = "RAFTCTL_USER",
                      .keeps_abbreviations = true},
    [OPTION_PASSWORD_FILE] = {"password-file", "FILE", .text = "read the password from FILE",
                              .variable = "RAFTCTL_PASSWORD_FILE"},
    [OPTION_CA] = {"ca", "FILE", .text = "use TLS and trust this CA", .variable = "RAFTCTL_CA",
                   .keeps_abbreviations = true},
    [OPTION_CERT] = {"cert", "FILE", .text = "client certificate", .variable = "RAFTCTL_CERT"},
    [OPTION_KEY] = {"key", "FILE", .text = "private key, if not in -cert", .variable = "RAFTCTL_KEY",
                    .keeps_abbreviations = true},
    [OPTION_TIMEOUT] = {"timeout", "TIME", .text = "how long to retry; default: 10s", .variable = "RAFTCTL_TIMEOUT",
                        .keeps_abbreviations = true},
    [OPTION_JSON] = {"json", NULL, .text = "print JSON", .variable = "RAFTCTL_JSON", .keeps_abbreviations = true},
    [OPTION_HELP] = {"help", NULL, .text = "print the usage, or the subcommand's help", .keeps_abbreviations = true},
    [OPTION_VERSION] = {"version", NULL, .text = "print the version of raftctl"},
    [OPTION_PREFIX] = {"prefix", "PREFIX", .text = "select the keys with this prefix", .keeps_abbreviations = true},
    [OPTION_OPTIONAL_PREFIX] = {"optional-prefix", "PREFIX", .text = "like -prefix, but it may have no keys"},
    [OPTION_ALL] = {"all", NULL, .text = "select all keys"},
    [OPTION_AT] = {"at", "WHEN", .text = "read at this revision or time"},
    [OPTION_TO] = {"to", "WHEN", .text = "the revision or time to revert to"},
    [OPTION_STALE] = {"stale", NULL, .text = "read from one member; needs no quorum, may be stale",
                      .keeps_abbreviations = true},
    [OPTION_FROM] = {"from", "FILE", .text = "read from this backup instead of the cluster"},
    [OPTION_FORMAT] = {"format", "FORMAT", .text = "env, json, yaml, properties or consul"},
    [OPTION_DOCUMENT] = {"document", "N", .text = "the document to import; the first is 1"},
    [OPTION_GITIGNORE] = {"gitignore", NULL, .text = "skip the files that git ignores"},
    [OPTION_EXCLUDE] = {"exclude", "GLOB", .text = "skip matching files and directories; repeatable",
                        .keeps_abbreviations = true},
    [OPTION_INCLUDE_TTL] = {"include-ttl", NULL, .text = "also export keys that have a TTL or a lease"},
    [OPTION_ALLOW] = {"allow", "NAME", .text = "let a key set this reserved variable; repeatable"},
    [OPTION_KEEP_CASE] = {"keep-case", NULL, .text = "do not convert variable names to upper case"},
    [OPTION_SEPARATOR] = {"separator", "TEXT", .text = "replace only / and : in names, by TEXT; .NET: __"},
    [OPTION_FOLLOW] = {"follow", NULL, .text = "keep the files current; run COMMAND after changes"},
    [OPTION_RESTART] = {"restart", NULL, .text = "restart the command when its variables change"},
    [OPTION_SPLAY] = {"splay", "TIME", .text = "delay each change by a random time, up to TIME"},
    [OPTION_PRUNE] = {"prune", NULL, .text = "delete the keys or files that the source lacks"},
    [OPTION_MISSING] = {"missing", NULL, .text = "restore only the keys that do not exist"},
    [OPTION_IN_PARTS] = {"in-parts", NULL, .text = "split a change that is too large for one transaction",
                         .keeps_abbreviations = true},
    [OPTION_TTL] = {"ttl", "TIME", .text = "the TTL of the key, or the certificate lifetime",
                    .keeps_abbreviations = true},
    [OPTION_FAIR] = {"fair", NULL, .text = "wait for the lock in the order of arrival"},
    [OPTION_IF_ETAG] = {"if-etag", "N", .text = "only if the key has this ETag", .keeps_abbreviations = true},
    [OPTION_IF_ABSENT] = {"if-absent", NULL, .text = "only if the key does not exist", .keeps_abbreviations = true},
    [OPTION_REVISION] = {"revision", "N", .text = "select the changes, or the backup, of this revision",
                         .keeps_abbreviations = true},
    [OPTION_SINCE] = {"since", "WHEN", .text = "only changes after this revision or time"},
    [OPTION_UNTIL] = {"until", "WHEN", .text = "only changes up to this revision or time"},
    [OPTION_USER] = {"user", "USER", .text = "only changes made by this user"},
    [OPTION_KIND] = {"kind", "KIND,...", .text = "only keys that were created, changed, deleted or expired"},
    [OPTION_BY] = {"by", "USER", .text = "undo only changes made by this user"},
    [OPTION_DIFF] = {"diff", NULL, .text = "show the lines that were removed and added"},
    [OPTION_SHOW_SECRETS] = {"show-secrets", NULL, .text = "do not mask passwords and tokens in the preview"},
    [OPTION_LIMIT] = {"limit", "N", .text = "maximum number of rows"},
    [OPTION_DEPTH] = {"depth", "N", .text = "levels of directories to show; default: 1"},
    [OPTION_BEFORE] = {"before", "N", .text = "only changes or backups before this point", .keeps_abbreviations = true},
    [OPTION_SORT] = {"sort", "ORDER", .text = "sort by requests, bytes or time"},
    [OPTION_ONCE] = {"once", NULL, .text = "print once, even on a terminal"},
    [OPTION_ROUND_TRIPS] = {"round-trips", NULL, .text = "show the round trip from the leader to each member"},
    [OPTION_OUT] = {"out", "FILE", .text = "write the token to this new file"},
    [OPTION_LINES] = {"lines", NULL, .text = "write JSON Lines, which other tools can read"},
    [OPTION_LIST] = {"list", NULL, .text = "list the scheduled backups, or an archive's periods"},
    [OPTION_ARCHIVE] = {"archive", "DIR", .text = "use this archive instead of the cluster"},
    [OPTION_EVERY] = {"every", "TIME", .text = "close a file of changes after TIME; default: 1m"},
    [OPTION_KEEP] = {"keep", "TIME", .text = "keep every moment of this period; default: 30d"},
    [OPTION_COMMAND] = {"command", "PROGRAM", .text = "run PROGRAM with each closed file, to upload it"},
    [OPTION_DIR] = {"dir", "DIR", .text = "the cluster directory; default: raftd-cluster"},
    [OPTION_ALIAS] = {"alias", "HOST,...", .text = "additional host names for the member certificates"},
    [OPTION_LEARNER] = {"learner", NULL, .text = "the new members join as learners (non-voting members)"},
    [OPTION_FINISH] = {"finish", NULL, .text = "revoke the old token"},
    [OPTION_CANCEL] = {"cancel", NULL, .text = "revoke the new token instead"},
    [OPTION_REQUESTS] = {"requests", "N", .text = "requests per second; 0 means unlimited"},
    [OPTION_WRITE_BYTES] = {"write-bytes", "SIZE", .text = "bytes written per second, such as 1M"},
    [OPTION_WATCHES] = {"watches", "N", .text = "maximum number of open watches"},
    [OPTION_YES] = {"yes", NULL, .text = "do not ask for confirmation", .keeps_abbreviations = true},
    [OPTION_DRY_RUN] = {"dry-run", NULL, .text = "only show what would be done"},
    [OPTION_CHECK] = {"check", NULL, .text = "change nothing, and exit with 1 if keys differ"},
    [OPTION_FORCE] = {"force", NULL, .text = "proceed even if a safety check fails", .keeps_abbreviations = true},
};

/* The first letter decides: 1, true, yes. */
static bool means_yes(const char *value)
{
    return value[0] == '1' || value[0] == 't' || value[0] == 'y';
}

static void read_environment(struct user_input *typed)
{
    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        const char *value = ctl_options[id].variable != NULL ? getenv(ctl_options[id].variable) : NULL;

        if (value == NULL || value[0] == '\0')
            continue;
        if (ctl_options[id].value != NULL)
            typed->values[id] = value;
        else if (means_yes(value))
            typed->values[id] = "";
    }
}

/* read_environment stores the environment's own pointer. */
bool option_is_on_command_line(const struct user_input *input, enum option_id id)
{
    const char *variable = ctl_options[id].variable;

    return option_is_given(input, id) && (variable == NULL || input->values[id] != getenv(variable));
}

struct view option_name_in(const char *word)
{
    const char *name = word + (word[1] == '-' ? 2 : 1);

    return view_of(name, strcspn(name, "="));
}

/* OPTION_NONE: it is the name of none, and the beginning of none or of several. */
static enum option_id find_option(struct view name)
{
    enum option_id begun = OPTION_NONE, kept = OPTION_NONE;
    unsigned begun_count = 0, kept_count = 0;

    if (view_equal(name, view_of_text("password"))) /* etcdctl's option, whose value is no file */
        return OPTION_NONE;
    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        const struct view full = view_of_text(ctl_options[id].name);

        if (id == OPTION_KEEP) /* see means_keep */
            continue;
        if (view_equal(full, name))
            return id;
        if (!view_starts_with(full, name))
            continue;
        begun = id;
        begun_count++;
        if (ctl_options[id].keeps_abbreviations) {
            kept = id;
            kept_count++;
        }
    }
    if (kept_count == 1)
        return kept;
    return begun_count == 1 ? begun : OPTION_NONE;
}

/* -keep is also an abbreviation of -keep-case, which is older, and takes no value. */
static bool means_keep(const char *word, const char *next, const struct user_input *typed)
{
    if (!view_equal(option_name_in(word), view_of_text(ctl_options[OPTION_KEEP].name)))
        return false;
    if (typed->word_count > 0)
        return strcmp(typed->words[0], "run") != 0;
    if (strchr(word, '=') != NULL)
        return true;
    return next != NULL && isdigit((unsigned char)next[0]);
}

/* Takes the option from the front of *rest, and its value. */
static enum option_error read_option(char ***rest, struct user_input *typed)
{
    const char *word = *(*rest)++;
    const char *equals = strchr(word, '=');
    enum option_id id = means_keep(word, **rest, typed) ? OPTION_KEEP : find_option(option_name_in(word));

    if (id == OPTION_NONE)
        return OPTION_ERROR_UNKNOWN;
    if (id == OPTION_LOGIN && typed->word_count > 0)
        id = OPTION_USER;
    if (option_name_in(word).size < strlen(ctl_options[id].name))
        typed->possible_operand = word;
    if (ctl_options[id].value == NULL && equals != NULL)
        return OPTION_ERROR_HAS_VALUE;
    if (ctl_options[id].value == NULL)
        typed->values[id] = "";
    else if (equals != NULL)
        typed->values[id] = equals + 1;
    else if (**rest != NULL)
        typed->values[id] = *(*rest)++;
    else
        return OPTION_ERROR_LACKS_VALUE;
    if (id == OPTION_PREFIX || id == OPTION_OPTIONAL_PREFIX) {
        typed->is_prefix_optional[typed->prefix_count] = id == OPTION_OPTIONAL_PREFIX;
        typed->prefixes[typed->prefix_count++] = typed->values[id];
    }
    if (id == OPTION_ALLOW)
        typed->allowed_names[typed->allowed_count++] = typed->values[id];
    if (id == OPTION_EXCLUDE)
        typed->excludes[typed->exclude_count++] = typed->values[id];
    return OPTION_ERROR_NONE;
}

/* A dash alone stands for standard input. */
static bool is_option(const char *word)
{
    return word[0] == '-' && word[1] != '\0';
}

void options_read(int argc, char **argv, struct user_input *input)
{
    char **rest = argc > 0 ? argv + 1 : argv;

    *input = (struct user_input){.words = xcalloc((size_t)argc + 1, sizeof *input->words), .after_dashes = argv + argc};
    input->prefixes = xcalloc((size_t)argc + 1, sizeof *input->prefixes);
    input->excludes = xcalloc((size_t)argc + 1, sizeof *input->excludes);
    input->is_prefix_optional = xcalloc((size_t)argc + 1, sizeof *input->is_prefix_optional);
    input->allowed_names = xcalloc((size_t)argc + 1, sizeof *input->allowed_names);
    read_environment(input);
    while (*rest != NULL) {
        char *word = *rest;

        if (strcmp(word, "--") == 0) {
            input->after_dashes = rest + 1;
            return;
        }
        if (!is_option(word)) {
            input->words[input->word_count++] = word;
            input->possible_operand = NULL;
            rest++;
            continue;
        }
        input->error = read_option(&rest, input);
        if (input->error != OPTION_ERROR_NONE) {
            input->wrong = word;
            input->possible_operand = word;
            return;
        }
    }
}
