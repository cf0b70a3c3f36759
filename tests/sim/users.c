/* users.c -- users in the simulator: the table of a fake store, the administrator who changes them,
 * their model, and the check of each member's mirror.
 *
 * There are SIM_USERS names. A user has a token, and may have the role root. */
#include <inttypes.h>
#include <stdcountof.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "sim.h"
#include "store/kv/auth_mirror.h"
#include "wire/auth/auth_change.h"

static struct view user_name(unsigned user)
{
    return view_of(&"abc"[user], 1);
}

static unsigned user_bit(struct view name)
{
    CHECK(name.size == 1 && name.data[0] >= 'a' && name.data[0] < 'a' + SIM_USERS);
    return 1u << (name.data[0] - 'a');
}

static void set_bit(uint8_t *bits, unsigned bit, bool is_set)
{
    *bits = (uint8_t)(is_set ? *bits | bit : *bits & ~bit);
}

static struct view any_token(void)
{
    static const uint8_t hash[AUTH_TOKEN_HASH_SIZE] = {1};

    return view_of(hash, sizeof hash);
}

/* The list with the role root alone, or an empty one. */
static struct view roles_of(bool is_administrator)
{
    return is_administrator ? view_of("\4\0\0\0" AUTH_ROOT, 8) : view_of(NULL, 0);
}

static void take_record(struct user_bits *bits, const struct auth_record *r, bool exists)
{
    set_bit(&bits->users, user_bit(r->name), exists);
    set_bit(&bits->administrators, user_bit(r->name), exists && r->roles.size > 0);
}

/* 0 before any change. */
uint64_t users_digest(struct user_bits bits, bool is_on, uint64_t revision)
{
    const uint64_t changes = MAX(revision, AUTH_FIRST_REVISION) - AUTH_FIRST_REVISION;

    return changes << 32 | (uint64_t)is_on << 16 | (uint64_t)bits.administrators << 8 | bits.users;
}

/* ---- the table: a row for each user, then one for each as a holder of the role root ---- */

static struct auth_key key_of_row(unsigned row)
{
    if (row < SIM_USERS)
        return auth_key_of(AUTH_USER, user_name(row));
    return auth_key_of_holder(view_of_text(AUTH_ROOT), user_name(row - SIM_USERS));
}

/* Its views are valid until the next call. False: there is no such record. */
bool users_show_row(const struct store_users *u, unsigned row, struct record *out)
{
    static struct auth_key key;
    static uint8_t value[128];
    struct bytes encoded = {.data = value, .capacity = sizeof value, .limit = sizeof value};

    if (u->revisions[row] == 0)
        return false;
    key = key_of_row(row);
    if (row < SIM_USERS) {
        const struct auth_record user = {.kind = AUTH_USER,
                                         .token = any_token(),
                                         .roles = roles_of((u->bits.administrators >> row & 1) != 0),
                                         .generation = u->generations[row]};

        auth_record_encode(&user, &encoded);
    }
    *out = (struct record){.key = auth_key_view(&key), .value = bytes_view(&encoded), .revision = u->revisions[row]};
    return true;
}

void users_write_row(struct store_users *u, const struct record *r)
{
    const unsigned user = (unsigned)(r->key.data[r->key.size - 1] - 'a');
    struct auth_record decoded;

    CHECK(auth_key_decode(r->key, &decoded) == 0);
    if (decoded.kind == AUTH_HOLDER) {
        u->revisions[SIM_USERS + user] = r->revision;
        return;
    }
    if (record_exists(r))
        CHECK(auth_record_decode(r->key, r->value, &decoded) == 0);
    take_record(&u->bits, &decoded, record_exists(r));
    u->revisions[user] = r->revision;
    u->generations[user] = decoded.generation;
}

static enum err find(void *context, struct view key, unsigned flags, struct record *out)
{
    const struct kv_store *s = context;

    for (unsigned row = 0; row < SIM_USER_ROWS; row++) {
        if (!users_show_row(&s->now.users, row, out))
            continue;
        if ((flags & KV_AUTH_AFTER) != 0 ? view_compare(out->key, key) > 0 : view_equal(out->key, key))
            return 0;
    }
    return ERR_NOT_FOUND;
}

static enum err write_change(void *context, const struct record *r)
{
    struct kv_store *s = context;

    users_write_row(&s->now.users, r);
    return 0;
}

struct kv_auth_table users_table(struct kv_store *s)
{
    return (struct kv_auth_table){s, find, write_change};
}

enum err kv_store_read_auth(struct kv_store *s, struct bytes *records)
{
    struct record r;

    for (unsigned row = 0; row < SIM_USER_ROWS; row++) {
        if (users_show_row(&s->now.users, row, &r))
            auth_update_add(records, &r);
    }
    return 0;
}

