/* The subcommand user list: a line for each user of GET /users. Names and prefixes stay
 * percent-encoded, so they can be typed as they are printed. */
#include <err.h>
#include <string.h>

#include "ctl/args/when.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/grid.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/users/user.h"

/* The permissions come last, because they can have any length. */
#define HEADINGS     "NAME\tSOURCE\tPROOF\tLAST USE\tLIMITS\tRIGHTS\t"
#define COLUMN_COUNT 6

/* ---- a cell is a list of items, or "-" ---- */

static bool cell_is_empty(const struct bytes *cells)
{
    return cells->data[cells->size - 1] == '\t';
}

static void add_item(struct bytes *cells, const char *separator, const char *text)
{
    if (!cell_is_empty(cells))
        bytes_append_text(cells, separator);
    visible_append(cells, view_of_text(text));
}

static void end_cell(struct bytes *cells)
{
    bytes_append_text(cells, cell_is_empty(cells) ? "-\t" : "\t");
}

/* ---- the columns ---- */

static void add_name(struct bytes *cells, const json_t *user)
{
    add_item(cells, "", field_text(user, "name"));
}

static void add_source(struct bytes *cells, const json_t *user)
{
    add_item(cells, "", field_text(user, "source"));
    if (field_is_true(user, "hidden"))
        add_item(cells, ", ", "hidden");
    if (field_is_true(user, "inactive"))
        add_item(cells, ", ", "inactive");
}

/* The fields in which a member reports the expiry of one of a user's tokens. */
struct expiry_fields {
    const char *time, *has_passed;
};
static const struct expiry_fields current_token = {"expires", "expired"};
static const struct expiry_fields new_token = {"new_token_expires", "new_token_expired"};

static void add_expiry(struct bytes *cells, const char *label, const json_t *user, struct expiry_fields fields)
{
    if (field_has_text(user, fields.time))
        bytes_printf(cells, "%s %s %s", label, field_is_true(user, fields.has_passed) ? "expired" : "until",
                     when_in_local_time(field_text(user, fields.time)).text);
}

static void add_proof(struct bytes *cells, const json_t *user)
{
    const long tokens = field_number(user, "tokens");

    if (tokens == 1) {
        add_item(cells, "", "token");
        add_expiry(cells, "", user, current_token);
    }
    if (tokens > 1) {
        bytes_printf(cells, "%ld tokens", tokens);
        add_expiry(cells, ", old", user, current_token);
        add_expiry(cells, ", new", user, new_token);
    }
    if (field_is_true(user, "password"))
        add_item(cells, ", ", "password");
}

static void add_last_use(struct bytes *cells, const json_t *user)
{
    if (json_is_integer(json_object_get(user, "last_use_ms")))
        bytes_printf(cells, "%s ago", output_time((uint64_t)field_number(user, "last_use_ms") / 1000).text);
}

static void add_limit(struct bytes *cells, long limit, const char *one, const char *many)
{
    if (limit == 0)
        return;
    add_item(cells, ", ", "");
    bytes_printf(cells, "%ld %s", limit, limit == 1 ? one : many);
}

static void add_rate_limits(struct bytes *cells, const json_t *user)
{
    const json_t *limits = json_object_get(user, "limits");
    const long write_bytes = field_number(limits, "write_bytes");

    add_limit(cells, field_number(limits, "requests"), "request/s", "requests/s");
    if (write_bytes != 0) {
        add_item(cells, ", ", output_size((uint64_t)write_bytes).text);
        bytes_append_text(cells, "/s");
    }
    add_limit(cells, field_number(limits, "watches"), "watch", "watches");
}

static void add_each(struct bytes *cells, const json_t *permissions)
{
    for (size_t i = 0; i < json_array_size(permissions); i++)
        add_item(cells, " ", field_text_at(permissions, i));
}

