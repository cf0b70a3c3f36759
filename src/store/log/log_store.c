#include "store/log/log_store.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "store/disk/whole_write.h"
#include "store/lmdb/env.h"
#include "store/log/limits.h"
#include "store/log/log_applied.h"
#include "store/log/log_journal.h"
#include "store/log/log_state.h"
#include "store/log/log_table.h"
#include "wire/command.h"
#include "wire/entry.h"

/* A generation of the journal that is not checkpointed, merged into one write. */
struct generation {
    uint64_t number; /* 0: none */
    struct raft_hard_state hard;
    struct raft_pos base;
    raft_index first; /* index of the first entry; count follow */
    unsigned count, capacity;
    struct entry **entries; /* one reference each */
    uint64_t bytes;         /* of all entries */
};

struct log_store {
    struct log_table table;
    struct log_journal journal;
    struct log_state state; /* of the log on disk; the writer changes it under memory_lock */
    /* As of the last write, so that a write asks only once; for the writer only. */
    uint64_t used;
    /* LMDB still has many entries that the journal deleted, unless it was checkpointed since */
    bool deletions_pending;
    _Atomic(struct generation *) closed; /* complete: the checkpointer may take it; NULL: none */

    pthread_mutex_t table_lock; /* held while LMDB is written */

    pthread_mutex_t memory_lock; /* a leaf: guards what follows */
    /* by number % 2; a closed one changes only under table_lock */
    struct generation generations[2];
    struct log_use table_use;         /* a copy of table.use */
    struct log_applied_bytes applied; /* of log_store_record_applied */
};

/* ---- writes that LMDB does not have yet ---- */

static struct generation *generation_of(struct log_store *s, uint64_t number)
{
    return &s->generations[number % 2];
}

static void drop_from(struct generation *g, raft_index first)
{
    while (g->count > 0 && g->first + g->count > first) {
        struct entry *e = g->entries[--g->count];

        g->bytes -= e->size;
        entry_unref(e);
    }
}

static void generation_add(struct generation *g, const struct log_write *w, struct raft_pos base)
{
    g->hard = w->hard;
    g->base = base;
    if (!log_write_has_entries(w))
        return;
    drop_from(g, w->first);
    if (g->count == 0)
        g->first = w->first;
    for (raft_index i = w->first; i <= w->last; i++) {
        struct entry *e = w->entries[i - w->first];

        if (g->count == g->capacity) {
            g->capacity = g->capacity == 0 ? 64 : g->capacity * 2;
            g->entries = xrealloc(g->entries, g->capacity * sizeof(struct entry *));
        }
        g->entries[g->count++] = entry_ref(e);
        g->bytes += e->size;
    }
}

static void generation_clear(struct generation *g)
{
    drop_from(g, 0);
    free(g->entries);
    *g = (struct generation){};
}

/* Estimates the bytes in use after a write. Needs memory_lock. */
static void note_use(struct log_store *s)
{
    const struct log_use *table = &s->table_use;
    /* The journal has deleted these entries, and LMDB has not yet. */
    const uint64_t deferred = s->state.base.index - table->base;
    const uint64_t deleted = MIN(deferred, table->entries);
    const uint64_t entry_bytes = table->entries == 0 ? 0 : table->bytes / table->entries;
    const uint64_t in_table = deleted > 0 ? entry_bytes * (table->entries - deleted) : table->bytes;

    s->used = in_table + s->generations[0].bytes + s->generations[1].bytes;
    s->deletions_pending = deferred > LOG_DEFERRED_MAX || entry_bytes * deleted > LOG_DEFERRED_BYTES_MAX;
}

/* Adds a write that is durable in this generation of the journal. */
static void add_journaled(struct log_store *s, uint64_t number, const struct log_write *w, struct raft_pos base)
{
    struct generation *g = generation_of(s, number);

    pthread_mutex_lock(&s->memory_lock);
    log_state_write(&s->state, w, base);
    g->number = number;
    generation_add(g, w, base);
    note_use(s);
    pthread_mutex_unlock(&s->memory_lock);
}

/* Writes a generation to LMDB. With table_lock. */
static enum err checkpoint_generation(struct log_store *s, struct generation *g)
{
    const raft_index first = g->count > 0 ? g->first : 1;
    const struct log_write w = {.hard = g->hard, .first = first, .last = first + g->count - 1, .entries = g->entries};
    struct generation taken = *g;
    enum err err = log_table_write(&s->table, &w, g->base, g->number);

