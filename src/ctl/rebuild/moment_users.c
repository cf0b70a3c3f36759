#include "ctl/rebuild/moment_users.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/search_tree.h"
#include "ctl/archive_files/change_file.h"
#include "ctl/rebuild/users_gap.h"
#include "wire/auth/auth_step.h"

struct search {
    struct catalogue *catalogue;
    const struct archive_name *base;
    struct archive_point moment; /* its revision is at least that of `base` */
    uint64_t end_revision;       /* of the period */
    raft_index last_index;       /* no later entry precedes the moment */
    struct moment_users users;
    struct bytes text; /* the parts of a step so far */
    bool has_passed_moment;
    bool is_decided;
};

/* ---- steps ---- */

static int compare_keys(const void *a, const void *b)
{
    return view_compare(((const struct record *)a)->key, ((const struct record *)b)->key);
}

static void apply_step(struct moment_users *u, const struct auth_step *step)
{
    struct view rest = step->records;
    struct record r;

    while (auth_step_take_record(&rest, &r)) {
        struct record *copy = record_copy(&r);
        struct record **slot = tsearch(copy, &u->changed, compare_keys);

        CHECK_ALLOC(slot != NULL);
        if (*slot != copy)
            free(*slot);
        *slot = copy;
    }
    u->auth = step->auth;
    u->index = step->index;
}

static void decide(struct search *s, uint64_t later_state)
{
    s->users.is_certain = later_state == auth_state_of(&s->users.auth);
    s->is_decided = true;
}

static bool precedes_moment(const struct search *s, const struct auth_step *step)
{
    if (s->has_passed_moment)
        return false;
    return step->index <= s->moment.revision || step->time_ms <= s->moment.time_ms;
}

/* A step that cannot be decoded counts as missing. */
static void take_step(struct search *s)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    struct auth_step step;

    if (!auth_step_parse(bytes_view(&s->text), &buffer, &step) || step.index <= s->users.index)
        return;
    if (precedes_moment(s, &step) && step.previous_state == auth_state_of(&s->users.auth))
        apply_step(&s->users, &step);
    else
        decide(s, step.previous_state);
}

/* ---- files ---- */

static bool is_past_moment(const struct search *s, struct archive_point point)
{
    if (point.revision < s->moment.revision)
        return false;
    return point.time_ms > s->moment.time_ms || point.revision >= s->end_revision;
}

static void take_checkpoint(struct search *s, const struct checkpoint *c)
{
    if (!c->step.is_continued)
        bytes_reset(&s->text);
    bytes_append(&s->text, c->step.text.data, c->step.text.size);
    if (c->step.text.size > 0 && c->auth_state != 0)
        take_step(s);
    if (is_past_moment(s, c->point)) {
        s->has_passed_moment = true;
        s->last_index = MIN(s->last_index, c->point.revision);
    }
    if (s->is_decided || !s->has_passed_moment)
        return;
    if (c->point.revision == s->users.index) /* no entry has followed */
        decide(s, auth_state_of(&s->users.auth));
    else if (c->auth_state != 0)
        decide(s, c->auth_state);
}

static void read_file(struct search *s, const struct catalogue_entry *e)
{
    const int fd = catalogue_open_file(s->catalogue, e);
    enum change_file_item item = ITEM_CHANGE;
    struct change_file file;

    if (fd < 0)
        return;
    change_file_init(&file, fd, &e->name);
    while (item != ITEM_NONE && !s->is_decided) {
        struct view line;

        item = change_file_next(&file, &line);
        if (item == ITEM_CHECKPOINT)
            take_checkpoint(s, &file.verified);
        if (item == ITEM_CHANGE && file.verified.point.revision >= s->moment.revision)
            s->has_passed_moment = true; /* whatever the clock showed */
    }
    change_file_clear(&file);
    close(fd);
}

static bool is_usable(const struct search *s, const struct catalogue_entry *e)
{
    return e->health != FILE_UNUSABLE && archive_name_shares_series(&e->name, s->base);
}

/* Returns the entry of the first base backup after the moment, or the number of entries. */
static size_t find_later_base(const struct search *s, size_t base)
{
    const struct catalogue *c = s->catalogue;

    for (size_t i = base + 1; i < c->count; i++) {
        const struct catalogue_entry *e = &c->entries[i];

        if (e->name.kind == ARCHIVE_BASE && archive_name_shares_series(&e->name, s->base) &&
            is_past_moment(s, e->name.last))
            return i;
    }
    return c->count;
}

