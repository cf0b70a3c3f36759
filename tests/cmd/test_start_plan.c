/* The plan of a start: literal cases for step 1, and every input of the other steps. Both
 * are compared with the tables in raftd(8), STARTING. start/member-dir.sh covers the survey. */
#include "cmd/start/plan.h"

#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"

/* ---- step 1 ---- */

enum { OWN = 11, OTHER };

#define DATA          .files = FILES_DATA, .data_id = OWN
#define MEMBER_OF(id) .has_member = true, .has_guard = true, .marker_id = (id)
#define ETCD_FILES    .has_member = true, .has_etcd_database = true
#define UNMOVED       .place = PLACE_UNMOVED
#define LONE_IMPORT   .place = PLACE_OF_LONE_IMPORT

static const struct {
    const char *action; /* of the operator */
    struct start_directory directory;
    const char *result;
    const char *manual; /* the second column of its row in the manual, or NULL */
} choices[] = {
    {"nothing yet", {.files = FILES_NO_DIRECTORY}, "bootstraps", NULL},
    {"ran etcd", {ETCD_FILES}, "imports", NULL},
    {"kept the marker and raftd-data", {DATA, MEMBER_OF(OWN)}, "resumes", "serves the data"},
    {"copied both", {DATA, MEMBER_OF(OWN)}, "resumes", NULL},
    {"kept both after an import", {DATA, MEMBER_OF(OWN), .has_etcd_database = true}, "resumes", NULL},

    {"deleted or moved member/", {DATA, UNMOVED}, "sets aside, bootstraps", "sets the data aside (A, B)"},
    {"copied raftd-data alone", {DATA, .place = PLACE_MOVED}, "resumes", NULL},
    {"copied a removed member's data",
     {DATA, .place = PLACE_MOVED, .is_removed = true},
     "sets aside, bootstraps",
     NULL},
    {"deleted member of a lone import", {DATA, LONE_IMPORT}, "resumes", NULL},
    {"the same after others joined", {DATA, LONE_IMPORT, .has_other_members = true}, "sets aside, bootstraps", NULL},
    {"the same after a removal", {DATA, LONE_IMPORT, .is_removed = true}, "sets aside, bootstraps", NULL},
    {"deleted member of data without an ID", {.files = FILES_DATA}, "resumes", NULL},

    {"emptied member/", {DATA, UNMOVED, .has_member = true}, "refuses the empty member", "refuses (A, B)"},
    {"emptied member of a copy", {DATA, .place = PLACE_MOVED, .has_member = true}, "resumes", NULL},
    {"made an empty member", {.has_member = true}, "refuses the empty member", NULL},
    {"deleted only the marker",
     {DATA, .place = PLACE_MOVED, MEMBER_OF(0)},
     "sets aside, bootstraps",
     "sets the data aside"},
    {"restored member/ with etcdutl", {DATA, ETCD_FILES}, "sets aside, imports", "sets the data aside"},
    {"replaced either by another member's", {DATA, MEMBER_OF(OTHER)}, "refuses the marker", "refuses"},

    {"put back an earlier member/",
     {DATA, MEMBER_OF(OTHER), .marker_has_old_data = true},
     "sets aside, brings back, resumes",
     "serves its data again"},
    {"the same without current data", {MEMBER_OF(OTHER), .marker_has_old_data = true}, "brings back, resumes", NULL},
    {"the same after an interrupted start",
     {.files = FILES_ONLY_IDENTITY, MEMBER_OF(OTHER), .marker_has_old_data = true},
     "brings back, resumes",
     NULL},
    {"put back both", {DATA, MEMBER_OF(OWN), .marker_has_old_data = true}, "resumes", NULL},
    {"put back member after an interrupted reset",
     {DATA, MEMBER_OF(OWN), .marker_has_old_data = true, .is_partly_set_aside = true},
     "sets aside, brings back, resumes",
     NULL},

    {"deleted or moved raftd-data", {MEMBER_OF(OWN)}, "refuses without data", "refuses"},
    {"deleted raftd-data of an import", {MEMBER_OF(OWN), .has_etcd_database = true}, "refuses without data", NULL},
    {"deleted the marker too", {MEMBER_OF(0), .has_etcd_database = true}, "imports", NULL},
    {"emptied raftd-data", {.files = FILES_EMPTY_DIRECTORY, MEMBER_OF(OWN)}, "refuses without data", "refuses"},
    {"deleted raftd-data and the marker", {MEMBER_OF(0)}, "bootstraps", "has no data"},
};

static const char *name_of(enum start_action action)
{
    static const char *const names[START_BOOTSTRAP + 1] = {
        [START_REFUSE_MISSING_DATA] = "refuses without data",
        [START_REFUSE_FOREIGN_MARKER] = "refuses the marker",
        [START_REFUSE_EMPTY_MEMBER] = "refuses the empty member",
        [START_RESUME] = "resumes",
        [START_TAKE_OVER] = "imports",
        [START_BOOTSTRAP] = "bootstraps",
    };

    return names[action] != NULL ? names[action] : "another action";
}

