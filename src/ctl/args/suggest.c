/* Suggestions for the names of subcommands and options. */
#include "ctl/args/suggest.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "ctl/limits.h"

/* The words of other programs. */
static const struct {
    const char *theirs, *ours;
} other_subcommands[] = {
    {"members ls", "members list"},
    {"members rm", "members remove"},
    {"members del", "members remove"},
    {"members delete", "members remove"},
    {"members leader", "members lead"},
    {"members update", "members move"},
    {"move-leader", "members lead"},
    {"user ls", "user list"},
    {"user get", "user list"},
    {"user create", "user add"},
    {"user rm", "user remove"},
    {"user del", "user remove"},
    {"user delete", "user remove"},
    {"user checks", "auth"},
    {"user password", "user passwd"},
    {"user grant-role", "user grant"},
    {"user revoke-role", "user revoke"},
    {"user enable", "auth enable"},
    {"user disable", "auth disable"},
    {"role", "user grant"},
    {"auth on", "auth enable"},
    {"auth off", "auth disable"},
    {"set", "put"},
    {"write", "put"},
    {"incr", "increment"},
    {"cat", "get"},
    {"read", "get"},
    {"sync", "apply"},
    {"copy", "cp"},
    {"rename", "mv"},
    {"delete", "del"},
    {"remove", "del"},
    {"rm", "del"},
    {"list", "ls"},
    {"keys", "ls"},
    {"log", "history"},
    {"revert", "undo"},
    {"rollback", "undo"},
    {"snapshot", "backup"},
    {"backup restore", "restore"},
    {"load", "import"},
    {"lease", "ttl"},
    {"compaction", "compact"},
    {"dump", "backup"},
    {"endpoint", "status"},
    {"health", "ready"},
    {"cluster", "status"},
};

static const struct {
    const char *theirs;
    enum option_id ours;
} other_options[] = {
    {"endpoints", OPTION_SERVERS},
    {"http-addr", OPTION_SERVERS},
    {"host", OPTION_SERVERS},
    {"cacert", OPTION_CA},
    {"ca-file", OPTION_CA},
    {"cert-file", OPTION_CERT},
    {"key-file", OPTION_KEY},
    {"username", OPTION_LOGIN},
    {"write-out", OPTION_JSON},
    {"command-timeout", OPTION_TIMEOUT},
    {"dial-timeout", OPTION_TIMEOUT},
    {"recurse", OPTION_PREFIX},
    {"recursive", OPTION_PREFIX},
    {"consistency", OPTION_STALE},
    {"lease", OPTION_TTL},
    {"rev", OPTION_AT},
    {"output", OPTION_OUT},
};

static bool resembles(struct view typed, const char *name)
{
    if (text_is_almost(typed, view_of_text(name)))
        return true;
    return typed.size >= SUGGEST_LETTERS_MIN && view_starts_with(view_of_text(name), typed);
}

/* NULL: the words are none of other_subcommands. */
static const char *translate(const char *words)
{
    for (size_t i = 0; i < countof(other_subcommands); i++)
        if (text_equals_in_any_case(view_of_text(words), other_subcommands[i].theirs))
            return other_subcommands[i].ours;
    return NULL;
}

static const char *suggest_first_word(const struct subcommand *table, const char *first)
{
    if (translate(first) != NULL)
        return translate(first);
    for (const struct subcommand *s = table; s->name != NULL; s++)
        if (strchr(s->name, ' ') == NULL && resembles(view_of_text(first), s->name))
            return s->name;
    for (const struct subcommand *s = table; s->name != NULL; s++) { /* "add" for "members add" */
        const char *space = strchr(s->name, ' ');

        if (space != NULL && strcmp(first, space + 1) == 0)
            return s->name;
    }
    return NULL;
}

/* NULL: there is none with this first word. */
static const char *suggest_two_words(const struct subcommand *table, const char *first, const char *second)
{
    char both[SUBCOMMAND_NAME_SIZE];

    snprintf(both, sizeof both, "%s %s", first, second);
    if (translate(both) != NULL)
        return translate(both);
    for (const struct subcommand *s = table; s->name != NULL; s++) {
        const char *space = strchr(s->name, ' ');

        if (space != NULL && subcommand_belongs_to(s, first) && resembles(view_of_text(second), space + 1))
            return s->name;
    }
    return NULL;
}

const char *suggest_subcommand(const struct subcommand *table, const char *first, const char *second)
{
    const char *one_word = suggest_first_word(table, first);

    if (second == NULL)
        return one_word;
    const char *two_words = suggest_two_words(table, one_word != NULL ? one_word : first, second);
    return two_words != NULL ? two_words : one_word;
}

enum option_id suggest_option(struct view name, const struct subcommand *s)
{
    enum option_id meant = OPTION_NONE;

    if (view_equal(name, view_of_text("h")))
        return OPTION_HELP;
    if (name.size < SUGGEST_LETTERS_MIN)
        return OPTION_NONE;
    for (size_t i = 0; i < countof(other_options); i++)
        if (text_is_almost(name, view_of_text(other_options[i].theirs)))
            meant = other_options[i].ours;
    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        if (!resembles(name, ctl_options[id].name))
            continue;
        if (option_is_global(id) || (s != NULL && subcommand_any_takes(s, s->name, id)))
            return id;
        if (meant == OPTION_NONE)
            meant = id;
    }
    return meant;
}

enum option_id suggest_replacement(enum option_id input, const struct subcommand *s)
{
    static const struct {
        enum option_id input, meant;
    } pairs[] = {
        {OPTION_REVISION, OPTION_AT}, /* etcdctl's --rev */
        {OPTION_BY, OPTION_USER},
        {OPTION_SINCE, OPTION_TO},
        {OPTION_FORMAT, OPTION_JSON},
    };

    for (size_t i = 0; i < countof(pairs); i++)
        if (pairs[i].input == input && subcommand_takes(s, pairs[i].meant))
            return pairs[i].meant;
    return OPTION_NONE;
}
