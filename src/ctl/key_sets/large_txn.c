/* The lines of large transactions, and what the responses to them mean to the user. */
#include "ctl/key_sets/large_txn.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/fields.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/io/visible.h"
#include "ctl/key_sets/undo_offer.h"
#include "ctl/limits.h"
#include "wire/jsonl/jsonl.h"
#include "wire/key.h"

/* ---- the lines ---- */

static void lines_open(struct txn_lines *lines)
{
    *lines = (struct txn_lines){.pending.limit = BYTES_NO_LIMIT};
    spool_open(&lines->spool);
}

static void lines_flush(struct txn_lines *lines)
{
    spool_append(&lines->spool, bytes_view(&lines->pending));
    bytes_reset(&lines->pending);
}

static struct txn_size sum_of(struct txn_size a, struct txn_size b)
{
    return (struct txn_size){
        .lines = a.lines + b.lines, .bytes = a.bytes + b.bytes, .lines_with_ttl = a.lines_with_ttl + b.lines_with_ttl};
}

/* Returns the buffer to which the caller appends the line. */
static struct bytes *lines_add(struct txn_lines *lines, struct txn_size size)
{
    if (lines->pending.size >= LARGE_TXN_PENDING_BYTES)
        lines_flush(lines);
    lines->size = sum_of(lines->size, size);
    return &lines->pending;
}

static void lines_close(struct txn_lines *lines)
{
    bytes_clear(&lines->pending);
    spool_close(&lines->spool);
}

/* ---- the parts ---- */

static bool fits(struct txn_size size)
{
    return size.lines <= TXN_LINES_MAX && size.bytes <= TXN_BYTES_MAX && size.lines_with_ttl <= TXN_TTL_LINES_MAX;
}

static size_t count_parts(const struct large_txn *t)
{
    return t->part_ends.size / sizeof(uint64_t);
}

static void end_part(struct large_txn *t)
{
    lines_flush(&t->changes);
    bytes_append(&t->part_ends, &t->changes.spool.appended, sizeof(uint64_t));
    t->changes.size = (struct txn_size){};
}

static struct view part_at(const struct large_txn *t, size_t number)
{
    const uint64_t *ends = (const void *)t->part_ends.data;
    const uint64_t begin = number > 0 ? ends[number - 1] : 0;

    return view_of(t->changes.spool.content.data + begin, (size_t)(ends[number] - begin));
}

/* The line makes two steps, a comparison and a write. */
static struct bytes *add_change(struct large_txn *t, const struct record *r)
{
    const struct txn_size size = {.lines = 1,
                                  .bytes = 2 * (TXN_STEP_BYTES + r->key.size) + r->value.size,
                                  .lines_with_ttl = r->ttl_ms != 0 ? 1 : 0};

    if (!fits(sum_of(t->changes.size, size)))
        end_part(t);
    return lines_add(&t->changes, size);
}

void large_txn_open(struct large_txn *t, enum txn_conditions conditions)
{
    *t = (struct large_txn){
        .conditions = conditions, .part_ends.limit = BYTES_NO_LIMIT, .key_of_longest.limit = BYTES_NO_LIMIT};
    lines_open(&t->changes);
    lines_open(&t->checks);
}

void large_txn_set(struct large_txn *t, const struct record *r)
{
    if (r->value.size > t->longest) {
        t->longest = r->value.size;
        bytes_reset(&t->key_of_longest);
        key_encode(&t->key_of_longest, r->key);
    }
    if (t->conditions == TXN_FORCED)
        jsonl_append_forced(add_change(t, r), r);
    else
        jsonl_append(add_change(t, r), r);
}

void large_txn_delete(struct large_txn *t, const struct record *r)
{
    const struct record deleted = {.key = r->key, .revision = r->revision};

    if (t->conditions == TXN_FORCED)
        jsonl_append_forced_deletion(add_change(t, &deleted), r->key);
    else
        jsonl_append_deletion(add_change(t, &deleted), &deleted);
}

void large_txn_check(struct large_txn *t, const struct record *r)
{
    if (t->conditions != TXN_FORCED && fits(t->checks.size))
        jsonl_append_check(lines_add(&t->checks, (struct txn_size){.lines = 1, .bytes = TXN_STEP_BYTES + r->key.size}),
                           r);
}

bool large_txn_needs_parts(const struct large_txn *t)
{
    return count_parts(t) > 0;
}

bool large_txn_omits_checks(const struct large_txn *t)
{
    if (t->changes.size.lines == 0)
        return false;
    return large_txn_needs_parts(t) || !fits(sum_of(t->changes.size, t->checks.size));
}

void large_txn_report_longest(const struct large_txn *t)
{
    if (t->longest > 0)
        warnx("the longest value is that of %.*s, with %zu bytes", (int)t->key_of_longest.size, t->key_of_longest.data,
              t->longest);
}

size_t large_txn_finish(struct large_txn *t)
{
    if (t->changes.size.lines == 0)
        return 0;
    if (!large_txn_omits_checks(t)) {
        lines_flush(&t->changes);
        lines_flush(&t->checks);
        spool_map(&t->checks.spool);
        spool_append(&t->changes.spool, t->checks.spool.content);
    }
    end_part(t);
    spool_map(&t->changes.spool);
    return count_parts(t);
}

