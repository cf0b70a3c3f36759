/* Reads etcd's --config-file: a YAML mapping of flag names, with two nested mappings for TLS. */
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "base/check.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/yaml_syntax.h"
#include "cmd/as_etcd/flags.h"
#include "cmd/limits.h"

enum side { CLIENTS, PEERS, SIDES };

/* The keys of the two TLS sections. A key without a flag is valid, and has no effect. */
static const char *const section_names[SIDES] = {"client-transport-security", "peer-transport-security"};
static const struct {
    const char *key;
    const char *flags[SIDES];
} tls_keys[] = {
    {"allowed-cn", {"client-cert-allowed-cn", "peer-cert-allowed-cn"}},
    {"allowed-hostname", {"client-cert-allowed-hostname", "peer-cert-allowed-hostname"}},
    {"auto-tls", {"auto-tls", "peer-auto-tls"}},
    {"cert-file", {"cert-file", "peer-cert-file"}},
    {"client-cert-auth", {"client-cert-auth", "peer-client-cert-auth"}},
    {"client-cert-file", {"client-cert-file", "peer-client-cert-file"}},
    {"client-key-file", {"client-key-file", "peer-client-key-file"}},
    {"key-file", {"key-file", "peer-key-file"}},
    {"skip-client-san-verification", {NULL, "peer-skip-client-san-verification"}},
    {"trusted-ca-file", {"trusted-ca-file", "peer-trusted-ca-file"}},
    {NULL, {"client-crl-file", "peer-crl-file"}}, /* only on the command line */
};

struct config {
    struct flags *flags;
    const char *path;
    yaml_document_t document;
    size_t line;                         /* of the node that was read last, for errors */
    size_t expanded_size;                /* see check_expansion */
    const yaml_node_t *sections[SIDES];  /* NULL if the file lacks the section */
    enum side side;                      /* of the section that is being read */
    bool section_has_certificate[SIDES]; /* true if it sets cert-file or auto-tls */
};

/* ---- nodes ---- */

static const yaml_node_t *node_at(struct config *c, int index)
{
    const yaml_node_t *node = yaml_document_get_node(&c->document, index);

    CHECK(node != NULL);
    c->line = node->start_mark.line + 1;
    return node;
}

/* Works like flags_collect, and adds the position in the file to a reported error. */
static enum err collect(const struct config *c, enum err err, const struct why *cause)
{
    struct why why = {};

    why_printf(&why, "%s:%zu: %s", c->path, c->line, cause->text);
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

/* Returns 0 for a node that is not a list. */
static size_t item_count(const yaml_node_t *node)
{
    if (node->type != YAML_SEQUENCE_NODE)
        return 0;
    return (size_t)(node->data.sequence.items.top - node->data.sequence.items.start);
}

static const yaml_node_t *item_at(struct config *c, const yaml_node_t *list, size_t i)
{
    return node_at(c, list->data.sequence.items.start[i]);
}

/* Returns 0 for a node that is not a mapping. */
static size_t pair_count(const yaml_node_t *node)
{
    if (node->type != YAML_MAPPING_NODE)
        return 0;
    return (size_t)(node->data.mapping.pairs.top - node->data.mapping.pairs.start);
}

typedef enum err read_pair(struct config *c, struct view key, const yaml_node_t *value, struct why *why);
static enum err read_mapping(struct config *c, const yaml_node_t *node, read_pair *read, struct why *why);

/* A later setting replaces an earlier one, and the first mapping of a list has priority. */
static enum err read_merged(struct config *c, const yaml_node_t *node, read_pair *read, struct why *why)
{
    enum err err = 0;