    if (err != 0)
        return err;
    pthread_mutex_lock(&s->memory_lock);
    *g = (struct generation){};
    if (g == atomic_load(&s->closed))
        atomic_store(&s->closed, NULL);
    s->table_use = s->table.use;
    pthread_mutex_unlock(&s->memory_lock);
    generation_clear(&taken);
    return 0;
}

bool log_store_wants_checkpoint(struct log_store *s)
{
    return atomic_load(&s->closed) != NULL;
}

static enum err checkpoint_closed(struct log_store *s)
{
    struct generation *g = atomic_load(&s->closed);

    return g == NULL ? 0 : checkpoint_generation(s, g);
}

static enum err with_table_lock(struct log_store *s, enum err (*step)(struct log_store *))
{
    enum err err;

    pthread_mutex_lock(&s->table_lock);
    err = step(s);
    pthread_mutex_unlock(&s->table_lock);
    return err;
}

enum err log_store_checkpoint(struct log_store *s)
{
    enum err err = 0;

    pthread_mutex_lock(&s->table_lock);
    if (log_store_wants_checkpoint(s))
        err = checkpoint_closed(s);
    else
        log_table_return_pages(&s->table);
    pthread_mutex_unlock(&s->table_lock);
    return err;
}

/* Writes everything to LMDB. A record whose append failed, but which may be on the disk, becomes
 * void. For the writer, with table_lock. */
static enum err checkpoint_all(struct log_store *s)
{
    uint64_t number = s->journal.generation;
    struct generation *g = generation_of(s, number);
    enum err err = checkpoint_closed(s);

    if (err == 0 && g->number == 0 && s->journal.unsure)
        add_journaled(s, number, &(struct log_write){.hard = s->state.hard, .first = 1, .last = 0}, s->state.base);
    if (err != 0 || g->number == 0)
        return err;
    err = checkpoint_generation(s, g);
    if (err == 0)
        log_journal_next(&s->journal);
    return err;
}

/* ---- opening ---- */

static enum err replay(void *context, uint64_t number, const struct log_write *w, struct raft_pos base)
{
    struct log_store *s = context;
    enum err err = log_state_check(&s->state, w, base, NULL);

    if (err == 0)
        add_journaled(s, number, w, base);
    return err;
}

enum log_access { LOG_READ_ONLY, LOG_READ_WRITE };

static enum err open_log(const char *path, uint64_t max_size, enum log_access mode, struct log_store **out,
                         struct why *why)
{
    struct log_store *s = xcalloc(1, sizeof *s);
    struct why what = {};
    enum err err;

    pthread_mutex_init(&s->table_lock, NULL);
    pthread_mutex_init(&s->memory_lock, NULL);
    err = log_table_open(&s->table, path, max_size, &s->state, &what);
    if (err == 0 && mode == LOG_READ_WRITE)
        err = log_table_prepare_writes(&s->table, path, &what);
    if (err == 0 && mode == LOG_READ_WRITE)
        err = log_journal_flush(path, &what);
    s->table_use = s->table.use;
    if (err == 0)
        err = log_journal_replay(&s->journal, path, s->table.journal, replay, s, &what);
    /* If a corrupt journal were opened, log_store_close would checkpoint the records before the
     * corruption, and the next start would not notice it. */
    if (err == 0 && mode == LOG_READ_WRITE)
        err = log_journal_open(&s->journal, path, &what);
    if (err != 0) {
        log_store_close(s);
        return why_set(why, err, "%s%s", what.text, err == ERR_CORRUPT ? "; " LOG_ADVICE : "");
    }
    if (generation_of(s, s->journal.generation - 1)->number != 0)
        atomic_store(&s->closed, generation_of(s, s->journal.generation - 1));
    note_use(s);
    *out = s;
    return 0;
}

enum err log_store_open(const char *path, uint64_t max_size, struct log_store **out, struct why *why)
{
    return open_log(path, max_size, LOG_READ_WRITE, out, why);
}

enum err log_store_open_read_only(const char *path, uint64_t max_size, struct log_store **out, struct why *why)
{
    return open_log(path, max_size, LOG_READ_ONLY, out, why);
}

