/* The tables of raftctl top, from answers of GET /activity. */
#include <jansson.h>
#include <stdcountof.h>
#include <string.h>

#include "../suite.h"
#include "base/text.h"
#include "ctl/io/grid.h"
#include "ctl/top/top_tables.h"

static const struct top_view whole = {
    .tables = (1u << TOP_TABLES) - 1, .rows_max = 10, .width = GRID_ANY_WIDTH, .height = TOP_ANY_HEIGHT};

/* Takes the reference. The text is valid until the next call. */
static const char *show(json_t *activity, struct top_view view)
{
    static char text[1 << 16];
    struct bytes out = {.limit = sizeof text - 1};

    ck_assert_ptr_nonnull(activity);
    top_tables_append(&out, activity, &view);
    ck_assert_int_eq(text_copy(text, sizeof text, bytes_view(&out)), 0);
    bytes_clear(&out);
    json_decref(activity);
    return text;
}

static struct top_view only(enum top_table table)
{
    struct top_view view = whole;

    view.tables = 1u << table;
    return view;
}

static const char *table_in(const char *text)
{
    return strstr(text, "\n\n") + 2;
}

static json_t *three_clients(void)
{
    return json_loads(
        "{\"window_ms\":60000,\"clients\":["
        "{\"client\":\"often\",\"requests\":6000,\"failed\":1,\"refused\":2,\"bytes_in\":999,\"time_us\":600000},"
        "{\"client\":\"large\",\"requests\":30,\"bytes_out\":5000000,\"time_us\":30},"
        "{\"client\":\"slow\",\"requests\":2,\"bytes_in\":1000,\"time_us\":150000000}]}",
        0, NULL);
}

START_TEST(a_narrow_screen_has_space_for_limited_and_waiting)
{
    struct top_view view = only(TOP_USERS);
    json_t *activity = json_loads("{\"total\":{\"limited\":7,\"waiting\":900},"
                                  "\"users\":[{\"user\":\"team\",\"limited\":7,\"waiting\":900}]}",
                                  0, NULL);

    view.width = 80;
    const char *table = table_in(show(activity, view));
    ck_assert_ptr_nonnull(strstr(table, "  LIMITED  WAITING\n"));
    ck_assert_ptr_nonnull(strstr(table, "  7      900\n"));
}
END_TEST

START_TEST(loads_have_units_and_the_order_that_was_asked_for)
{
    struct top_view view = only(TOP_CLIENTS);

    ck_assert_str_eq(table_in(show(three_clients(), view)),
                     "CLIENT            REQUESTS  PER S  FAILED         IN        OUT     TIME     MEAN\n"
                     "often                 6000    100       3      999 B        0 B   600 ms   0.1 ms\n"
                     "large                   30    0.5       -        0 B    4.8 MiB   0.0 ms   0.0 ms\n"
                     "slow                     2    0.0       -     1000 B        0 B    2m30s     75 s\n");
    view.rows_max = 1;
    view.order = TOP_BY_BYTES;
    ck_assert_ptr_nonnull(strstr(show(three_clients(), view), "MEAN\nlarge "));
    view.order = TOP_BY_TIME;
    ck_assert_ptr_nonnull(strstr(show(three_clients(), view), "MEAN\nslow "));
    ck_assert_ptr_null(strstr(show(three_clients(), view), "often"));
}
END_TEST

START_TEST(members_without_a_response_are_named_above_the_tables)
{
    const char *text = show(json_loads("{\"members\":[{\"name\":\"a\",\"state\":\"unreachable\",\"leader\":true},"
                                       "{\"name\":\"c\",\"state\":\"no_answer\"}]}",
                                       0, NULL),
                            whole);

    ck_assert_ptr_nonnull(strstr(text, "\na (leader) is down or cannot be reached: its clients are not shown.\n"));
    ck_assert_ptr_nonnull(strstr(text, "\nc did not respond in time: "));
    ck_assert_ptr_nonnull(strstr(text, "\nThe locks are unavailable"));
}
END_TEST

