/* import.h -- the steps of the subcommand import. Each function exits if its input is invalid, and
 * objects (consent.h) if something would be lost. */
#ifndef CTL_IMPORT_IMPORT_H
#define CTL_IMPORT_IMPORT_H

#include <stdint.h>

#include "ctl/ctl.h"
#include "ctl/import/tree.h"
#include "ctl/io/key_names.h"

#define IMPORT_FORMATS "env, json, yaml, properties, consul or etcd"

/* Imports a JSON Lines file, honouring -dry-run. Returns the number of keys. */
uint64_t import_lines(struct ctl *ctl);

/* These functions parse the tree's source, and return the root node. */
const struct tree_node *import_parse_env(struct tree *t);
const struct tree_node *import_parse_json(struct tree *t);
const struct tree_node *import_parse_yaml(struct tree *t);
const struct tree_node *import_parse_properties(struct tree *t);
const struct tree_node *import_parse_consul(struct tree *t);
const struct tree_node *import_parse_etcd(struct tree *t);
/* Returns whether the source is the output of etcdctl get -w json. */
bool import_is_etcd(const struct source *s);
/* Returns whether the result of import_parse_json is the output of consul kv export. */
bool import_is_consul(const struct tree_node *root);

/* Two sorted mappings. */
struct flat_file {
    const struct tree_node *keys;  /* from keys to scalars */
    const struct tree_node *lists; /* from the prefix of each list's keys to the list */
};

/* A scalar's key is the prefix followed by its path from the root: with the prefix app/,
 * {"db":{"hosts":["a"]}} has the keys {"app/db/hosts/0":"a"}, and the list app/db/hosts/. */
struct flat_file import_flatten(struct tree *t, const struct tree_node *root, struct view prefix);
/* Compares the file, which must have a key, with the cluster. Returns the keys that are to be
 * written, and adds the harmless keys that the file lacks to `others`. */
const struct tree_node *import_compare(struct ctl *ctl, struct tree *t, const struct flat_file *file,
                                       struct view prefix, struct key_names *others);

/* These functions warn of what raftctl run would do with the keys of import_flatten, and with
 * the result of import_parse_env. */
void import_warn_of_rejected_names(const struct source *s, const struct tree_node *keys, size_t prefix_size);
void import_warn_of_converted_names(const struct source *s, const struct tree_node *variables);

#endif
