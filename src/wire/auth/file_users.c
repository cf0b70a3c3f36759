#include "wire/auth/file_users.h"

#include "base/check.h"
#include "base/codec.h"

static void walk_user(struct codec *c, struct file_user *user)
{
    codec_view(c, &user->name, UINT32_MAX);
    codec_view(c, &user->roles, UINT32_MAX);
    codec_view(c, &user->permissions, UINT32_MAX);
    codec_bool(c, &user->has_token);
    CHECK(c->err == 0);
}

void file_users_append(struct bytes *list, const struct file_user *user)
{
    struct codec c = codec_encoder(list);
    struct file_user copy = *user;

    walk_user(&c, &copy);
}

bool file_users_take(struct view *rest, struct file_user *out)
{
    struct codec c = codec_decoder(*rest);

    if (rest->size == 0)
        return false;
    walk_user(&c, out);
    *rest = c.in;
    return true;
}
