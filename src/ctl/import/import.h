/* import.h -- the steps of the subcommand import. Each function exits if its input is invalid. */
#ifndef CTL_IMPORT_IMPORT_H
#define CTL_IMPORT_IMPORT_H

#include <stdint.h>

#include "ctl/ctl.h"
#include "ctl/import/tree.h"

#define IMPORT_FORMATS           "env, json, yaml, properties, consul or etcd"
#define IMPORT_CONVERSION_ADVICE "convert it to JSON with the command in raftd-recipes(7), and use -format json"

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
/* Exits if all values are empty, as in the output of etcdctl get --keys-only. */
void import_require_values(const struct source *s, const struct tree_node *keys);
/* Returns a message if a supposed .env file seems to have another format, and otherwise NULL. */
const char *import_guess_other_format(const struct source *s);

/* Returns a sorted mapping from keys to scalars. A scalar's key is the prefix followed by its path
 * from the root: with the prefix app/, {"db":{"hosts":["a"]}} becomes {"app/db/hosts/0":"a"}. */
const struct tree_node *import_flatten(struct tree *t, const struct tree_node *root, struct view prefix);

/* These functions warn of what raftctl run would do with the result of import_flatten, and with
 * that of import_parse_env. */
void import_warn_of_rejected_names(const struct source *s, const struct tree_node *keys, size_t prefix_size);
void import_warn_of_converted_names(const struct source *s, const struct tree_node *variables);

#endif
