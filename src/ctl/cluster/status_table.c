/* The table of status: a row for each member, and lines for their round trips, priorities, backups
 * and conditions. Scripts read the columns by position and search for a member's name, so new
 * figures go into such lines, and only on request. */
#include "ctl/cluster/status_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "ctl/args/when.h"
#include "ctl/client/fields.h"
#include "ctl/cluster/status_archive.h"
#include "ctl/io/output.h"
#include "ctl/io/shell.h"
#include "ctl/io/visible.h"

#define SHOWN_KIB_MAX     9999 /* a larger store is shown in MiB */
#define SHOWN_SECONDS_MAX 119  /* a longer silence is shown in minutes */

enum column_width { TERM_WIDTH = 5, APPLIED_WIDTH = 10, BEHIND_WIDTH = 7, KEYS_WIDTH = 8, STORE_WIDTH = 9 };

struct table {
    int name_width, address_width, applied_width;
    enum status_source source;
    const char *invocation;
};

/* The width of a column with this heading, and with this field of each member. */
static int width_of(const char *heading, const json_t *members, const char *name)
{
    size_t width = strlen(heading);

    for (size_t i = 0; i < json_array_size(members); i++)
        width = MAX(width, strlen(field_text(json_array_get(members, i), name)));
    return (int)width;
}

/* In a cluster that was made from a backup the index has 13 digits or more. */
static int width_of_applied(const json_t *members)
{
    int width = APPLIED_WIDTH;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *status = json_object_get(json_array_get(members, i), "status");

        width = MAX(width, snprintf(NULL, 0, " %ld", field_number(status, "applied")));
    }
    return width;
}

static void print_unknown(int width)
{
    printf(" %*s", width, "-");
}

/* `object` is NULL if the number is not known. */
static void print_number(int width, const json_t *object, const char *name)
{
    if (object == NULL)
        print_unknown(width);
    else
        printf(" %*ld", width, field_number(object, name));
}

static void print_store(const json_t *status)
{
    const int digits = STORE_WIDTH - (int)strlen(" KiB");
    long kib = field_number(status, "store_used") / 1024;

    if (status == NULL)
        print_unknown(STORE_WIDTH);
    else if (kib <= SHOWN_KIB_MAX)
        printf(" %*ld KiB", digits, kib);
    else
        printf(" %*ld MiB", digits, kib / 1024);
}

/* "last_contact_ms" is the time since a member's last response. If it has never answered this
 * leader, that is null, and "unheard_ms" says for how long it has been missed. */
static long silence_ms(const json_t *member)
{
    return field_number(member, "last_contact_ms") + field_number(member, "unheard_ms");
}

static void print_silence(const json_t *member)
{
    const char *bound = field_number(member, "unheard_ms") != 0 ? "at least " : "";
    long seconds = silence_ms(member) / 1000;

    if (seconds <= SHOWN_SECONDS_MAX)
        printf("  no answer for %s%ld s", bound, seconds);
    else
        printf("  no answer for %s%ld min", bound, seconds / 60);
    if (field_exists(member, "status"))
        printf(" at peer address %s", field_text(member, "peer"));
}

static void print_message(const char *message, const char *invocation)
{
    char *text = shell_adapt_message(message, invocation);

    visible_print_text(text);
    free(text);
}

static void print_note(const struct table *table, const json_t *member)
{
    const json_t *status = json_object_get(member, "status");
    const json_t *last_contact = json_object_get(member, "last_contact_ms");

    if (silence_ms(member) > 0 && !field_is_true(member, "active"))
        print_silence(member);
    else if (status == NULL && json_is_null(last_contact))
        printf("  no answer since the election");
    else if (status == NULL)
        printf("  %s", field_text(member, "error"));
    else if (!field_is_true(status, "ready")) {
        fputs("  ", stdout);
        print_message(field_text(status, "reason"), table->invocation);
    }
}

static void print_row(const struct table *table, const json_t *member)
{
    const json_t *status = json_object_get(member, "status");
    /* A leader knows nothing of the log of a member that it has not reached. */
    bool knows_lag = table->source == STATUS_FROM_LEADER && field_number(member, "match") != 0;

    printf("%-*s  %-12s", table->name_width, field_text(member, "name"), field_text(status, "role"));
    printf("  %-*s  %-7s", table->address_width, field_text(member, "client"), field_text(status, "version"));
    print_number(TERM_WIDTH, status, "term");
    print_number(table->applied_width, status, "applied");
    print_number(BEHIND_WIDTH, knows_lag ? member : NULL, "lag");
    print_number(KEYS_WIDTH, status, "keys");
    print_store(status);
    print_note(table, member);
    putchar('\n');
}

static void print_round_trips(const json_t *members)
{
    unsigned printed = 0;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (!field_exists(member, "round_trip_us"))
            continue;
        fputs(printed == 0 ? "round trips: " : ", ", stdout);
        printf("%s %.2f ms", field_text(member, "name"), (double)field_number(member, "round_trip_us") / 1000);
        printed++;
    }
    if (printed == 0)
        fputs("round trips: unknown; they need a leader, and a follower that responds", stdout);
    putchar('\n');
}

