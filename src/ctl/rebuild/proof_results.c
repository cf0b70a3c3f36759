/* Each line of archive.proven has a word, the name of a file, and two numbers:
 *
 *     checked NAME CHECKED_MS MODIFIED_NS
 *     proven NAME PROOF_MS 0
 *     disproved NAME IS_SUPERSEDED 0
 *     range NAME SINCE 0 */
#include "ctl/rebuild/proof_results.h"

#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/text.h"
#include "store/disk/file.h"

struct line {
    const char *word;
    struct archive_name name;
    uint64_t numbers[2];
};

static struct path path_of_results(const char *directory)
{
    return path_add(directory, "/archive.proven");
}

/* ---- ranges ---- */

void proof_results_remove_range(struct proof_results *r, const struct archive_name *base)
{
    size_t kept = 0;

    for (size_t i = 0; i < r->range_count; i++) {
        if (archive_name_compare(&r->ranges[i].base, base) != 0)
            r->ranges[kept++] = r->ranges[i];
    }
    r->range_count = kept;
}

void proof_results_add_range(struct proof_results *r, struct disproved_range range)
{
    proof_results_remove_range(r, &range.base);
    r->ranges = xrealloc(r->ranges, (r->range_count + 1) * sizeof range);
    r->ranges[r->range_count++] = range;
}

/* Returns whether a rebuild of `revision` from `base` applies a change of the range. */
static bool is_needed(const struct disproved_range *range, const struct archive_name *base, uint64_t revision)
{
    if (!archive_name_shares_series(&range->base, base))
        return false;
    if (base->last.revision >= range->base.first)
        return false;
    return revision > base->last.revision && revision > range->since;
}

static bool has_expired(const struct disproved_range *range, const struct catalogue *c)
{
    for (size_t i = 0; i < c->count; i++) {
        const struct archive_name *name = &c->entries[i].name;

        if (name->kind == ARCHIVE_BASE && is_needed(range, name, UINT64_MAX))
            return false;
    }
    return true;
}

bool proof_results_warn(const struct catalogue *c, struct rebuild_plan plan)
{
    struct proof_results r;

    proof_results_load(&r, c->directory);

    bool has_warned = r.is_unreadable;
    for (size_t i = 0; i < r.range_count; i++) {
        const struct disproved_range *range = &r.ranges[i];

        if (!is_needed(range, &c->entries[plan.base].name, plan.revision))
            continue;
        has_warned = true;
        warnx("warning: this backup may be wrong, because the changes between the revisions %" PRIu64 " and %" PRIu64
              " are disproved: -verify shows the difference",
              range->since, range->base.first);
    }
    proof_results_clear(&r);
    return has_warned;
}

/* ---- the file ---- */

/* It splits `text`, into which out->word then points. */
static bool parse_line(char *text, struct line *out)
{
    const char *fields[4];

    for (unsigned i = 0; i < countof(fields); i++) {
        fields[i] = strsep(&text, " \r\n");
        if (fields[i] == NULL)
            return false;
    }
    out->word = fields[0];
    if (!archive_name_parse(fields[1], &out->name))
        return false;
    if (text_u64(fields[2], UINT64_MAX, &out->numbers[0]) != 0)
        return false;
    return text_u64(fields[3], UINT64_MAX, &out->numbers[1]) == 0;
}

static void take_line(struct proof_results *r, const struct line *line)
{
    if (strcmp(line->word, "checked") == 0) {
        r->checked = line->name;
        r->checked_ms = line->numbers[0];
        r->modified_ns = line->numbers[1];
    } else if (strcmp(line->word, "proven") == 0) {
        r->proven = line->name;
        r->proof_ms = line->numbers[0];
    } else if (strcmp(line->word, "disproved") == 0) {
        r->disproved = line->name;
        r->is_disproof_superseded = line->numbers[0] != 0;
    } else if (strcmp(line->word, "range") == 0) {
        proof_results_add_range(r, (struct disproved_range){line->name, line->numbers[0]});
    }
}

void proof_results_load(struct proof_results *r, const char *directory)
{
    const struct path path = path_of_results(directory);
    FILE *file = fopen(path.text, "re");
    char text[2 * sizeof(struct archive_file_name)];

    *r = (struct proof_results){};
    if (file == NULL) {
        r->is_unreadable = errno != ENOENT;
        if (r->is_unreadable)
            warn("warning: cannot read the results of the proofs in %s", path.text);
        return;
    }
    while (fgets(text, sizeof text, file) != NULL) {
        struct line line;

        if (parse_line(text, &line))
            take_line(r, &line);
    }
    fclose(file);
}

static void append_line(struct bytes *text, struct line line)
{
    if (line.name.series_ms != 0)
        bytes_printf(text, "%s %s %" PRIu64 " %" PRIu64 "\n", line.word, archive_name_format(&line.name).text,
                     line.numbers[0], line.numbers[1]);
}

enum err proof_results_save(const struct proof_results *r, const struct catalogue *c)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    append_line(&text, (struct line){"checked", r->checked, {r->checked_ms, r->modified_ns}});
    append_line(&text, (struct line){"proven", r->proven, {r->proof_ms, 0}});
    append_line(&text, (struct line){"disproved", r->disproved, {r->is_disproof_superseded, 0}});
    for (size_t i = 0; i < r->range_count; i++) {
        if (!has_expired(&r->ranges[i], c))
            append_line(&text, (struct line){"range", r->ranges[i].base, {r->ranges[i].since, 0}});
    }

    return file_replace(path_of_results(c->directory).text, text.data, text.size);
}

void proof_results_clear(struct proof_results *r)
{
    free(r->ranges);
    *r = (struct proof_results){};
}
