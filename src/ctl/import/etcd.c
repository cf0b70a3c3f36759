/* Parses the output of etcdctl get -w json, which is also the response of /v3/kv/range:
 * {"header":{...},"kvs":[{"key":"YXBwL3BvcnQ=","mod_revision":3,"value":"ODA="}, ...],"count":1}.
 * etcd omits every field that is empty or zero. */
#include "base/json_events.h"
#include "ctl/args/consent.h"
#include "ctl/import/import.h"
#include "ctl/io/output.h"
#include "wire/base64.h"

#define ADVICE "use the output of etcdctl get --prefix PREFIX -w json"

/* The names in the first two levels of a text, as far as they identify etcd's output. */
struct outline {
    size_t top_names;
    bool is_in_header, has_kvs, has_cluster_id, has_raft_term;
};

static void note_name(struct outline *o, struct view name, size_t depth)
{
    if (depth == 1) {
        o->top_names++;
        o->is_in_header = view_equal(name, view_of_text("header"));
        o->has_kvs |= view_equal(name, view_of_text("kvs"));
    } else if (depth == 2 && o->is_in_header) {
        o->has_cluster_id |= view_equal(name, view_of_text("cluster_id"));
        o->has_raft_term |= view_equal(name, view_of_text("raft_term"));
    }
}

/* This builds no document, because the limits of a tree would not apply to it. */
bool import_is_etcd(const struct source *s)
{
    struct outline o = {};
    struct json_events events;
    enum json_event event;

    if (strstr(s->text, "\"raft_term\"") == NULL) /* most files are not read twice */
        return false;
    json_events_init(&events, s->text);
    do {
        event = json_events_next(&events);
        if (event == JSON_EVENT_NAME)
            note_name(&o, bytes_view(&events.text), json_events_depth(&events));
    } while (event != JSON_EVENT_END && event != JSON_EVENT_FAULT);
    json_events_clear(&events);
    return o.has_cluster_id && o.has_raft_term && (o.has_kvs || o.top_names == 1);
}

/* Returns an empty scalar if the entry lacks the field. */
static const struct tree_node *decode_field(struct tree *t, const struct tree_node *entry, const char *name)
{
    const struct tree_node *encoded = tree_find_scalar(entry, name);
    bytes_auto_t decoded = {.limit = BYTES_NO_LIMIT};

    if (encoded == NULL)
        return tree_new_node(t, TREE_SCALAR, entry->line);
    if (!base64_decode(&decoded, encoded->text))
        source_refuse(&t->source, encoded->line, "a %s is not base64: " ADVICE, name);
    return tree_new_scalar(t, bytes_view(&decoded), encoded->line);
}

static bool has_other_text(const struct tree_node *mapping, const char *name, const char *text)
{
    const struct tree_node *field = tree_find_scalar(mapping, name);

    return field != NULL && !view_equal(field->text, view_of_text(text));
}

/* The file lacks the TTLs. Without its lease, a lock or a service's registration never expires. */
static void object_to_leases(const struct arguments *args, const struct key_names *leased)
{
    if (leased->count == 0)
        return;
    if (!args->skip_ttl && !args->include_ttl)
        consent_object("the file has %s with a lease (%s): add -skip-ttl to leave such keys out, or -include-ttl to "
                       "import them as permanent keys",
                       output_keys(leased->count).text, leased->text);
    if (args->skip_ttl && args->prune)
        consent_object_unless_forced(args, PROBLEM_PRUNE,
                                     "-prune would also delete the keys that -skip-ttl leaves out (%s): omit -prune",
                                     leased->text);
}

static void add_entries(struct tree *t, struct tree_node *mapping, const struct tree_node *entries)
{
    struct key_names leased = {};

    for (size_t i = 0; i < entries->count; i++) {
        const struct tree_node *entry = entries->children[i].value;

        if (tree_find_scalar(entry, "key") == NULL)
            source_refuse(&t->source, entry->line, "an entry lacks \"key\": " ADVICE);
        const struct tree_node *key = decode_field(t, entry, "key");
        const bool has_lease = has_other_text(entry, "lease", "0");

        if (has_lease)
            key_names_add(&leased, key->text);
        if (!has_lease || !t->args->skip_ttl)
            tree_add_child(t, mapping, (struct tree_child){.name = key, .value = decode_field(t, entry, "value")});
    }
    object_to_leases(t->args, &leased);
}

static void object_to_cut_range(const struct arguments *args)
{
    if (args->prune)
        consent_object_unless_forced(args, PROBLEM_PRUNE,
                                     "the file has only the first keys of its range, and -prune would also delete the "
                                     "others: omit etcdctl's --limit");
    else
        consent_object_unless_forced(args, PROBLEM_INCOMPLETE,
                                     "the file has only the first keys of its range: omit etcdctl's --limit");
}

static bool has_only_empty_values(const struct tree_node *mapping)
{
    for (size_t i = 0; i < mapping->count; i++)
        if (mapping->children[i].value->text.size > 0)
            return false;
    return mapping->count > 0;
}

const struct tree_node *import_parse_etcd(struct tree *t)
{
    const struct tree_node *root = import_parse_json(t);
    const struct tree_node *entries = tree_find_child(root, "kvs");
    struct tree_node *mapping = tree_new_node(t, TREE_MAPPING, root->line);

    if (entries == NULL && tree_find_child(root, "header") != NULL) /* no key has matched */
        return mapping;
    if (entries == NULL || entries->kind != TREE_LIST)
        source_refuse(&t->source, root->line, "the top level has no list \"kvs\": " ADVICE);
    if (has_other_text(root, "more", "false"))
        object_to_cut_range(t->args);
    add_entries(t, mapping, entries);
    tree_finish_mapping(t, mapping);
    if (has_only_empty_values(mapping))
        consent_object_unless_forced(t->args, PROBLEM_EMPTY, "all values are empty: omit etcdctl's --keys-only");
    return mapping;
}
