#include "server/tasks/audit.h"

#include <inttypes.h>
#include <stdcountof.h>

#include "base/check.h"
#include "base/log_field.h"
#include "base/logger.h"
#include "base/text.h"
#include "server/tasks/limits.h"
#include "wire/history_filter.h"
#include "wire/txn.h"

/* There may be no users, and an entry from before store format 5 names neither user nor client. */
static struct view or_dash(struct view text)
{
    return text.size > 0 ? text : view_of_text("-");
}

/* Clears *details, which has fields with a space before each. */
static void log_deed(const char *event, const struct entry *e, const struct command *c, struct bytes *details)
{
    const struct view client = or_dash(c->envelope.origin.client);
    const char *const number = c->op == COMMAND_AUTH ? "index" : "revision"; /* users are no keys */
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&line, "user=");
    text_percent_encode(&line, or_dash(c->envelope.origin.user));
    bytes_printf(&line, " client=%.*s %s=%" PRIu64, (int)client.size, (const char *)client.data, number,
                 entry_pos(e).index);
    bytes_append(&line, details->data, details->size);
    log_info("%s: %.*s", event, (int)line.size, (const char *)line.data);
    bytes_clear(details);
}

static struct command command_of(const struct entry *e)
{
    struct command c = {};

    CHECK(command_decode(entry_payload(e), &c) == 0);
    return c;
}

/* ---- deletions ---- */

/* The steps of a transaction that delete, whether they have run or not. */
struct deletions {
    unsigned count;
    bool has_range;
    struct txn_step last;
};

static struct deletions find_deletions(struct view steps)
{
    struct deletions found = {};
    struct txn_step step;

    while (txn_take(&steps, &step)) {
        if (step.kind != TXN_DELETE)
            continue;
        found.count++;
        found.has_range = found.has_range || step.end.size > 0;
        found.last = step;
    }
    return found;
}

static void append_target(struct bytes *details, const struct txn_step *step)
{
    if (step->is_lease) {
        bytes_printf(details, " lease=\"%" PRIx64 "\"", record_lease_id(step->key));
        return;
    }
    log_field_append(details, "key", step->key);
    if (step->end.size > 0)
        log_field_append(details, "range_end", step->end);
}

/* The result counts a revoked lease as well as its keys. */
static void audit_deletion(const struct entry *e, const struct command_result *result)
{
    const struct command c = command_of(e);
    const struct deletions deletions = find_deletions(c.value);
    const uint64_t keys = deletions.last.is_lease ? result->deleted - 1 : result->deleted;
    struct bytes details = {.limit = BYTES_NO_LIMIT};

    if (!deletions.has_range && keys < AUDIT_MANY_KEYS)
        return;
    bytes_printf(&details, " keys=%" PRIu64, keys);
    if (deletions.count == 1)
        append_target(&details, &deletions.last);
    log_deed("keys deleted", e, &c, &details);
}

/* ---- the history, and backups ---- */

static void audit_undo(const struct entry *e, const struct command_result *result)
{
    const struct command c = command_of(e);
    struct bytes details = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&details, " restored=%" PRIu64 " deleted=%" PRIu64, result->restored, result->deleted);
    if (c.undo.scope == UNDO_REVISION) {
        bytes_printf(&details, " undone=%" PRIu64, c.undo.revision);
    } else {
        bytes_printf(&details, " to=%" PRIu64, c.undo.revision);
        if (c.undo.user.size > 0)
            log_field_append(&details, "by", c.undo.user);
        log_field_append(&details, "prefix", c.undo.prefix);
        for (struct view rest = c.undo.more_prefixes, prefix; history_prefixes_take(&rest, &prefix);)
            log_field_append(&details, "prefix", prefix);
    }
    log_deed("changes undone", e, &c, &details);
}

static void audit_compaction(const struct entry *e)
{
    const struct command c = command_of(e);
    struct bytes details = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&details, " floor=%" PRIu64, c.compact_revision);
    log_deed(c.op == COMMAND_ERASE ? "history erased" : "history compacted", e, &c, &details);
}

static void audit_restore(const struct entry *e)
{
    const struct command c = command_of(e);
    struct bytes details = {.limit = BYTES_NO_LIMIT};

    log_deed("backup restored", e, &c, &details);
}

/* ---- users ---- */

static const struct {
    const char *event;
    const char *subject; /* the field for the name; NULL: it has none */
} auth_deeds[] = {
    [AUTH_ENABLE] = {"checks of clients switched on", NULL},
    [AUTH_ENABLE_ANY_ADMIN] = {"checks of clients switched on", NULL},
    [AUTH_DISABLE] = {"checks of clients switched off", NULL},
    [AUTH_USER_ADD] = {"user added", "name"},
    [AUTH_USER_REMOVE] = {"user removed", "name"},
    [AUTH_USER_SET_PASSWORD] = {"password changed", "name"},
    [AUTH_USER_GRANT] = {"rights granted", "name"},
    [AUTH_USER_REVOKE] = {"rights revoked", "name"},
    [AUTH_USER_ROTATE] = {"token added", "name"},
    [AUTH_USER_ROTATE_FINISH] = {"old token removed", "name"},
    [AUTH_USER_ROTATE_CANCEL] = {"new token removed", "name"},
    [AUTH_ROLE_ADD] = {"role added", "role"},
    [AUTH_ROLE_REMOVE] = {"role removed", "role"},
    [AUTH_ROLE_GRANT] = {"rights granted", "role"},
    [AUTH_ROLE_REVOKE] = {"rights revoked", "role"},
    [AUTH_SET_RATE_LIMITS] = {"limits set", "name"},
    [AUTH_USER_SIGN_OUT] = {"login ended", "name"},
};
static_assert(countof(auth_deeds) == AUTH_CHANGE_KIND_LAST + 1, "a new kind of change has an event in the server log");

