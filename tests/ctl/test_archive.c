/* The rules of an archive: names, periods, the choice of a moment, retention, uploads, and the
 * change file after a crash. tests/e2e/archive/moments.sh runs the commands. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../suite.h"
#include "base/clock.h"
#include "base/text.h"
#include "ctl/archive/change_writer.h"
#include "ctl/archive/retention.h"
#include "ctl/archive/upload_queue.h"
#include "ctl/archive/upload_record.h"
#include "ctl/archive_files/catalogue.h"
#include "ctl/limits.h"
#include "ctl/rebuild/moment.h"

#define HOUR_MS UINT64_C(3600000)

/* ---- names ---- */

START_TEST(a_name_has_one_spelling)
{
    static const char *const valid[] = {
        "20270103T115500Z-c7-r0000000000000010-r0000000000000012-20270103T115601.250Z-k3.dump",
        "20270103T115500Z-c7-r0000000000000010-r0000000000000090-20270103T115700.000Z-k80.jsonl",
        "20270103T115500Z-c7-r0000000000000090-open.jsonl", "20270103T115501Z-c7-r0000000000000001-open.jsonl"};
    static const char *const invalid[] = {
        "",
        "archive.prom",
        "20270103T115500Z-c7-r90-open.jsonl",
        "20270103T115500Z-c7-r0000000000000090-open.jsonl.gz",
        "20271303T115500Z-c7-r0000000000000090-open.jsonl",
        "20270103T115500Z-c7-r0000000000000012-r0000000000000010-20270103T115601.250Z-k3.dump",
        "raftd-20261227T101300Z-c7-n1-r10-k3-alpha.dump"};
    struct archive_name names[(int)countof(valid)], ignored;

    for (int i = 0; i < (int)countof(valid); i++)
        ck_assert_msg(archive_name_parse(valid[i], &names[i]), "%s", valid[i]);
    for (int i = 1; i < (int)countof(valid); i++) {
        ck_assert_int_lt(strcmp(valid[i - 1], valid[i]), 0);
        ck_assert_int_lt(archive_name_compare(&names[i - 1], &names[i]), 0);
    }
    ck_assert_int_eq(names[0].kind, ARCHIVE_BASE);
    ck_assert_uint_eq(names[0].last.time_ms, names[0].series_ms + 61250);
    for (int i = 0; i < (int)countof(invalid); i++)
        ck_assert_msg(!archive_name_parse(invalid[i], &ignored), "%s", invalid[i]);
}

/* ---- catalogues ---- */

/* A word is a base backup "bFIRST-LAST@HOUR", a change file "cFIRST-LAST@HOUR", an empty base
 * backup "e...", a file without changes "i...", or an open file "oFIRST-FIRST@0". "/" begins a new
 * series, and "//" one of another cluster. */
static struct catalogue catalogue_of(const char *words)
{
    struct catalogue c = {.directory = "."};
    struct archive_name name = {.series_ms = 1000, .cluster = 1};

    for (struct view rest = view_of_text(words); rest.size > 0;) {
        const struct view word = text_cut(&rest, ' ');
        const char kind = (char)word.data[0];
        char *end = NULL;

        if (kind == '/') {
            name.series_ms += 1000;
            name.cluster += word.size - 1;
            continue;
        }
        name.first = strtoull((const char *)word.data + 1, &end, 10);
        name.last.revision = strtoull(end + 1, &end, 10);
        name.last.time_ms = HOUR_MS * strtoull(end + 1, &end, 10);
        name.kind = strchr("be", kind) != NULL ? ARCHIVE_BASE : ARCHIVE_CLOSED;
        if (kind == 'o')
            name.kind = ARCHIVE_OPEN;
        name.count = strchr("bc", kind) != NULL ? 1 : 0;
        catalogue_add(&c, &name);
    }
    return c;
}

static void append_word(struct bytes *out, char kind, uint64_t first, struct archive_point last)
{
    bytes_printf(out, "%s%c%" PRIu64 "-%" PRIu64 "@%" PRIu64, out->size > 0 ? " " : "", kind, first, last.revision,
                 last.time_ms / HOUR_MS);
}

static void expect_text(struct bytes *text, const char *expected)
{
    bytes_append_char(text, '\0');
    ck_assert_str_eq((const char *)text->data, expected);
    bytes_clear(text);
}