    if (node->type != YAML_SEQUENCE_NODE)
        return read_mapping(c, node, read, why);
    for (size_t i = item_count(node); i > 0 && err == 0; i--)
        err = read_mapping(c, item_at(c, node, i - 1), read, why);
    return err;
}

/* Calls `read` for each pair, including those that a merge key (<<) refers to. */
static enum err read_mapping(struct config *c, const yaml_node_t *node, read_pair *read, struct why *why)
{
    if (node->type != YAML_MAPPING_NODE)
        return why_set(why, ERR_INVALID, "expected YAML settings of the form \"key: value\"");
    for (size_t i = 0; i < pair_count(node); i++) {
        const struct view key = scalar_of(node_at(c, node->data.mapping.pairs.start[i].key));
        const yaml_node_t *value = node_at(c, node->data.mapping.pairs.start[i].value);
        const enum err err =
            view_equal(key, view_of_text("<<")) ? read_merged(c, value, read, why) : read(c, key, value, why);

        if (collect(c, err, why) != 0)
            return ERR_INVALID;
    }
    return 0;
}

/* ---- settings ---- */

/* Joins the items with commas, as on the command line. False: the node is not a list of scalars. */
static bool join_list(struct config *c, const yaml_node_t *list, struct bytes *out)
{
    if (list->type != YAML_SEQUENCE_NODE)
        return false;
    for (size_t i = 0; i < item_count(list); i++) {
        const yaml_node_t *item = item_at(c, list, i);

        if (item->type != YAML_SCALAR_NODE)
            return false;
        if (out->size > 0)
            bytes_append_char(out, ',');
        bytes_append(out, item->data.scalar.value, item->data.scalar.length);
    }
    return true;
}

static enum err read_value(struct config *c, const struct flag *flag, const yaml_node_t *value, struct why *why)
{
    bytes_auto_t list = {.limit = BYTES_NO_LIMIT};
    enum err err = 0;

    if (value->type == YAML_SCALAR_NODE)
        return flags_set(c->flags, flag, scalar_of(value), why);
    if (join_list(c, value, &list))
        err = flags_set(c->flags, flag, list.size > 0 ? bytes_view(&list) : view_of_text(""), why);
    else
        err = why_set(why, ERR_INVALID, "%s must be a single value or a list of values", flag->name);
    return err;
}

static bool is_off(const yaml_node_t *value)
{
    return is_empty(value) || text_equals_in_any_case(scalar_of(value), "false");
}

/* etcd ignores the key too, but it may be a misspelt or misplaced restriction. */
static void ignore_tls_key(struct config *c, struct view key, const yaml_node_t *value)
{
    bytes_auto_t name = {.limit = ETCD_FLAG_NAME_SIZE};

    if (is_off(value))
        return;
    text_percent_encode(&name, key);
    flags_warn(c->flags,
               "%.*s in line %zu of --config-file has no effect in a TLS section, as in etcd; correct or remove it",
               (int)name.size, name.size > 0 ? (const char *)name.data : "", value->start_mark.line + 1);
}

/* etcd ignores these in a section, but release 0.9.0 enforces them there. */
static bool restricts_protocol(struct view key, const yaml_node_t *value)
{
    if (text_equals_in_any_case(key, "cipher-suites"))
        return item_count(value) > 0 || scalar_of(value).size > 0;
    if (text_equals_in_any_case(key, "tls-min-version"))
        return text_equals_in_any_case(scalar_of(value), "TLS1.3");
    return false;
}

static enum err read_tls_setting(struct config *c, struct view key, const yaml_node_t *value, struct why *why)
{
    for (size_t i = 0; i < countof(tls_keys); i++) {
        const char *flag = tls_keys[i].flags[c->side];

        if (tls_keys[i].key != NULL && text_equals_in_any_case(key, tls_keys[i].key))
            return flag != NULL ? read_value(c, flags_find(view_of_text(flag)), value, why) : 0;
    }
    if (c->side == CLIENTS && restricts_protocol(key, value))
        return why_set(why, ERR_INVALID, "%.*s has no effect in a TLS section: move it to the top level, or remove it",
                       (int)key.size, (const char *)key.data);
    ignore_tls_key(c, key, value);
    return 0;
}

/* As in etcd, a repeated section replaces the earlier one as a whole. */
static enum err find_section(struct config *c, struct view key, const yaml_node_t *value, struct why *)
{
    for (enum side side = CLIENTS; side < SIDES; side++)
        if (text_equals_in_any_case(key, section_names[side]))
            c->sections[side] = is_empty(value) ? NULL : value;
    return 0;
}

static enum err read_section(struct config *c, enum side side, struct why *why)
{
    if (c->sections[side] == NULL)
        return 0;
    c->side = side;
    c->line = c->sections[side]->start_mark.line + 1;
    const enum err err = collect(c, read_mapping(c, c->sections[side], read_tls_setting, why), why);