static void append_permission(struct bytes *details, const struct auth_change *change, const struct auth_permission *p)
{
    static const char *const accesses[] = {
        [AUTH_READ] = "read", [AUTH_WRITE] = "write", [AUTH_READWRITE] = "readwrite"};
    struct view prefix;

    if (change->kind != AUTH_ROLE_REVOKE) /* which names only the range */
        bytes_printf(details, " access=%s", accesses[p->access]);
    if (auth_permission_is_prefix(p, &prefix)) {
        log_field_append(details, "prefix", prefix);
        return;
    }
    log_field_append(details, "key", p->key);
    if (p->end.size > 0)
        log_field_append(details, "range_end", p->end);
}

/* How many it has, and the first of them. */
static void append_permissions(struct bytes *details, const struct auth_change *change)
{
    struct auth_permission p;
    struct view role;
    unsigned count = 0;

    for (struct view rest = change->roles; auth_names_take(&rest, &role); count++) {
        if (count < AUDIT_PERMISSIONS_LISTED)
            log_field_append(details, "role", role);
    }
    for (struct view rest = change->permissions; auth_permissions_take(&rest, &p); count++) {
        if (count < AUDIT_PERMISSIONS_LISTED)
            append_permission(details, change, &p);
    }
    if (count > AUDIT_PERMISSIONS_LISTED)
        bytes_printf(details, " more=%u", count - AUDIT_PERMISSIONS_LISTED);
}

static void append_limit(struct bytes *details, const char *field, uint64_t limit)
{
    if (limit != AUTH_LIMIT_UNCHANGED)
        bytes_printf(details, " %s=%" PRIu64, field, limit);
}

static bool has_permissions(enum auth_change_kind kind)
{
    if (kind == AUTH_USER_ADD || kind == AUTH_USER_GRANT || kind == AUTH_USER_REVOKE)
        return true;
    return kind == AUTH_ROLE_GRANT || kind == AUTH_ROLE_REVOKE;
}

/* No hash of a password or token is shown. */
static void audit_auth(const struct entry *e)
{
    const struct command c = command_of(e);
    struct bytes details = {.limit = BYTES_NO_LIMIT};
    struct auth_change change = {.kind = AUTH_ENABLE};

    CHECK(auth_change_decode(c.value, &change) == 0);
    if (auth_deeds[change.kind].subject != NULL)
        log_field_append(&details, auth_deeds[change.kind].subject, change.name);
    if (change.ttl_ms != 0)
        bytes_printf(&details, " ttl_ms=%" PRIu64, change.ttl_ms != AUTH_TTL_UNLIMITED ? change.ttl_ms : 0);
    if (has_permissions(change.kind))
        append_permissions(&details, &change);
    if (change.kind == AUTH_SET_RATE_LIMITS) {
        append_limit(&details, "requests", change.limits.requests);
        append_limit(&details, "write_bytes", change.limits.write_bytes);
        append_limit(&details, "watches", change.limits.watches);
    }
    log_deed(auth_deeds[change.kind].event, e, &c, &details);
}

void audit_entry(const struct entry *e, const struct command_result *result)
{
    if (entry_type(e) != RAFT_COMMAND)
        return;
    switch (command_op_of(e)) {
    case COMMAND_TXN:
        if (result->deleted > 1)
            audit_deletion(e, result);
        break;
    case COMMAND_UNDO:
        if (result->outcome == COMMAND_DONE)
            audit_undo(e, result);
        break;
    case COMMAND_COMPACT:
    case COMMAND_ERASE:
        if (result->outcome == COMMAND_DONE)
            audit_compaction(e);
        break;
    case COMMAND_AUTH:
        if (result->outcome == COMMAND_DONE)
            audit_auth(e);
        break;
    case COMMAND_RESTORE_END:
        if (result->outcome == COMMAND_RESTORED)
            audit_restore(e);
        break;
    /* Routine writes would flood the server log. */
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_INCREMENT:
    case COMMAND_SET_MANY:
    case COMMAND_DELETE:
    case COMMAND_RENEW:
    case COMMAND_RENEW_LEASE:
    /* A restore is logged once, when it takes effect. */
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_ABANDON:
    case COMMAND_BUMP:
    /* No client has requested these. */
    case COMMAND_EXPIRE:
    case COMMAND_AUTO_COMPACT:
    case COMMAND_FORMAT:
    case COMMAND_ELAPSED:
        break;
    }
}
