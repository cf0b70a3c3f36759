#include "stored_users.h"

#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "wire/txn.h"

#define WORD_MAX 64

struct auth_status stored_status;
static struct users *users;

struct users *test_users(void)
{
    if (users == NULL)
        users = users_new();
    return users;
}

void free_test_users(void)
{
    users_free(users);
    users = NULL;
}

static void follow(const struct record *record, bool is_whole)
{
    struct bytes records = {.limit = BYTES_NO_LIMIT};

    if (record != NULL)
        auth_update_add(&records, record);
    users_follow_store(
        test_users(),
        &(struct auth_update){.status = stored_status, .is_whole = is_whole, .records = bytes_view(&records)});
    bytes_clear(&records);
}

void stored_begin(void)
{
    stored_status = (struct auth_status){
        .is_known = true, .is_on = true, .revision = 1, .has_login_key = true, .login_key = {1, 2, 3}};
    follow(NULL, true);
}

void stored_put(const struct auth_record *record)
{
    const struct auth_key key = auth_key_of(record->kind, record->name);
    struct bytes value = {.limit = BYTES_NO_LIMIT};

    auth_record_encode(record, &value);
    stored_status.revision++;
    follow(&(struct record){.key = auth_key_view(&key), .value = bytes_view(&value), .revision = 1}, false);
    bytes_clear(&value);
}

void stored_remove(enum auth_kind kind, const char *name)
{
    const struct auth_key key = auth_key_of(kind, view_of_text(name));

    stored_status.revision++;
    follow(&(struct record){.key = auth_key_view(&key), .value = view_of("", 0)}, false);
}

void stored_auth_setting(bool is_on)
{
    stored_status.is_on = is_on;
    if (!is_on)
        stored_status.disabled_revision = ++stored_status.revision;
    follow(NULL, false);
}

static void append_permission(struct bytes *list, struct view word)
{
    const struct view access = text_cut(&word, ':');
    struct auth_permission p = {.access = access.size == 2 ? AUTH_READWRITE : AUTH_READ};
    uint8_t bytes[WORD_MAX];
    const uint8_t *dots = NULL;

    CHECK(word.size <= sizeof bytes);
    for (size_t i = 0; i < word.size; i++)
        bytes[i] = word.data[i] == '~' ? 0 : word.data[i];
    dots = memmem(bytes, word.size, "..", 2);
    if (view_equal(access, view_of_text("w")))
        p.access = AUTH_WRITE;
    p.key = view_of(bytes, dots != NULL ? (size_t)(dots - bytes) : word.size);
    if (dots != NULL)
        p.end = p.key.size + 2 < word.size ? view_of(dots + 2, word.size - p.key.size - 2) : TXN_END_OF_KEYS;
    auth_permissions_append(list, &p);
}

static void put_with_permissions(struct auth_record record, const char *words)
{
    struct bytes roles = {.limit = BYTES_NO_LIMIT}, permissions = {.limit = BYTES_NO_LIMIT};
    struct view rest = view_of_text(words);

    for (struct view word = text_word(&rest, " "); word.size > 0; word = text_word(&rest, " ")) {
        if (text_skip(&word, "@"))
            auth_names_append(&roles, word);
        else
            append_permission(&permissions, word);
    }
    record.roles = bytes_view(&roles);
    record.permissions = bytes_view(&permissions);
    stored_put(&record);
    bytes_clear(&roles);
    bytes_clear(&permissions);
}

void stored_put_user_with_password(const char *name, const char *permissions, const char *hash)
{
    uint8_t token[USERS_HASH_SIZE];

    users_hash_token(view_of_text(name), token);
    put_with_permissions((struct auth_record){.kind = AUTH_USER,
                                              .name = view_of_text(name),
                                              .token = view_of(token, sizeof token),
                                              .password = view_of_text(hash),
                                              .generation = stored_status.revision + 1},
                         permissions);
}

void stored_put_user(const char *name, const char *permissions)
{
    stored_put_user_with_password(name, permissions, "");
}

void stored_put_role(const char *name, const char *permissions)
{
    put_with_permissions((struct auth_record){.kind = AUTH_ROLE, .name = view_of_text(name)}, permissions);
}
