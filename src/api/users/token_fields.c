#include "api/users/token_fields.h"

#include "api/exchange/json_fields.h"
#include "base/timestamp.h"

struct user_info token_fields_info_of(const struct auth_record *user)
{
    return (struct user_info){.name = user->name,
                              .source = USER_OF_STORE,
                              .roles = user->roles,
                              .permissions = user->permissions,
                              .token_count = (unsigned)(user->token.size > 0) + (unsigned)(user->new_token.size > 0),
                              .has_password = user->password.size > 0,
                              .token_life = user->token_life,
                              .new_token_life = user->new_token_life};
}

void token_fields_add(json_t *object, const struct user_info *user, uint64_t now_ms)
{
    json_add_number(object, "tokens", user->token_count);
    if (user->token_life.expires_ms != 0)
        json_add_text(object, "expires", timestamp_of(user->token_life.expires_ms).text);
    if (auth_token_has_expired(user->token_life, now_ms))
        json_add_flag(object, "expired", true);
    if (user->new_token_life.expires_ms != 0)
        json_add_text(object, "new_token_expires", timestamp_of(user->new_token_life.expires_ms).text);
    if (auth_token_has_expired(user->new_token_life, now_ms))
        json_add_flag(object, "new_token_expired", true);
}
