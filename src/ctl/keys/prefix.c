/* get and del for all keys of a prefix. */
#include <err.h>
#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/options.h"
#include "ctl/args/confirm.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/spool.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "wire/key.h"
#include "wire/pairs.h"
#include "wire/reader.h"

static _Noreturn void exit_without_keys(const struct operand *prefix)
{
    if (prefix->decoded_size == 0)
        errx(EXIT_UNMET, "there are no keys");
    errx(EXIT_UNMET, "no key begins with %s", prefix->encoded);
}

/* ---- get ---- */

/* The listing is fetched whole before a line is printed: a member would not wait for a pager, and
 * a program that reads from a pipe could not tell that the listing had broken off. */
static void fetch_listing(struct ctl *ctl, const struct operand *prefix, struct spool *listing)
{
    struct request r = {
        .http = {.wants = WANTS_LINES, .take = spool_append, .context = listing},
        .reads_past = ctl->args.at.text[0] != '\0',
    };

    spool_open(listing);
    r.http.limit_ms = MAX(ctl->client.options.timeout_ms, LISTING_SILENCE_MS);
    http_set_path(&r.http, "/db/?prefix=%s&stale=%d", prefix->encoded, ctl->args.stale);
    if (r.reads_past)
        http_add_to_path(&r.http, "&at=%s", ctl->args.at.text);
    client_ask_or_exit(&ctl->client, &r);
    http_request_clear(&r.http);
    if (ctl->client.answer.has_broken_off)
        errx(EXIT_NOT_APPLIED, "the listing broke off, as each does after 30 seconds: try again, or a longer prefix");
    spool_map(listing);
}

static void print_pairs(struct view listing)
{
    struct reader *lines = reader_of_view(listing);
    struct bytes key = {.limit = BYTES_NO_LIMIT};
    struct record pair;

    while (pairs_read_bulk(lines, OPTIONS_VALUE_SIZE_MAX, &pair)) {
        bytes_reset(&key);
        key_encode(&key, pair.key);
        printf("%.*s ", (int)key.size, (const char *)key.data);
        visible_print_quoted(pair.value, SIZE_MAX);
        putchar('\n');
    }
    if (lines->err != 0)
        errx(EXIT_NOT_APPLIED, "the listing is damaged: try again");
    bytes_clear(&key);
    reader_free(lines);
}

int run_get_prefix(struct ctl *ctl)
{
    struct operand prefix = operand_parse_prefix(&ctl->args);
    struct spool listing;

    fetch_listing(ctl, &prefix, &listing);
    if (listing.content.size == 0)
        exit_without_keys(&prefix);
    if (ctl->args.json)
        fwrite(listing.content.data, 1, listing.content.size, stdout);
    else
        print_pairs(listing.content);
    spool_close(&listing);
    operand_clear(&prefix);
    return EXIT_DONE;
}

/* ---- del ---- */

static struct request deletion_of(const struct operand *prefix)
{
    struct request r = {.http.method = "DELETE", .answer_ms = DELETION_ANSWER_MS};

    if (prefix->decoded_size > 0)
        http_set_path(&r.http, "/db/?prefix=%s", prefix->encoded);
    else
        http_set_path(&r.http, "/db/?all");
    return r;
}

/* The caller owns the answer. With -json it has been printed. */
static json_t *send_deletion(struct ctl *ctl, struct request *r)
{
    client_ask_or_exit(&ctl->client, r);
    http_request_clear(&r->http);
    if (ctl->args.json)
        output_write(&ctl->client.body);
    return fields_parse(&ctl->client.body);
}

static void show_dry_run(struct ctl *ctl, const struct operand *prefix)
{
    struct request dry_run = deletion_of(prefix);

    http_add_to_path(&dry_run.http, "&dry-run");
    json_auto_t *plan = send_deletion(ctl, &dry_run);
    const uint64_t count = (uint64_t)field_number(plan, "deleted");
    if (count == 0)
        exit_without_keys(prefix);
    if (ctl->args.json)
        return;
    if (prefix->decoded_size > 0)
        printf("This will delete %s with the prefix %s\n", output_keys(count).text, prefix->encoded);
    else
        printf("This will delete all that the cluster has: %s\n", output_keys(count).text);
}

/* A full disk moves the floor of the history up to the deletion. The deletion is done, so a lack of
 * an answer is no error. */
static bool can_be_undone(struct client *client, long revision)
{
    if (client_ask(client, &(struct request){.http.path = "/status"}) != OUTCOME_DONE)
        return false;
    json_auto_t *status = fields_parse(&client->body);
    const json_t *history = json_object_get(status, "history");

    return json_is_object(history) && field_number(history, "floor") < revision;
}

static void print_deleted(struct client *client, uint64_t count, long revision)
{
    if (can_be_undone(client, revision))
        printf("Deleted %s. To take this back: raftctl undo %ld\n", output_keys(count).text, revision);
    else
        printf("Deleted %s.\n", output_keys(count).text);
}

int run_del_prefix(struct ctl *ctl)
{
    struct operand prefix = operand_parse_prefix(&ctl->args);

    show_dry_run(ctl, &prefix);
    confirm_or_exit(&ctl->args, "Delete");

    struct request deletion = deletion_of(&prefix);
    deletion.at_most_once = true;
    json_auto_t *result = send_deletion(ctl, &deletion);
    const uint64_t count = (uint64_t)field_number(result, "deleted");
    if (count == 0) /* another client was faster, and "revision" is that one's */
        exit_without_keys(&prefix);
    if (!ctl->args.json)
        print_deleted(&ctl->client, count, field_number(result, "revision"));
    operand_clear(&prefix);
    return EXIT_DONE;
}
