/* A manifest is a JSON object: {"ENCODED-NAME":{"CHECKSUM":true,...},...}. */
#include "ctl/files/manifest.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/checksum.h"
#include "ctl/client/fields.h"
#include "wire/key.h"

struct digest {
    char text[sizeof "0123456789abcdef"];
};

static struct digest digest_of(struct view value)
{
    struct digest d;

    snprintf(d.text, sizeof d.text, "%016" PRIx64, checksum(value.data, value.size, 0));
    return d;
}

/* The caller frees the result. */
static char *encode(struct view name)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    key_encode(&text, name);
    bytes_append_char(&text, '\0');
    return (char *)text.data;
}

bool manifest_open(struct manifest *m, struct directory *directory, const struct operand *prefix)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    *m = (struct manifest){
        .directory = directory, .id = checksum(prefix->decoded, prefix->decoded_size, 0), .current = json_object()};
    m->known = directory_read_manifest(directory, m->id, &text) ? fields_parse(&text) : json_object();
    if (json_is_object(m->known))
        return true;
    json_decref(m->known);
    m->known = json_object();
    return false;
}

bool manifest_has(const struct manifest *m, const struct directory_entry *entry)
{
    const struct view name = view_of_text(entry->name);
    char *encoded = encode(name);
    const json_t *digests = json_object_get(m->known, encoded);
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};

    free(encoded);
    if (digests == NULL || !entry->is_file || entry->size > OPTIONS_VALUE_SIZE_MAX)
        return false;
    directory_read(m->directory, name, &value);
    const struct digest digest = digest_of(bytes_view(&value));
    return field_exists(digests, digest.text);
}

void manifest_add(struct manifest *m, struct view name, struct view value)
{
    char *encoded = encode(name);
    const struct digest digest = digest_of(value);
    const bool was_written = field_exists(json_object_get(m->known, encoded), digest.text);
    const bool is_new = directory_find_entry(m->directory, name) == NULL; /* in this spelling */

    if (was_written || is_new || !directory_has_value(m->directory, name, value))
        json_object_set_new(m->current, encoded, json_pack("{s:b}", digest.text, true));
    free(encoded);
}

void manifest_remove(struct manifest *m, struct view name)
{
    char *encoded = encode(name);

    json_object_del(m->current, encoded);
    free(encoded);
}

static void save(const struct manifest *m, const json_t *files)
{
    char *text = json_dumps(files, JSON_COMPACT);

    CHECK(text != NULL);
    directory_write_manifest(m->directory, m->id, view_of_text(text));
    free(text);
}

void manifest_prepare(const struct manifest *m)
{
    for (void *i = json_object_iter(m->current); i != NULL; i = json_object_iter_next(m->current, i)) {
        json_t *old = json_object_get(m->known, json_object_iter_key(i));

        if (json_is_object(old))
            json_object_update(old, json_object_iter_value(i));
        else
            json_object_set(m->known, json_object_iter_key(i), json_object_iter_value(i));
    }
    save(m, m->known);
}

void manifest_commit(struct manifest *m)
{
    save(m, m->current);
    json_decref(m->current);
    json_decref(m->known);
}
