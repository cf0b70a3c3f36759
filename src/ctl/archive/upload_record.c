#include "ctl/archive/upload_record.h"

#include <inttypes.h>

#include "base/text.h"

static const char *const state_words[] = {[UPLOAD_DONE] = "done", [UPLOAD_FORMER] = "former"};

/* Consecutive files of one kind, which have the same state. */
struct range {
    enum upload_state state;
    struct archive_name first, last;
};

/* ---- writing ---- */

static void append_range(const struct range *r, struct bytes *out)
{
    if (r->state == UPLOAD_WAITING)
        return;
    bytes_printf(out, "%s %s %s\n", state_words[r->state], archive_name_format(&r->first).text,
                 archive_name_format(&r->last).text);
}

static void append_ranges(const struct upload_queue *q, enum archive_kind kind, struct bytes *out)
{
    struct range range = {.state = UPLOAD_WAITING};

    for (size_t i = 0; i < q->count; i++) {
        const struct upload *file = &q->all[i];

        if (file->name.kind != kind)
            continue;
        if (file->state != range.state) {
            append_range(&range, out);
            range = (struct range){.state = file->state, .first = file->name};
        }
        range.last = file->name;
    }
    append_range(&range, out);
}

void upload_record_format(const struct upload_queue *q, struct bytes *out)
{
    bytes_printf(out, "destination %" PRIu64 "\n", q->destination);
    for (enum archive_kind kind = ARCHIVE_BASE; kind < ARCHIVE_OPEN; kind++)
        append_ranges(q, kind, out);
}

/* ---- reading ---- */

static bool parse_name(struct view word, struct archive_name *name)
{
    struct archive_file_name copy;

    return text_copy(copy.text, sizeof copy.text, word) == 0 && archive_name_parse(copy.text, name);
}

static void apply_range(struct upload_queue *q, const struct range *r)
{
    for (size_t i = 0; i < q->count && archive_name_compare(&q->all[i].name, &r->last) <= 0; i++) {
        if (q->all[i].name.kind == r->last.kind && archive_name_compare(&q->all[i].name, &r->first) >= 0)
            q->all[i].state = r->state;
    }
}

static void apply_position(struct upload_queue *q, struct view line)
{
    struct range range = {.state = UPLOAD_DONE};

    if (parse_name(line, &range.last))
        apply_range(q, &range);
}

static void apply_line(struct upload_queue *q, struct view line)
{
    const struct view word = text_cut(&line, ' ');
    struct range range = {.state = UPLOAD_WAITING};

    if (view_equal(word, view_of_text(state_words[UPLOAD_DONE])))
        range.state = UPLOAD_DONE;
    if (view_equal(word, view_of_text(state_words[UPLOAD_FORMER])))
        range.state = UPLOAD_FORMER;
    if (parse_name(text_cut(&line, ' '), &range.first) && parse_name(line, &range.last))
        apply_range(q, &range);
}

static struct view cut_line(struct view *rest)
{
    return text_trim(text_cut(rest, '\n'), "\r");
}

/* Advances *rest past the line of the destination. Returns false if there is none. */
static bool find_destination(struct view *rest, uint64_t *destination)
{
    while (rest->size > 0) {
        struct view line = cut_line(rest);

        if (text_skip(&line, "destination "))
            return text_digits(line, UINT64_MAX, destination) == 0;
    }
    return false;
}

void upload_record_apply(struct upload_queue *q, struct view text)
{
    struct view ranges = text;

    if (find_destination(&ranges, &q->destination)) {
        while (ranges.size > 0)
            apply_line(q, cut_line(&ranges));
        return;
    }
    while (text.size > 0)
        apply_position(q, cut_line(&text));
}