START_TEST(each_action_of_an_operator_has_its_result)
{
    for (size_t i = 0; i < countof(choices); i++) {
        const bool has_data = start_choose_data(&choices[i].directory).source != SOURCE_NONE;
        const struct start_member member = {.has_identity = has_data,
                                            .state = has_data ? IDENTITY_MEMBER : IDENTITY_BLANK};
        const struct start_plan p =
            start_plan_for(&choices[i].directory, &member, (struct start_request){.is_etcd = true});
        char result[100];

        snprintf(result, sizeof result, "%s%s%s", p.sets_aside ? "sets aside, " : "",
                 p.brings_back ? "brings back, " : "", name_of(p.action));
        ck_assert_msg(strcmp(result, choices[i].result) == 0, "%s: %s", choices[i].action, result);
    }
}
END_TEST

/* ---- steps 2 and 3 ---- */

static struct start_directory d;
static struct start_member m;
static struct start_request r;

static unsigned take_digit(unsigned *number, unsigned base)
{
    const unsigned digit = *number % base;

    *number /= base;
    return digit;
}

/* Sets the next input that a survey can produce, unless step 1 refuses it. Returns false after the
 * last. */
static bool next_input(unsigned *counter)
{
    bool *flags[] = {&m.has_identity,  &m.was_forced, &m.is_restored_alone, &m.lacks_auth,
                     &m.has_no_writes, &r.is_etcd,    &r.has_rejoin,        &r.has_force_flag};

    for (;;) {
        unsigned n = (*counter)++;
        const unsigned choice = take_digit(&n, countof(choices));

        d = choices[choice].directory;
        m.state = take_digit(&n, IDENTITY_OLD_COPY + 1);
        r.peers = take_digit(&n, PEERS_JOIN + 1);
        for (size_t i = 0; i < countof(flags); i++)
            *flags[i] = take_digit(&n, 2);
        if (n > 0)
            return false;
        if (strstr(choices[choice].result, "refuses") != NULL)
            continue;
        if (!r.is_etcd && (choice != 0 || r.has_force_flag))
            continue;
        if (!m.has_identity && m.state != IDENTITY_BLANK)
            continue;
        if (r.is_etcd && m.has_identity && start_choose_data(&d).source == SOURCE_NONE)
            continue;
        return true;
    }
}

#define ROWS 12
struct row {
    const char *line;
    bool matches;
    enum start_action action;
};

static bool is_forced(void)
{
    return r.has_force_flag && m.state != IDENTITY_BLANK && !m.was_forced && !m.is_restored_alone &&
           start_choose_data(&d).source != SOURCE_SET_ASIDE;
}

static struct row row_at(unsigned i)
{
    const enum identity_state s = is_forced() ? IDENTITY_MEMBER : m.state;
    const bool is_member = s == IDENTITY_FORMING || s == IDENTITY_MEMBER || (s == IDENTITY_FENCED && !m.has_no_writes);
    const bool has_db = d.has_etcd_database, joins = r.peers == PEERS_JOIN;
    const struct row rows[ROWS] = {
        {"older copy Ta no Fl rejoin Ta refuses", s == IDENTITY_OLD_COPY && (!r.has_rejoin || r.peers == PEERS_NONE),
         START_REFUSE_OLD_COPY},
        {"removed member Ta only Fl join Ta joins as a new member",
         s == IDENTITY_REMOVED && joins && !r.has_rejoin && !r.is_etcd, START_JOIN},
        {"removed member Ta any Ta refuses", s == IDENTITY_REMOVED, START_REFUSE_REMOVED},
        {"member Ta weaker authentication Ta refuses", is_member && m.lacks_auth, START_REFUSE_NO_AUTH},
        {"member Ta any Ta resumes", is_member, START_RESUME},
        {"only etcd's data Ta any Ta takes over", has_db && !m.has_identity, START_TAKE_OVER},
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
        const struct start_plan p = start_plan_for(&d, &m, r);
        unsigned i = 0;

        while (!row_at(i).matches)
            i++;
        used |= 1u << i;
        if (!p.forces)
            ck_assert_int_eq(start_action_for(&d, &m, r), p.action);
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
    for (size_t i = 0; i < countof(choices); i++)
        if (choices[i].manual != NULL)
            snprintf(expected + strlen(expected), 100, ".It %s Ta %s\n", choices[i].action, choices[i].manual);
    snprintf(expected + strlen(expected), 100, ".El");
    ck_assert_msg(strstr(manual, expected) != NULL, "raftd(8) lacks:\n%s", expected);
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
        const struct start_plan p = start_plan_for(&d, &m, r);
        const bool is_expelled = m.state == IDENTITY_REMOVED || m.state == IDENTITY_OLD_COPY;

        if (start_erases(p.action) && m.state != IDENTITY_BLANK && !(m.state == IDENTITY_FENCED && m.has_no_writes))
            ck_assert(is_expelled && !p.forces && r.peers != PEERS_NONE && p.action != START_BOOTSTRAP);
    }
}
END_TEST

TEST_MAIN("start plan", each_action_of_an_operator_has_its_result, the_first_matching_row_is_the_plan,
          the_manual_has_these_rows, no_plan_loses_data)