/* A period is its first revision and its end, after a letter for the gap before it. */
static const char *const period_cases[][2] = {
    {"c5-9@1 o9-9@0", ""},
    {"b10-12@1", "p10-12@1"},
    {"c8-20@2 b10-12@1 c20-30@3", "p10-30@3"},  /* the first file began before the base backup */
    {"b10-12@1 c12-20@2", "p10-20@2"},          /* or at the base backup's last entry */
    {"c1-5@1 c8-20@3 b10-12@2", "p10-20@3"},    /* files before the base backup do not matter */
    {"b10-12@1 c13-20@2", "p10-12@1"},          /* the first file is missing */
    {"b10-10@1 c10-20@2 c30-40@4", "p10-20@2"}, /* a later one is */
    {"b10-10@1 c10-20@2 c30-40@4 b35-35@3", "p10-20@2 f35-40@4"},
    {"b10-10@1 c10-20@2 b20-25@5 c25-40@6", "p10-40@6"}, /* the missing file changed no key */
    {"b10-10@1 c10-10@9", "p10-10@9"},                   /* the cluster was idle */
    {"b10-10@1 c10-20@2 / b20-20@3", "p10-20@2 w20-20@3"},
    {"b10-10@1 c10-20@2 // c1-15@4 b2-2@3", "p10-20@2 x2-15@4"},
    /* A clock was ahead for a change, a base backup, or the end of a file. */
    {"b10-10@1 c10-11@170 c11-20@2", "p10-20@2"},
    {"b10-10@1 c10-20@2 b15-15@170", "p10-20@2"},
    {"b10-10@1 c10-20@170 i20-20@2", "p10-20@2"},
    /* An idle cluster has files without changes. */
    {"b10-10@1 i10-12@2 i12-12@3 b10-12@4", "p10-12@4"},
    {"i10-10@1 b10-10@2 i10-10@3 c10-20@4", "p10-20@4"},
};

START_TEST(periods_follow_from_names)
{
    struct catalogue c = catalogue_of(period_cases[_i][0]);
    const struct periods periods = catalogue_periods(&c);
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    for (size_t i = 0; i < periods.count; i++)
        append_word(&text, "pfwx"[periods.all[i].gap], periods.all[i].begin.revision, periods.all[i].end);
    expect_text(&text, period_cases[_i][1]);
    free(periods.all);
    catalogue_clear(&c);
}

#define DRILL "b10-10@1 c10-20@3 c20-30@5 // b25-25@2 c25-90@4"
#define DAYS  "b10-12@1 c10-20@2 c20-30@3 b25-25@3 c30-40@4 / c60-70@7 b62-62@6 o70-70@0"
/* The result is the base backup with the revision at which the changes end, or the nearest
 * periods, or "rival". */
