/* Parses the output of consul kv export: [{"key":"app/port","flags":0,"value":"ODA="}, ...]. */
#include "ctl/args/consent.h"
#include "ctl/import/import.h"
#include "ctl/io/output.h"
#include "ctl/key_sets/listing.h"
#include "wire/base64.h"

#define ADVICE "use the output of consul kv export, or -format json for other JSON files"

static void add_entry(struct tree *t, struct tree_node *mapping, const struct tree_node *entry)
{
    const struct tree_node *key = tree_find_scalar(entry, "key"), *encoded = tree_find_scalar(entry, "value");
    bytes_auto_t decoded = {.limit = BYTES_NO_LIMIT};

    if (key == NULL || encoded == NULL)
        source_refuse(&t->source, entry->line, "the entry lacks \"key\" or \"value\": " ADVICE);
    if (listing_is_directory_marker(&(struct record){.key = key->text, .value = encoded->text}))
        return;
    if (!base64_decode(&decoded, encoded->text))
        source_error(&t->source, encoded->line, "the value is not base64: " ADVICE);
    const struct tree_node *value = tree_new_scalar(t, bytes_view(&decoded), encoded->line);
    tree_add_child(t, mapping, (struct tree_child){.name = key, .value = value});
}

/* Flags are an application's own data, and they also mark the keys of locks. */
static void object_to_flags(const struct tree *t, const struct tree_node *entries)
{
    struct key_names flagged = {};

    for (size_t i = 0; i < entries->count; i++) {
        const struct tree_node *entry = entries->children[i].value, *flags = tree_find_scalar(entry, "flags");

        if (flags != NULL && !view_equal(flags->text, view_of_text("0")))
            key_names_add(&flagged, tree_find_scalar(entry, "key")->text);
    }
    if (flagged.count > 0)
        consent_object_unless_forced(t->args, PROBLEM_INCOMPLETE,
                                     "the Consul flags of %s would be lost (%s): set them to 0 in the file",
                                     output_keys(flagged.count).text, flagged.text);
}

bool import_is_consul(const struct tree_node *root)
{
    if (root->kind != TREE_LIST || root->count == 0)
        return false;
    const struct tree_node *entry = root->children[0].value;

    return tree_find_scalar(entry, "key") != NULL && tree_find_scalar(entry, "flags") != NULL &&
           tree_find_scalar(entry, "value") != NULL;
}

const struct tree_node *import_parse_consul(struct tree *t)
{
    const struct tree_node *entries = import_parse_json(t);
    struct tree_node *mapping = tree_new_node(t, TREE_MAPPING, entries->line);

    if (entries->kind != TREE_LIST)
        source_refuse(&t->source, entries->line, "the top level is not a list: " ADVICE);
    for (size_t i = 0; i < entries->count; i++)
        add_entry(t, mapping, entries->children[i].value);
    tree_finish_mapping(t, mapping);
    object_to_flags(t, entries);
    return mapping;
}
