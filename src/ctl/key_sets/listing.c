/* A listing is fetched whole before a line is used: a member would not wait for a pager, and a
 * program that reads from a pipe could not tell that the listing had broken off. */
#include "ctl/key_sets/listing.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "ctl/client/fields.h"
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

    *l = (struct listing){};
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

/* Returns false if there is no such key. */
static bool ask_about_key(struct client *client, const char *route, struct view key)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};
    struct request r = {};

    key_encode(&encoded, key);
    http_set_path(&r.http, "%s%.*s", route, (int)encoded.size, encoded.data);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    if (outcome != OUTCOME_DONE && outcome != OUTCOME_UNMET)
        client_exit(client, outcome);
    return outcome == OUTCOME_DONE;
}

/* Appends the key's line, if it exists. Giving a key a TTL changes its revision, so a condition on
 * the revision of the first response also covers the second. */
static void read_key(struct client *client, struct view key, struct bytes *line)
{
    if (!ask_about_key(client, "/ttl/", key))
        return;

    json_auto_t *expiry = fields_parse(&client->body);
    if (!ask_about_key(client, "/db/", key))
        return;

    const uint64_t ttl_ms = (uint64_t)field_number(expiry, "ttl") * 1000;
    const bool has_lease = field_has_text(expiry, "lease");
    jsonl_append_head(line, &(struct record){.key = key,
                                             .revision = (uint64_t)field_number(expiry, "etag"),
                                             .ttl_ms = has_lease ? 0 : ttl_ms});
    jsonl_append_lease_ttl(line, has_lease ? ttl_ms : 0);
    jsonl_append_value(line, &(struct jsonl_value){.value = bytes_view(&client->body)}, SIZE_MAX);
}

void listing_open_key(struct listing *l, struct ctl *ctl, const struct operand *key)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    *l = (struct listing){};
    read_key(&ctl->client, view_of(key->decoded, key->decoded_size), &line);
    spool_open(&l->lines);
    spool_append(&l->lines, bytes_view(&line));
    spool_map(&l->lines);
    l->reader = reader_of_view(l->lines.content);
}

uint64_t listing_time_left_ms(struct client *client, struct view key)
{
    if (!ask_about_key(client, "/ttl/", key))
        return 1;

    json_auto_t *expiry = fields_parse(&client->body);
    return (uint64_t)MAX(field_number(expiry, "left_ms"), 1);
}

/* The changes of one key stay in the order of their places in the snapshot. */
static int compare_changes(const void *left, const void *right)
{
    const struct record *a = left, *b = right;
    const int order = view_compare(a->key, b->key);

    if (order != 0)
        return order;
    return (a->key.data > b->key.data) - (a->key.data < b->key.data);
}

static void sort_changes(struct listing *l)
{
    struct record r;
    size_t count = 0;

    for (struct view rest = l->snapshot.changes; record_take(&rest, &r);)
        count++;
    l->changes = xcalloc(count + 1, sizeof *l->changes);
    struct view rest = l->snapshot.changes;
    for (size_t i = 0; i < count; i++)
        (void)record_take(&rest, &l->changes[i]);
    qsort(l->changes, count, sizeof *l->changes, compare_changes);
    for (size_t i = 0; i < count; i++) {
        const bool is_replaced = i + 1 < count && view_equal(l->changes[i].key, l->changes[i + 1].key);

        if (!is_replaced)
            l->changes[l->change_count++] = l->changes[i];
    }
}

void listing_open_mirrored(struct listing *l, struct ctl *ctl, const struct operand *prefix, struct mirror *mirror)
{
    *l = (struct listing){};
    if (!mirror_snapshot_open(&l->snapshot, mirror)) {
        listing_open(l, ctl, prefix);
        mirror_require(mirror, ctl->client.response.index);
        return;
    }
    l->reader = reader_of_view(l->snapshot.lines);
    sort_changes(l);
}

static bool is_mirrored(const struct listing *l)
{
    return l->snapshot.mirror != NULL;
}

static bool read_listed(struct listing *l)
{
    if (jsonl_read_listed(l->reader, &l->listed))
        return true;
    if (l->reader->err != 0)
        errx(EXIT_NOT_APPLIED, "the response is malformed: try again");
    return false;
}

/* Negative: the listed key comes next; positive: the change does; 0: the change replaces it. */
static int compare_next(const struct listing *l)
{
    if (l->next_change == l->change_count)
        return -1;
    if (!l->has_listed)
        return 1;
    return view_compare(l->listed.key, l->changes[l->next_change].key);
}

bool listing_next(struct listing *l, struct record *out)
{
    for (;;) {
        if (!l->has_listed)
            l->has_listed = read_listed(l);
        if (!l->has_listed && l->next_change == l->change_count)
            return false;
        const int order = compare_next(l);
        if (order <= 0)
            l->has_listed = false;
        if (order < 0) {
            *out = l->listed;
            return true;
        }
        *out = l->changes[l->next_change++];
        if (record_exists(out))
            return true;
    }
}

void listing_rewind(struct listing *l)
{
    reader_free(l->reader);
    l->reader = reader_of_view(is_mirrored(l) ? l->snapshot.lines : l->lines.content);
    l->has_listed = false;
    l->next_change = 0;
}

void listing_close(struct listing *l)
{
    reader_free(l->reader);
    free(l->changes);
    if (is_mirrored(l))
        mirror_snapshot_close(&l->snapshot);
    else
        spool_close(&l->lines);
}

bool listing_is_directory_marker(const struct record *r)
{
    return r->value.size == 0 && r->key.size > 0 && r->key.data[r->key.size - 1] == '/';
}

void listing_print_pair(const struct record *pair)
{
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};

    key_encode(&key, pair->key);
    printf("%.*s ", (int)key.size, (const char *)key.data);
    visible_print_quoted(pair->value, SIZE_MAX);
    putchar('\n');
}

void listing_exit_without_keys(const struct operand *prefix)
{
    if (prefix->decoded_size == 0)
        errx(EXIT_UNMET, "there are no keys");
    errx(EXIT_UNMET, "no key begins with %s", prefix->encoded);
}
