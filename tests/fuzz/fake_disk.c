#include "fake_disk.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/logger.h"
#include "net/link.h"
#include "store/disk/dump_file.h"
#include "store/kv/kv_copy.h"
#include "store/kv/kv_cost.h"

struct fake_faults fake_faults;

/* ---- the log ---- */

static struct entry **slot(const struct log_store *s, raft_index index)
{
    return &s->entries[index - s->base.index - 1];
}

static void cut_from(struct log_store *s, raft_index first)
{
    for (; s->last >= first && s->last > s->base.index; s->last--)
        entry_unref(*slot(s, s->last));
}

static void append(struct log_store *s, struct entry *e)
{
    uint64_t count = s->last - s->base.index;

    if (count == s->capacity) {
        s->capacity = 2 * s->capacity + 64;
        s->entries = xrealloc(s->entries, s->capacity * sizeof *s->entries);
        s->runs = xrealloc(s->runs, s->capacity * sizeof *s->runs);
        s->configs = xrealloc(s->configs, s->capacity * sizeof *s->configs);
    }
    s->entries[count] = entry_ref(e);
    s->last++;
    CHECK(entry_pos(e).index == s->last);
}

static void delete_before(struct log_store *s, raft_index keep_from)
{
    uint64_t gone;

    if (keep_from <= s->base.index + 1)
        return;
    CHECK(keep_from <= s->last + 1);
    gone = keep_from - 1 - s->base.index;
    s->base = entry_pos(*slot(s, keep_from - 1));
    for (uint64_t i = 0; i < gone; i++)
        entry_unref(s->entries[i]);
    memmove(s->entries, s->entries + gone, (s->last - s->base.index) * sizeof *s->entries);
}

enum err log_store_write(struct log_store *s, const struct log_write *w)
{
    if (fake_faults.log != 0)
        return fake_faults.log;
    s->hard = w->hard;
    if (w->reset) {
        cut_from(s, s->base.index + 1);
        s->base = w->base;
        s->last = w->base.index;
    }
    CHECK(w->first <= s->last + 1); /* no gaps */
    CHECK(w->first > s->base.index);
    if (w->first <= w->last)
        cut_from(s, w->first);
    for (raft_index i = w->first; i <= w->last; i++)
        append(s, w->entries[i - w->first]);
    delete_before(s, w->keep_from);
    return 0;
}

enum err log_store_state(struct log_store *s, struct log_state *out)
{
    raft_term term = 0;

    *out =
        (struct log_state){.hard = s->hard, .base = s->base, .last = s->last, .runs = s->runs, .configs = s->configs};
    for (raft_index i = s->base.index + 1; i <= s->last; i++) {
        const struct entry *e = *slot(s, i);

        if (entry_pos(e).term != term)
            s->runs[out->run_count++] = entry_pos(e);
        if (entry_type(e) == RAFT_CONFIG)
            s->configs[out->config_count++] = i;
        term = entry_pos(e).term;
    }
    return 0;
}

enum err log_store_read(struct log_store *s, raft_index first, raft_index last, uint64_t, unsigned max_count,
                        struct entry **out, unsigned *count)
{
    if (first <= s->base.index || first > s->last)
        return ERR_NOT_FOUND;
    for (*count = 0; *count < max_count && first + *count <= last && first + *count <= s->last; ++*count)
        out[*count] = entry_ref(*slot(s, first + *count));
    return 0;
}

raft_index log_store_kept_from(const struct log_store *, raft_index keep_from)
{
    return keep_from;
}

void log_store_record_applied(struct log_store *, struct log_applied)
{
}

raft_index log_store_applied(const struct log_store *, raft_index)
{
    return 0;
}

void log_store_used(const struct log_store *s, uint64_t *bytes, uint64_t *entries)
{
    *entries = s->last - s->base.index;
    *bytes = 100 * *entries;
}

bool log_store_wants_checkpoint(struct log_store *)
{
    return false;
}

/* ---- the store: only its position ---- */

enum err kv_store_position(struct kv_store *s, struct kv_position *out)
{
    *out = s->committed;
    return 0;
}

enum err kv_store_apply_for(struct kv_store *s, struct entry *const *entries, unsigned count, const bool *,
                            struct command_result *results, uint64_t *hashes, struct changes **changes)
{
    struct command c;

