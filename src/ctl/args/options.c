/* The table of raftctl's options, and the reading of its words. getopt would accept abbreviations,
 * whose meaning changes with each new option. */
#include "ctl/args/options.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"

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

/* Returns OPTION_NONE if no option has that name. */
static enum option_id find_option(struct view name)
{
    for (enum option_id id = 0; id < OPTION_COUNT; id++)
        if (view_equal(view_of_text(ctl_options[id].name), name))
            return id;
    return OPTION_NONE;
}

/* Takes the option from the front of *rest, and its value. */
static enum option_error read_option(char ***rest, struct user_input *typed)
{
    const char *word = *(*rest)++;
    const char *equals = strchr(word, '=');
    enum option_id id = find_option(option_name_in(word));

    if (id == OPTION_NONE)
        return OPTION_ERROR_UNKNOWN;
    if (id == OPTION_LOGIN && typed->word_count > 0)
        id = OPTION_USER;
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

/* Elsewhere a negative number needs "--", like any other value that begins with a dash. */
static bool is_amount(const struct user_input *input, const char *word)
{
    if (input->word_count != 2 || strcmp(input->words[0], "increment") != 0)
        return false;
    return text_consists_of(word, "-0123456789");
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
        if (!is_option(word) || is_amount(input, word)) {
            input->words[input->word_count++] = word;
            rest++;
            continue;
        }
        input->error = read_option(&rest, input);
        if (input->error != OPTION_ERROR_NONE) {
            input->wrong = word;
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
