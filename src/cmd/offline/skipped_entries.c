#include "cmd/offline/skipped_entries.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/log_field.h"
#include "base/text.h"
#include "store/disk/file.h"
#include "wire/command.h"
#include "wire/compression.h"
#include "wire/jsonl/jsonl.h"
#include "wire/txn.h"

struct saving {
    raft_index index;       /* of the entry in hand */
    const raft_index *only; /* the next entry of an ascending list; NULL: all are saved */
    struct bytes lines;     /* of its keys */
    bool has_condition;
    uint64_t keys, conditional_keys; /* in the file so far */
};

/* Of the entry in hand. The key and the end of its range may be empty. */
static void remark(const struct saving *s, const char *effect, struct view key, struct view end)
{
    bytes_auto_t fields = {.limit = BYTES_NO_LIMIT};

    if (key.size > 0)
        log_field_append(&fields, "key", key);
    if (end.size > 0)
        log_field_append(&fields, "range_end", end);
    printf("Not saved to a file: entry %" PRIu64 " %s%.*s\n", s->index, effect, (int)fields.size,
           fields.size > 0 ? (const char *)fields.data : "");
}

static void remark_key(const struct saving *s, const char *effect, struct view key)
{
    remark(s, effect, key, view_of(NULL, 0));
}

static void remark_entry(const struct saving *s, const char *effect)
{
    remark_key(s, effect, view_of(NULL, 0));
}

/* An import has no leases, and without its lease a lock would be held for ever. */
static void save_record(struct saving *s, struct record r)
{
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};

    if (r.is_lease) {
        remark_entry(s, "grants a lease");
        return;
    }
    if (r.lease != 0) {
        remark_key(s, "sets, with a lease,", r.key);
        return;
    }
    if (!compression_is_valid(&r)) {
        remark_key(s, "sets, with a corrupt value,", r.key);
        return;
    }
    compression_expand(&r, &value);
    r.revision = s->index;
    jsonl_append(&s->lines, &r);
    s->keys++;
    if (s->has_condition)
        s->conditional_keys++;
}

static void save_step(struct saving *s, const struct txn_step *step)
{
    if (step->kind == TXN_DELETE && step->is_lease)
        remark_entry(s, "revokes a lease");
    else if (step->kind == TXN_DELETE)
        remark(s, "deletes", step->key, step->end);
    else if (step->kind == TXN_PUT && (step->keeps_value || step->keeps_lease))
        remark_key(s, "sets, keeping its value or lease,", step->key);
    else if (step->kind == TXN_PUT)
        save_record(s, txn_record_of(step));
}

/* Takes the steps that run if all comparisons hold. */
static void save_txn(struct saving *s, struct view steps)
{
    unsigned to_skip = 0;
    struct txn_step step;

    while (txn_take(&steps, &step)) {
        if (to_skip > 0)
            to_skip--;
        else if (step.kind == TXN_SKIP)
            to_skip = step.skip;
        else if (step.kind == TXN_COMPARE)
            s->has_condition = true;
        else
            save_step(s, &step);
    }
}

static void save_many(struct saving *s, struct view records)
{
    struct record r;

    while (records.size > 0 && command_part_take(&records, &r) == 0)
        save_record(s, r);
}

