# Prints a completion script, in which the line "# @TABLES@" is replaced by raftctl's word lists.
#
#   awk -f generate.awk src/ctl/args/option_rows.h src/ctl/raftctl.c TEMPLATE
#
# It reads the tables as text, because a cross build cannot run raftctl. tests/e2e/ctl/verbs.sh
# compares the result with raftctl's help. The lists are local variables for both bash and zsh:
#
#   subcommands          the first words of the subcommands
#   global_options       the options that every subcommand accepts
#   second_words[WORD]   the words that continue the name of a subcommand
#   options_of[NAME]     a subcommand's own options, in any of its forms
#   repeatable_in[NAME]  those of its options that may be given several times
#   value_of[OPTION]     the name of the option's value, such as FILE; a flag has none
#   choices_of[OPTION]   the possible values, if they are known
#   text_of[OPTION]      the description

function fail(message) {
    print FILENAME ":" FNR ": " message >"/dev/stderr"
    exit 1
}

# Returns the C string that follows the first match of `before`, or "".
function string_after(text, before) {
    if (!match(text, before "\""))
        return ""
    text = substr(text, RSTART + RLENGTH)
    return substr(text, 1, index(text, "\"") - 1)
}

function has_word(list, word) {
    return index(" " list " ", " " word " ") > 0
}

function with_word(list, word) {
    if (has_word(list, word))
        return list
    return list == "" ? word : list " " word
}

# ---- option_rows.h ----

function read_option(row,    columns, id, option) {
    split(row, columns, /[(,] */)
    id = columns[2]
    option = "-" string_after(columns[5], "^")
    if (option == "-")
        fail("the row of " id " has no name")
    option_of[id] = option
    is_list[id] = columns[3] == "KIND_LIST"
    if (id == "OPTION_VERSION")
        is_past_globals = 1
    if (!is_past_globals)
        global_options = with_word(global_options, option)
    if (has_word(options, option)) # -user has two rows
        return
    options = with_word(options, option)
    value_of[option] = string_after(row, "\"" substr(option, 2) "\", *")
    choices_of[option] = string_after(row, "[.]choices = *")
    text_of[option] = string_after(row, "[.]text = *")
}

FILENAME == ARGV[1] && /^OPTION[(]/, /[)]$/ {
    row = row $0
    if (/[)]$/) {
        read_option(row)
        row = ""
    }
}

# ---- raftctl.c ----

function begin_subcommand(words,    word) {
    name = words
    if (name in options_of)
        return
    names[++name_count] = name
    options_of[name] = ""
    if (split(name, word, " ") == 2)
        second_words[word[1]] = with_word(second_words[word[1]], word[2])
    subcommands = with_word(subcommands, word[1])
}

function accept_option(id) {
    if (!(id in option_of))
        fail(id " has no row")
    if (!has_word(global_options, option_of[id]))
        options_of[name] = with_word(options_of[name], option_of[id])
    if (is_list[id])
        repeatable_in[name] = with_word(repeatable_in[name], option_of[id])
}

FILENAME == ARGV[2] && /subcommands\[\] = /, /^};/ {
    if (/[.]name = "/)
        begin_subcommand(string_after($0, "[.]name = "))
    if (/REPEATS_PREFIX/)
        repeatable_in[name] = with_word(repeatable_in[name], "-prefix")
    for (rest = $0; match(rest, /OPTION_[A-Z0-9_]+/); rest = substr(rest, RSTART + RLENGTH))
        accept_option(substr(rest, RSTART, RLENGTH))
}

# ---- the template ----

function quoted(text) {
    gsub(/'/, "'\"'\"'", text)
    return "'" text "'"
}

# Prints the non-empty elements of `table` in the order of `keys`, so that builds are reproducible.
function print_table(variable, table, keys, count,    i) {
    print indent "local -A " variable "=("
    for (i = 1; i <= count; i++)
        if (table[keys[i]] != "")
            print indent "    [" quoted(keys[i]) "]=" quoted(table[keys[i]])
    print indent ")"
}

function print_tables(    keys, count) {
    print indent "# Generated from raftctl's tables by generate.awk."
    print indent "local subcommands=" quoted(subcommands)
    print indent "local global_options=" quoted(global_options)
    print_table("second_words", second_words, names, name_count)
    print_table("options_of", options_of, names, name_count)
    print_table("repeatable_in", repeatable_in, names, name_count)
    count = split(options, keys, " ")
    print_table("value_of", value_of, keys, count)
    print_table("choices_of", choices_of, keys, count)
    print_table("text_of", text_of, keys, count)
}

FILENAME == ARGV[3] && /# @TABLES@$/ {
    if (name_count == 0)
        fail("the table of subcommands was not found")
    indent = substr($0, 1, index($0, "#") - 1)
    print_tables()
    next
}

FILENAME == ARGV[3] {
    print
}
