/* The subcommand import. With -format, the file is parsed into a tree, the tree is flattened into
 * keys, and the keys are written in one transaction. */
#include "ctl/import/import.h"

#include <err.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>

#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/key_sets/difference.h"
#include "ctl/key_sets/large_txn.h"
#include "ctl/key_sets/syntax.h"
#include "wire/key.h"

static const struct format {
    const char *name;
    const struct tree_node *(*parse)(struct tree *t);
    bool has_documents;
} formats[] = {
    {.name = "env", .parse = import_parse_env},
    {.name = "json", .parse = import_parse_json},
    {.name = "yaml", .parse = import_parse_yaml, .has_documents = true},
    {.name = "properties", .parse = import_parse_properties, .has_documents = true},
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
    errx(EXIT_USAGE, "-format must be " IMPORT_FORMATS "; for JSON Lines, omit it; for others, see raftd-recipes(7)");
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
             "with this prefix the name x maps to the key %sx: did you mean -prefix %s/? If not, add -force=prefix",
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

static void object_to_broken_values(const struct arguments *args, const struct tree_node *keys)
{
    for (size_t i = 0; i < keys->count; i++) {
        const struct tree_child *key = &keys->children[i];

        syntax_object_to_fault(args, &(struct record){.key = key->name->text, .value = key->value->text});
    }
}

/* Keeps the keys of the prefix that the file lacks. Returns the number of keys that it writes. */
static uint64_t import_and_keep(struct ctl *ctl, struct tree *tree, const struct flat_file *file, struct view prefix)
{
    struct key_names others = {};
    const struct tree_node *keys = import_compare(ctl, tree, file, prefix, &others);
    struct large_txn txn;

    large_txn_open(&txn, TXN_FORCED);
    fill_transaction(&txn, &tree->source, keys);
    object_to_broken_values(&ctl->args, keys);
    consent_exit_if_objected();
    large_txn_predict(&txn, ctl);
    if (!ctl->args.dry_run)
        large_txn_send(&txn, ctl, NULL, 0);
    else if (!ctl->args.json)
        print_keys(keys);
    output_flush();
    if (others.count > 0 && prefix.size > 0) /* with -all, they are those of all applications */
        warnx("warning: the file lacks %s of the prefix (%s); only -prune deletes such keys",
              output_keys(others.count).text, others.text);
    large_txn_close(&txn);
    return keys->count;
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
    struct large_txn txn;

    /* The limit applies to the file, and not only to its difference from the cluster. */
    large_txn_open(&txn, TXN_FORCED);
    fill_transaction(&txn, source, keys);
    large_txn_close(&txn);
    difference_apply(ctl, &(struct wanted_keys){.prefix = prefix,
                                                .source = source->name,
                                                .question = "Import this",
                                                .next = take_key,
                                                .context = &remaining,
                                                .prunes = true,
                                                .must_share_a_key = true});
    consent_exit_if_objected(); /* if nothing differs, there was no question */
}

static void warn_of_names(const struct format *format, const struct source *source, const struct tree_node *root,
                          const struct tree_node *keys, size_t prefix_size)
{
    /* The keys of etcd and of a list are rarely meant as variables. */
    if (format->parse != import_parse_etcd && root->kind != TREE_LIST)
        import_warn_of_rejected_names(source, keys, prefix_size);
    if (format->parse == import_parse_env)
        import_warn_of_converted_names(source, root);
}

/* Returns the number of keys. */
static uint64_t import_format(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    const struct format *format = find_format(args->format);
    struct operand prefix = parse_prefix(args);
    const struct view decoded_prefix = view_of(prefix.decoded, prefix.decoded_size);
    struct tree tree;

    if (args->document != 0 && !format->has_documents)
        errx(EXIT_USAGE, "-document requires -format yaml or properties");
    tree_open(&tree, args);
    format = correct_format(format, &tree.source);
    const struct tree_node *root = format->parse(&tree);
    const struct flat_file file = import_flatten(&tree, root, decoded_prefix);
    uint64_t count = file.keys->count;

    if (count == 0)
        errx(EXIT_UNMET, "%s has no keys", tree.source.name);
    if (import_is_consul(root))
        consent_object_unless_forced(args, PROBLEM_SYNTAX,
                                     "%s looks like a Consul export, and would give keys such as 0/value: use -format "
                                     "consul",
                                     tree.source.name);
    warn_of_names(format, &tree.source, root, file.keys, prefix.decoded_size);
    if (args->prune)
        import_and_prune(ctl, &prefix, &tree.source, file.keys);
    else
        count = import_and_keep(ctl, &tree, &file, decoded_prefix);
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
    return !args->include_ttl && !args->skip_ttl && !args->prune;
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