static void save_command(struct saving *s, const struct command *c)
{
    s->has_condition = c->condition != COMMAND_ALWAYS;
    switch (c->op) {
    case COMMAND_SET:
    case COMMAND_SET_TTL:
        save_record(s, command_record_of(c));
        break;
    case COMMAND_SET_MANY:
        save_many(s, c->value);
        break;
    case COMMAND_TXN:
        save_txn(s, c->value);
        break;
    case COMMAND_DELETE:
        remark_key(s, "deletes", c->key);
        break;
    case COMMAND_INCREMENT:
        remark_key(s, "increments", c->key);
        break;
    case COMMAND_UNDO:
        remark_entry(s, "is an undo");
        break;
    case COMMAND_AUTH:
        remark_entry(s, "changes a user, role, rate limit or the authentication setting; if it revoked a permission, "
                        "revoke it again");
        break;
    case COMMAND_RESTORE_END:
        remark_entry(s, "completes the restore of a backup");
        break;
    case COMMAND_EXPIRE: /* the new cluster lets these keys expire itself */
    case COMMAND_RESTORE_BEGIN:
    case COMMAND_RESTORE_PART:
    case COMMAND_RESTORE_ABANDON:
    case COMMAND_FORMAT:
    case COMMAND_AUTO_COMPACT:
    case COMMAND_COMPACT:
    case COMMAND_ERASE:
    case COMMAND_RENEW:
    case COMMAND_RENEW_LEASE:
    case COMMAND_ELAPSED:
    case COMMAND_BUMP:
        break;
    }
}

/* Replaces s->lines by those of the entry s->index. */
static enum err read_entry(struct saving *s, struct log_store *log)
{
    struct entry *e = NULL;
    struct command c;
    unsigned count = 0;
    const enum err err = log_store_read(log, s->index, s->index, 1, 1, &e, &count);

    if (err != 0)
        return err;
    bytes_reset(&s->lines);
    if (entry_type(e) == RAFT_COMMAND) {
        if (command_decode(entry_payload(e), &c) == 0)
            save_command(s, &c);
        else
            remark_entry(s, "cannot be decoded");
    }
    entry_unref(e);
    return 0;
}

/* Writes the entries from s->index to `last`. */
static enum err save_file(struct saving *s, struct log_store *log, raft_index last, const char *path, struct why *why)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    uint64_t size = 0;
    enum err err = 0;

    if (fd < 0)
        return file_failed(why, "make", path);
    s->lines = (struct bytes){.limit = BYTES_NO_LIMIT};
    for (; err == 0 && s->index <= last; s->index++) {
        if (s->only != NULL)
            s->index = *s->only++;
        err = read_entry(s, log);
        if (err == 0)
            err = file_write(fd, size, s->lines.data, s->lines.size);
        size += s->lines.size;
    }
    bytes_clear(&s->lines);
    err = file_finish(fd, err);
    if (err == 0)
        err = dir_sync_parent(path);
    return err == 0 ? 0 : why_set(why, err, "the entries cannot be saved in %s: %s", path, err_text(err));
}

enum err skipped_entries_save(struct log_store *log, raft_index failed, raft_index last, const char *directory,
                              struct why *why)
{
    const struct path failed_path = path_add(directory, "/failed.jsonl");
    const struct path later_path = path_add(directory, "/later.jsonl");
    struct saving of_failed = {.index = failed}, later = {.index = failed + 1};
    enum err err = save_file(&of_failed, log, failed, failed_path.text, why);

    if (err == 0)
        err = save_file(&later, log, last, later_path.text, why);
    if (err != 0)
        return err;
    printf("Entry %" PRIu64 " sets %" PRIu64 " key%s: %s. Importing that file may stop the cluster again.\n", failed,
           of_failed.keys, text_plural(of_failed.keys), failed_path.text);
    printf("The later entries set %" PRIu64 " key%s, %" PRIu64
           " of them under a condition that may not have held. When the cluster runs:\n    raftctl import %s\n",
           later.keys, text_plural(later.keys), later.conditional_keys, later_path.text);
    return 0;
}

enum err skipped_entries_save_uncertain(struct log_store *log, const raft_index *indexes, size_t count,
                                        const char *directory, struct why *why)
{
    const struct path path = path_add(directory, "/uncertain.jsonl");
    struct saving s = {.only = indexes};
    const enum err err = save_file(&s, log, indexes[count - 1], path.text, why);

    if (err == 0)
        printf("If their conditions hold, the uncertain entries set %" PRIu64
               " key%s. Review %s, and write what is missing with raftctl import.\n",
               s.keys, text_plural(s.keys), path.text);
    return err;
}
