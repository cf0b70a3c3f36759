#include "server/tasks/audit.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/log_field.h"
#include "base/logger.h"
#include "base/text.h"
#include "server/tasks/limits.h"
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
    struct bytes line = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&line, "user=");
    text_percent_encode(&line, or_dash(c->envelope.origin.user));
    bytes_printf(&line, " client=%.*s revision=%" PRIu64, (int)client.size, (const char *)client.data,
                 entry_pos(e).index);
    bytes_append(&line, details->data, details->size);
    log_info("%s: %.*s", event, (int)line.size, (const char *)line.data);
    bytes_clear(&line);
    bytes_clear(details);
}

static struct command command_of(const struct entry *e)
{
    struct command c = {.has_envelope = false};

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
    struct deletions found = {.count = 0};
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
        log_field_append(&details, "prefix", c.undo.prefix);
    }
    log_deed("changes undone", e, &c, &details);
}

static void audit_compaction(const struct entry *e)
{
    const struct command c = command_of(e);
    struct bytes details = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&details, " floor=%" PRIu64, c.floor);
    log_deed("history compacted", e, &c, &details);
}

static void audit_restore(const struct entry *e)
{
    const struct command c = command_of(e);
    struct bytes details = {.limit = BYTES_NO_LIMIT};

    log_deed("backup restored", e, &c, &details);
}

void audit_entry(const struct entry *e, const struct command_result *result)
{
    enum command_op op;

    if (entry_type(e) != RAFT_COMMAND)
        return;
    op = command_op_of(e);
    if (op == COMMAND_TXN && result->deleted > 1)
        audit_deletion(e, result);
    else if (op == COMMAND_UNDO && result->outcome == COMMAND_DONE)
        audit_undo(e, result);
    else if (op == COMMAND_COMPACT && result->outcome == COMMAND_DONE)
        audit_compaction(e);
    else if (result->outcome == COMMAND_RESTORED)
        audit_restore(e);
}
