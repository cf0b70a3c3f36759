/* Reads etcd's --config-file: a YAML mapping of flag names, with two nested mappings for TLS. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <yaml.h>

#include "base/check.h"
#include "base/text.h"
#include "cmd/as_etcd/flags.h"
#include "cmd/limits.h"

struct config {
    struct flags *flags;
    const char *path;
    yaml_document_t document;
    size_t line; /* of the node that was read last, for errors */
};

static const yaml_node_t *node_at(struct config *c, int index)
{
    const yaml_node_t *node = yaml_document_get_node(&c->document, index);

    CHECK(node != NULL);
    c->line = node->start_mark.line + 1;
    return node;
}

/* Works like flags_collect, and adds the position in the file to a reported error. */
static int collect(const struct config *c, int err, const struct why *cause)
{
    struct why why = {""};

    why_set(&why, err, "%s:%zu: %s", c->path, c->line, cause->text);
    return flags_collect(c->flags, err, &why);
}

/* Empty for null, and for a node that is not a scalar. */
static struct view scalar_of(const yaml_node_t *node)
{
    if (node->type != YAML_SCALAR_NODE)
        return view_of_text("");
    const struct view text = view_of(node->data.scalar.value, node->data.scalar.length);
    const bool spells_null = text_equals_in_any_case(text, "null") || text_equals_in_any_case(text, "~");

    return spells_null && node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE ? view_of_text("") : text;
}

static bool is_empty(const yaml_node_t *node)
{
    return node->type == YAML_SCALAR_NODE && scalar_of(node).size == 0;
}

/* Joins the items with commas, as on the command line. False: the node is not a list of scalars. */
static bool join_list(struct config *c, const yaml_node_t *list, struct bytes *out)
{
    if (list->type != YAML_SEQUENCE_NODE)
        return false;
    for (const yaml_node_item_t *i = list->data.sequence.items.start; i < list->data.sequence.items.top; i++) {
        const yaml_node_t *item = node_at(c, *i);

        if (item->type != YAML_SCALAR_NODE)
            return false;
        if (out->size > 0)
            bytes_append_char(out, ',');
        bytes_append(out, item->data.scalar.value, item->data.scalar.length);
    }
    return true;
}

static int read_value(struct config *c, const struct flag *flag, const yaml_node_t *value, struct why *why)
{
    struct bytes list = {.limit = BYTES_NO_LIMIT};
    int err = 0;

    if (value->type == YAML_SCALAR_NODE)
        return flags_set(c->flags, flag, scalar_of(value), why);
    if (join_list(c, value, &list))
        err = flags_set(c->flags, flag, list.size > 0 ? bytes_view(&list) : view_of_text(""), why);
    else
        err = why_set(why, ERR_INVALID, "%s must be a single value or a list of values", flag->name);
    bytes_clear(&list);
    return err;
}

/* The prefixes that turn the keys of a TLS section into flag names. */
struct section {
    const char *prefix, *allowed_prefix;
};

/* An unknown key is an error here, because it may be a misspelt restriction. */
static int read_tls_section(struct config *c, const yaml_node_t *node, struct section section, struct why *why)
{
    if (is_empty(node))
        return 0;
    if (node->type != YAML_MAPPING_NODE)
        return why_set(why, ERR_INVALID, "expected indented settings such as cert-file");
    for (const yaml_node_pair_t *p = node->data.mapping.pairs.start; p < node->data.mapping.pairs.top; p++) {
        const struct view key = scalar_of(node_at(c, p->key));
        const yaml_node_t *value = node_at(c, p->value);
        const char *prefix = view_starts_with(key, view_of_text("allowed-")) ? section.allowed_prefix : section.prefix;
        char name[ETCD_FLAG_NAME_SIZE];

        if (is_empty(value))
            continue;
        snprintf(name, sizeof name, "%s%.*s", prefix, (int)key.size, (const char *)key.data);
        const struct flag *flag = flags_find(view_of_text(name));
        int err = 0;

        if (flag == NULL)
            err = why_set(why, ERR_INVALID, "unknown TLS setting \"%s\": correct or remove it", name + strlen(prefix));
        else
            err = read_value(c, flag, value, why);
        if (collect(c, err, why) != 0)
            return ERR_INVALID;
    }
    return 0;
}

static int read_setting(struct config *c, const yaml_node_pair_t *pair, struct why *why)
{
    const struct view key = scalar_of(node_at(c, pair->key));
    const yaml_node_t *value = node_at(c, pair->value);
    const struct flag *flag = flags_find(key);

    if (flag != NULL)
        return read_value(c, flag, value, why);
    if (text_equals_in_any_case(key, "client-transport-security"))
        return read_tls_section(c, value, (struct section){"", "client-cert-"}, why);
    if (text_equals_in_any_case(key, "peer-transport-security"))
        return read_tls_section(c, value, (struct section){"peer-", "peer-cert-"}, why);
    if (text_equals_in_any_case(key, "<<"))
        return why_set(why, ERR_INVALID, "merge keys (<<) are not supported: write out the settings");
    if (text_equals_in_any_case(key, "discovery-config") && !is_empty(value))
        return why_set(why, ERR_INVALID, "discovery is not supported: list the members in initial-cluster");
    flags_record_unknown(c->flags, key);
    return 0;
}

static int read_document(struct config *c, struct why *why)
{
    const yaml_node_t *root = yaml_document_get_root_node(&c->document);

    if (root == NULL || is_empty(root))
        return 0;
    if (root->type != YAML_MAPPING_NODE)
        return why_set(why, ERR_INVALID, "expected YAML settings such as \"name: default\"");
    for (const yaml_node_pair_t *p = root->data.mapping.pairs.start; p < root->data.mapping.pairs.top; p++)
        if (collect(c, read_setting(c, p, why), why) != 0)
            return ERR_INVALID;
    return 0;
}

int flags_read_file(struct flags *f, const char *path, struct why *why)
{
    struct config c = {.flags = f, .path = path, .line = 1};
    struct why cause = {""};
    yaml_parser_t parser;
    FILE *file = fopen(path, "re");
    int err = 0;

    if (file == NULL)
        return why_set(why, ERR_INVALID, "cannot read --config-file %s: %s", path, strerror(errno));
    CHECK_ALLOC(yaml_parser_initialize(&parser));
    yaml_parser_set_input_file(&parser, file);
    if (yaml_parser_load(&parser, &c.document)) {
        err = read_document(&c, &cause);
        yaml_document_delete(&c.document);
    } else if (ferror(file)) {
        err = why_set(&cause, ERR_INVALID, "%s", strerror(errno));
    } else {
        c.line = parser.problem_mark.line + 1;
        err = why_set(&cause, ERR_INVALID, "invalid YAML: %s%s", parser.problem != NULL ? parser.problem : "too large",
                      parser.error == YAML_READER_ERROR ? "; save the file as UTF-8" : "");
    }
    yaml_parser_delete(&parser);
    fclose(file);
    return err != 0 ? why_set(why, err, "%s:%zu: %s", path, c.line, cause.text) : 0;
}
