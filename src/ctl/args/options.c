/* The table of raftctl's options, and the reading of its words. getopt cannot do that: with it,
 * each new option takes abbreviations away that scripts may use. */
#include "ctl/args/options.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

/* A new option also belongs into man/raftctl.1 and scripts/completion. */
const struct ctl_option ctl_options[OPTION_COUNT] = {
    [OPTION_SERVERS] = {"servers", "HOST:PORT,...", "the members to ask; localhost:4001", .variable = "RAFTCTL_SERVERS",
                        .keeps_abbreviations = true},
    [OPTION_TOKEN_FILE] = {"token-file", "FILE", "the user's token", .variable = "RAFTCTL_TOKEN_FILE",
                           .keeps_abbreviations = true},
    [OPTION_CA] = {"ca", "FILE", "use TLS, and trust this authority", .variable = "RAFTCTL_CA",
                   .keeps_abbreviations = true},
    [OPTION_CERT] = {"cert", "FILE", "show this certificate", .variable = "RAFTCTL_CERT"},
    [OPTION_KEY] = {"key", "FILE", "its key, if that is apart", .variable = "RAFTCTL_KEY", .keeps_abbreviations = true},
    [OPTION_TIMEOUT] = {"timeout", "TIME", "how long to try; 10s", .variable = "RAFTCTL_TIMEOUT",
                        .keeps_abbreviations = true},
    [OPTION_JSON] = {"json", NULL, "print JSON", .variable = "RAFTCTL_JSON", .keeps_abbreviations = true},
    [OPTION_HELP] = {"help", NULL, "print the usage, or explain the subcommand", .keeps_abbreviations = true},
    [OPTION_VERSION] = {"version", NULL, "print the version of raftctl", .own = 0},
    [OPTION_PREFIX] = {"prefix", "PREFIX", "the keys that begin so", .own = TAKES_PREFIX, .keeps_abbreviations = true},
    [OPTION_ALL] = {"all", NULL, "all keys", .own = TAKES_ALL},
    [OPTION_AT] = {"at", "WHEN", "as it was then", .own = TAKES_AT},
    [OPTION_TO] = {"to", "WHEN", "how far to go back", .own = TAKES_TO},
    [OPTION_STALE] = {"stale", NULL, "what one member has, even without a majority", .own = TAKES_STALE,
                      .keeps_abbreviations = true},
    [OPTION_FROM] = {"from", "FILE", "read this backup, and ask no server", .own = TAKES_FROM},
    [OPTION_GITIGNORE] = {"gitignore", NULL, "skip the files that git ignores", .own = TAKES_APPLY_OPTIONS},
    [OPTION_EXCLUDE] = {"exclude", "GLOB", "skip matching files and directories; repeatable",
                        .own = TAKES_APPLY_OPTIONS},
    [OPTION_PRUNE] = {"prune", NULL, "also delete the keys that have no file", .own = TAKES_APPLY_OPTIONS},
    [OPTION_MISSING] = {"missing", NULL, "restore only the keys that do not exist", .own = TAKES_MISSING},
    [OPTION_IN_PARTS] = {"in-parts", NULL, "at several revisions, if it is too much for one", .own = TAKES_IN_PARTS},
    [OPTION_TTL] = {"ttl", "TIME", "the time to live of the key, or of certificates", .own = TAKES_TTL,
                    .keeps_abbreviations = true},
    [OPTION_IF_ETAG] = {"if-etag", "N", "only if the key has this ETag", .own = TAKES_IF_ETAG,
                        .keeps_abbreviations = true},
    [OPTION_IF_ABSENT] = {"if-absent", NULL, "only if there is no such key", .own = TAKES_IF_ABSENT,
                          .keeps_abbreviations = true},
    [OPTION_REVISION] = {"revision", "N", "each change of this revision, or its backup", .own = TAKES_REVISION,
                         .keeps_abbreviations = true},
    [OPTION_SINCE] = {"since", "WHEN", "only changes after this", .own = TAKES_SEARCH},
    [OPTION_UNTIL] = {"until", "WHEN", "only changes up to this", .own = TAKES_SEARCH},
    [OPTION_USER] = {"user", "USER", "only changes of this user", .own = TAKES_SEARCH},
    [OPTION_KIND] = {"kind", "KIND,...", "only keys that were created, changed, deleted or expired",
                     .own = TAKES_SEARCH},
    [OPTION_BY] = {"by", "USER", "only what this user has changed", .own = TAKES_BY},
    [OPTION_DIFF] = {"diff", NULL, "show the lines that were removed and added", .own = TAKES_DIFF},
    [OPTION_SHOW_SECRETS] = {"show-secrets", NULL, "do not mask passwords and tokens in the preview",
                             .own = TAKES_SHOW_SECRETS},
    [OPTION_LIMIT] = {"limit", "N", "how many rows to print", .own = TAKES_LIMIT},
    [OPTION_BEFORE] = {"before", "N", "only changes or backups before that", .own = TAKES_BEFORE,
                       .keeps_abbreviations = true},
    [OPTION_SORT] = {"sort", "ORDER", "by requests, bytes or time", .own = TAKES_TOP_OPTIONS},
    [OPTION_ONCE] = {"once", NULL, "print once, even on a terminal", .own = TAKES_TOP_OPTIONS},
    [OPTION_OUT] = {"out", "FILE", "write the token to this new file", .own = TAKES_OUT},
    [OPTION_LINES] = {"lines", NULL, "as lines of JSON, which other tools can read", .own = TAKES_LINES},
    [OPTION_LIST] = {"list", NULL, "list the scheduled backups", .own = TAKES_LIST},
    [OPTION_DIR] = {"dir", "DIR", "the cluster's folder; raftd-cluster", .own = TAKES_DIR},
    [OPTION_ALIAS] = {"alias", "HOST,...", "further names in each member's certificate", .own = TAKES_ALIAS},
    [OPTION_FINISH] = {"finish", NULL, "end the old token", .own = TAKES_ROTATION_END},
    [OPTION_CANCEL] = {"cancel", NULL, "end the new token instead", .own = TAKES_ROTATION_END},
    [OPTION_REQUESTS] = {"requests", "N", "requests a second; 0: no limit", .own = TAKES_USER_LIMITS},
    [OPTION_WRITE_BYTES] = {"write-bytes", "SIZE", "bytes written a second, such as 1M", .own = TAKES_USER_LIMITS},
    [OPTION_WATCHES] = {"watches", "N", "open watches", .own = TAKES_USER_LIMITS},
    [OPTION_YES] = {"yes", NULL, "do not ask", .own = TAKES_YES, .keeps_abbreviations = true},
    [OPTION_DRY_RUN] = {"dry-run", NULL, "only show what would be done", .own = TAKES_DRY_RUN},
    [OPTION_CHECK] = {"check", NULL, "change nothing, and exit with 1 if keys differ", .own = TAKES_APPLY_OPTIONS},
    [OPTION_FORCE] = {"force", NULL, "do it even if a safety check fails", .own = TAKES_FORCE,
                      .keeps_abbreviations = true},
};