static void read_files(struct search *s, size_t later_base)
{
    const struct catalogue *c = s->catalogue;
    const uint64_t last = later_base < c->count ? c->entries[later_base].name.last.revision : UINT64_MAX;

    for (const struct catalogue_entry *e = c->entries; e < c->entries + c->count && !s->is_decided; e++) {
        const bool overlaps = e->reach.revision >= s->base->last.revision && e->name.first <= last;

        if (e->name.kind != ARCHIVE_BASE && is_usable(s, e) && overlaps)
            read_file(s, e);
    }
}

/* If the archive says nothing about users, the archiver may not read them, or there are none. */
static bool is_silent_about_users(const struct search *s, const struct dump_header *base, size_t later_base)
{
    if (s->is_decided || later_base < s->catalogue->count)
        return false;
    return !auth_metadata_is_used(&base->metadata.auth) && s->users.index == base->position.index;
}

struct moment_users moment_users_find(struct catalogue *c, const struct period *period, struct rebuild_plan plan,
                                      const struct dump_header *base)
{
    struct search s = {.catalogue = c,
                       .base = &c->entries[plan.base].name,
                       .moment = {MAX(plan.revision, base->position.index), plan.time_ms},
                       .end_revision = period->end.revision,
                       .users = {.auth = base->metadata.auth, .index = base->position.index},
                       .text.limit = BYTES_NO_LIMIT};

    s.users.is_certain = plan.revision <= s.base->last.revision && plan.time_ms <= s.base->last.time_ms;
    if (s.users.is_certain)
        return s.users;
    s.last_index = plan.time_ms != 0 ? s.end_revision : plan.revision;

    const size_t later_base = find_later_base(&s, plan.base);
    read_files(&s, later_base);
    bytes_clear(&s.text);

    const struct users_gap gap = {.plan = plan,
                                  .auth = s.users.auth,
                                  .known = s.users.index,
                                  .last = s.last_index,
                                  .later_base = later_base,
                                  .is_silent = is_silent_about_users(&s, base, later_base),
                                  .is_open = !auth_mode_needs_credentials(dump_auth_mode(base))};
    if (!s.users.is_certain)
        s.users.is_certain = users_gap_has_no_change(c, gap);
    return s.users;
}

/* ---- the users section of a backup ---- */

struct section {
    struct reader *base;
    struct record old; /* the base backup's next record, if `has_old` */
    bool has_old;
    struct dump_encoder *encoder; /* NULL if the records are only examined */
    struct auth_totals totals;
    unsigned format; /* the oldest that can hold the records so far */
};

static void add_record(struct section *s, const struct record *r)
{
    if (s->encoder != NULL)
        dump_encode_auth(s->encoder, r);
    auth_count_record(&s->totals, r);
    s->format = MAX(s->format, auth_record_format(r));
}

static void advance_base(struct section *s)
{
    s->has_old = dump_read_auth(s->base, &s->old);
}

static void add_up_to(const void *node, VISIT visit, void *section)
{
    const struct record *changed = *(const struct record *const *)node;
    struct section *s = section;

    if (visit != postorder && visit != leaf) /* between its two children */
        return;
    for (; s->has_old && compare_keys(&s->old, changed) < 0; advance_base(s))
        add_record(s, &s->old);
    if (s->has_old && compare_keys(&s->old, changed) == 0)
        advance_base(s);
    if (record_exists(changed))
        add_record(s, changed);
}

static void add_all(struct section *s, const struct moment_users *u)
{
    advance_base(s);
    twalk_r(u->changed, add_up_to, s);
    for (; s->has_old; advance_base(s))
        add_record(s, &s->old);
}

unsigned moment_users_format(const struct moment_users *u, struct reader *base)
{
    struct section s = {.base = base};

    add_all(&s, u);
    return s.format;
}

bool moment_users_encode(const struct moment_users *u, struct reader *base, struct dump_encoder *encoder)
{
    struct section s = {.base = base, .encoder = encoder};

    add_all(&s, u);
    return auth_totals_equal(s.totals, u->auth.totals);
}

void moment_users_clear(struct moment_users *u)
{
    tdestroy(u->changed, free);
    u->changed = NULL;
}
