#include "cmd/offline/salvage.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/text.h"
#include "cmd/offline/skipped_entries.h"
#include "store/disk/file.h"
#include "wire/auth/auth_change.h"
#include "wire/txn.h"

#define KIND_BIT(kind) (1u << (kind))
#define LOST_RECORDS   (~(KIND_BIT(KV_LOSS_AUTH) | KIND_BIT(KV_LOSS_HISTORY)))

void salvage_report_init(struct salvage_report *r)
{
    *r = (struct salvage_report){
        .text.limit = BYTES_NO_LIMIT, .lost_keys.limit = BYTES_NO_LIMIT, .uncertain.limit = BYTES_NO_LIMIT};
}

void salvage_report_clear(struct salvage_report *r)
{
    bytes_clear(&r->text);
    bytes_clear(&r->lost_keys);
    bytes_clear(&r->uncertain);
}

static bool has_lost(const struct salvage_report *r, enum kv_loss_kind kind)
{
    return (r->kinds & KIND_BIT(kind)) != 0;
}

/* ---- lost records ---- */

/* Percent-encoding is what the HTTP API and raftctl expect in a URL, and is safe on a terminal. */
static void append_key(struct salvage_report *r, const char *before, struct view key, const char *after)
{
    bytes_append_text(&r->text, before);
    text_percent_encode(&r->text, key);
    bytes_append_text(&r->text, after);
}

static void describe_range(struct salvage_report *r, const struct kv_loss *loss)
{
    append_key(r, loss->key.size > 0 ? "Possibly lost: keys from " : "Possibly lost: keys from the first", loss->key,
               "");
    append_key(r, loss->end.size > 0 ? " to before " : " to the last", loss->end, "\n");
}

static void describe_auth(struct salvage_report *r, struct view key)
{
    static const char *const kinds[] = {
        [AUTH_ROLE] = "Lost: role ", [AUTH_USER] = "Lost: user ", [AUTH_RATE_LIMITS] = "Lost: rate limits of "};
    struct auth_record record;

    if (key.size == 0 || auth_key_decode(key, &record) != 0)
        bytes_append_text(&r->text, "Possibly lost: users, roles and rate limits\n");
    else if (record.kind != AUTH_HOLDER) /* those are rebuilt */
        append_key(r, kinds[record.kind], record.name, "\n");
}

static void note_loss(void *report, const struct kv_loss *loss)
{
    struct salvage_report *r = report;

    switch (loss->kind) {
    case KV_LOSS_KEY:
        append_key(r, "Lost: key ", loss->key, "\n");
        record_append(&r->lost_keys, &(struct record){.key = loss->key});
        break;
    case KV_LOSS_RANGE:
        describe_range(r, loss);
        record_append(&r->lost_keys,
                      &(struct record){.key = loss->key, .value = loss->end.size > 0 ? loss->end : TXN_END_OF_KEYS});
        break;
    case KV_LOSS_LONG_KEY:
        if (!has_lost(r, KV_LOSS_LONG_KEY))
            bytes_append_text(&r->text, "Possibly lost: keys of more than 480 bytes\n");
        break;
    case KV_LOSS_UPDATES:
        if (loss->key.size > 0)
            append_key(r, "Lost: the latest value of key ", loss->key, ", which has an earlier one\n");
        else
            bytes_append_text(&r->text, "Possibly lost: recent updates, creations and deletions of keys\n");
        break;
    case KV_LOSS_LEASES:
        bytes_append_text(&r->text, "Lost: one or more leases\n");
        break;
    case KV_LOSS_EXPIRY:
        append_key(r, "Lost: the lease of key ", loss->key, ", which no longer expires\n");
        break;
    case KV_LOSS_AUTH:
        describe_auth(r, loss->key);
        break;
    case KV_LOSS_RESTORE:
        bytes_append_text(&r->text, "Lost: part of an unfinished online restore\n");
        break;
    case KV_LOSS_HISTORY: /* a new cluster never has the history */
        break;
    }
    r->kinds |= KIND_BIT(loss->kind);
}

enum err salvage_copy(struct salvage_report *r, struct kv_salvage *from, struct kv_store *to, struct why *why)
{
    struct kv_salvage_counts c;
    const enum err err = kv_salvage_copy(from, to, note_loss, r, &c);

    if (err != 0)
        return why_set(why, err, "the new store cannot be written: %s", err_text(err));
    if (c.original_keys == KV_SALVAGE_UNKNOWN)
        bytes_printf(&r->text, "Salvaged %" PRIu64 " of an unknown number of keys", c.keys);
    else
        bytes_printf(&r->text, "Salvaged %" PRIu64 " of %" PRIu64 " key%s", c.keys, c.original_keys,
                     text_plural(c.original_keys));
    bytes_printf(&r->text, " and %" PRIu64 " of %" PRIu64 " lease%s.\n", c.leases, c.original_leases,
                 text_plural(c.original_leases));
    return 0;
}

/* ---- the remaining entries ---- */

/* For a step with or without an `end`. */
static bool covers(const struct txn_step *step, struct view key)
{
    if (step->end.size == 0)
        return view_equal(step->key, key);
    return view_compare(step->key, key) <= 0 && txn_range_has(step, key);
}

static bool touches_lost_key(const struct salvage_report *r, const struct txn_step *step)
{
    struct record lost;

    if (step->is_lease)
        return has_lost(r, KV_LOSS_LEASES);
    if (has_lost(r, KV_LOSS_UPDATES))
        return true;
    if (has_lost(r, KV_LOSS_LONG_KEY) && (step->end.size > 0 || txn_step_is_long(step)))
        return true;
    for (struct view rest = bytes_view(&r->lost_keys); record_take(&rest, &lost);)
        if (covers(step, lost.key) || covers(&(struct txn_step){.key = lost.key, .end = lost.value}, step->key))
            return true;
    return false;
}