/* "write:app/; role readers: read:config/ read:[a,c)" */
static void add_permissions(struct bytes *cells, const json_t *user, const json_t *all_roles)
{
    const json_t *roles = json_object_get(user, "roles");

    add_each(cells, json_object_get(user, "rights"));
    for (size_t i = 0; i < json_array_size(roles); i++) {
        const json_t *permissions = json_object_get(all_roles, field_text_at(roles, i));

        add_item(cells, "; ", "role");
        add_item(cells, " ", field_text_at(roles, i));
        bytes_append_text(cells, json_array_size(permissions) > 0 ? ":" : ": -");
        add_each(cells, permissions);
    }
}

static void add_row(struct bytes *cells, const json_t *user, const json_t *all_roles)
{
    static void (*const columns[COLUMN_COUNT - 1])(struct bytes *, const json_t *) = {add_name, add_source, add_proof,
                                                                                      add_last_use, add_rate_limits};

    for (size_t i = 0; i < COLUMN_COUNT - 1; i++) {
        columns[i](cells, user);
        end_cell(cells);
    }
    add_permissions(cells, user, all_roles);
    end_cell(cells);
}

/* ---- the table ---- */

static void print_table(const json_t *response)
{
    const json_t *users = json_object_get(response, "users");
    struct grid grid = {.column_count = COLUMN_COUNT, .cells.limit = BYTES_NO_LIMIT};
    bytes_auto_t table = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&grid.cells, HEADINGS);
    for (size_t i = 0; i < json_array_size(users); i++)
        add_row(&grid.cells, json_array_get(users, i), json_object_get(response, "roles"));
    grid_append(&table, &grid, GRID_ANY_WIDTH);
    output_write(&table);
    bytes_clear(&grid.cells);
}

static void warn_of_silent_members(const json_t *response)
{
    const json_t *names = json_object_get(response, "unheard");

    for (size_t i = 0; i < json_array_size(names); i++)
        warnx("LAST USE excludes requests to %s, which did not report them", field_text_at(names, i));
}

/* On standard error, so that the table keeps its columns for scripts. */
static void report_rotation(const json_t *user, const json_t *response)
{
    const json_t *age_ms = json_object_get(user, "old_token_last_use_ms");
    const json_t *unheard = json_object_get(response, "old_token_unheard");
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    if (json_is_integer(age_ms))
        bytes_printf(&text, "was last used %s ago", output_time((uint64_t)json_integer_value(age_ms) / 1000).text);
    else
        bytes_append_text(&text, "has not been seen since the members started");
    for (size_t i = 0; i < json_array_size(unheard); i++)
        add_item(&text, i == 0 ? "; it may be in use at members that did not report it: " : ", ",
                 field_text_at(unheard, i));
    warnx("the old token of %s %.*s", field_text(user, "name"), (int)text.size, (const char *)text.data);
}

static void report_tokens(const json_t *response)
{
    const json_t *users = json_object_get(response, "users");

    for (size_t i = 0; i < json_array_size(users); i++) {
        const json_t *user = json_array_get(users, i);

        if (field_is_true(user, "hidden"))
            warnx("the users file shadows %s and disables its token and password: remove that line, or the user",
                  field_text(user, "name"));
        else if (strcmp(field_text(user, "source"), "store") == 0 && field_number(user, "tokens") > 1)
            report_rotation(user, response);
    }
}

int run_user_list(struct ctl *ctl)
{
    const struct request get = {.http.path = ctl->args.stale ? "/users?stale" : "/users"};
    const enum outcome outcome = client_request(&ctl->client, &get);

    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
    if (ctl->args.json) {
        output_write(&ctl->client.body);
        return EXIT_DONE;
    }
    json_auto_t *response = fields_parse(&ctl->client.body);
    print_table(response);
    output_flush();
    report_tokens(response);
    warn_of_silent_members(response);
    user_warn_if_auth_disabled(&ctl->args, response);
    return EXIT_DONE;
}