void large_txn_close(struct large_txn *t)
{
    lines_close(&t->changes);
    lines_close(&t->checks);
    bytes_clear(&t->part_ends);
    bytes_clear(&t->key_of_longest);
}

/* ---- sending ---- */

/* A 412 has a line for each of the first keys whose condition failed, and a 409 none. */
[[noreturn]]
static void exit_after_conflict(const struct large_txn *t, const struct client *client, const char *effect)
{
    json_t *lines = client->response.status == HTTP_PRECONDITION_FAILED ? fields_parse_lines(&client->body) : NULL;
    struct bytes keys = {.limit = BYTES_NO_LIMIT};

    for (size_t i = 0; i < json_array_size(lines) && i < UNDO_PRINTED_KEYS_MAX; i++) {
        bytes_append_text(&keys, i == 0 ? " (" : ", ");
        visible_append(&keys, field_view(json_array_get(lines, i), "key"));
    }
    if (keys.size > 0)
        bytes_append_text(&keys, json_array_size(lines) > UNDO_PRINTED_KEYS_MAX ? ", ...)" : ")");
    bytes_append_char(&keys, '\0');
    json_decref(lines);
    errx(EXIT_UNMET, "%s, because keys have changed since the preview%s: try again%s", effect, keys.data,
         t->conditions == TXN_FORCEABLE
             ? ", or add -force=changed to overwrite them, or -missing to restore only deleted keys"
             : "");
}

[[noreturn]]
static void exit_in_part(const struct large_txn *t, size_t number, const struct client *client, enum outcome outcome)
{
    const struct http_response *response = &client->response;
    const char *effect = number == 0 ? "nothing was changed" : "the other parts were not written";

    if (outcome == OUTCOME_UNMET || strcmp(response->code, "changed") == 0)
        exit_after_conflict(t, client, effect);
    if (outcome == OUTCOME_UNKNOWN)
        errx(EXIT_UNKNOWN, "the outcome is unknown: %s; run the same command again to see what is left to do",
             response->why.text);
    if (strcmp(response->code, "too_large") == 0)
        large_txn_report_longest(t);
    if (number > 0)
        warnx("%s: run the same command again to finish", effect);
    client_exit(client, outcome);
}

static void print_done(const struct large_txn *t, size_t number, struct ctl *ctl)
{
    json_auto_t *response = fields_parse(&ctl->client.body);
    const long revision = field_number(response, "revision");
    char done[sizeof "Part  of  is done, at revision ." + 3 * sizeof "-9223372036854775808"];

    if (ctl->args.json) {
        output_write(&ctl->client.body);
        return;
    }
    if (count_parts(t) > 1)
        snprintf(done, sizeof done, "Part %zu of %zu is done, at revision %ld.", number + 1, count_parts(t), revision);
    else
        snprintf(done, sizeof done, "Done, at revision %ld.", revision);
    undo_offer(ctl, done, revision, NULL);
    output_flush();
}

static struct request request_of_part(const struct large_txn *t, size_t number, struct progress *progress)
{
    const struct view body = part_at(t, number);

    return (struct request){
        .http = {.method = "POST",
                 .body = body,
                 .body_type = "application/x-ndjson",
                 .progress = body.size > TXN_SMALL_MAX_BYTES ? progress : NULL},
        .at_most_once = true,
        .is_part = count_parts(t) > 1,
        .response_ms = LARGE_TXN_RESPONSE_MS,
    };
}

static bool needs_prediction(const struct large_txn *t, struct ctl *ctl)
{
    if (count_parts(t) == 0)
        return false;
    if (ctl->args.dry_run)
        return client_can_predict_or_warn(&ctl->client);
    return count_parts(t) > 1 && client_can_predict(&ctl->client);
}

void large_txn_predict(const struct large_txn *t, struct ctl *ctl)
{
    bytes_auto_t growth = {.limit = BYTES_NO_LIMIT};

    output_flush();
    if (!needs_prediction(t, ctl))
        return;
    for (size_t number = 0; number < count_parts(t); number++) {
        struct progress progress = {.label = "checking", .unit = PROGRESS_BYTES};
        struct request r = request_of_part(t, number, &progress);

        r.http.path = "/txn";
        const enum outcome outcome = client_predict(&ctl->client, &r, &growth);
        progress_end(&progress);
        if (outcome != OUTCOME_DONE)
            exit_in_part(t, 0, &ctl->client, outcome); /* no part has been written */
    }
}

void large_txn_send(const struct large_txn *t, struct ctl *ctl, const struct operand *prefix, uint64_t seen)
{
    for (size_t number = 0; number < count_parts(t); number++) {
        struct progress progress = {.label = "sending", .unit = PROGRESS_BYTES};
        struct request r = request_of_part(t, number, &progress);

        http_set_path(&r.http, "/txn");
        if (number == 0 && prefix != NULL && t->conditions != TXN_FORCED)
            http_add_to_path(&r.http, "?prefix=%s&seen=%" PRIu64, prefix->encoded, seen);
        const enum outcome outcome = client_request(&ctl->client, &r);
        http_request_clear(&r.http);
        progress_end(&progress);
        if (outcome != OUTCOME_DONE)
            exit_in_part(t, number, &ctl->client, outcome);
        print_done(t, number, ctl);
    }
}
