#include "ctl/history/search_query.h"

#include <err.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "ctl/io/exit_status.h"

/* ---- keys, user and kinds ---- */

static unsigned parse_kind(struct view name)
{
    for (enum change_kind kind = CHANGE_CREATED; kind < CHANGE_KINDS; kind++) {
        if (text_equals_in_any_case(name, change_kind_names[kind]))
            return 1u << kind;
    }
    errx(EXIT_USAGE, "-kind takes created, changed, deleted or expired, or a comma-separated list of these");
}

static unsigned parse_kinds(const char *text)
{
    struct view list = view_of_text(text);
    unsigned kinds = 0;

    while (list.size > 0)
        kinds |= parse_kind(text_trim(text_cut(&list, ','), " "));
    return kinds;
}

static void init_filter(struct search_query *q, const struct arguments *args)
{
    struct history_choice choice = {.kinds = args->kind != NULL ? parse_kinds(args->kind) : 0};

    if (args->user != NULL)
        choice.user = view_of_text(args->user);
    for (int i = 0; i < args->prefix_count; i++) {
        struct operand prefix = operand_parse(args->prefixes[i]);

        if (prefix.decoded_size == 0 && args->prefix_count > 1)
            errx(EXIT_USAGE, "one of the prefixes is empty, and would match all keys");
        history_prefixes_append(&q->prefixes, view_of(prefix.decoded, prefix.decoded_size));
        operand_clear(&prefix);
    }
    choice.more_prefixes = bytes_view(&q->prefixes);
    if (args->prefix_count > 0)
        CHECK(history_prefixes_take(&choice.more_prefixes, &choice.prefix));
    history_filter_init(&q->filter, &choice);
}

/* ---- revisions ---- */

struct bound {
    enum { BOUND_NONE, BOUND_REVISION, BOUND_TIME } kind;
    uint64_t value;
};

static struct bound bound_of(const struct when *when)
{
    uint64_t value = 0;

    if (when->text[0] == '\0')
        return (struct bound){BOUND_NONE, 0};
    if (text_u64(when->text, INT64_MAX, &value) == 0)
        return (struct bound){BOUND_REVISION, value};
    CHECK(timestamp_parse(view_of_text(when->text), &value, NULL) == 0);
    return (struct bound){BOUND_TIME, value};
}

/* A time widens the range up to the neighbouring change, so that it includes a gap in between. */
static struct revisions revisions_of_period(const struct arguments *args, struct timeline *t)
{
    const struct bound since = bound_of(&args->since);
    const struct bound until = bound_of(&args->until);
    struct revisions r = {since.value, until.kind == BOUND_NONE ? UINT64_MAX : until.value};

    if (since.kind == until.kind && since.value > until.value)
        errx(EXIT_USAGE, "-since is later than -until: -since must be the start of the range");
    if (since.kind == BOUND_TIME)
        r.after = timeline_find_time(t, since.value).after;
    if (until.kind == BOUND_TIME)
        r.last = timeline_find_time(t, until.value).last - 1;
    return r;
}

static uint64_t parse_position_part(struct view digits, const char *position)
{
    uint64_t number = 0;

    if (text_digits(digits, INT64_MAX, &number) != 0)
        errx(EXIT_USAGE, "-before takes a revision, or a position that raftctl history printed, not \"%s\"", position);
    return number;
}

/* REVISION ends before that revision, and REVISION.N within it. */
static void end_before(struct search_query *q, const char *position)
{
    struct view passed = view_of_text(position);
    const uint64_t revision = parse_position_part(text_cut(&passed, '.'), position);

    if (strchr(position, '.') == NULL) {
        q->revisions.last = MIN(q->revisions.last, MAX(revision, 1) - 1);
        return;
    }

    const uint64_t count = parse_position_part(passed, position);
    if (revision > q->revisions.last)
        return;
    q->revisions.last = revision;
    q->passed = count;
}

void search_query_init(struct search_query *q, const struct arguments *args, struct timeline *t)
{
    *q = (struct search_query){.key = operand_parse(args->operand_count > 0 ? args->operands[0] : ""),
                               .prefixes.limit = BYTES_NO_LIMIT};
    init_filter(q, args);
    q->revisions = revisions_of_period(args, t);
    if (args->revision != 0) {
        q->revisions.after = MAX(q->revisions.after, args->revision - 1);
        q->revisions.last = MIN(q->revisions.last, args->revision);
    }
    if (args->before.position != NULL)
        end_before(q, args->before.position);
}

void search_query_clear(struct search_query *q)
{
    history_filter_clear(&q->filter);
    bytes_clear(&q->prefixes);
    operand_clear(&q->key);
}

/* ---- changes ---- */

enum change_kind search_query_kind_of(const struct change_line *change)
{
    if (change->is_deletion)
        return change->is_expiry ? CHANGE_EXPIRED : CHANGE_DELETED;
    return change->record.version > 1 ? CHANGE_CHANGED : CHANGE_CREATED;
}

static bool has_key(const struct search_query *q, struct view key)
{
    if (q->key.decoded_size > 0)
        return view_equal(key, view_of(q->key.decoded, q->key.decoded_size));
    return history_filter_has_key(&q->filter, key);
}

static bool has_kind_and_user(const struct search_query *q, const struct change_line *change)
{
    const unsigned kinds = q->filter.choice.kinds;

    if (kinds != 0 && (kinds & 1u << search_query_kind_of(change)) == 0)
        return false;
    return history_filter_has_origin(&q->filter, &(struct origin){.user = change->user});
}

bool search_query_next(const struct search_query *q, struct archive_scan *s)
{
    while (archive_scan_next_key(s)) {
        if (!has_key(q, s->change.record.key))
            continue;
        if (archive_scan_complete(s) && has_kind_and_user(q, &s->change))
            return true;
    }
    return false;
}
