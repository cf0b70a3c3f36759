/* Warns of imported names that raftctl run would reject or change. They are valid keys, and the
 * user may never call run, so they are not errors. */
#include <err.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/import/definitions.h"
#include "ctl/import/import.h"
#include "ctl/limits.h"
#include "ctl/process/variable_name.h"

struct rejections {
    const struct source *source;
    struct definitions variables; /* the key that sets each */
    size_t count;
};

/* run needs a prefix. After an import without one, the first directory is the likely choice. */
static struct view path_of(struct view key, size_t prefix_size)
{
    struct view path = view_of(key.data + prefix_size, key.size - prefix_size);

    if (prefix_size == 0 && memchr(path.data, '/', path.size) != NULL)
        (void)text_cut(&path, '/');
    return path;
}

/* In a properties file, each further line of a pasted private key becomes a name without a value,
 * apart from any base64 padding. */
static bool may_be_secret(const struct tree_child *pair)
{
    return text_trim(pair->value->text, "= \t").size == 0;
}

/* Returns the key with the variable's name in place of the path, or NULL if run cannot set it. The
 * caller frees the result. */
static char *check_name(struct rejections *r, const struct tree_child *pair, struct view path)
{
    const struct tree_node *key = pair->name;
    const char *error = variable_name_error(path, NULL);
    struct bytes scoped = {.limit = BYTES_NO_LIMIT};

    if (error != NULL) {
        if (++r->count <= IMPORT_WARNINGS_MAX)
            source_warn(r->source, key->line, "%s: raftctl run rejects this name: %s",
                        may_be_secret(pair) ? "a name without a value" : (const char *)path.data, error);
        return NULL;
    }
    char *variable = variable_name_new(path);
    bytes_append(&scoped, key->text.data, key->text.size - path.size);
    bytes_append_text(&scoped, variable);
    const struct tree_node *other = definitions_find(&r->variables, bytes_view(&scoped));

    if (other != NULL) {
        if (++r->count <= IMPORT_WARNINGS_MAX)
            source_warn(r->source, key->line, "%s: raftctl run rejects this name, because %s also sets %s: rename one",
                        path.data, other->text.data, variable);
    } else if (variable_name_is_reserved(variable)) {
        if (++r->count <= IMPORT_WARNINGS_MAX)
            source_warn(r->source, key->line, "%s: raftctl run sets this variable only with -allow %s", path.data,
                        variable);
    }
    definitions_set(&r->variables, bytes_view(&scoped), key);
    free(variable);
    return (char *)scoped.data;
}

void import_warn_of_rejected_names(const struct source *s, const struct tree_node *keys, size_t prefix_size)
{
    struct rejections r = {.source = s};
    char **defined = xcalloc(keys->count + 1, sizeof *defined);

    for (size_t i = 0; i < keys->count; i++) {
        const struct tree_child *pair = &keys->children[i];

        defined[i] = check_name(&r, pair, path_of(pair->name->text, prefix_size));
    }
    if (r.count > IMPORT_WARNINGS_MAX)
        warnx("warning: raftctl run rejects %zu names in total", r.count);
    definitions_clear(&r.variables);
    for (size_t i = 0; i < keys->count; i++)
        free(defined[i]);
    free(defined);
}

static bool is_converted(struct view name)
{
    if (variable_name_error(name, NULL) != NULL)
        return false;
    char *variable = variable_name_new(name);
    const bool differs = !view_equal(name, view_of_text(variable));

    free(variable);
    return differs;
}

void import_warn_of_converted_names(const struct source *s, const struct tree_node *variables)
{
    size_t count = 0;

    for (size_t i = 0; i < variables->count; i++) {
        const struct tree_node *name = variables->children[i].name;

        if (is_converted(name->text) && ++count <= IMPORT_WARNINGS_MAX)
            source_warn(s, name->line,
                        "%s: raftctl run converts this name to upper case (see -keep-case), and any hyphen or dot to _",
                        name->text.data);
    }
    if (count > IMPORT_WARNINGS_MAX)
        warnx("warning: raftctl run converts %zu names in total", count);
}
