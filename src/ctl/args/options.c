/* The table of raftctl's options, and the reading of its words. getopt cannot do that: with it,
 * each new option takes abbreviations away that scripts may use. */
#include "ctl/args/options.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"

const struct ctl_option ctl_options[OPTION_COUNT] = {
#define OPTION(id, kind, field, ...) [id] = {kind, __VA_ARGS__},
#include "ctl/args/option_rows.h"
#undef OPTION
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
        if (ctl_options[id].kind != KIND_FLAG)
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
    if (ctl_options[id].kind == KIND_FLAG && equals != NULL)
        return OPTION_ERROR_HAS_VALUE;

    const char *value = equals != NULL ? equals + 1 : NULL;
    if (value == NULL && ctl_options[id].value != NULL) {
        if (**rest == NULL)
            return OPTION_ERROR_LACKS_VALUE;
        value = *(*rest)++;
    }
    typed->values[id] = value != NULL ? value : "";
    typed->uses[typed->use_count++] = (struct option_use){.id = id, .value = value, .words_before = typed->word_count};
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
    input->uses = xcalloc((size_t)argc + 1, sizeof *input->uses);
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

void options_add_defaults(struct user_input *input)
{
    for (enum option_id id = 0; id < OPTION_COUNT; id++)
        if (!option_is_given(input, id))
            input->values[id] = ctl_options[id].default_text;
}