static const struct {
    const char *files;
    struct moment wanted;
    const char *result;
} moment_cases[] = {
    {DAYS, {MOMENT_NEWEST, 0}, "b62-70@6"},
    {DAYS, {MOMENT_REVISION, 9}, ">10-40@4"},
    {DAYS, {MOMENT_REVISION, 10}, "b10-10@1"},
    {DAYS, {MOMENT_REVISION, 24}, "b10-24@1"},
    {DAYS, {MOMENT_REVISION, 25}, "b25-25@3"},
    {DAYS, {MOMENT_REVISION, 41}, "<10-40@4 >62-70@7"},
    {DAYS, {MOMENT_REVISION, 61}, "<10-40@4 >62-70@7"},
    {DAYS, {MOMENT_REVISION, 71}, "<62-70@7"},
    {DAYS, {MOMENT_TIME, 3 * HOUR_MS - 1}, "b10-40@1"},
    {DAYS, {MOMENT_TIME, 4 * HOUR_MS}, "b25-40@3"},
    {DAYS, {MOMENT_TIME, 4 * HOUR_MS + 1}, "<10-40@4 >62-70@7"},
    {DAYS, {MOMENT_TIME, 7 * HOUR_MS}, "b62-70@6"},
    {DAYS, {MOMENT_TIME, 7 * HOUR_MS + 1}, "<62-70@7"},
    /* Files beyond the last period show that it is not the newest moment. */
    {"b10-10@1 c10-20@2 o30-30@0", {MOMENT_NEWEST, 0}, "<10-20@2"},
    {"b10-10@1 c10-20@2 o30-30@0", {MOMENT_TIME, 2 * HOUR_MS + 1}, "<10-20@2"},
    {"b10-10@1 c10-20@2 / c30-40@4", {MOMENT_NEWEST, 0}, "<10-20@2"},
    /* A second archiver of the cluster has run for a short time. */
    {"b10-10@1 c10-50@5 / b20-20@2 c20-30@3", {MOMENT_NEWEST, 0}, "b10-50@1"},
    /* A time needs no more files than the second one that ends later. */
    {"b1-1@1 c1-2@2 c2-3@3 c3-4@4 c4-5@5", {MOMENT_TIME, 2 * HOUR_MS}, "b1-4@1"},
    /* An empty cluster is not the newest moment, unless it is the only one. */
    {"b10-10@1 c10-20@2 // e1-2@3 o2-2@0", {MOMENT_NEWEST, 0}, "b10-20@1"},
    {"b10-10@1 c10-20@2 // e1-2@3 c2-15@4", {MOMENT_NEWEST, 0}, "b1-15@3"},
    {"b10-10@1 c10-20@2 // e1-2@3", {MOMENT_TIME, 3 * HOUR_MS}, "b1-2@3"},
    {"e1-2@3", {MOMENT_NEWEST, 0}, "b1-2@3"},
    /* A copy has run beside the cluster. */
    {DRILL, {MOMENT_NEWEST, 0}, "rival"},
    {DRILL, {MOMENT_TIME, 2 * HOUR_MS - 1}, "b10-30@1"},
    {DRILL, {MOMENT_TIME, 3 * HOUR_MS}, "rival"},
    {DRILL, {MOMENT_TIME, 4 * HOUR_MS + 1}, "b10-30@1"},
    {DRILL, {MOMENT_REVISION, 24}, "b10-24@1"},
    {DRILL, {MOMENT_REVISION, 25}, "rival"},
    {DRILL, {MOMENT_REVISION, 31}, "b25-31@2"},
    /* The cluster may only have been idle, or its archive has a gap. */
    {"b10-10@1 c10-20@3 // b25-25@2 c25-90@5", {MOMENT_TIME, 4 * HOUR_MS}, "rival"},
    {"b10-10@1 / b30-30@5 // b25-25@2 c25-90@4", {MOMENT_TIME, 3 * HOUR_MS}, "rival"},
    /* A cluster that never had a key is no rival. */
    {"b10-10@1 c10-20@5 // e1-2@3", {MOMENT_NEWEST, 0}, "b10-20@1"},
};

START_TEST(a_moment_has_a_base_or_neighbours)
{
    struct catalogue c = catalogue_of(moment_cases[_i].files);
    const struct periods periods = catalogue_periods(&c);
    const struct moment_choice choice = moment_choose(&c, &periods, moment_cases[_i].wanted);
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    if (choice.has_rival) {
        bytes_append_text(&text, "rival");
    } else if (choice.period != NULL) {
        const struct archive_name *base = &c.entries[choice.plan.base].name;

        append_word(&text, 'b', base->first, (struct archive_point){choice.plan.revision, base->last.time_ms});
    }
    if (choice.period == NULL && choice.earlier != NULL)
        append_word(&text, '<', choice.earlier->begin.revision, choice.earlier->end);
    if (choice.period == NULL && choice.later != NULL)
        append_word(&text, '>', choice.later->begin.revision, choice.later->end);
    expect_text(&text, moment_cases[_i].result);
    free(periods.all);
    catalogue_clear(&c);
}

/* The files that expire at hour 100, if the moments from hour 50 on are kept. */
static const char *const retention_cases[][2] = {
    {"b10-10@1 c10-20@2", ""},
    {"b10-10@1 c10-20@49 b20-20@51", ""},
    {"b10-10@1 c10-20@2 c20-30@60 b25-25@50 b30-30@60", "b10-10@1 c10-20@2"},
    {"b10-10@1 c10-20@2 b20-20@3 c20-20@70", "b10-10@1 c10-20@2"},
    {"b10-10@1 c10-20@2 / b30-30@99", ""}, /* the archiver was stopped for long */
    {"b10-10@1 c10-20@2 / b30-30@40", "b10-10@1 c10-20@2"},
    {"b10-10@1 c10-20@2 // b30-30@3 b40-40@4", "b30-30@3"},
    {"b10-10@1 c10-20@2 / b5-5@3 b40-40@4", "b5-5@3"},       /* the disks were rolled back */
    {"b10-10@1 c10-20@60 b20-20@60 c20-30@70 b30-30@2", ""}, /* a clock was behind */
    {"b10-10@1 b20-20@900 b30-30@3", "b10-10@1 b20-20@900"}, /* a clock was ahead */
    /* An unchanged store has several base backups of one revision. */
    {"b10-10@1 i10-10@2 b10-10@40 i10-10@45 b10-10@60 i10-10@70", "b10-10@1 c10-10@2"},
    {"b10-10@1 b10-10@60", ""},
    {"b10-10@1 i10-10@2 i10-12@3 i12-12@4 i12-12@60 i12-12@70", "c10-10@2 c12-12@4"},
    {"b10-10@1 i10-10@2 i10-10@3 / b30-30@99", "c10-10@2"},
};

