/* The subcommand import. With -format, the file is parsed into a tree, the tree is flattened into
 * keys, and the keys are written in one transaction. */
#include "ctl/import/import.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>

#include "ctl/args/operand.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/keys/large_txn.h"
#include "wire/key.h"

static const struct format {
    const char *name;
    const struct tree_node *(*parse)(struct tree *t);
} formats[] = {
    {"env", import_parse_env},
    {"json", import_parse_json},
    {"yaml", import_parse_yaml},
    {"consul", import_parse_consul},
};

static const struct format *find_format(const char *name)
{
    if (name == NULL)
        errx(EXIT_USAGE, "add -format " IMPORT_FORMATS "; for JSON Lines, omit -prefix, -all and -force");
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++)
        if (strcmp(name, formats[i].name) == 0)
            return &formats[i];
    errx(EXIT_USAGE, "-format must be " IMPORT_FORMATS "; for JSON Lines, omit it");
}

static struct operand parse_prefix(const struct arguments *args)
{
    if (args->prefix == NULL && !args->all)
        errx(EXIT_USAGE, "-format requires -prefix PREFIX, or -all to import the names without a prefix");
    const struct operand prefix = operand_parse_prefix(args);
    if (!args->force && operand_ends_within_word(&prefix))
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
    if (large_txn_finish(txn) == 0)
        errx(EXIT_UNMET, "%s has no keys", source->name);
}

static void print_keys(const struct tree_node *keys)
{
    struct bytes lines = {.limit = BYTES_NO_LIMIT};

    for (size_t i = 0; i < keys->count; i++) {
        key_encode(&lines, keys->children[i].name->text);
        bytes_append_char(&lines, '\n');
    }
    output_write(&lines);
    bytes_clear(&lines);
}

/* Returns the number of keys. */
static uint64_t import_format(struct ctl *ctl)
{
    const struct format *format = find_format(ctl->args.format);
    struct operand prefix = parse_prefix(&ctl->args);
    struct large_txn txn;
    struct tree tree;

    tree_open(&tree, ctl->args.operands[0]);
    const struct tree_node *root = format->parse(&tree);
    const struct tree_node *keys = import_flatten(&tree, root, view_of(prefix.decoded, prefix.decoded_size));
    const uint64_t count = keys->count;

    large_txn_open(&txn, TXN_FORCED);
    fill_transaction(&txn, &tree.source, keys);
    if (!ctl->args.dry_run)
        large_txn_send(&txn, ctl, NULL, 0);
    else if (!ctl->args.json)
        print_keys(keys);
    large_txn_close(&txn);
    tree_close(&tree);
    operand_clear(&prefix);
    return count;
}

int run_import(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    const bool is_json_lines = args->format == NULL && args->prefix == NULL && !args->all && !args->force;
    const uint64_t count = is_json_lines ? import_lines(ctl) : import_format(ctl);

    if (args->json)
        printf("{\"keys\":%" PRIu64 "}\n", count);
    else
        printf("%s %s.\n", args->dry_run ? "This would import" : "Imported", output_keys(count).text);
    return EXIT_DONE;
}
