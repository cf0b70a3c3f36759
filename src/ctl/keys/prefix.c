/* get and del for all keys of a prefix. */
#include <stdint.h>
#include <stdio.h>

#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/key_sets/from.h"
#include "ctl/key_sets/listing.h"
#include "ctl/key_sets/siblings.h"
#include "ctl/key_sets/undo_offer.h"
#include "ctl/limits.h"

/* ---- get ---- */

static void print_listing(struct ctl *ctl, const struct operand *prefix)
{
    struct listing listing;
    struct record pair;

    listing_open(&listing, ctl, prefix);
    if (listing.lines.content.size == 0)
        listing_exit_without_keys(prefix);
    if (ctl->args.json)
        fwrite(listing.lines.content.data, 1, listing.lines.content.size, stdout);
    while (!ctl->args.json && listing_next(&listing, &pair))
        listing_print_pair(&pair);
    listing_close(&listing);
}

int run_get_prefix(struct ctl *ctl)
{
    struct operand prefix = operand_parse_prefix(&ctl->args);

    if (ctl->args.from != NULL)
        from_print_pairs(&ctl->args, &prefix);
    else
        print_listing(ctl, &prefix);
    operand_clear(&prefix);
    return EXIT_DONE;
}

/* ---- del ---- */

static struct request deletion_of(const struct operand *prefix)
{
    struct request r = {.http.method = "DELETE", .response_ms = DELETION_RESPONSE_MS};

    if (prefix->decoded_size > 0)
        http_set_path(&r.http, "/db/?prefix=%s", prefix->encoded);
    else
        http_set_path(&r.http, "/db/?all");
    return r;
}

/* The caller owns the response. With -json it has been printed. */
static json_t *send_deletion(struct ctl *ctl, struct request *r)
{
    client_request_or_exit(&ctl->client, r);
    http_request_clear(&r->http);
    if (ctl->args.json)
        output_write(&ctl->client.body);
    return fields_parse(&ctl->client.body);
}

/* The listing needs read permission, which a user may lack who gives -force=prefix. */
static void check_siblings(struct ctl *ctl, const struct operand *prefix)
{
    struct siblings siblings = {.prefix = prefix};

    if (consent_is_forced(&ctl->args, PROBLEM_PREFIX))
        return;
    siblings_note_listing(&siblings, &ctl->client, 0, siblings_note_changed);
    siblings_object(&siblings, &ctl->args);
}

static void show_dry_run(struct ctl *ctl, const struct operand *prefix)
{
    struct request dry_run = deletion_of(prefix);

    http_add_to_path(&dry_run.http, "&dry-run");
    json_auto_t *plan = send_deletion(ctl, &dry_run);
    const uint64_t count = (uint64_t)field_number(plan, "deleted");
    if (count == 0)
        listing_exit_without_keys(prefix);
    if (ctl->args.json)
        return;
    if (prefix->decoded_size > 0)
        printf("This will delete %s with the prefix %s\n", output_keys(count).text, prefix->encoded);
    else
        printf("This will delete all keys in the cluster: %s\n", output_keys(count).text);
}

static void print_deleted(struct ctl *ctl, uint64_t count, long revision, const struct operand *prefix)
{
    char done[sizeof "Deleted ." + sizeof output_keys(count).text];

    snprintf(done, sizeof done, "Deleted %s.", output_keys(count).text);
    undo_offer(ctl, done, revision, prefix);
}

int run_del_prefix(struct ctl *ctl)
{
    struct operand prefix = operand_parse_prefix(&ctl->args);

    show_dry_run(ctl, &prefix);
    check_siblings(ctl, &prefix);
    consent_confirm_or_exit(&ctl->args, "Delete");

    struct request deletion = deletion_of(&prefix);
    deletion.at_most_once = true;
    json_auto_t *result = send_deletion(ctl, &deletion);
    const uint64_t count = (uint64_t)field_number(result, "deleted");
    if (count == 0) /* another client was faster, and "revision" is that one's */
        listing_exit_without_keys(&prefix);
    if (!ctl->args.json)
        print_deleted(ctl, count, field_number(result, "revision"), &prefix);
    operand_clear(&prefix);
    return EXIT_DONE;
}