/* No fault corrupts these records. */
enum err kv_store_scrub_auth(struct kv_store *, unsigned *checked)
{
    *checked = 0;
    return ERR_NOT_FOUND;
}

/* ---- the administrator, who does not wait for a response ---- */

void users_change(struct machine *leader)
{
    static const enum auth_change_kind kinds[] = {AUTH_USER_ADD,         AUTH_USER_ADD,    AUTH_USER_REMOVE,
                                                  AUTH_USER_GRANT,       AUTH_USER_REVOKE, AUTH_ENABLE_ANY_ADMIN,
                                                  AUTH_ENABLE_ANY_ADMIN, AUTH_DISABLE};
    struct world *w = leader->world;
    struct auth_change change = {.kind = kinds[sim_below(w, countof(kinds))], .token = any_token()};
    struct bytes encoded = {.limit = BYTES_NO_LIMIT};
    struct entry *e = NULL;

    if (!raft_is_leader(leader->shared.raft) || !format_upgrade_is_within_window(&leader->shared))
        return;
    change.name = user_name((unsigned)sim_below(w, SIM_USERS));
    change.roles = roles_of(change.kind != AUTH_USER_ADD || sim_random_event(w, 500));
    auth_change_encode(&change, &encoded);
    e = envelopes_entry(&leader->shared.envelopes,
                        &(struct command){.op = COMMAND_AUTH, .value = bytes_view(&encoded)});
    if (shared_propose(&leader->shared, machine_ms(leader), e, NULL) == 0)
        entry_unref(e);
    bytes_clear(&encoded);
    machine_touched(leader);
}

/* ---- the model ---- */

static bool is_possible(const struct auth_change *change, struct user_bits before)
{
    const unsigned bit = user_bit(change->name);

    if (change->kind == AUTH_USER_ADD)
        return (before.users & bit) == 0;
    if (change->kind == AUTH_USER_REVOKE)
        return (before.administrators & bit) != 0;
    return change->kind == AUTH_ENABLE_ANY_ADMIN || change->kind == AUTH_DISABLE || (before.users & bit) != 0;
}

/* Whatever the change is: with authentication enabled there is an administrator. */
bool users_model_apply(struct store_state *model, struct view encoded)
{
    struct auth_metadata *auth = &model->metadata.auth;
    const struct user_bits before = model->users.bits;
    struct user_bits after = before;
    struct auth_change change;
    bool is_on = auth->is_on;

    CHECK(auth_change_decode(encoded, &change) == 0);
    if (change.kind == AUTH_ENABLE_ANY_ADMIN || change.kind == AUTH_DISABLE) {
        is_on = change.kind == AUTH_ENABLE_ANY_ADMIN;
    } else {
        const bool grants = change.kind == AUTH_USER_ADD || change.kind == AUTH_USER_GRANT;

        set_bit(&after.users, user_bit(change.name), change.kind != AUTH_USER_REMOVE);
        set_bit(&after.administrators, user_bit(change.name), grants && change.roles.size > 0);
    }
    if (!is_possible(&change, before) || (is_on && after.administrators == 0))
        return false;
    if (memcmp(&after, &before, sizeof after) != 0 || (auth->is_on && !is_on))
        auth->revision++;
    auth->is_on = is_on;
    model->users.bits = after;
    return true;
}

/* ---- what a member's clients are checked against ---- */

static void follow(void *context, const struct auth_update *update)
{
    struct machine *m = context;
    struct auth_item item;

    if (update->is_whole)
        m->users.bits = (struct user_bits){0, 0};
    for (struct view rest = update->records; auth_update_take(&rest, &item);)
        take_record(&m->users.bits, &item.record, !item.is_removed);
    m->users.status = update->status;
}

void users_follow(struct machine *m)
{
    auth_mirror_follow(m->shared.auth, follow, m);
}

/* While the applier works the mirror may be ahead. */
void check_users(const struct machine *m, bool applier_works)
{
    struct world *w = m->world;
    const struct auth_status *status = &m->users.status;
    const raft_index applied = raft_applied_index(m->shared.raft);
    const uint64_t is = users_digest(m->users.bits, status->is_on, status->revision);
    uint64_t right = 0;

    if (w->config.user_changes == 0 || applied == 0 || applied > w->checker.committed)
        return;
    right = w->checker.facts[applied].users;
    if (m->shared.integrity.empty)
        return;
    if (!status->is_known || (applier_works ? is >> 32 < right >> 32 : is != right))
        sim_fail(w, "users", "m%u checks clients against other users than those of entry %" PRIu64, m->slot + 1,
                 applied);
}