START_TEST(only_files_that_no_kept_moment_needs_expire)
{
    struct catalogue c = catalogue_of(retention_cases[_i][0]);
    struct bytes text = {.limit = BYTES_NO_LIMIT};
    bool has_expired[16];

    retention_select(&c, (struct retention){.now_ms = 100 * HOUR_MS, .keep_ms = 50 * HOUR_MS}, has_expired);
    for (size_t i = 0; i < c.count; i++) {
        const struct archive_name *name = &c.entries[i].name;

        if (has_expired[i])
            append_word(&text, "bco"[name->kind], name->first, name->last);
    }
    expect_text(&text, retention_cases[_i][1]);
    catalogue_clear(&c);
}

/* ---- uploads ---- */

static void add_uploads(struct upload_queue *q, const char *words)
{
    struct catalogue c = catalogue_of(words);

    (void)upload_queue_update(q, &c);
    catalogue_clear(&c);
}

/* `states` has a letter for each file: w is waiting, d done, f former, and r refused. */
static struct upload_queue queue_of(const char *words, const char *states)
{
    struct upload_queue q = {};

    add_uploads(&q, words);
    ck_assert_uint_eq(q.count, strlen(states));
    for (size_t i = 0; i < q.count; i++) {
        if (states[i] == 'd')
            q.all[i].state = UPLOAD_DONE;
        if (states[i] == 'f')
            q.all[i].state = UPLOAD_FORMER;
        if (states[i] == 'r')
            q.all[i].failures.refused_ms = 1;
    }
    return q;
}

static void expect_states(const struct upload_queue *q, const char *expected)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    for (size_t i = 0; i < q->count; i++)
        bytes_append_char(&text, "wdf"[q->all[i].state]);
    expect_text(&text, expected);
}

/* Five files wait. In the first string, "+" is a success, "-" a failure, and "." the end of all
 * pauses. The second has the file that is tried at each step, or "_" if none is due. */
static const char *const order_cases[][2] = {
    {"++++++", "12345_"},
    /* An outage: one probe per pause, and then the oldest first. */
    {"--.--.--.++++++", "1_.5_.4_.31245_"},
    {"-.-.-.-.-.-.-.+++++", "1.5.4.3.2.1.5.41235"},
    /* A second outage does not run through the files that have failed before. */
    {"-.-.-.+--.--", "1.5.4.31_.2_"},
    /* One refused file, which is retried after the others, with pauses. */
    {"-.+-.+++--.--.++", "1.51.4231_.1_.1_"},
    /* Two refused files take turns. */
    {"-.+-.+-.+-.--.-.-.+++", "1.51.42.32.1_.2.1.21_"},
};

START_TEST(a_failed_upload_holds_up_no_other)
{
    struct upload_queue q = queue_of("c1-2@1 c2-3@2 c3-4@3 c4-5@4 c5-6@5", "wwwww");
    struct bytes tried = {.limit = BYTES_NO_LIMIT};

    for (const char *step = order_cases[_i][0]; *step != '\0'; step++) {
        struct upload *file = upload_queue_next(&q, clock_now_ms());

        if (*step == '.') {
            q.retries[UPLOAD_OTHERS].pause.due_ms = q.retries[UPLOAD_OTHERS].rotation.due_ms = 0;
            bytes_append_char(&tried, '.');
            continue;
        }
        bytes_append_char(&tried, "_12345"[file != NULL ? file->name.first : 0]);
        if (file != NULL && *step == '+')
            upload_queue_succeeded(&q, file);
        if (file != NULL && *step == '-')
            upload_queue_failed(&q, file);
    }
    expect_text(&tried, order_cases[_i][1]);
    upload_queue_clear(&q);
}

