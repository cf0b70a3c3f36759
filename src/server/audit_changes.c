#include "server/audit_changes.h"

#include <stdcountof.h>
#include <stdlib.h>

#include "base/audit_log.h"
#include "base/check.h"
#include "store/kv/kv_observer.h"
#include "wire/audit_line.h"

struct audit_changes {
    struct kv_observer observer;
    struct audit_line line;
    /* The first change that is not recorded yet. A rollback makes the store repeat earlier ones. */
    struct history_position next;
};

static const struct origin this_member = {};

static void add_line(struct audit_changes *a, raft_index revision)
{
    audit_log_add(audit_line_end(&a->line), AUDIT_HIGH, revision);
}

static struct command command_of(const struct entry *e)
{
    struct command c;

    CHECK(command_decode(entry_payload(e), &c) == 0);
    return c;
}

/* ---- keys and leases ---- */

static void record_change(void *context, const struct observed_change *change)
{
    static const char *const key_events[] = {[KEY_SET] = "put", [KEY_DELETED] = "delete", [KEY_EXPIRED] = "expire"};
    static const char *const lease_events[] = {
        [KEY_SET] = "lease_grant", [KEY_DELETED] = "lease_revoke", [KEY_EXPIRED] = "lease_expire"};
    struct audit_changes *a = context;
    const struct record *next = change->next;
    const struct history_position position = {next->revision, change->number};

    if (history_position_compare(position, a->next) < 0)
        return;
    a->next = (struct history_position){position.revision, position.number + 1};
    if (next->is_lease) {
        audit_line_begin(&a->line, lease_events[change->kind], change->origin, next->revision);
        audit_line_id(&a->line, "lease", record_lease_id(next->key));
    } else {
        audit_line_begin(&a->line, key_events[change->kind], change->origin, next->revision);
        audit_line_text(&a->line, "key", next->key);
        audit_line_id(&a->line, "lease", change->kind == KEY_SET ? next->lease : change->old->lease);
    }
    if (next->ttl_ms != 0)
        audit_line_number(&a->line, "ttl_ms", next->ttl_ms);
    add_line(a, next->revision);
}

/* ---- users ---- */

static const struct {
    const char *event;
    const char *subject; /* the field for the change's name; NULL: it has none */
} auth_events[] = {
    [AUTH_ENABLE] = {"auth_enable", NULL},
    [AUTH_ENABLE_ANY_ADMIN] = {"auth_enable", NULL},
    [AUTH_DISABLE] = {"auth_disable", NULL},
    [AUTH_USER_ADD] = {"user_add", "name"},
    [AUTH_USER_REMOVE] = {"user_remove", "name"},
    [AUTH_USER_SET_PASSWORD] = {"user_password", "name"},
    [AUTH_USER_GRANT] = {"user_grant", "name"},
    [AUTH_USER_REVOKE] = {"user_revoke", "name"},
    [AUTH_USER_ROTATE] = {"user_rotate", "name"},
    [AUTH_USER_ROTATE_FINISH] = {"user_rotate_finish", "name"},
    [AUTH_USER_ROTATE_CANCEL] = {"user_rotate_cancel", "name"},
    [AUTH_ROLE_ADD] = {"role_add", "role"},
    [AUTH_ROLE_REMOVE] = {"role_remove", "role"},
    [AUTH_ROLE_GRANT] = {"role_grant", "role"},
    [AUTH_ROLE_REVOKE] = {"role_revoke", "role"},
    [AUTH_SET_RATE_LIMITS] = {"user_limit", "name"},
    [AUTH_USER_SIGN_OUT] = {"user_sign_out", "name"},
};
static_assert(countof(auth_events) == AUTH_CHANGE_KIND_LAST + 1, "a new kind of change has an event in the audit log");

static void begin_auth_line(struct audit_changes *a, raft_index index, const struct command *c,
                            const struct auth_change *change)
{
    audit_line_begin(&a->line, auth_events[change->kind].event, &c->envelope.origin, index);
    if (auth_events[change->kind].subject != NULL)
        audit_line_text(&a->line, auth_events[change->kind].subject, change->name);
    if (change->ttl_ms != 0)
        audit_line_number(&a->line, "ttl_ms", change->ttl_ms != AUTH_TTL_UNLIMITED ? change->ttl_ms : 0);
}

static void append_limit(struct audit_changes *a, const char *name, uint64_t limit)
{
    if (limit != AUTH_LIMIT_UNCHANGED)
        audit_line_number(&a->line, name, limit);
}

