#include "api_common/request_notes.h"

#include <sys/param.h>

#include "api_common/limits.h"
#include "wire/auth/auth.h"
#include "wire/txn.h"

void request_notes_init(struct request_notes *notes)
{
    *notes = (struct request_notes){
        .denial.limit = BYTES_NO_LIMIT, .name.limit = BYTES_NO_LIMIT, .reads.limit = BYTES_NO_LIMIT};
}

void request_notes_clear(struct request_notes *notes)
{
    bytes_clear(&notes->denial);
    bytes_clear(&notes->name);
    bytes_clear(&notes->reads);
    request_notes_init(notes);
}

/* ---- denials ---- */

/* The log puts the reason in double quotes. */
void request_notes_deny(struct request_notes *notes, struct view reason)
{
    bytes_reset(&notes->denial);
    for (size_t i = 0; i < MIN(reason.size, DENIAL_REASON_MAX_BYTES); i++)
        bytes_append_char(&notes->denial, reason.data[i] == '"' ? '\'' : (char)reason.data[i]);
    if (reason.size > DENIAL_REASON_MAX_BYTES)
        bytes_append_text(&notes->denial, "...");
}

void request_notes_name(struct request_notes *notes, struct view name)
{
    bytes_reset(&notes->name);
    bytes_append(&notes->name, name.data, name.size);
}

void request_notes_deny_login(struct request_notes *notes, struct users *users, struct view name)
{
    if (users_source_of(users, name) == USER_OF_NOWHERE) {
        request_notes_deny(notes, view_of_text("login failed: no such user"));
        return;
    }
    request_notes_deny(notes, view_of_text("login failed: the password is not valid"));
    request_notes_name(notes, name);
}

void request_notes_deny_unauthenticated(struct request_notes *notes, const struct user *user)
{
    request_notes_deny(notes, view_of_text(user->has_token ? "the token is not valid" : "no credentials"));
}

void request_notes_deny_untrusted(struct request_notes *notes)
{
    request_notes_deny(notes, view_of_text("another machine needs authentication, or a trusted network"));
}

/* ---- reads ---- */

static bool has_key_with_prefix(struct key_span range, struct view prefix)
{
    return view_starts_with(range.key, prefix) || key_span_has(range, prefix);
}

/* A request repeats its permission checks after a wait. */
static bool is_noted(const struct request_notes *notes, struct key_span range)
{
    struct view rest = bytes_view(&notes->reads);
    struct key_span noted;

    for (unsigned i = 0; i < AUDIT_READS_COMPARED && request_notes_take_read(&rest, &noted); i++)
        if (view_equal(noted.key, range.key) && view_equal(noted.end, range.end))
            return true;
    return false;
}

void request_notes_read(struct request_notes *notes, const char *audited, struct key_span range)
{
    const size_t sizes[] = {range.key.size, range.end.size};

    if (audited == NULL || !has_key_with_prefix(range, view_of_text(audited)) || is_noted(notes, range))
        return;
    bytes_append(&notes->reads, sizes, sizeof sizes);
    bytes_append(&notes->reads, range.key.data, range.key.size);
    bytes_append(&notes->reads, range.end.data, range.end.size);
}

void request_notes_read_prefix(struct request_notes *notes, const char *audited, struct view prefix)
{
    uint8_t end[COMMAND_KEY_MAX];

    if (audited == NULL)
        return;
    prefix.size = MIN(prefix.size, sizeof end);
    const struct auth_permission range = auth_permission_of_prefix(AUTH_READ, prefix, end);
    request_notes_read(notes, audited, (struct key_span){range.key, range.end});
}

bool request_notes_take_read(struct view *rest, struct key_span *range)
{
    size_t sizes[2];

    if (rest->size == 0)
        return false;
    memcpy(sizes, rest->data, sizeof sizes);
    range->key = view_of(rest->data + sizeof sizes, sizes[0]);
    range->end = view_of(range->key.data + sizes[0], sizes[1]);
    *rest = view_of(range->end.data + sizes[1], rest->size - sizeof sizes - sizes[0] - sizes[1]);
    return true;
}