    if (fake_faults.store != 0) {
        s->now = s->committed;
        return fake_faults.store;
    }
    for (unsigned i = 0; i < count; i++) {
        struct raft_pos pos = entry_pos(entries[i]);

        CHECK(pos.index == s->now.applied.index + 1);
        s->now.applied = pos;
        s->now.installed = false;
        hashes[i] = ++s->now.hash;
        if (entry_type(entries[i]) == RAFT_CONFIG) {
            CHECK(members_decode(entry_payload(entries[i]), &s->now.members) == 0);
            s->now.config_index = pos.index;
        }
        if (entry_type(entries[i]) != RAFT_COMMAND)
            continue;
        /* an entry that cannot be applied must not get into a log */
        CHECK(command_verify(entry_payload(entries[i])) == 0);
        CHECK(command_decode(entry_payload(entries[i]), &c) == 0);
        results[i] = (struct command_result){.outcome = COMMAND_CREATED, .key_revision = pos.index};
        if (c.op == COMMAND_SET || c.op == COMMAND_DELETE)
            command_decide(&c, pos.index, 0, &results[i]);
    }
    *changes = changes_new(entry_pos(entries[0]).index);
    (*changes)->last = s->now.applied.index;
    return 0;
}

/* The decider does not run here. */
unsigned kv_store_decide(struct kv_store *, struct metadata *, struct entry *const *, unsigned, struct command_result *,
                         struct changes **)
{
    return 0;
}

uint64_t kv_store_used(const struct kv_store *)
{
    return 0;
}

struct metadata kv_store_metadata(const struct kv_store *)
{
    return (struct metadata){.format = FORMAT_OLDEST};
}

enum err kv_store_explain(const struct kv_store *, enum err err, struct why *why)
{
    return why_set(why, err, "the store cannot be written: %s", err_text(err));
}

bool kv_store_needs_trim(const struct kv_store *)
{
    return false;
}

bool kv_queue_can_shrink(const struct kv_store *)
{
    return false;
}

uint64_t kv_store_steps(const struct kv_store *)
{
    return 0;
}

raft_index kv_store_readable(const struct kv_store *s)
{
    return s->committed.applied.index;
}

enum err kv_store_bump(struct kv_store *s, const struct entry *e, uint64_t *hash)
{
    if (fake_faults.store != 0)
        return fake_faults.store;
    s->now.applied = (struct raft_pos){command_bump_of(e), entry_pos(e).term};
    s->committed = s->now;
    *hash = 0;
    return 0;
}

enum err kv_store_commit(struct kv_store *s)
{
    if (fake_faults.store != 0) {
        s->now = s->committed;
        return fake_faults.store;
    }
    s->committed = s->now;
    return 0;
}

enum err kv_store_sync(struct kv_store *s, raft_index *synced)
{
    *synced = s->committed.applied.index;
    return 0;
}

enum err kv_store_load(struct kv_store *s, uint64_t, const char *, const atomic_bool *)
{
    if (fake_faults.load != 0)
        return fake_faults.load;
    s->now = s->committed = fake_faults.incoming;
    return 0;
}

static struct dump_id dumped;

enum err kv_store_dump(struct kv_store *s, uint64_t, const char *, const char *, const atomic_bool *,
                       struct dump_id *out)
{
    if (fake_faults.store != 0)
        return fake_faults.store;
    *out = dumped = (struct dump_id){s->committed.applied, FAKE_DUMP_SIZE, s->committed.hash};
    return 0;
}

struct kv_space kv_store_space(struct kv_store *s)
{
    const uint64_t room = fake_faults.store == ERR_NO_SPACE ? 0 : UINT64_MAX;

    return (struct kv_space){.for_set = room,
                             .on_disk = room,
                             .for_delete = UINT64_MAX,
                             .beside_data = UINT64_MAX,
                             .disk_left = room,
                             .used = kv_store_used(s)};
}

void kv_cost_complete(struct kv_store *, struct entry *, uint64_t)
{
    /* It has no pages to copy. */
}

struct kv_space kv_store_measure_space(struct kv_store *s)
{
    return kv_store_space(s);
}

uint64_t kv_store_history_pending(const struct kv_store *)
{
    return 0;
}

enum err kv_store_quarantine(struct kv_store *s, const char *)
{
    s->now.quarantined = s->committed.quarantined = true;
    return 0;
}

enum err kv_store_end_quarantine(struct kv_store *s)
{
    s->now.quarantined = s->committed.quarantined = false;
    return 0;
}

enum err kv_store_scrub_history(struct kv_store *, struct kv_history_pass *, unsigned, uint64_t, unsigned *checked)
{
    *checked = 0;
    return ERR_NOT_FOUND;
}

/* It has no users. */
enum err kv_store_read_auth(struct kv_store *, struct bytes *)
{
    return 0;
}

enum err kv_store_scrub_auth(struct kv_store *, unsigned *checked)
{
    *checked = 0;
    return ERR_NOT_FOUND;
}

enum err kv_store_scrub_leases(struct kv_store *, struct bytes *, unsigned, unsigned *checked)
{
    *checked = 0;
    return ERR_NOT_FOUND;
}

/* This store has no pages. */
bool kv_store_find_corrupt_page(struct kv_store *, uint64_t, uint64_t *page)
{
    *page = 0;
    return false;
}

enum err kv_store_scrub_values(struct kv_store *, uint64_t *, unsigned)
{
    return ERR_NOT_FOUND;
}

