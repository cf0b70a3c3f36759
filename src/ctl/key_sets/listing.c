/* A listing is fetched whole before a line is used: a member would not wait for a pager, and a
 * program that reads from a pipe could not tell that the listing had broken off. */
#include "ctl/key_sets/listing.h"

#include <err.h>
#include <stdio.h>
#include <sys/param.h>

#include "ctl/io/exit_status.h"
#include "ctl/io/visible.h"
#include "ctl/limits.h"
#include "wire/jsonl/jsonl.h"
#include "wire/key.h"

void listing_open(struct listing *l, struct ctl *ctl, const struct operand *prefix)
{
    const enum outcome outcome = listing_open_at(l, ctl, prefix, &ctl->args.at);

    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
}

enum outcome listing_open_at(struct listing *l, struct ctl *ctl, const struct operand *prefix, const struct when *at)
{
    struct request r = {
        .http = {.wants = WANTS_LINES, .take = spool_append, .context = &l->lines},
        .reads_past = at->text[0] != '\0',
    };

    spool_open(&l->lines);
    r.http.limit_ms = MAX(ctl->client.options.timeout_ms, LISTING_SILENCE_MS);
    http_set_path(&r.http, "/db/?prefix=%s&stale=%d", prefix->encoded, ctl->args.stale);
    if (r.reads_past)
        http_add_to_path(&r.http, "&at=%s", at->text);
    const enum outcome outcome = client_request(&ctl->client, &r);
    http_request_clear(&r.http);
    if (outcome != OUTCOME_DONE) {
        spool_close(&l->lines);
        return outcome;
    }
    if (ctl->client.response.has_broken_off)
        errx(EXIT_NOT_APPLIED,
             "the listing was interrupted (listings time out after 30 seconds): try again, or use a longer prefix");
    spool_map(&l->lines);
    l->reader = reader_of_view(l->lines.content);
    return OUTCOME_DONE;
}

bool listing_next(struct listing *l, struct record *out)
{
    if (jsonl_read_listed(l->reader, out))
        return true;
    if (l->reader->err != 0)
        errx(EXIT_NOT_APPLIED, "the response is malformed: try again");
    return false;
}

void listing_rewind(struct listing *l)
{
    reader_free(l->reader);
    l->reader = reader_of_view(l->lines.content);
}

void listing_close(struct listing *l)
{
    reader_free(l->reader);
    spool_close(&l->lines);
}

bool listing_is_directory_marker(const struct record *r)
{
    return r->value.size == 0 && r->key.size > 0 && r->key.data[r->key.size - 1] == '/';
}

void listing_print_pair(const struct record *pair)
{
    struct bytes key = {.limit = BYTES_NO_LIMIT};

    key_encode(&key, pair->key);
    printf("%.*s ", (int)key.size, (const char *)key.data);
    visible_print_quoted(pair->value, SIZE_MAX);
    putchar('\n');
    bytes_clear(&key);
}

void listing_exit_without_keys(const struct operand *prefix)
{
    if (prefix->decoded_size == 0)
        errx(EXIT_UNMET, "there are no keys");
    errx(EXIT_UNMET, "no key begins with %s", prefix->encoded);
}