    c->section_has_certificate[side] = flags_get(c->flags, side == PEERS ? "peer-cert-file" : "cert-file") != NULL ||
                                       flags_get(c->flags, side == PEERS ? "peer-auto-tls" : "auto-tls") != NULL;
    return err;
}

/* Returns SIDES for a flag that does not belong to TLS. */
static enum side side_of(const struct flag *flag)
{
    for (size_t i = 0; i < countof(tls_keys); i++)
        for (enum side side = CLIENTS; side < SIDES; side++)
            if (tls_keys[i].flags[side] != NULL && strcmp(tls_keys[i].flags[side], flag->name) == 0)
                return side;
    return SIDES;
}

/* etcd ignores TLS settings outside their section. If that has no certificate, the member would
 * then have no TLS at all, so it does not start. */
static enum err read_misplaced(struct config *c, const struct flag *flag, const yaml_node_t *value, struct why *why)
{
    const enum side side = side_of(flag);

    if (is_off(value))
        return 0;
    if (flags_get(c->flags, flag->name) == NULL) {
        if (!c->section_has_certificate[side])
            return why_set(why, ERR_INVALID,
                           "%s has no effect at the top level: move it into %s with ALL other TLS settings, above all "
                           "client-cert-auth and trusted-ca-file; there they have no prefix peer-, and a revocation "
                           "list needs the command line",
                           flag->name, section_names[side]);
        c->flags->misplaced = flag->name;
    }
    flags_warn(c->flags,
               "%s has no effect at the top level of --config-file, as in etcd; move it into its TLS section, "
               "or remove it",
               flag->name);
    return 0;
}

static enum err read_setting(struct config *c, struct view key, const yaml_node_t *value, struct why *why)
{
    const struct flag *flag = flags_find(key);

    if (text_equals_in_any_case(key, section_names[CLIENTS]) || text_equals_in_any_case(key, section_names[PEERS]))
        return 0;
    if (text_equals_in_any_case(key, "discovery-config") && !is_empty(value))
        return flags_set(c->flags, flags_find(view_of_text("discovery")), key, why);
    if (flag == NULL)
        flags_record_unknown(c->flags, key);
    else if (side_of(flag) != SIDES)
        return read_misplaced(c, flag, value, why);
    else
        return read_value(c, flag, value, why);
    return 0;
}

/* ---- the file ---- */

static enum err refuse_depth(struct why *why)
{
    return why_set(why, ERR_INVALID, "the YAML is nested more than %u levels deep, or an alias refers to itself",
                   ETCD_CONFIG_DEPTH_MAX);
}

/* Aliases let a short file describe a huge or endless document. This visits each node as often as
 * it is referred to, within the limits, so that the code above needs no limits of its own. */
static enum err check_expansion(struct config *c, const yaml_node_t *node, unsigned depth, struct why *why)
{
    enum err err = 0;

