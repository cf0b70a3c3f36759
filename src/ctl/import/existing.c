/* Compares the keys of a file with those of the cluster, for an import without -prune. It lists
 * only names, because the values do not matter, and the prefix may have far more than the file. */
#include <ctype.h>
#include <err.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/client/fields.h"
#include "ctl/import/import.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/limits.h"
#include "wire/key.h"

struct comparison {
    struct ctl *ctl;
    const struct flat_file *file;
    bool *expires; /* for each key of the file: whether it has a TTL or a lease in the cluster */
    struct key_names expiring, left_in_lists;
    struct key_names *others;
};

/* Consecutive keys of the file. */
struct key_range {
    const struct tree_child *begin, *end;
};

static int compare_with_name(const void *key, const void *child)
{
    return view_compare(*(const struct view *)key, ((const struct tree_child *)child)->name->text);
}

static const struct tree_child *find(const struct tree_node *mapping, struct view name)
{
    if (mapping->count == 0)
        return NULL;
    return bsearch(&name, mapping->children, mapping->count, sizeof *mapping->children, compare_with_name);
}

/* Returns whether the key is the path of one of the lists, followed by an index. */
static bool is_in_list(const struct tree_node *lists, struct view key)
{
    for (size_t end = 1; end <= key.size; end++) {
        const bool ends_index = isdigit(key.data[end - 1]) && (end == key.size || key.data[end] == '/');

        for (size_t begin = end; ends_index && begin > 0 && isdigit(key.data[begin - 1]); begin--)
            if (find(lists, view_of(key.data, begin - 1)) != NULL)
                return true;
    }
    return false;
}

static void compare_item(struct comparison *c, const json_t *item)
{
    uint8_t space[COMMAND_KEY_MAX];
    struct view key;

    if (key_decode(field_view(item, "key"), space, &key) != 0)
        errx(EXIT_NOT_APPLIED, "the response is malformed: try again");
    const struct tree_child *imported = find(c->file->keys, key);

    if (imported == NULL) {
        key_names_add(is_in_list(c->file->lists, key) ? &c->left_in_lists : c->others, key);
    } else if (field_exists(item, "ttl") || field_exists(item, "lease_ttl")) {
        c->expires[imported - c->file->keys->children] = true;
        key_names_add(&c->expiring, key);
    }
}

/* Returns false if the user may not list the prefix. */
static bool compare_prefix(struct comparison *c, struct view prefix)
{
    struct client *client = &c->ctl->client;
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};
    json_auto_t *page = NULL;

    text_percent_encode(&encoded, prefix);
    bytes_append_char(&encoded, '\0');
    do {
        struct request list = {.is_part = page != NULL};

        http_set_path(&list.http, "/db/?prefix=%s&limit=%u", encoded.data, IMPORT_PAGE_KEYS);
        if (page != NULL)
            http_add_to_path(&list.http, "&after=%s", field_text(page, "next"));
        const enum outcome outcome = client_request(client, &list);
        http_request_clear(&list.http);
        if (client->response.status == HTTP_FORBIDDEN)
            return false;
        if (outcome != OUTCOME_DONE)
            client_exit(client, outcome);
        json_decref(page);
        page = fields_parse(&client->body);

        const json_t *items = json_object_get(page, "items");
        if (items == NULL)
            errx(EXIT_NOT_APPLIED, "the response is malformed: try again");
        for (size_t i = 0; i < json_array_size(items); i++)
            compare_item(c, json_array_get(items, i));
    } while (field_has_text(page, "next"));
    return true;
}

static struct view common_prefix(struct key_range keys)
{
    const struct view first = keys.begin->name->text, last = keys.end[-1].name->text;
    size_t size = 0;

    while (size < first.size && size < last.size && first.data[size] == last.data[size])
        size++;
    return view_of(first.data, size);
}

/* The user may have a separate permission for each part of the keys, so a range that cannot be
 * listed is divided. Returns false at the first key that cannot be listed. */
static bool compare_in_parts(struct comparison *c, struct key_range keys)
{
    const struct view prefix = common_prefix(keys);

    if (compare_prefix(c, prefix))
        return true;
    if (keys.begin->name->text.size == prefix.size)
        return false;
    for (struct key_range part = {.end = keys.begin}; part.end < keys.end;) {
        const struct view longer = view_of(part.end->name->text.data, prefix.size + 1);

        part.begin = part.end;
        while (part.end < keys.end && view_starts_with(part.end->name->text, longer))
            part.end++;
        if (!compare_in_parts(c, part))
            return false;
    }
    return true;
}

static bool compare_all(struct comparison *c, struct view prefix)
{
    const struct tree_node *keys = c->file->keys;
    /* With -all, the other keys are those of all applications, and matter only for lists. */
    const bool needs_other_keys = prefix.size > 0 || c->file->lists->count > 0;

    if (needs_other_keys && compare_prefix(c, prefix))
        return true;
    return compare_in_parts(c, (struct key_range){keys->children, keys->children + keys->count});
}

const struct tree_node *import_compare(struct ctl *ctl, struct tree *t, const struct flat_file *file,
                                       struct view prefix, struct key_names *others)
{
    const struct arguments *args = &ctl->args;
    struct comparison c = {
        .ctl = ctl, .file = file, .expires = xcalloc(file->keys->count, sizeof *c.expires), .others = others};
    struct tree_node *written = tree_new_node(t, TREE_MAPPING, file->keys->line);

    if (!compare_all(&c, prefix) && !args->include_ttl)
        consent_object("import cannot tell whether it would remove a TTL or a lease (%s): check the permissions, or "
                       "add -include-ttl",
                       ctl->client.response.why.text);
    if (c.expiring.count > 0 && !args->include_ttl && !args->skip_ttl)
        consent_object("%s would lose a TTL or a lease (%s): add -include-ttl to overwrite such keys, or -skip-ttl to "
                       "keep them",
                       output_keys(c.expiring.count).text, c.expiring.text);
    if (c.left_in_lists.count > 0)
        consent_object_unless_forced(args, PROBLEM_INCOMPLETE,
                                     "%s would remain in a list that the file replaces (%s): add -prune to delete all "
                                     "keys that the file lacks",
                                     output_keys(c.left_in_lists.count).text, c.left_in_lists.text);
    for (size_t i = 0; i < file->keys->count; i++)
        if (!c.expires[i] || !args->skip_ttl)
            tree_append_child(written, file->keys->children[i]);
    free(c.expires);
    return written;
}