static bool do_priorities_differ(const json_t *members)
{
    const json_t *previous = NULL;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *priority = json_object_get(json_array_get(members, i), "leader_priority");

        if (priority == NULL)
            continue;
        if (previous != NULL && !json_equal(priority, previous))
            return true;
        previous = priority;
    }
    return false;
}

static void print_priorities(const json_t *members)
{
    const char *separator = "priorities: ";

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);

        if (!field_exists(member, "leader_priority"))
            continue;
        printf("%s%s %ld", separator, field_text(member, "name"), field_number(member, "leader_priority"));
        if (field_exists(member, "leads_in_ms"))
            printf(" (leads in %ld s)", howmany(field_number(member, "leads_in_ms"), 1000));
        separator = ", ";
    }
    putchar('\n');
}

static struct output_text age_of(const json_t *object, const char *name)
{
    const uint64_t seconds = (uint64_t)field_number(object, name) / 1000;

    return output_time(seconds <= SHOWN_SECONDS_MAX ? seconds : seconds - seconds % 60);
}

static void print_upload(const json_t *uploaded)
{
    if (json_is_null(uploaded))
        printf("; none is uploaded");
    if (json_is_object(uploaded))
        printf("; the newest upload from %s", when_in_local_time(field_text(uploaded, "time")).text);
}

static void print_backups(const json_t *status)
{
    const json_t *backups = json_object_get(status, "backups");
    const json_t *newest = json_object_get(backups, "newest");
    const json_t *oldest = json_object_get(backups, "oldest");
    const long failures = field_number(backups, "failures") + field_number(backups, "command_failures");

    if (!json_is_object(backups))
        return;
    printf("backups: %s has %ld", field_text(status, "name"), field_number(backups, "count"));
    if (json_is_object(newest))
        printf(", the newest from %s ago", age_of(newest, "age_ms").text);
    if (field_number(newest, "age_ms") > field_number(backups, "checked_ms"))
        printf("; nothing had changed %s ago", age_of(backups, "checked_ms").text);
    if (json_is_object(oldest))
        printf("; the oldest from %s", when_in_local_time(field_text(oldest, "time")).text);
    if (failures > 0)
        printf("; %ld failure%s since its start", failures, failures == 1 ? "" : "s");
    print_upload(json_object_get(backups, "uploaded"));
    putchar('\n');
}

static void print_network(const json_t *status)
{
    const char *network = field_text(status, "network");

    if (strcmp(network, "trusted") == 0)
        printf("network: %s trusts every machine that reaches it (-trusted-network)\n", field_text(status, "name"));
    if (strcmp(network, "refused") == 0)
        printf("network: %s refuses the clients of other machines, because authentication is disabled\n",
               field_text(status, "name"));
}

void status_print_conditions(const json_t *status, const char *invocation)
{
    const json_t *conditions = json_object_get(status, "conditions");

    for (size_t i = 0; i < json_array_size(conditions); i++) {
        const json_t *condition = json_array_get(conditions, i);

        printf("%s: %s: ", field_text(condition, "severity"), field_text(status, "name"));
        print_message(field_text(condition, "message"), invocation);
        printf(" [%s]\n", field_text(condition, "code"));
    }
}

void status_print_joining(const json_t *servers, const char *invocation)
{
    for (size_t i = 0; i < json_array_size(servers); i++) {
        const json_t *server = json_array_get(servers, i), *status = json_object_get(server, "status");

        visible_print_text(field_text(status, "name"));
        printf(" at %s has not joined a cluster yet\n", field_text(server, "client"));
        status_print_conditions(status, invocation);
    }
}

void status_table_print(const json_t *members, enum status_source source, const struct arguments *args)
{
    const char *invocation = args->invocation;
    const bool priorities_differ = do_priorities_differ(members);
    const struct table table = {
        .name_width = width_of("MEMBER", members, "name"),
        .address_width = width_of("ADDRESS", members, "client"),
        .applied_width = width_of_applied(members),
        .source = source,
        .invocation = invocation,
    };

    if (json_array_size(members) == 0)
        return;
    printf("%-*s  ROLE          %-*s  VERSION  TERM %*s  BEHIND     KEYS     STORE  NOTE\n", table.name_width, "MEMBER",
           table.address_width, "ADDRESS", table.applied_width, "APPLIED");
    for (size_t i = 0; i < json_array_size(members); i++)
        print_row(&table, json_array_get(members, i));
    if (args->round_trips || priorities_differ)
        print_round_trips(members);
    if (priorities_differ)
        print_priorities(members);
    for (size_t i = 0; i < json_array_size(members); i++)
        print_backups(json_object_get(json_array_get(members, i), "status"));
    status_print_archives(members);
    for (size_t i = 0; i < json_array_size(members); i++)
        print_network(json_object_get(json_array_get(members, i), "status"));
    for (size_t i = 0; i < json_array_size(members); i++)
        status_print_conditions(json_object_get(json_array_get(members, i), "status"), invocation);
}
