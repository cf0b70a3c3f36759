/* The subcommand top: shows GET /activity once, or in a terminal again and again. The member that
 * is asked has merged the activity of all. */
#include <err.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/text.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/grid.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "ctl/top/top_screen.h"
#include "ctl/top/top_tables.h"

#define ALL_TABLES ((1u << TOP_TABLES) - 1)

struct top {
    struct client *client;
    struct top_view view;
    json_t *activity;      /* the last response */
    uint64_t responded_ms; /* when that came */
    bool is_outdated;      /* a later request has failed; the client's response says why */
};

static enum top_order parse_order(const char *name)
{
    if (name == NULL)
        return TOP_BY_REQUESTS;
    for (enum top_order order = 0; order < TOP_ORDERS; order++)
        if (text_equals_in_any_case(view_of_text(name), top_order_names[order]))
            return order;
    errx(EXIT_USAGE, "-sort takes requests, bytes or time");
}

/* ---- asking ---- */

static enum outcome ask(struct client *client, uint64_t deadline_ms)
{
    const struct request get = {.http = {.path = "/activity", .limit_ms = CLIENT_RESPONSE_MS},
                                .response_ms = CLIENT_RESPONSE_MS,
                                .deadline_ms = deadline_ms};

    return client_request(client, &get);
}

static void take_response(struct top *top)
{
    json_decref(top->activity);
    top->activity = fields_parse(&top->client->body);
    top->responded_ms = clock_now_ms();
    if (!field_exists(top->activity, "members")) {
        screen_close();
        errx(EXIT_REFUSED, "the response to GET /activity is not from raftd");
    }
}

/* An outage is what an operator watches, so the last response stays, with a line that says so. */
static void refresh(struct top *top)
{
    const enum outcome outcome = ask(top->client, clock_now_ms() + TOP_REFRESH_MS);

    if (outcome == OUTCOME_REFUSED) {
        screen_close();
        client_exit(top->client, outcome);
    }
    top->is_outdated = outcome != OUTCOME_DONE;
    if (!top->is_outdated)
        take_response(top);
}

/* ---- in a terminal ---- */

static void append_first_line(struct bytes *out, const struct top *top)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    if (top->is_outdated) {
        bytes_printf(&line, "NO RESPONSE for %u s: ", (unsigned)((clock_now_ms() - top->responded_ms) / 1000));
        visible_append(&line, view_of_text(top->client->response.why.text));
    } else {
        bytes_printf(&line, "q: quit   s: sort (by %s)   1-%d: one table   0: all tables",
                     top_order_names[top->view.order], TOP_TABLES);
    }
    grid_append_line(out, bytes_view(&line), top->view.width);
}

static void draw(struct top *top)
{
    const struct screen_size size = screen_size();
    bytes_auto_t lines = {.limit = BYTES_NO_LIMIT};

    /* Terminals differ in what they do after a character in their last column. */
    top->view.width = size.columns - 1;
    top->view.height = size.rows - 1;
    append_first_line(&lines, top);
    top_tables_append(&lines, top->activity, &top->view);
    screen_draw(bytes_view(&lines));
}

static void obey(struct top_view *view, int key)
{
    if (key == 's')
        view->order = (view->order + 1) % TOP_ORDERS;
    else if (key == '0')
        view->tables = ALL_TABLES;
    else if (key >= '1' && key < '1' + TOP_TABLES)
        view->tables = 1u << (key - '1');
}

static void show_until_quit(struct top *top)
{
    uint64_t refresh_ms = clock_now_ms() + TOP_REFRESH_MS;
    int key = SCREEN_NO_KEY;

    screen_open();
    while (key != 'q' && key != 'Q') {
        obey(&top->view, key);
        if (clock_now_ms() >= refresh_ms) {
            refresh(top);
            refresh_ms = clock_now_ms() + TOP_REFRESH_MS;
        }
        draw(top);
        key = screen_await_key(refresh_ms);
    }
    screen_close();
}

/* ---- once ---- */

static void print_tables(struct top *top)
{
    bytes_auto_t lines = {.limit = BYTES_NO_LIMIT};

    top->view.width = GRID_ANY_WIDTH;
    top->view.height = TOP_ANY_HEIGHT;
    top_tables_append(&lines, top->activity, &top->view);
    output_write(&lines);
}

/* In ASCII, so that a name has no character which a terminal obeys. */
static void print_json(const struct top *top)
{
    json_dumpf(top->activity, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
    putchar('\n');
}

int run_top(struct ctl *ctl)
{
    const bool refreshes = !ctl->args.once && screen_is_available();
    const size_t usual_rows = refreshes ? SIZE_MAX : TOP_PRINTED_ROWS;
    struct top top = {.client = &ctl->client,
                      .view = {.order = parse_order(ctl->args.sort),
                               .tables = ALL_TABLES,
                               .rows_max = ctl->args.limit != 0 ? ctl->args.limit : usual_rows}};
    const enum outcome outcome = ask(top.client, 0);

    if (outcome != OUTCOME_DONE)
        client_exit(top.client, outcome);
    take_response(&top);
    if (ctl->args.json)
        print_json(&top);
    else if (refreshes)
        show_until_quit(&top);
    else
        print_tables(&top);
    json_decref(top.activity);
    return EXIT_DONE;
}