    c->expanded_size += 1 + scalar_of(node).size;
    if (c->expanded_size > ETCD_CONFIG_MAX_BYTES)
        return why_set(why, ERR_INVALID, "the aliases expand to more than %u bytes: write out the settings",
                       ETCD_CONFIG_MAX_BYTES);
    if (depth > ETCD_CONFIG_DEPTH_MAX)
        return refuse_depth(why);
    for (size_t i = 0; i < item_count(node) && err == 0; i++)
        err = check_expansion(c, item_at(c, node, i), depth + 1, why);
    for (size_t i = 0; i < pair_count(node) && err == 0; i++) {
        err = check_expansion(c, node_at(c, node->data.mapping.pairs.start[i].key), depth + 1, why);
        if (err == 0)
            err = check_expansion(c, node_at(c, node->data.mapping.pairs.start[i].value), depth + 1, why);
    }
    return err;
}

static enum err read_document(struct config *c, struct why *why)
{
    const yaml_node_t *root = yaml_document_get_root_node(&c->document);

    if (root == NULL || is_empty(root))
        return 0;
    enum err err = check_expansion(c, root, 0, why);

    if (err == 0)
        err = read_mapping(c, root, find_section, why);
    for (enum side side = CLIENTS; side < SIDES && err == 0; side++)
        err = read_section(c, side, why);
    if (err == 0)
        err = read_mapping(c, root, read_setting, why);
    return err;
}

/* The time that libyaml needs to load a document grows with the square of its depth, and of the
 * number of its anchors or directives. This pass stops at any of the limits. It leaves syntax
 * errors to the loader. */
static enum err check_shape(struct config *c, struct view text, struct why *why)
{
    yaml_parser_t parser;
    yaml_event_t event;
    unsigned depth = 0, count = 0;
    bool has_ended = false;
    enum err err = 0;

    c->line = yaml_syntax_find_excess_directive(text);
    if (c->line != 0)
        return why_set(why, ERR_INVALID, "the %%TAG directives are too many or too long: remove them");
    CHECK_ALLOC(yaml_parser_initialize(&parser));
    yaml_parser_set_input_string(&parser, text.data, text.size);
    while (err == 0 && !has_ended && yaml_parser_parse(&parser, &event)) {
        c->line = event.start_mark.line + 1;
        depth += event.type == YAML_SEQUENCE_START_EVENT || event.type == YAML_MAPPING_START_EVENT;
        depth -= event.type == YAML_SEQUENCE_END_EVENT || event.type == YAML_MAPPING_END_EVENT;
        has_ended = event.type == YAML_DOCUMENT_END_EVENT || event.type == YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
        if (depth > ETCD_CONFIG_DEPTH_MAX)
            err = refuse_depth(why);
        else if (++count > ETCD_CONFIG_NODES_MAX)
            err = why_set(why, ERR_INVALID, "the file has more than %u keys and values", ETCD_CONFIG_NODES_MAX);
    }
    yaml_parser_delete(&parser);
    return err;
}

static enum err read_text(struct config *c, struct view text, struct why *why)
{
    yaml_parser_t parser;
    enum err err = check_shape(c, text, why);

    if (err != 0)
        return err;
    c->line = 1;
    CHECK_ALLOC(yaml_parser_initialize(&parser));
    yaml_parser_set_input_string(&parser, text.data, text.size);
    if (yaml_parser_load(&parser, &c->document)) {
        err = read_document(c, why);
        yaml_document_delete(&c->document);
    } else {
        c->line = parser.problem_mark.line + 1;
        err = why_set(why, ERR_INVALID, "invalid YAML: %s", parser.problem != NULL ? parser.problem : "too large");
    }
    yaml_parser_delete(&parser);
    return err;
}

enum err flags_read_file(struct flags *f, const char *path, struct why *why)
{
    struct config c = {.flags = f, .path = path, .line = 1};
    struct why cause = {};
    text_file_auto_t file = {};

    if (text_file_load(&file, path, ETCD_CONFIG_MAX_BYTES, TEXT_FILE_STRICT, &cause) != 0)
        return why_set(why, ERR_INVALID, "cannot read --config-file %s: %s", path, cause.text);
    if (read_text(&c, file.text, &cause) != 0)
        return why_set(why, ERR_INVALID, "%s:%zu: %s", path, c.line, cause.text);
    return 0;
}