/* One upload runs at a time, and each takes longer than any pause. The last string has the files
 * that are tried: "b" for the base backup, and the others by number. */
static const struct {
    const char *files, *failing, *tried;
} lane_cases[] = {
    {"b1-1@1 c1-2@2 c2-3@3 c3-4@4", "", "b123"},
    {"b1-1@1 c1-2@2 c2-3@3 c3-4@4", "b", "b123bbbb"},
    {"c1-2@1 c2-3@2 c3-4@3 b4-4@4", "123", "132b1323"},
    {"b1-1@1 c1-2@2 c2-3@3 c3-4@4", "b123", "b132b132"},
};

START_TEST(a_failing_lane_does_not_starve_the_other)
{
    struct upload_queue q = queue_of(lane_cases[_i].files, "wwww");
    struct bytes tried = {.limit = BYTES_NO_LIMIT};
    struct upload *file = NULL;

    while (tried.size < 8 && (file = upload_queue_next(&q, UINT64_MAX)) != NULL) {
        const char label = "b123"[file->name.kind == ARCHIVE_BASE ? 0 : file->name.first];

        bytes_append_char(&tried, label);
        if (strchr(lane_cases[_i].failing, label) != NULL)
            upload_queue_failed(&q, file);
        else
            upload_queue_succeeded(&q, file);
    }
    expect_text(&tried, lane_cases[_i].tried);
    upload_queue_clear(&q);
}

static const struct {
    const char *files, *states;
    uint64_t reach;
    bool needs_base;
} reach_cases[] = {
    {"b1-1@1 c1-2@2 c2-3@3 c3-4@4", "dddd", 4, false},
    {"b1-1@1 c1-2@2 c2-3@3 c3-4@4", "ddwd", 2, false},
    {"b1-1@1 c1-2@2 c2-3@3 c3-4@4", "ddrd", 2, true},
    {"b1-1@1 c1-2@2 c2-3@3 b3-3@4 c3-4@5", "ddrwd", 2, false},
    {"b1-1@1 c1-2@2 c2-3@3 b3-3@4 c3-4@5", "ddrdd", 4, false},
    {"b1-1@1 c1-2@2 i2-2@3 c2-4@4", "ddrd", 4, false},
    {"b1-1@1 c1-2@2", "rd", 0, true},
    {"b1-1@1 c1-2@2 b2-2@3", "rdr", 0, false},
    {"b1-1@1 c1-2@2 c2-3@3", "ffd", 0, true},
    {"b1-1@1 c1-2@2 b2-2@3", "wff", 0, true},
    {"b1-1@1 c1-2@2 b2-2@3 c2-3@4", "ffdd", 3, false},
    {"b1-1@1 b1-1@900", "df", 1, false}, /* the clock was set back */
};

START_TEST(only_files_at_the_destination_count)
{
    struct upload_queue q = queue_of(reach_cases[_i].files, reach_cases[_i].states);

    ck_assert_uint_eq(upload_queue_reach(&q, 1).revision, reach_cases[_i].reach);
    ck_assert_int_eq(upload_queue_needs_base(&q, 1 + ARCHIVE_HOLE_MS), reach_cases[_i].needs_base);
    upload_queue_clear(&q);
}

START_TEST(a_new_destination_gets_what_follows_its_base)
{
    struct upload_queue q = queue_of("b1-1@1 c1-2@2 c2-3@3 b3-3@3 c3-4@4 c4-5@5", "dddwdw");

    upload_queue_redirect(&q);
    expect_states(&q, "fffwww");
    upload_queue_clear(&q);

    q = queue_of("b1-1@1 c1-2@2 c2-4@4", "ddd");
    upload_queue_redirect(&q);
    expect_states(&q, "fff");
    add_uploads(&q, "b1-1@1 c1-2@2 c2-4@4 b3-3@3");
    expect_states(&q, "ffww");
    upload_queue_clear(&q);
}

static const char *const record_cases[] = {"wwwwww", "dddddd", "ddwddd", "wwdddw", "ffwdfd", "fffddd"};

