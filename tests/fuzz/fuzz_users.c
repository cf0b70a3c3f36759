/* The file of -users, and credentials (auth/users.c). An invalid file changes nothing. With a
 * valid one, the permission to a range is never more than the permissions to its keys.
 *
 * The input is the file, and also the value of an Authorization header. */
#include <stdcountof.h>
#include <string.h>

#include "auth/users.h"
#include "fuzz.h"
#include "scratch.h"

/* Its token is "t". */
#define FIRST "first write:b sha256:e3b98a4da31a127d4bde6e43033f66ba274cab0eb7eb1c70ec41402bf6273dd8"

static struct users *users;

static bool load(struct view text)
{
    FILE *file = fopen(scratch_path("users"), "we");
    uint8_t hash[USERS_HASH_SIZE];
    struct why why = {};
    enum err err;

    CHECK(file != NULL);
    CHECK(text.size == 0 || fwrite(text.data, text.size, 1, file) == 1);
    CHECK(fclose(file) == 0);
    err = users_load(users, scratch_path("users"), hash, &why);
    CHECK((err == 0) == (why.text[0] == '\0'));
    return err == 0;
}

static void check_ranges(const struct user *u, enum permission_type permission)
{
    /* They ascend; the last is the end without a bound. */
    static const char *const keys[] = {"", "a", "a\x01", "aa", "a\xff", "b", "ba", "c", "\xff", "\xff\xff", ""};
    const size_t count = countof(keys);

    for (size_t begin = 0; begin < count; begin++) {
        bool all = true;

        for (size_t end = begin + 1; end < count; end++) {
            all = all && users_may(users, u, permission, view_of_text(keys[end - 1]));
            CHECK(all || !users_may_range(users, u, permission, view_of_text(keys[begin]), view_of_text(keys[end])));
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes reason = {.limit = 1000};
    struct user u;
    bool found;

    users_free(users);
    users = users_new();
    CHECK(load(view_of_text(FIRST)));
    found = users_find(users, view_of(data, size), &u);
    CHECK(found == users_may(users, &u, PERMISSION_WRITE, view_of_text("b")));
    CHECK(users_find(users, view_of_text("t"), &u));
    if (!load(view_of(data, size))) {
        CHECK(users_may(users, &u, PERMISSION_WRITE, view_of_text("b")));
        CHECK(!users_may(users, &u, PERMISSION_READ, view_of_text("a")));
        return 0;
    }
    CHECK(!users_may(users, &u, PERMISSION_ADMIN, view_of_text("b")) || memmem(data, size, "admin", 5) != NULL);
    check_ranges(&u, PERMISSION_READ);
    check_ranges(&u, PERMISSION_WRITE);
    users_explain(users, &u, PERMISSION_READ, view_of_text("k"), &reason);
    CHECK(memchr(reason.data, '\n', reason.size) == NULL);
    bytes_clear(&reason);
    return 0;
}
