#include "store/kv/history/kv_walk.h"

#include "base/err.h"
#include "store/kv/limits.h"

/* ---- walks ---- */

static enum err take_any(struct kv_walk *w, struct history_row *out)
{
    const enum err err = kv_rows_take(w->rows, &w->next, out);

    if (err != 0)
        return err;
    if (out->position.revision > w->last)
        return ERR_NOT_FOUND;
    w->ordinal++;
    if (out->position.number == 0)
        w->is_of_user = history_filter_has_origin(w->filter, &out->origin);
    return 0;
}

/* It never goes back, whatever an entry lists: rows below the compact revision differ between
 * members. */
static enum err take_listed(struct kv_walk *w, struct history_row *out)
{
    if (w->run.count == 0) {
        if (!row_runs_take(&w->runs, &w->run))
            return ERR_NOT_FOUND;
        if (history_position_compare(w->run.begin, w->next) > 0)
            w->next = w->run.begin;
    }
    w->run.count--;
    return take_any(w, out);
}

static bool is_chosen(const struct kv_walk *w, const struct history_row *row)
{
    if (w->kind == WALK_OF_USER && !w->is_of_user)
        return false;
    return history_filter_has_key(w->filter, row->key);
}

enum err kv_walk_take(struct kv_walk *w, struct history_row *out)
{
    enum err err = 0;

    if (w->kind == WALK_OF_RUNS)
        return take_listed(w, out);
    do
        err = take_any(w, out);
    while (err == 0 && !is_chosen(w, out));
    return err;
}

/* ---- lookups ---- */

static const struct history_position end_of_all = {UINT64_MAX, 0};

/* Moves the evidence on to the first row that says anything. ERR_NOT_FOUND: none does, which is the
 * usual case. */
static enum err pass_silent_rows(struct kv_lookup *q)
{
    for (;;) {
        struct kv_walk w = q->evidence;
        struct key_note note = {};
        struct history_row row;
        const enum err err = kv_walk_take(&w, &row);

        if (err != 0)
            return err;
        q->note(q->context, &w, &row, &note);
        if (note.is_marked || note.revision != 0)
            return 0;
        q->evidence = w;
    }
}

static enum err open_window(struct kv_lookup *q, struct kv_walk w)
{
    while (q->notes.count < KV_LOOKUP_KEYS_MAX) {
        struct history_row row;
        const enum err err = kv_walk_take(&w, &row);

        if (err != 0)
            return err == ERR_NOT_FOUND ? 0 : err;
        key_notes_add(&q->notes, row.key);
    }
    q->window_end = w.next;
    return 0;
}

static enum err read_evidence(struct kv_lookup *q)
{
    struct kv_walk w = q->evidence;
    struct history_row row;
    enum err err = 0;

    while ((err = kv_walk_take(&w, &row)) == 0) {
        struct key_note *note = key_notes_find(&q->notes, row.key);

        if (note != NULL)
            q->note(q->context, &w, &row, note);
    }
    return err == ERR_NOT_FOUND ? 0 : err;
}

static enum err fill_window(struct kv_lookup *q, const struct kv_walk *from)
{
    enum err err = pass_silent_rows(q);

    key_notes_clear(&q->notes);
    q->window_end = end_of_all;
    if (err == ERR_NOT_FOUND)
        return 0;
    if (err == 0)
        err = open_window(q, *from);
    return err == 0 ? read_evidence(q) : err;
}

enum err kv_lookup_get(struct kv_lookup *q, const struct kv_walk *from, struct history_position position,
                       struct view key, struct key_note *out)
{
    const enum err err = history_position_compare(position, q->window_end) < 0 ? 0 : fill_window(q, from);
    const struct key_note *note = NULL;

    if (err != 0)
        return err;
    note = key_notes_find(&q->notes, key);
    *out = note != NULL ? *note : (struct key_note){};
    return 0;
}

void kv_lookup_clear(struct kv_lookup *q)
{
    key_notes_clear(&q->notes);
}