START_TEST(a_restart_forgets_no_waiting_file)
{
    const char *const files = "b1-1@1 c1-2@2 c2-3@3 b3-3@3 c3-4@4 c4-5@5";
    const char *const saved = record_cases[_i];
    struct upload_queue q = queue_of(files, saved);
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    q.destination = UINT64_MAX;
    upload_record_format(&q, &text);
    for (size_t size = 0; size <= text.size; size++) {
        upload_queue_clear(&q);
        add_uploads(&q, files);
        upload_record_apply(&q, view_of(text.data, size));
        for (size_t i = 0; i < q.count; i++)
            ck_assert(saved[i] != 'w' || q.all[i].state == UPLOAD_WAITING);
    }
    expect_states(&q, saved);
    ck_assert_uint_eq(q.destination, UINT64_MAX);
    upload_queue_clear(&q);
    bytes_clear(&text);
}

START_TEST(the_records_of_earlier_releases_open)
{
    struct upload_queue q = queue_of("b1-1@1 c1-2@2 c2-3@3 b3-3@3 c3-4@4", "wwwww");
    const struct archive_file_name base = archive_name_format(&q.all[0].name);
    const struct archive_file_name changes = archive_name_format(&q.all[2].name);
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&text, "%s\n%s\n", base.text, changes.text); /* all that 0.8.0 writes */
    if (_i == 1)
        bytes_printf(&text, "destination 9\nformer %s %s\n", base.text, base.text);
    upload_record_apply(&q, view_of(text.data, text.size));
    expect_states(&q, _i == 1 ? "fwwww" : "dddww");
    ck_assert_uint_eq(q.destination, _i == 1 ? 9 : 0);
    upload_queue_clear(&q);
}

/* ---- the change file ---- */

static const struct archive_name open_name = {
    .kind = ARCHIVE_OPEN, .series_ms = 1000, .cluster = 7, .first = 10, .last.revision = 10};
static char directory[PATH_MAX];
static struct catalogue catalogue;
static struct change_writer writer;

static void open_writer(void)
{
    snprintf(directory, sizeof directory, "%s/archive.XXXXXX", scratch_directory());
    ck_assert_ptr_nonnull(mkdtemp(directory));
    catalogue = (struct catalogue){.directory = directory};
    change_writer_init(&writer, &catalogue);
    change_writer_open(&writer, &open_name);
}

static void remove_directory(void)
{
    ck_assert_int_eq(writer.err, 0);
    change_writer_clear(&writer);
    catalogue_clear(&catalogue);
    ck_assert_int_eq(file_remove_tree(directory, NULL), 0);
}

static void add_changes(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        change_writer_add(&writer, view_of_text("{\"key\":\"a\",\"etag\":11,\"deleted\":true}\n"));
}

static uint64_t flush_at(uint64_t revision)
{
    change_writer_mark(&writer, (struct archive_point){revision, 1000 * revision});
    change_writer_flush(&writer);
    return writer.flushed.end;
}

static size_t load_file(char *text, size_t size)
{
    const int loaded = file_load(archive_name_path(directory, &open_name).text, text, size);

    ck_assert_int_ge(loaded, 0);
    return (size_t)loaded;
}

/* Returns the revision at which a new archiver continues a file with this content. */
static uint64_t resume_with(const char *text, size_t size)
{
    change_writer_abandon(&writer);
    ck_assert_int_eq(file_save(archive_name_path(directory, &open_name).text, text, size), 0);
    change_writer_open(&writer, &open_name);
    ck_assert_int_eq(writer.err, 0);
    return writer.flushed.point.revision;
}

/* Format 1 is frozen, and raftd-protocol(7) specifies these bytes. */
START_TEST(the_format_is_frozen)
{
    char text[1000] = "";

    add_changes(1);
    (void)flush_at(11);
    (void)load_file(text, sizeof text - 1);
    ck_assert_str_eq(text, "{\"raftd_archive\":1,\"cluster\":7,\"revision\":10,\"xxh3\":\"5d34e116f688372e\"}\n"
                           "{\"key\":\"a\",\"etag\":11,\"deleted\":true}\n"
                           "{\"revision\":11,\"time\":\"1970-01-01T00:00:11.000Z\",\"xxh3\":\"750ba3ff16255a4c\"}\n");
}

START_TEST(a_file_counts_as_far_as_its_last_intact_checkpoint)
{
    char text[1000];

    add_changes(2);
    const uint64_t first_end = flush_at(11);
    add_changes(2);
    const uint64_t second_end = flush_at(12);
    ck_assert_uint_eq(load_file(text, sizeof text), second_end);

    for (size_t at = 0; at < second_end; at++) {
        const uint64_t expected = at < first_end ? 10 : 11;

        ck_assert_uint_eq(resume_with(text, at), expected);
        text[at] ^= 1;
        ck_assert_uint_eq(resume_with(text, second_end), expected);
        text[at] ^= 1;
    }
    ck_assert_uint_eq(resume_with(text, second_end), 12);
    ck_assert_uint_eq(writer.flushed.changes, 4);
}