void log_store_close(struct log_store *s)
{
    if (s == NULL)
        return;
    if (s->journal.block != NULL)
        (void)checkpoint_all(s); /* an error does no harm: the next start replays the journal */
    for (unsigned i = 0; i < 2; i++)
        generation_clear(&s->generations[i]);
    log_journal_close(&s->journal);
    env_close(s->table.env);
    log_state_clear(&s->state);
    pthread_mutex_destroy(&s->memory_lock);
    pthread_mutex_destroy(&s->table_lock);
    free(s);
}

void log_store_use_ballast(struct log_store *s, struct ballast *b)
{
    env_use_ballast(s->table.env, b);
}

void log_store_limit_disk(struct log_store *s, uint64_t bytes)
{
    s->table.disk_max = bytes;
}

enum err log_store_state(struct log_store *s, struct log_state *out)
{
    *out = s->state;
    return 0;
}

/* ---- writing ---- */

/* The last entry that a write may delete. Only entries that were already on disk and that it does
 * not replace are deleted, so the term of the new base is known. */
static raft_index deletable_until(const struct log_state *s, const struct log_write *w)
{
    raft_index kept = s->last;

    if (w->keep_from == 0)
        return 0;
    if (log_write_has_entries(w) && w->first <= s->last)
        kept = w->first - 1;
    return MIN(w->keep_from - 1, kept);
}

static bool entries_are_large(const struct log_store *s)
{
    return s->used / LOG_LARGE_ENTRY_BYTES > s->state.last - s->state.base.index;
}

static uint64_t deletions_at_least(const struct log_store *s)
{
    return entries_are_large(s) ? 1 : LOG_DELETED_MIN;
}

static uint64_t deletions_at_most(const struct log_write *w)
{
    const uint64_t written = log_write_has_entries(w) ? w->last - w->first + 1 : 0;

    return w->paced ? LOG_DELETED_MIN + written : LOG_DELETED_MAX + 2 * written;
}

/* The new base for this write: as far as keep_from permits, and not more than one write should
 * delete. */
static struct raft_pos next_base(const struct log_store *s, const struct log_write *w)
{
    const struct raft_pos base = s->state.base;
    raft_index index = deletable_until(&s->state, w);

    if (w->reset)
        return w->base;
    if (index < base.index + deletions_at_least(s))
        return base;
    index = MIN(index, base.index + deletions_at_most(w));
    return (struct raft_pos){.index = index, .term = log_term(&s->state, index)};
}

raft_index log_store_kept_from(const struct log_store *s, raft_index keep_from)
{
    struct log_write none = {.first = 1, .last = 0, .keep_from = keep_from};
    struct raft_pos base = next_base(s, &none);

    return base.index == s->state.base.index ? keep_from : s->state.base.index + 1;
}

/* Writes to LMDB only. The journal is checkpointed, or the write makes it void. With table_lock. */
static enum err write_table(struct log_store *s, const struct log_write *w, struct raft_pos base)
{
    const uint64_t checkpointed = w->reset ? s->journal.generation : s->journal.generation - 1;
    enum err err = log_table_write(&s->table, w, base, checkpointed);

    if (err != 0)
        return err;
    pthread_mutex_lock(&s->memory_lock);
    log_state_write(&s->state, w, base);
    for (unsigned i = 0; i < 2; i++)
        generation_clear(&s->generations[i]);
    atomic_store(&s->closed, NULL);
    s->table_use = s->table.use;
    note_use(s);
    pthread_mutex_unlock(&s->memory_lock);
    return 0;
}

/* Bypasses the journal, for writes that are too large for it or make it void. If the disk is full,
 * old entries are deleted in a transaction of their own before the write is tried again: in one
 * transaction the new entries could not use their pages. */
static enum err write_through(struct log_store *s, const struct log_write *w, struct raft_pos base)
{
    const struct log_write deletion = {.hard = s->state.hard, .first = 1, .last = 0};
    enum err err = 0;

    if (s->journal.failed)
        return ERR_IO;
    pthread_mutex_lock(&s->table_lock);
    if (!w->reset)
        err = checkpoint_all(s);
    if (err == 0) {
        err = write_table(s, w, base);
        if (err == ERR_NO_SPACE && !w->reset)
            (void)write_table(s, &deletion, base);
    }
    if (err == 0 && w->reset)
        log_journal_next(&s->journal);
    pthread_mutex_unlock(&s->table_lock);
    return err;
}

/* Continues the journal in its other half, which is checkpointed, and leaves this one to the
 * checkpointer. */