/* Each role and each permission has its own line. No hash of a password or token is recorded. */
static void record_auth(struct audit_changes *a, const struct entry *e)
{
    static const char *const accesses[] = {
        [AUTH_READ] = "read", [AUTH_WRITE] = "write", [AUTH_READWRITE] = "readwrite"};
    const raft_index index = entry_pos(e).index;
    const struct command c = command_of(e);
    struct auth_change change = {.kind = AUTH_ENABLE};
    struct auth_permission p;

    CHECK(auth_change_decode(c.value, &change) == 0);
    for (struct view rest = change.roles, role; auth_names_take(&rest, &role);) {
        begin_auth_line(a, index, &c, &change);
        audit_line_text(&a->line, "role", role);
        add_line(a, index);
    }
    for (struct view rest = change.permissions; auth_permissions_take(&rest, &p);) {
        begin_auth_line(a, index, &c, &change);
        if (change.kind != AUTH_ROLE_REVOKE) /* which names only the range */
            audit_line_text(&a->line, "access", view_of_text(accesses[p.access]));
        audit_line_range(&a->line, (struct key_span){p.key, p.end});
        add_line(a, index);
    }
    if (change.roles.size > 0 || change.permissions.size > 0)
        return;
    begin_auth_line(a, index, &c, &change);
    if (change.kind == AUTH_SET_RATE_LIMITS) {
        append_limit(a, "requests", change.limits.requests);
        append_limit(a, "write_bytes", change.limits.write_bytes);
        append_limit(a, "watches", change.limits.watches);
    }
    add_line(a, index);
}

/* ---- whole entries ---- */

static void record_undo(struct audit_changes *a, const struct entry *e)
{
    const raft_index index = entry_pos(e).index;
    const struct command c = command_of(e);

    audit_line_begin(&a->line, "undo", &c.envelope.origin, index);
    audit_line_number(&a->line, c.undo.scope == UNDO_REVISION ? "undone" : "to", c.undo.revision);
    add_line(a, index);
}

static void record_compaction(struct audit_changes *a, const struct entry *e)
{
    const raft_index index = entry_pos(e).index;
    const struct command c = command_of(e);

    audit_line_begin(&a->line, c.op == COMMAND_ERASE ? "erase" : "compact", &c.envelope.origin, index);
    audit_line_number(&a->line, "to", c.compact_revision);
    add_line(a, index);
}

static void record_restore(struct audit_changes *a, const struct entry *e)
{
    const raft_index index = entry_pos(e).index;
    const struct command c = command_of(e);

    audit_line_begin(&a->line, "restore", &c.envelope.origin, index);
    add_line(a, index);
}

static void record_command(struct audit_changes *a, const struct entry *e, enum command_outcome outcome)
{
    switch (command_op_of(e)) {
    case COMMAND_AUTH:
        if (outcome == COMMAND_DONE)
            record_auth(a, e);
        break;
    case COMMAND_UNDO:
        if (outcome == COMMAND_DONE)
            record_undo(a, e);
        break;
    case COMMAND_COMPACT:
    case COMMAND_ERASE:
        if (outcome == COMMAND_DONE)
            record_compaction(a, e);
        break;
    case COMMAND_RESTORE_END:
        if (outcome == COMMAND_RESTORED)
            record_restore(a, e);
        break;
    /* record_change has recorded each key and lease that these have changed. */
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_INCREMENT:
    case COMMAND_SET_MANY:
    case COMMAND_DELETE:
    case COMMAND_TXN:
    case COMMAND_EXPIRE:
    /* These change no value and no user. */
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_ABANDON:
    case COMMAND_FORMAT:
    case COMMAND_AUTO_COMPACT:
    case COMMAND_RENEW:
    case COMMAND_RENEW_LEASE:
    case COMMAND_ELAPSED:
    case COMMAND_BUMP:
        break;
    }
}

static void record_entry(void *context, const struct entry *e, const struct command_result *result)
{
    struct audit_changes *a = context;
    const raft_index index = entry_pos(e).index;

    if (index < a->next.revision)
        return;
    a->next = (struct history_position){.revision = index + 1};
    if (entry_type(e) == RAFT_COMMAND)
        record_command(a, e, result->outcome);
}

/* This member never sees the entries that the snapshot covers. */
static void record_snapshot(void *context, raft_index index)
{
    struct audit_changes *a = context;

    if (index < a->next.revision)
        return;
    audit_line_begin(&a->line, "gap", &this_member, index);
    audit_line_text(&a->line, "cause", view_of_text("snapshot"));
    audit_line_number(&a->line, "first_revision", a->next.revision);
    audit_line_number(&a->line, "last_revision", index);
    add_line(a, a->next.revision);
    a->next = (struct history_position){.revision = index + 1};
}

struct audit_changes *audit_changes_open(struct kv_store *kv, const char *member, raft_index applied)
{
    if (!audit_log_is_enabled())
        return NULL;
    struct audit_changes *a = xmalloc(sizeof *a);

    *a = (struct audit_changes){
        .observer = {.context = a, .changed = record_change, .applied = record_entry, .loaded = record_snapshot},
        .line = AUDIT_LINE_INIT,
        .next.revision = applied + 1};
    audit_line_begin(&a->line, "start", &this_member, applied);
    audit_line_text(&a->line, "name", view_of_text(member));
    add_line(a, 0);
    kv_store_observe(kv, &a->observer);
    return a;
}

void audit_changes_close(struct audit_changes *a)
{
    if (a == NULL)
        return;
    audit_line_begin(&a->line, "stop", &this_member, a->next.revision - 1);
    add_line(a, 0);
    bytes_clear(&a->line.text);
    free(a);
}