enum err kv_store_scrub_pages(struct kv_store *, struct kv_page_pass *, const atomic_bool *)
{
    return ERR_NOT_FOUND;
}

enum err kv_store_scrub(struct kv_store *, struct bytes *, unsigned, uint64_t, unsigned *checked)
{
    *checked = 0;
    return ERR_NOT_FOUND;
}

/* ---- files: nobody looks into them ---- */

struct dump_file {
    bool open;
};

struct dump_file *dump_file_new(const char *)
{
    return xcalloc(1, sizeof(struct dump_file));
}

void dump_file_free(struct dump_file *f)
{
    free(f);
}

void dump_file_close(struct dump_file *f)
{
    f->open = false;
}

enum err dump_file_open(struct dump_file *f, struct dump_id *id)
{
    *id = dumped;
    f->open = true;
    return 0;
}

enum err dump_file_read(struct dump_file *f, uint64_t offset, void *out, size_t size)
{
    CHECK(f->open);
    CHECK(offset + size <= FAKE_DUMP_SIZE);
    memset(out, 0, size);
    return 0;
}

enum err dump_file_create(struct dump_file *f)
{
    f->open = true;
    return 0;
}

void dump_file_set_pace(struct dump_file *, enum dump_file_pace)
{
}

enum err dump_file_write(struct dump_file *f, uint64_t, struct view)
{
    f->open = true;
    return fake_faults.store;
}

void kv_store_remove_snapshot(struct kv_store *, const char *path)
{
    (void)dump_file_remove(path);
}

enum err dump_file_remove(const char *)
{
    return 0;
}

enum err dump_file_peek(const char *, uint64_t *, struct raft_pos *pos)
{
    *pos = fake_faults.incoming.applied;
    return 0;
}

enum err dump_file_valid_size(const char *, const atomic_bool *, uint64_t *whole)
{
    *whole = 0;
    return 0;
}

/* ---- links: somebody is there, unless we are told otherwise ---- */

struct link {
    bool open;
    struct welcome welcomed;
};

struct link *link_new(void)
{
    return xcalloc(1, sizeof(struct link));
}

void link_set_secret(struct link *, const struct secret *)
{
}

void link_free(struct link *l)
{
    free(l);
}

void link_close(struct link *l)
{
    l->open = false;
}

struct round_trip link_round_trip(const struct link *)
{
    return (struct round_trip){};
}

bool link_is_open(const struct link *l)
{
    return l->open;
}

static enum err link_respond_now(struct link *l, struct refusal *refusal)
{
    l->open = fake_faults.link == 0;
    if (fake_faults.link == ERR_REFUSED)
        *refusal = fake_faults.refusal;
    return fake_faults.link;
}

enum err link_open(struct link *l, const struct address *, const struct hello *, int, struct refusal *refusal)
{
    l->welcomed = fake_faults.welcome;
    return link_respond_now(l, refusal);
}

const struct welcome *link_welcomed(const struct link *l)
{
    return &l->welcomed;
}

enum err link_check(struct link *, struct refusal *)
{
    return 0;
}

int link_send_now(struct link *l, enum frame_type, struct iovec *, int, struct refusal *refusal)
{
    return link_respond_now(l, refusal);
}

enum err link_send_rest(struct link *l, int, struct refusal *refusal)
{
    return link_respond_now(l, refusal);
}

enum err link_send(struct link *l, enum frame_type type, struct iovec *parts, int count, int, struct refusal *refusal)
{
    return link_send_now(l, type, parts, count, refusal);
}

void link_set_expectation(struct link *, const struct expectation *)
{
}

void link_interrupt(struct link *)
{
}

/* ---- log lines: none ---- */

bool logger_enabled(enum log_level)
{
    return false;
}

void logger_write(enum log_level, const char *, ...)
{
}

/* ---- a run ---- */

void fake_disk_begin(struct log_store *log, struct kv_store *kv, const struct members *members)
{
    struct entry *e = members_entry(members, FORMAT_OLDEST);
    struct log_write w = {.hard = {.term = 1}, .first = 1, .last = 1, .entries = &e};

    entry_stamp(e, (struct raft_pos){1, 1});
    memset(&fake_faults, 0, sizeof fake_faults);
    memset(log, 0, sizeof *log);
    memset(kv, 0, sizeof *kv);
    CHECK(log_store_write(log, &w) == 0);
    entry_unref(e);
}

void fake_disk_end(struct log_store *log)
{
    cut_from(log, log->base.index + 1);
    free(log->entries);
    free(log->runs);
    free(log->configs);
    memset(log, 0, sizeof *log);
}

/* ---- erasure, which no task begins here ---- */

enum err log_store_erase(struct log_store *, raft_index)
{
    DIE("there is no eraser");
}

enum err kv_copy_settle(struct kv_store *)
{
    DIE("there is no eraser");
}

enum err kv_copy_swap(struct kv_store *, struct kv_store *)
{
    DIE("there is no eraser");
}