/* The first letter decides: 1, true, yes. */
static bool means_yes(const char *value)
{
    return value[0] == '1' || value[0] == 't' || value[0] == 'y';
}

static void read_environment(struct typed *typed)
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

    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        const struct view full = view_of_text(ctl_options[id].name);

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

/* Takes the option from the front of *rest, and its value. */
static enum option_fault read_option(char ***rest, struct typed *typed)
{
    const char *word = *(*rest)++;
    const char *equals = strchr(word, '=');
    const enum option_id id = find_option(option_name_in(word));

    if (id == OPTION_NONE)
        return FAULT_UNKNOWN;
    if (option_name_in(word).size < strlen(ctl_options[id].name))
        typed->doubtful = word;
    if (ctl_options[id].value == NULL && equals != NULL)
        return FAULT_HAS_VALUE;
    if (ctl_options[id].value == NULL)
        typed->values[id] = "";
    else if (equals != NULL)
        typed->values[id] = equals + 1;
    else if (**rest != NULL)
        typed->values[id] = *(*rest)++;
    else
        return FAULT_LACKS_VALUE;
    if (id == OPTION_PREFIX)
        typed->prefixes[typed->prefix_count++] = typed->values[id];
    if (id == OPTION_EXCLUDE)
        typed->excludes[typed->exclude_count++] = typed->values[id];
    return FAULT_NONE;
}

/* A dash alone stands for standard input. */
static bool is_option(const char *word)
{
    return word[0] == '-' && word[1] != '\0';
}

void options_read(int argc, char **argv, struct typed *typed)
{
    char **rest = argc > 0 ? argv + 1 : argv;

    *typed = (struct typed){.words = xcalloc((size_t)argc + 1, sizeof *typed->words), .after_dashes = argv + argc};
    typed->prefixes = xcalloc((size_t)argc + 1, sizeof *typed->prefixes);
    typed->excludes = xcalloc((size_t)argc + 1, sizeof *typed->excludes);
    read_environment(typed);
    while (*rest != NULL) {
        char *word = *rest;

        if (strcmp(word, "--") == 0) {
            typed->after_dashes = rest + 1;
            return;
        }
        if (!is_option(word)) {
            typed->words[typed->word_count++] = word;
            typed->doubtful = NULL;
            rest++;
            continue;
        }
        typed->fault = read_option(&rest, typed);
        if (typed->fault != FAULT_NONE) {
            typed->wrong = word;
            typed->doubtful = word;
            return;
        }
    }
}
