/* The subcommand import. With -format, the file is parsed into a tree, the tree is flattened into
 * keys, and the keys are written in one transaction. */
#include "ctl/import/import.h"

#include <err.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/key_sets/difference.h"
#include "ctl/key_sets/large_txn.h"
#include "wire/key.h"

static const struct format {
    const char *name;
    const struct tree_node *(*parse)(struct tree *t);
    enum source_encodings encodings;
    bool has_documents;
} formats[] = {
    {.name = "env", .parse = import_parse_env},
    {.name = "json", .parse = import_parse_json},
    {.name = "yaml", .parse = import_parse_yaml, .has_documents = true},
    {.name = "properties", .parse = import_parse_properties, .encodings = SOURCE_ALSO_LATIN1, .has_documents = true},
    {.name = "consul", .parse = import_parse_consul},
    {.name = "etcd", .parse = import_parse_etcd},
};

static const struct format *find_format(const char *name)
{
    if (name == NULL)
        errx(EXIT_USAGE, "add -format " IMPORT_FORMATS "; for JSON Lines, omit -prefix, -all and the other options");
    for (size_t i = 0; i < countof(formats); i++)
        if (strcmp(name, formats[i].name) == 0)
            return &formats[i];
    if (strcasecmp(name, "toml") == 0 || strcasecmp(name, "ini") == 0)
        errx(EXIT_USAGE, "-format must be " IMPORT_FORMATS "; for %s, " IMPORT_CONVERSION_ADVICE, name);
    errx(EXIT_USAGE, "-format must be " IMPORT_FORMATS "; for JSON Lines, omit it");
}

/* As JSON or YAML, etcd's output would give keys such as kvs/0/key, with base64 as their values. */
static const struct format *correct_format(const struct format *given, const struct source *source)
{
    if (given->parse == import_parse_etcd || !import_is_etcd(source))
        return given;
    source_warn(source, 1, "this is the output of etcdctl get -w json, and is read as with -format etcd");
    return find_format("etcd");
}

static struct operand parse_prefix(const struct arguments *args)
{
    if (args->prefix == NULL && !args->all)
        errx(EXIT_USAGE, "-format requires -prefix PREFIX, or -all to import the names without a prefix");
    const struct operand prefix = operand_parse_prefix(args);
    if (operand_ends_within_word(&prefix) && !consent_is_forced(args, PROBLEM_PREFIX))
        errx(EXIT_USAGE,
             "with this prefix the name x maps to the key %sx: did you mean -prefix %s/? If not, add -force",
             prefix.encoded, prefix.encoded);
    return prefix;
}

static void fill_transaction(struct large_txn *txn, const struct source *source, const struct tree_node *keys)
{
    for (size_t i = 0; i < keys->count; i++) {
        const struct tree_child *key = &keys->children[i];

        large_txn_set(txn, &(struct record){.key = key->name->text, .value = key->value->text});
        if (large_txn_needs_parts(txn))
            source_refuse(source, key->name->line, "one import is limited to %d MiB: split the file",
                          TXN_BYTES_MAX_MIB);
    }
    (void)large_txn_finish(txn);
}

static void print_keys(const struct tree_node *keys)
{
    bytes_auto_t lines = {.limit = BYTES_NO_LIMIT};

    for (size_t i = 0; i < keys->count; i++) {
        key_encode(&lines, keys->children[i].name->text);
        bytes_append_char(&lines, '\n');
    }
    output_write(&lines);
}

static int compare_with_name(const void *key, const void *child)
{
    return view_compare(*(const struct view *)key, ((const struct tree_child *)child)->name->text);
}

static bool is_imported(const struct tree_node *keys, struct view encoded_key)
{
    uint8_t decoded[COMMAND_KEY_MAX];
    struct view key = {.data = decoded};

    (void)text_percent_decode(encoded_key, decoded, sizeof decoded, &key.size);
    return bsearch(&key, keys->children, keys->count, sizeof *keys->children, compare_with_name) != NULL;
}