START_TEST(a_lock_without_a_holder_shows_its_lease)
{
    json_t *activity =
        json_loads("{\"locks\":[{\"holder\":\"\",\"lease\":\"4d\"},{\"holder\":\"a%20b\",\"lease\":\"4e\"}]}", 0, NULL);
    const char *text = show(activity, only(TOP_LOCKS));

    ck_assert_ptr_nonnull(strstr(text, "  lease 4d\n"));
    ck_assert_ptr_nonnull(strstr(text, "  a b\n"));
}
END_TEST

/* Each text of each row has an escape sequence, a tab, a new line and a mark of direction. */
static json_t *awkward_activity(size_t row_count)
{
    static const char *const lists[] = {"members", "clients", "users",  "prefixes",
                                        "watches", "locks",   "leases", "slow"};
    static const char *const names[] = {"client", "user", "member", "api", "call", "outcome", "lease", "name"};
    static const char *const keys[] = {"prefix", "key", "end", "first_key", "holder"};
    json_t *activity = json_pack("{s:i, s:i}", "window_ms", 1000, "lease_count", 100000);
    json_auto_t *row = json_pack("{s:{s:i}}", "spent_us", "\033[2J", 1);
    json_auto_t *rows = json_array();

    for (size_t i = 0; i < countof(names); i++)
        json_object_set_new(row, names[i], json_string("a\033[2J\t\n\xe2\x80\xae and a long rest of the name"));
    for (size_t i = 0; i < countof(keys); i++)
        json_object_set_new(row, keys[i], json_string("k%1B%5B2J%09%0A%00%FF%C2%9B/and/a/long/rest/of/the/key"));
    for (size_t i = 0; i < row_count; i++)
        json_array_append(rows, row);
    for (size_t i = 0; i < countof(lists); i++)
        json_object_set(activity, lists[i], rows);
    return activity;
}

START_TEST(keys_and_names_stay_text)
{
    const char *text = show(awkward_activity(1), whole);

    for (const char *c = text; *c != '\0'; c++)
        ck_assert_msg(*c == '\n' || (*c >= ' ' && *c <= '~'), "byte %d in\n%s", *c, text);
    ck_assert_ptr_nonnull(strstr(text, "\nk\\x1b[2J\\x09\\x0a\\x00\\xff\\xc2\\x9b/and/"));
}
END_TEST

START_TEST(all_tables_fit_a_small_terminal)
{
    struct top_view view = whole;
    unsigned line_count = 0;

    view.width = 79;
    view.height = 23;

    const char *text = show(awkward_activity(100), view);
    for (struct view rest = view_of_text(text); rest.size > 0; line_count++)
        ck_assert_uint_le(text_cut(&rest, '\n').size, view.width);
    ck_assert_uint_eq(line_count, view.height);
    ck_assert_ptr_nonnull(strstr(text, "\nSLOW"));
    ck_assert_ptr_nonnull(strstr(show(awkward_activity(100), whole), "\nLEASED KEY (10 of 100000) "));
    for (view.width = 0; view.width < 20; view.width++) {
        view.height = view.width;
        ck_assert_uint_le(strcspn(show(awkward_activity(3), view), "\n"), view.width);
    }
}
END_TEST

START_TEST(wide_characters_keep_the_columns_in_line)
{
    struct grid grid = {.column_count = 2, .columns = {{ALIGN_TEXT, 0}, {ALIGN_NUMBER, 0}}, .cells.limit = 100};
    struct bytes out = {.limit = 200};

    bytes_append_text(&grid.cells, "abcdefghijkl\t1\t\u6f22\u5b57\u6f22\u5b57\u6f22\u5b57\t22\t");
    grid_append(&out, &grid, 13);
    bytes_append_char(&out, '\0');
    ck_assert_str_eq((const char *)out.data, "abcdefg..   1\n\u6f22\u5b57\u6f22..   22\n");
    bytes_clear(&grid.cells);
    bytes_clear(&out);
}
END_TEST

TEST_MAIN("top", a_narrow_screen_has_space_for_limited_and_waiting, loads_have_units_and_the_order_that_was_asked_for,
          members_without_a_response_are_named_above_the_tables, a_lock_without_a_holder_shows_its_lease,
          keys_and_names_stay_text, all_tables_fit_a_small_terminal, wide_characters_keep_the_columns_in_line)