static void switch_journal_half(struct log_store *s)
{
    atomic_store(&s->closed, generation_of(s, s->journal.generation));
    log_journal_next(&s->journal);
    FAILPOINT("journal-turned");
}

/* Makes sure that the journal has space, by a checkpoint if necessary. */
static enum err make_journal_space(struct log_store *s, uint64_t bytes)
{
    enum err err;

    if (s->deletions_pending) { /* the checkpointer may have made them since */
        pthread_mutex_lock(&s->memory_lock);
        note_use(s);
        pthread_mutex_unlock(&s->memory_lock);
    }
    if (s->deletions_pending) {
        err = with_table_lock(s, checkpoint_all);
        /* A full disk is no problem as long as the journal has space. */
        if (err != 0 && err != ERR_NO_SPACE)
            return err;
    }
    if (log_journal_has_space(&s->journal, bytes))
        return 0;
    if (s->journal.unsure)
        return with_table_lock(s, checkpoint_all);
    err = with_table_lock(s, checkpoint_closed);
    if (err == 0)
        switch_journal_half(s);
    return err;
}

/* The journal has its blocks, but a file system that copies on write needs others. */
static enum err append_to_journal(struct log_store *s, const struct log_write *w, struct raft_pos base)
{
    enum err err = 0;

    pthread_mutex_lock(&s->memory_lock);
    s->journal.applied = s->applied;
    pthread_mutex_unlock(&s->memory_lock);
    whole_write_ballast = s->table.env->ballast;
    err = log_journal_append(&s->journal, w, base);
    whole_write_ballast = NULL;
    return err;
}

/* If there is no space for a later record, the earlier ones stay: they are the beginning of the
 * write that will be tried again. */
static enum err write_journal(struct log_store *s, const struct log_write *w, struct raft_pos base)
{
    struct log_write part = *w;

    for (;;) {
        uint64_t bytes = 0;
        unsigned count = 0; /* of the entries that fit into one record; each fits by itself */
        enum err err;

        while (part.first + count <= w->last && bytes + part.entries[count]->size <= JOURNAL_RECORD_MAX)
            bytes += part.entries[count++]->size;
        part.last = count > 0 ? part.first + count - 1 : w->last;
        err = make_journal_space(s, bytes);
        if (err == 0)
            err = append_to_journal(s, &part, base);
        if (err != 0)
            return err;
        add_journaled(s, s->journal.generation, &part, base);
        if (part.last == w->last)
            break;
        part.first += count;
        part.entries += count;
    }
    if (s->deletions_pending && !log_store_wants_checkpoint(s))
        switch_journal_half(s);
    return 0;
}

static bool suits_journal(const struct log_store *s, const struct log_write *w, struct raft_pos base)
{
    const bool deletes = base.index != s->state.base.index;
    uint64_t bytes = 0;

    if (w->reset)
        return false;
    if (deletes && w->frees_space)
        return false;
    /* note_use counts deferred deletions at the average size, so it would miss one large entry. */
    if (deletes && !w->paced && entries_are_large(s))
        return false;
    for (raft_index i = w->first; i <= w->last; i++) {
        uint32_t size = w->entries[i - w->first]->size;

        bytes += size;
        if (size > JOURNAL_RECORD_MAX || bytes > JOURNAL_WRITE_MAX)
            return false;
    }
    return true;
}

/* Older versions must refuse the log by its format before it has an entry that they cannot read. */
static enum err raise_format_for(struct log_store *s, const struct log_write *w)
{
    unsigned format = s->table.format;
    enum err err = 0;

    if (log_write_has_entries(w))
        format = MAX(format, w->format);
    for (raft_index i = w->first; i <= w->last && format < LOG_STORE_FORMAT; i++)
        format = MAX(format, command_format(w->entries[i - w->first]));
    if (format == s->table.format)
        return 0;
    pthread_mutex_lock(&s->table_lock);
    err = log_table_raise_format(&s->table, format);
    pthread_mutex_unlock(&s->table_lock);
    return err;
}

static bool has_no_effect(const struct log_state *s, const struct log_write *w, struct raft_pos base)
{
    if (w->reset || log_write_has_entries(w))
        return false;
    return w->hard.term == s->hard.term && w->hard.vote == s->hard.vote && base.index == s->base.index;
}

enum err log_store_write(struct log_store *s, const struct log_write *w)
{
    const struct log_state *state = &s->state;
    const struct raft_pos base = next_base(s, w);
    enum err err = raise_format_for(s, w);