/* The import has succeeded even if this listing fails, for example for lack of permission. */
static void warn_of_other_keys(struct client *client, const struct operand *prefix, const struct tree_node *keys)
{
    struct request list = {.http.wants = WANTS_TEXT};
    unsigned count = 0;

    http_set_path(&list.http, "/db/?prefix=%s&limit=%zu", prefix->encoded, keys->count + IMPORT_WARNINGS_MAX + 1);
    const enum outcome outcome = client_request(client, &list);
    http_request_clear(&list.http);
    if (outcome != OUTCOME_DONE)
        return;

    struct view lines = bytes_view(&client->body);
    while (lines.size > 0) {
        const struct view line = text_cut(&lines, '\n');

        if (is_imported(keys, line))
            continue;
        count++;
        if (count <= IMPORT_WARNINGS_MAX)
            warnx("warning: %.*s is not in the file, and was kept", (int)line.size, line.data);
    }
    if (count > IMPORT_WARNINGS_MAX)
        warnx("there are more; -prune deletes such keys, unless they expire");
    else if (count > 0)
        warnx("-prune deletes such keys, unless they expire");
}

static bool take_key(void *remaining, struct record *out)
{
    struct tree_node *keys = remaining;

    if (keys->count == 0)
        return false;
    *out = (struct record){.key = keys->children->name->text, .value = keys->children->value->text};
    keys->children++;
    keys->count--;
    return true;
}

/* Also deletes the keys of the prefix that the file lacks. */
static void import_and_prune(struct ctl *ctl, const struct operand *prefix, const struct source *source,
                             const struct tree_node *keys)
{
    struct tree_node remaining = *keys;

    difference_apply(ctl, &(struct wanted_keys){.prefix = prefix,
                                                .source = source->name,
                                                .question = "Import this",
                                                .next = take_key,
                                                .context = &remaining,
                                                .prunes = true,
                                                .must_share_a_key = true});
}

/* Returns the number of keys. */
static uint64_t import_format(struct ctl *ctl)
{
    const struct format *format = find_format(ctl->args.format);
    struct operand prefix = parse_prefix(&ctl->args);
    struct large_txn txn;
    struct tree tree;

    if (ctl->args.document != 0 && !format->has_documents)
        errx(EXIT_USAGE, "-document requires -format yaml or properties");
    tree_open(&tree, ctl->args.operands[0], format->encodings);
    tree.document = ctl->args.document;
    format = correct_format(format, &tree.source);
    const struct tree_node *root = format->parse(&tree);
    const struct tree_node *keys = import_flatten(&tree, root, view_of(prefix.decoded, prefix.decoded_size));
    const uint64_t count = keys->count;

    if (count == 0)
        errx(EXIT_UNMET, "%s has no keys", tree.source.name);
    if (format->parse == import_parse_etcd && !ctl->args.forced.is_bare)
        import_require_values(&tree.source, keys);
    if (tree.is_partial && ctl->args.prune && !consent_is_forced(&ctl->args, PROBLEM_PRUNE))
        errx(EXIT_REFUSED, "nothing was written: -prune would also delete the keys that the warning describes. Omit "
                           "-prune, or add -force");
    large_txn_open(&txn, TXN_FORCED);
    fill_transaction(&txn, &tree.source, keys);
    if (format->parse != import_parse_etcd) /* its keys are rarely meant as variables */
        import_warn_of_rejected_names(&tree.source, keys, prefix.decoded_size);
    if (format->parse == import_parse_env)
        import_warn_of_converted_names(&tree.source, root);
    if (ctl->args.prune) {
        import_and_prune(ctl, &prefix, &tree.source, keys);
    } else if (!ctl->args.dry_run) {
        large_txn_send(&txn, ctl, NULL, 0);
        if (prefix.decoded_size > 0) /* with -all, the other keys are those of all applications */
            warn_of_other_keys(&ctl->client, &prefix, keys);
    } else if (!ctl->args.json) {
        print_keys(keys);
    }
    large_txn_close(&txn);
    tree_close(&tree);
    operand_clear(&prefix);
    return count;
}

/* None of these options applies to JSON Lines. */
static bool is_json_lines(const struct arguments *args)
{
    if (args->format != NULL || args->document != 0)
        return false;
    if (args->prefix != NULL || args->all)
        return false;
    return !args->forced.is_bare && !args->prune;
}

int run_import(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;

    if ((args->diff || args->show_secrets) && !args->prune)
        errx(EXIT_USAGE, "-diff and -show-secrets require -prune, because only that has a preview");

    const uint64_t count = is_json_lines(args) ? import_lines(ctl) : import_format(ctl);
    if (args->json)
        printf("{\"keys\":%" PRIu64 "}\n", count);
    else if (!args->prune) /* its preview has the counts */
        printf("%s %s.\n", args->dry_run ? "This would import" : "Imported", output_keys(count).text);
    return EXIT_DONE;
}
