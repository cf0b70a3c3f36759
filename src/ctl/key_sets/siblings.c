#include "ctl/key_sets/siblings.h"

#include <err.h>
#include <string.h>

#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/io/exit_status.h"
#include "wire/key.h"

/* Returns false if the key cannot be a sibling. Otherwise *rest is what follows the prefix. */
static bool take_rest(const struct siblings *s, struct view key, struct view *rest)
{
    const size_t size = s->prefix->decoded_size;

    if (!operand_ends_within_word(s->prefix))
        return false;
    if (!view_starts_with(key, view_of(s->prefix->decoded, size)))
        return false;
    *rest = view_of(key.data + size, key.size - size);
    return true;
}

/* Redis's users separate the parts of a key with colons. */
static bool is_sibling(struct view rest)
{
    return rest.size > 0 && rest.data[0] != '/' && rest.data[0] != ':';
}

void siblings_note(struct siblings *s, struct view key)
{
    struct view rest;

    if (!take_rest(s, key, &rest))
        return;
    if (is_sibling(rest))
        s->continues_with[rest.data[0]] = true;
    else
        s->is_whole_name = true;
}

void siblings_note_changed(struct siblings *s, struct view key)
{
    struct view rest;

    siblings_note(s, key);
    if (!take_rest(s, key, &rest) || !is_sibling(rest))
        return;
    if (memchr(rest.data, '/', rest.size) != NULL)
        s->is_whole_name = true;
    key_names_add(&s->changed, key);
}

void siblings_note_listing(struct siblings *s, struct client *client, long revision, siblings_noter *note)
{
    struct request list = {.http.wants = WANTS_TEXT};
    uint8_t decoded[COMMAND_KEY_MAX];

    if (!operand_ends_within_word(s->prefix))
        return;
    http_set_path(&list.http, "/db/?prefix=%s", s->prefix->encoded);
    if (revision != 0)
        http_add_to_path(&list.http, "&at=%ld", revision);
    client_request_or_exit(client, &list);
    http_request_clear(&list.http);
    if (client->response.has_broken_off)
        errx(EXIT_NOT_APPLIED, "nothing was changed, because the listing of %s was interrupted: try again",
             s->prefix->encoded);
    for (struct view lines = bytes_view(&client->body); lines.size > 0;) {
        struct view key = text_cut(&lines, '\n');

        (void)key_decode(key, decoded, &key);
        note(s, key);
    }
}

void siblings_object(const struct siblings *s, const struct arguments *args)
{
    if (s->is_whole_name && s->changed.count > 0)
        consent_object_unless_forced(args, PROBLEM_PREFIX,
                                     "the prefix %s also includes %s: end it with a slash or other punctuation",
                                     s->prefix->encoded, s->changed.text);
}
