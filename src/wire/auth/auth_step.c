#include "wire/auth/auth_step.h"

#include "base/codec.h"
#include "wire/auth/auth.h"
#include "wire/auth/auth_update.h"
#include "wire/base64.h"
#include "wire/limits.h"

constexpr uint64_t STATES = UINT64_C(1) << 52; /* every JSON parser keeps such numbers exact */

/* A backup of a cluster without users has no auth revision. */
uint64_t auth_state_of(const struct auth_metadata *auth)
{
    if (!auth_metadata_is_used(auth))
        return auth_version(AUTH_FIRST_REVISION, false);

    return 1 + (auth_version(auth->revision, auth->is_on) + auth->totals.sum) % STATES;
}

static void walk_step(struct codec *c, struct auth_step *step)
{
    codec_u64(c, &step->index);
    codec_u64(c, &step->time_ms);
    codec_u64(c, &step->previous_state);
    auth_metadata_walk(c, FORMAT_USERS, &step->auth);
    codec_view(c, &step->records, AUTH_STEP_MAX_BYTES);
}

static void walk_record(struct codec *c, struct record *r)
{
    codec_u64(c, &r->revision);
    codec_view(c, &r->key, AUTH_KEY_MAX);
    codec_view(c, &r->value, ENTRY_PAYLOAD_MAX);
}

void auth_step_append(struct bytes *list, const struct auth_step *step)
{
    struct codec c = codec_encoder(list);
    struct auth_step copy = *step;

    walk_step(&c, &copy);
}

bool auth_step_take(struct view *rest, struct auth_step *out)
{
    struct codec c = codec_decoder(*rest);

    *out = (struct auth_step){};
    walk_step(&c, out);
    *rest = c.in;
    return c.err == 0;
}

bool auth_step_parse(struct view text, struct bytes *buffer, struct auth_step *out)
{
    if (!base64_decode(buffer, text))
        return false;

    struct view rest = bytes_view(buffer);
    return auth_step_take(&rest, out) && rest.size == 0;
}

void auth_step_append_record(struct bytes *records, const struct record *r)
{
    struct codec c = codec_encoder(records);
    struct record copy = *r;

    walk_record(&c, &copy);
}

bool auth_step_take_record(struct view *rest, struct record *out)
{
    struct codec c = codec_decoder(*rest);

    *out = (struct record){};
    walk_record(&c, out);
    *rest = c.in;
    return c.err == 0;
}
