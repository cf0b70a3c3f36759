/* Every input of a plan, compared with the table in raftd(8), STARTING. */
#include "cmd/start/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"

static struct start_disk d;
static struct start_request r;

static unsigned take_digit(unsigned *number, unsigned base)
{
    const unsigned digit = *number % base;

    *number /= base;
    return digit;
}

/* Sets the next input that a survey can produce. Returns false after the last. */
static bool next_input(unsigned *counter)
{
    bool *flags[] = {&d.has_identity,  &d.was_forced, &d.is_restored_alone, &d.lacks_auth,
                     &d.has_no_writes, &r.is_etcd,    &r.has_rejoin,        &r.has_force_flag};

    for (;;) {
        unsigned n = (*counter)++;

        d.data = take_digit(&n, DATA_STALE + 1);
        d.marker = take_digit(&n, MARKER_OF_DATA_SET_ASIDE + 1);
        d.etcd = take_digit(&n, ETCD_DATABASE + 1);
        d.standing = take_digit(&n, STANDING_OLD_COPY + 1);
        r.peers = take_digit(&n, PEERS_JOIN + 1);
        for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++)
            *flags[i] = take_digit(&n, 2);
        if (n > 0)
            return false;
        const bool needs_etcd =
            d.data == DATA_STALE || d.marker != MARKER_NONE || d.etcd != ETCD_MISSING || r.has_force_flag;

        if ((r.is_etcd || !needs_etcd) && (d.has_identity ? start_has_data(&d) : d.standing == STANDING_BLANK))
            return true;
    }
}

#define ROWS 14
struct row {
    const char *line;
    bool matches;
    enum start_action action;
};

static bool is_forced(void)
{
    return r.has_force_flag && d.standing != STANDING_BLANK && !d.was_forced && !d.is_restored_alone &&
           !start_brings_back(&d);
}

static struct row row_at(unsigned i)
{
    const enum identity_standing s = is_forced() ? STANDING_MEMBER : d.standing;
    const bool is_member = s == STANDING_FORMING || s == STANDING_MEMBER || (s == STANDING_FENCED && !d.has_no_writes);
    const bool has_db = d.etcd == ETCD_DATABASE, joins = r.peers == PEERS_JOIN;
    const struct row rows[ROWS] = {
        {"marker without its data Ta any Ta refuses", !start_has_data(&d) && d.marker == MARKER_PRESENT,
         d.data == DATA_STALE ? START_REFUSE_FOREIGN_MARKER : START_REFUSE_MISSING_DATA},
        {"only an empty member/ Ta any Ta refuses",
         !start_has_data(&d) && d.marker == MARKER_NONE && d.etcd == ETCD_EMPTY, START_REFUSE_EMPTY_MEMBER},
        {"older copy Ta no Fl rejoin Ta refuses", s == STANDING_OLD_COPY && (!r.has_rejoin || r.peers == PEERS_NONE),
         START_REFUSE_OLD_COPY},
        {"removed member Ta only Fl join Ta joins as a new member",
         s == STANDING_REMOVED && joins && !r.has_rejoin && !r.is_etcd, START_JOIN},
        {"removed member Ta any Ta refuses", s == STANDING_REMOVED, START_REFUSE_REMOVED},
        {"restored member Ta weaker authentication Ta refuses", is_member && d.lacks_auth, START_REFUSE_NO_AUTH},
        {"member Ta any Ta resumes", is_member, START_RESUME},
        {"only etcd's data Ta any Ta takes over", has_db && !d.has_identity, START_TAKE_OVER},
        {"unfinished takeover Ta no Fl rejoin Ta joins etcd's members", has_db && !r.has_rejoin, START_JOIN_TAKEOVER},
        {"other Ta Fl cluster Ta forms or joins it", r.peers == PEERS_LIST, START_FORM},
        {"other Ta Fl join rejoin Ta replaces its namesake", joins && r.has_rejoin, START_REJOIN},
        {"other Ta etcd's state existing Ta waits to be added", joins && r.is_etcd, START_CLAIM},
        {"other Ta Fl join Ta joins", joins, START_JOIN},
        {"other Ta none Ta bootstraps alone", true, START_BOOTSTRAP},
    };

    return rows[i];
}

START_TEST(the_first_matching_row_is_the_plan)
{
    unsigned used = 0;

    for (unsigned n = 0; next_input(&n);) {
        const struct start_plan p = start_plan_for(&d, r);
        unsigned i = 0;

        while (!row_at(i).matches)
            i++;
        used |= 1u << i;
        ck_assert_msg(p.action == row_at(i).action && p.forces == is_forced(), "input %u: %s", n - 1, row_at(i).line);
    }
    ck_assert_uint_eq(used, (1u << ROWS) - 1);
}
END_TEST

START_TEST(the_manual_has_these_rows)
{
    static char manual[200000], expected[2000];
    const char *top = getenv("top_srcdir");

    snprintf(expected, sizeof expected, "%s/man/raftd.8", top != NULL ? top : "..");
    FILE *file = fopen(expected, "re");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_gt(fread(manual, 1, sizeof manual - 1, file), 0);
    fclose(file);
    snprintf(expected, sizeof expected, "Em The start\n");
    for (unsigned i = 0; i < ROWS; i++)
        snprintf(expected + strlen(expected), 100, ".It %s\n%s", row_at(i).line, i == ROWS - 1 ? ".El" : "");
    ck_assert_msg(strstr(manual, expected) != NULL, "raftd(8) lacks:\n%s", expected);
}
END_TEST

/* A cluster that has removed or refused the member still has the keys. */
START_TEST(no_plan_loses_data)
{
    for (unsigned n = 0; next_input(&n);) {
        const struct start_plan p = start_plan_for(&d, r);
        const bool is_expelled = d.standing == STANDING_REMOVED || d.standing == STANDING_OLD_COPY;

        if (p.erases && d.standing != STANDING_BLANK && !(d.standing == STANDING_FENCED && d.has_no_writes))
            ck_assert(is_expelled && !p.forces && r.peers != PEERS_NONE && p.action != START_BOOTSTRAP);
        if (start_lacks_data(p.action))
            ck_assert(!p.sets_aside && !p.brings_back && !p.forces && !p.erases);
        else
            ck_assert(p.sets_aside == (d.data == DATA_STALE) && !(p.brings_back && d.data == DATA_CURRENT));
    }
}
END_TEST

TEST_MAIN("start plan", the_first_matching_row_is_the_plan, the_manual_has_these_rows, no_plan_loses_data)