static bool has_lost_records(const struct salvage_report *r)
{
    return (r->kinds & LOST_RECORDS) != 0;
}

/* Any entry that was refused is uncertain: the cause may be a key whose name is corrupt, or an
 * earlier entry with a different result. */
static bool is_refusal(enum command_outcome outcome)
{
    return outcome == COMMAND_FAILED_CONDITION || outcome == COMMAND_ABSENT;
}

static bool is_txn_uncertain(const struct salvage_report *r, struct view steps, enum command_outcome outcome)
{
    struct txn_step step;

    if (has_lost(r, KV_LOSS_HISTORY) && outcome == COMMAND_ABSENT)
        return true;
    if (!has_lost_records(r))
        return false;
    if (is_refusal(outcome))
        return true;
    for (struct view rest = steps; txn_take(&rest, &step);)
        if (step.kind == TXN_COMPARE && touches_lost_key(r, &step))
            return true;
    return false;
}

/* For a command that, if it succeeds, can depend on a lost record only through its condition. */
static bool is_simple_command_uncertain(const struct salvage_report *r, const struct command *c,
                                        enum command_outcome outcome)
{
    if (!has_lost_records(r))
        return false;
    if (is_refusal(outcome))
        return true;
    if (c->condition == COMMAND_ALWAYS)
        return false;
    return touches_lost_key(r, &(struct txn_step){.key = c->key});
}

static bool is_uncertain(const struct salvage_report *r, const struct command *c, enum command_outcome outcome)
{
    switch (c->op) {
    case COMMAND_AUTH:
        return has_lost(r, KV_LOSS_AUTH);
    case COMMAND_RESTORE_END:
        return has_lost(r, KV_LOSS_RESTORE);
    case COMMAND_UNDO:
        return has_lost(r, KV_LOSS_HISTORY) || has_lost_records(r);
    case COMMAND_TXN:
        return is_txn_uncertain(r, c->value, outcome);
    case COMMAND_INCREMENT: /* it reads its key, as a comparison does */
        return has_lost_records(r) && (is_refusal(outcome) || touches_lost_key(r, &(struct txn_step){.key = c->key}));
    case COMMAND_SET:
    case COMMAND_SET_TTL:
    case COMMAND_SET_MANY:
    case COMMAND_DELETE:
    case COMMAND_EXPIRE:
    case COMMAND_RENEW:
    case COMMAND_RENEW_LEASE:
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_ABANDON:
    case COMMAND_FORMAT:
    case COMMAND_AUTO_COMPACT:
    case COMMAND_COMPACT:
    case COMMAND_ERASE:
    case COMMAND_ELAPSED:
    case COMMAND_BUMP:
        break;
    }
    return is_simple_command_uncertain(r, c, outcome);
}

/* Authentication cannot be enabled without an administrator, whose record may be lost. */
static void note_auth_change(struct salvage_report *r, const struct command *c)
{
    struct auth_change change;

    CHECK(auth_change_decode(c->value, &change) == 0);
    if (change.kind == AUTH_ENABLE || change.kind == AUTH_ENABLE_ANY_ADMIN)
        r->must_enable_auth = true;
    else if (change.kind == AUTH_DISABLE)
        r->must_enable_auth = false;
}

void salvage_record_entry(void *report, const struct entry *e, const struct command_result *result)
{
    struct salvage_report *r = report;
    const raft_index index = entry_pos(e).index;
    struct command c;

    if (entry_type(e) != RAFT_COMMAND)
        return;
    CHECK(command_decode(entry_payload(e), &c) == 0);
    if (!is_uncertain(r, &c, result->outcome))
        return;
    bytes_append(&r->uncertain, &index, sizeof index);
    bytes_printf(&r->text, "Uncertain: entry %" PRIu64 " may have had another result with the lost records\n", index);
    if (c.op == COMMAND_AUTH)
        note_auth_change(r, &c);
}

/* ---- the end ---- */

static void conclude(struct salvage_report *r, const struct metadata *metadata)
{
    if ((r->kinds & ~KIND_BIT(KV_LOSS_HISTORY)) == 0 && r->uncertain.size == 0)
        bytes_append_text(&r->text, "No key, lease or user was lost.\n");
    if (has_lost(r, KV_LOSS_AUTH) && metadata->auth.is_on)
        bytes_append_text(&r->text, "Authentication remains enabled. If no administrator is left, start the member "
                                    "with a -users file that has one.\n");
}

enum err salvage_finish(struct salvage_report *r, struct kv_store *to, struct log_store *log, const char *directory,
                        struct why *why)
{
    const struct path path = path_add(directory, "/report.txt");
    struct metadata metadata = kv_store_metadata(to);
    enum err err = 0;

    if (r->must_enable_auth)
        auth_metadata_enable(&metadata.auth);
    err = kv_salvage_finish(to, metadata);
    if (err != 0)
        return why_set(why, err, "the new store cannot be written: %s", err_text(err));
    conclude(r, &metadata);
    err = file_save(path.text, r->text.data, r->text.size);
    if (err == 0)
        err = dir_sync(directory);
    if (err != 0)
        return file_explain(why, err, "write", path.text);
    fwrite(r->text.data, 1, r->text.size, stdout);
    printf("This report is saved in %s.\n", path.text);
    if (r->uncertain.size == 0)
        return 0;
    return skipped_entries_save_uncertain(log, (const void *)r->uncertain.data, r->uncertain.size / sizeof(raft_index),
                                          directory, why);
}