START_TEST(an_idle_file_does_not_grow)
{
    char text[1000];
    const uint64_t idle_end = flush_at(11);

    for (uint64_t revision = 12; revision < 99; revision++)
        ck_assert_uint_eq(flush_at(revision), idle_end);
    ck_assert(!change_writer_rotate(&writer));
    add_changes(1);
    (void)flush_at(100);
    ck_assert_uint_eq(resume_with(text, load_file(text, sizeof text)), 100);
}

START_TEST(a_long_step_is_whole_or_sent_again)
{
    static char step[2 * CHECKPOINT_STEP_MAX + 1], text[4 * CHECKPOINT_MAX];

    memset(step, 'A', sizeof step);
    writer.auth_state = INT64_MAX;
    change_writer_add_step(&writer, (struct archive_point){12, 12000}, view_of(step, sizeof step));

    const size_t size = load_file(text, sizeof text);
    ck_assert_uint_eq(resume_with(text, size - 1), 11);
    ck_assert_uint_eq(writer.flushed.auth_state, 0);
    ck_assert_uint_eq(resume_with(text, size), 12);
    ck_assert_uint_eq(writer.flushed.auth_state, INT64_MAX);
    ck_assert_uint_gt(flush_at(13), size); /* an idle checkpoint does not replace it */
    ck_assert(change_writer_rotate(&writer));
    ck_assert(!change_writer_rotate(&writer));
}

START_TEST(a_large_revision_is_whole_or_absent)
{
    const unsigned large = 3 * ARCHIVE_PENDING_BYTES / 32;

    add_changes(1);
    change_writer_mark(&writer, (struct archive_point){11, 11000});
    add_changes(large);
    ck_assert_uint_lt(writer.pending.size, ARCHIVE_PENDING_BYTES);
    ck_assert_uint_eq(writer.flushed.point.revision, 11);
    ck_assert(!change_writer_rotate(&writer));

    change_writer_discard_partial(&writer);
    add_changes(large);
    (void)flush_at(12);
    change_writer_abandon(&writer);
    change_writer_open(&writer, &open_name);
    ck_assert_uint_eq(writer.flushed.changes, 1 + large);

    add_changes(2); /* they belong into the next file */
    ck_assert(change_writer_rotate(&writer));
    (void)flush_at(13);
    ck_assert_uint_eq(catalogue.entries[0].name.count, 1 + large);
    ck_assert_uint_eq(writer.name.first, 12);
    ck_assert_uint_eq(writer.flushed.changes, 2);
}

int main(void)
{
    TCase *all = new_cases("archive");

    tcase_add_checked_fixture(all, open_writer, remove_directory);
    tcase_add_test(all, a_name_has_one_spelling);
    tcase_add_loop_test(all, periods_follow_from_names, 0, (int)countof(period_cases));
    tcase_add_loop_test(all, a_moment_has_a_base_or_neighbours, 0, (int)countof(moment_cases));
    tcase_add_loop_test(all, only_files_that_no_kept_moment_needs_expire, 0, (int)countof(retention_cases));
    tcase_add_loop_test(all, a_failed_upload_holds_up_no_other, 0, (int)countof(order_cases));
    tcase_add_loop_test(all, a_failing_lane_does_not_starve_the_other, 0, (int)countof(lane_cases));
    tcase_add_loop_test(all, only_files_at_the_destination_count, 0, (int)countof(reach_cases));
    tcase_add_test(all, a_new_destination_gets_what_follows_its_base);
    tcase_add_loop_test(all, a_restart_forgets_no_waiting_file, 0, (int)countof(record_cases));
    tcase_add_loop_test(all, the_records_of_earlier_releases_open, 0, 2);
    tcase_add_test(all, the_format_is_frozen);
    tcase_add_test(all, a_file_counts_as_far_as_its_last_intact_checkpoint);
    tcase_add_test(all, an_idle_file_does_not_grow);
    tcase_add_test(all, a_long_step_is_whole_or_sent_again);
    tcase_add_test(all, a_large_revision_is_whole_or_absent);
    return run_cases("archive", all);
}
