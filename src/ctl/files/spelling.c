/* Only the file system knows its rules for case, so it is asked about each name. */
#include "ctl/files/spelling.h"

#include <ctype.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/files/directory_aliases.h"

void spellings_add(struct spellings *s, struct view name)
{
    if (s->count == s->capacity) {
        s->capacity = 2 * s->capacity + 1;
        s->items = xrealloc(s->items, s->capacity * sizeof *s->items);
    }
    s->items[s->count++] = (struct spelling){.name = text_new(name)};
}

static bool may_have_upper_case(struct view name)
{
    for (size_t i = 0; i < name.size; i++)
        if (!isascii(name.data[i]) || isupper(name.data[i]))
            return true;
    return false;
}

/* A probe writes to the directory, which an export without changes should not do. */
static bool needs_probe(const struct spellings *s, const struct directory *directory)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct view name = view_of_text(s->items[i].name);

        if (may_have_upper_case(name) && directory_find_entry(directory, name) == NULL)
            return true;
    }
    return false;
}

static char *listed_name_new(struct directory *directory, const char *name)
{
    struct bytes listed = {.limit = BYTES_NO_LIMIT};

    for (struct view rest = view_of_text(name); rest.size > 0;) {
        const struct view part = text_cut(&rest, '/');

        if (may_have_upper_case(part))
            directory_probe_spelling(directory, part, &listed);
        else
            bytes_append(&listed, part.data, part.size);
        bytes_append_char(&listed, rest.size > 0 ? '/' : '\0');
    }
    return (char *)listed.data;
}

/* Returns `name` up to the end of the component that follows `beginning`. */
static struct view extend(const char *name, struct view beginning)
{
    return view_of(name, beginning.size + 1 + strcspn(name + beginning.size + 1, "/"));
}

/* `owners` maps each listed path to the spelling that has claimed it first, which is returned. */
static struct view claim(json_t *owners, struct view listed, struct view own)
{
    char *path = text_new(listed);

    if (json_object_get(owners, path) == NULL)
        CHECK_ALLOC(json_object_set_new_nocheck(owners, path, json_stringn_nocheck((const char *)own.data, own.size)) ==
                    0);
    const char *owner = json_string_value(json_object_get(owners, path));
    free(path);
    return view_of_text(owner);
}

enum claims { CLAIM_UNCHANGED_PATHS, CLAIM_ALL_PATHS };

/* Claims the item's directories and its file, and returns its rival or NULL. */
static const char *claim_paths(const struct spellings *s, const struct spelling *item, json_t *owners,
                               enum claims claims)
{
    struct view own = {}, listed = {};

    while (item->name[own.size] != '\0') {
        own = extend(item->name, own);
        listed = extend(item->listed, listed);
        if (claims == CLAIM_UNCHANGED_PATHS && !view_equal(own, listed))
            return NULL;
        const struct view owner = claim(owners, listed, own);
        if (view_equal(owner, own))
            continue;
        const struct spelling *rival = spellings_find(s, owner);
        CHECK(rival != NULL); /* only the items claim paths */
        return rival->name;
    }
    return NULL;
}

void spellings_resolve(struct spellings *s, struct directory *directory)
{
    for (size_t i = 0; i < s->count; i++)
        s->items[i].listed = s->items[i].name;
    if (!needs_probe(s, directory))
        return;
    if (!directory_may_ignore_case(directory))
        return;
    if (!directory_lists_lower_case(directory)) {
        s->claims = json_object();
        return;
    }
    json_t *owners = json_object();

    for (size_t i = 0; i < s->count; i++) {
        s->items[i].listed = listed_name_new(directory, s->items[i].name);
        (void)claim_paths(s, &s->items[i], owners, CLAIM_UNCHANGED_PATHS);
    }
    for (size_t i = 0; i < s->count; i++)
        s->items[i].rival = claim_paths(s, &s->items[i], owners, CLAIM_ALL_PATHS);
    json_decref(owners);
}

static int compare_with_name(const void *beginning, const void *item)
{
    return directory_compare_beginning(*(const struct view *)beginning, ((const struct spelling *)item)->name);
}

static const struct spelling *find_beginning(const struct spellings *s, struct view beginning)
{
    return s->count > 0 ? bsearch(&beginning, s->items, s->count, sizeof *s->items, compare_with_name) : NULL;
}

const struct spelling *spellings_find(const struct spellings *s, struct view path)
{
    const struct spelling *found = find_beginning(s, path);
    bytes_auto_t directory = {.limit = BYTES_NO_LIMIT};

    if (found != NULL)
        return found;
    bytes_printf(&directory, "%.*s/", (int)path.size, path.data);
    return find_beginning(s, bytes_view(&directory));
}

/* Returns the first path that has been claimed in the same directory, and is equal in any case. */
static struct view claim_folded(json_t *claims, struct view path, struct view last_part)
{
    bytes_auto_t folded = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};

    directory_fold_case(last_part, &folded);
    bytes_append(&encoded, path.data, path.size - last_part.size);
    for (size_t i = 0; i < folded.size; i++)
        bytes_printf(&encoded, "%02x", folded.data[i]);
    return claim(claims, bytes_view(&encoded), path);
}

struct view spellings_claim(struct spellings *s, struct directory *directory, struct view name)
{
    for (struct view rest = name; s->claims != NULL && rest.size > 0;) {
        const struct view part = text_cut(&rest, '/');
        const size_t parent_size = (size_t)(part.data - name.data);
        const struct view path = view_of(name.data, parent_size + part.size);
        const struct view owner = claim_folded(s->claims, path, part);

        if (view_equal(owner, path))
            continue;
        if (directory_equates(directory, part, view_of(owner.data + parent_size, owner.size - parent_size)))
            return owner;
    }
    return view_of(NULL, 0);
}

void spellings_clear(struct spellings *s)
{
    json_decref(s->claims);
    for (size_t i = 0; i < s->count; i++) {
        if (s->items[i].listed != s->items[i].name)
            free(s->items[i].listed);
        free(s->items[i].name);
    }
    free(s->items);
}