    if (err != 0)
        return err;
    if (log_write_has_entries(w)) {
        CHECK(w->first > base.index);
        CHECK(w->first <= (w->reset ? base.index : state->last) + 1);
    }
    CHECK(w->hard.term >= state->hard.term); /* a term never decreases [paper 5.1] */
    if (has_no_effect(state, w, base))
        return 0;
    if (suits_journal(s, w, base))
        err = write_journal(s, w, base);
    else
        err = write_through(s, w, base);
    if (err != 0)
        return err;
    if (!log_journal_is_linked(&s->journal))
        return ERR_IO; /* the file was removed, so a restart would not find the write */
    return 0;
}

enum err log_store_erase(struct log_store *s, raft_index keep_from)
{
    const raft_index index = MAX(keep_from - 1, s->state.base.index);
    const struct raft_pos base = {.index = index, .term = log_term(&s->state, index)};
    const struct log_write deletion = {.hard = s->state.hard, .first = 1, .last = 0};

    CHECK(keep_from > 0);
    CHECK(index <= s->state.last);
    pthread_mutex_lock(&s->table_lock);
    enum err err = checkpoint_all(s);
    if (err == 0)
        err = log_journal_clear(&s->journal);
    FAILPOINT("journal-cleared");
    if (err == 0)
        err = log_table_rewrite(&s->table, s->state.hard, base, s->journal.generation - 1);

    pthread_mutex_lock(&s->memory_lock);
    if (err == 0)
        log_state_write(&s->state, &deletion, base);
    s->table_use = s->table.use;
    note_use(s);
    pthread_mutex_unlock(&s->memory_lock);
    pthread_mutex_unlock(&s->table_lock);
    return err;
}

bool log_store_is_replaced(struct log_store *s)
{
    return env_is_replaced(s->table.env);
}

/* ---- the applied position ---- */

void log_store_record_applied(struct log_store *s, struct log_applied applied)
{
    const struct log_applied_bytes encoded = log_applied_encode(s->journal.salt, applied);

    pthread_mutex_lock(&s->memory_lock);
    s->applied = encoded;
    pthread_mutex_unlock(&s->memory_lock);
    log_applied_save(s->table.env->path, encoded);
}

raft_index log_store_applied(const struct log_store *s, raft_index published)
{
    return log_applied_index(s->table.env->path, s->journal.salt, s->journal.applied, &s->state, published);
}

/* ---- reading ---- */

/* The entry, if it is in memory. The newer generation has all entries from its first one on. */
static struct entry *entry_in_memory(const struct log_store *s, raft_index index)
{
    const unsigned newer = s->generations[0].number < s->generations[1].number;
    const struct generation *g = &s->generations[newer];

    if (g->count == 0 || index < g->first)
        g = &s->generations[1 - newer];
    if (index < g->first || index - g->first >= g->count)
        return NULL;
    return g->entries[index - g->first];
}

enum err log_store_read(struct log_store *s, raft_index first, raft_index last, uint64_t max_bytes, unsigned max_count,
                        struct entry **out, unsigned *count)
{
    uint64_t bytes = 0;
    unsigned n = 0;
    bool there;

    CHECK(first <= last);
    CHECK(max_count > 0);
    pthread_mutex_lock(&s->memory_lock);
    there = first > s->state.base.index && first <= s->state.last;
    last = MIN(last, s->state.last);
    while (there && first + n <= last && n < max_count) {
        struct entry *e = entry_in_memory(s, first + n);

        if (e == NULL || (n > 0 && bytes + e->size > max_bytes))
            break;
        bytes += e->size;
        out[n++] = entry_ref(e);
    }
    for (unsigned i = 0; i < 2; i++) /* entries in memory replace those in LMDB */
        if (s->generations[i].count > 0)
            last = MIN(last, s->generations[i].first - 1);
    pthread_mutex_unlock(&s->memory_lock);
    if (!there)
        return ERR_NOT_FOUND;
    if (n == 0)
        return log_table_read(&s->table, first, last, max_bytes, max_count, out, count);
    *count = n;
    return 0;
}

uint64_t log_store_disk_size(struct log_store *s)
{
    return env_disk_size(s->table.env);
}

void log_store_used(const struct log_store *s, uint64_t *bytes, uint64_t *entries)
{
    *bytes = s->used;
    *entries = s->state.last - s->state.base.index;
}
