/* The subcommands get, ls, put and del. */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/key_sets/from.h"
#include "ctl/key_sets/syntax.h"
#include "ctl/limits.h"
#include "wire/jsonl/jsonl.h"
#include "wire/record.h"

#define JSON_LIST_BEGIN "{\"items\":["
#define EMPTY_INPUT     "the input is empty or blank, and "
#define EMPTY_ADVICE    "to empty the key, give the value ''"

static bool asks_for_past(const struct arguments *args)
{
    return args->at.text[0] != '\0';
}

static void print_pair(const struct operand *key, const struct bytes *value, uint64_t revision)
{
    const struct record pair = {
        .key = view_of(key->decoded, key->decoded_size),
        .value = bytes_view(value),
        .revision = revision,
    };
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};

    jsonl_append(&line, &pair);
    output_write(&line);
}

static void print_value(const struct bytes *value)
{
    output_write(value);
    if (isatty(STDOUT_FILENO))
        putchar('\n');
}

/* A missing key that ends with a slash or an asterisk was probably meant as a prefix. */
static void suggest_prefix(struct ctl *ctl, const struct operand *key)
{
    size_t prefix_size = strlen(key->encoded);

    if (key->decoded_size <= 1)
        return;

    const uint8_t last = key->decoded[key->decoded_size - 1];
    if (last != '/' && last != '*')
        return;
    if (last == '*')
        prefix_size -= strlen("%2A");
    why_printf(&ctl->client.response.why, "no such key: for all keys with this prefix, use raftctl %s -prefix %.*s",
               ctl->args.name, (int)prefix_size, key->encoded);
}

static void request_key(struct ctl *ctl, const struct request *r, const struct operand *key)
{
    const enum outcome outcome = client_request(&ctl->client, r);

    if (ctl->client.response.status == HTTP_NOT_FOUND)
        suggest_prefix(ctl, key);
    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
}

/* As from_read_key, from the cluster. */
static uint64_t ask_for_key(struct ctl *ctl, const struct operand *key, struct bytes *value)
{
    struct request get = {.reads_past = asks_for_past(&ctl->args)};

    http_set_path(&get.http, "/db/%s?stale=%d", key->encoded, ctl->args.stale);
    if (get.reads_past)
        http_add_to_path(&get.http, "&at=%s", ctl->args.at.text);
    request_key(ctl, &get, key);
    http_request_clear(&get.http);
    *value = bytes_move(&ctl->client.body);
    return ctl->client.response.etag;
}

int run_get(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    struct operand key = operand_parse(args->operands[0]);
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    const uint64_t revision = args->from != NULL ? from_read_key(args, &key, &value) : ask_for_key(ctl, &key, &value);

    if (args->json)
        print_pair(&key, &value, revision);
    else
        print_value(&value);
    operand_clear(&key);
    return EXIT_DONE;
}

/* `count` items have been printed before it. */
static void print_item(const struct arguments *args, const json_t *item, size_t count)
{
    if (!args->json) {
        puts(field_text(item, "key"));
        return;
    }
    fputs(count == 0 ? JSON_LIST_BEGIN : ",", stdout);
    json_dumpf(item, stdout, JSON_COMPACT);
}

/* The first response tells which revision -at means, and all other pages are asked for at that. */
static void list_past(struct ctl *ctl, const struct operand *prefix)
{
    struct when at = ctl->args.at;
    struct operand after = operand_parse("");
    size_t count = 0;

    do {
        struct request list = {.reads_past = true, .is_part = count > 0};

        http_set_path(&list.http, "/db/?prefix=%s&stale=%d&at=%s&limit=%u&after=%s", prefix->encoded, ctl->args.stale,
                      at.text, PAST_PAGE_KEYS, after.encoded);
        client_request_or_exit(&ctl->client, &list);
        http_request_clear(&list.http);
        snprintf(at.text, sizeof at.text, "%" PRIu64, ctl->client.response.at);

        json_auto_t *page = fields_parse(&ctl->client.body);
        const json_t *items = json_object_get(page, "items");
        if (items == NULL)
            errx(EXIT_NOT_APPLIED, "the response is malformed: try again");
        for (size_t i = 0; i < json_array_size(items); i++)
            print_item(&ctl->args, json_array_get(items, i), count++);
        output_flush();
        operand_clear(&after);
        after = operand_parse(field_has_text(page, "next") ? field_text(page, "next") : "");
    } while (after.decoded_size > 0);
    operand_clear(&after);
    if (ctl->args.json)
        printf("%s]}\n", count == 0 ? JSON_LIST_BEGIN : "");
}

static void list_present(struct ctl *ctl, const struct operand *prefix)
{
    struct request list = {.http.wants = ctl->args.json ? WANTS_JSON : WANTS_TEXT};

    http_set_path(&list.http, "/db/?prefix=%s&stale=%d", prefix->encoded, ctl->args.stale);
    client_request_or_exit(&ctl->client, &list);
    http_request_clear(&list.http);
    output_write(&ctl->client.body);
}

int run_ls(struct ctl *ctl)
{
    struct operand prefix = operand_parse(ctl->args.operand_count > 0 ? ctl->args.operands[0] : "");

    if (ctl->args.from != NULL)
        from_print_keys(&ctl->args, &prefix);
    else if (asks_for_past(&ctl->args))
        list_past(ctl, &prefix);
    else
        list_present(ctl, &prefix);
    operand_clear(&prefix);
    return EXIT_DONE;
}

/* Returns a PUT or DELETE of the key, with the options that are given. */
static struct request write_request(const struct arguments *args, const char *method, const struct operand *key)
{
    struct request r = {.http.method = method, .at_most_once = true};

    if (args->ttl_ms.is_given)
        http_set_path(&r.http, "/db/%s?ttl=%" PRIu64 "ms", key->encoded, args->ttl_ms.value);
    else
        http_set_path(&r.http, "/db/%s", key->encoded);
    if (args->if_etag != 0)
        http_set_if_match(&r.http, args->if_etag);
    if (args->if_absent)
        http_set_if_absent(&r.http);
    return r;
}

static bool has_input(const struct arguments *args)
{
    return args->operand_count == 1 || strcmp(args->operands[1], "-") == 0;
}

static void read_input(struct bytes *value)
{
    uint8_t *space = bytes_reserve(value, INPUT_MAX_BYTES);

    value->size = fread(space, 1, INPUT_MAX_BYTES, stdin);
    if (ferror(stdin))
        err(EXIT_LOCAL_ERROR, "standard input");
}

static void prompt_for_value(const char *key)
{
    if (strchr(key, '=') != NULL)
        warnx("did you mean put KEY VALUE, without the =? If not, type the value and then Ctrl-D, or cancel with "
              "Ctrl-C");
    else
        warnx("type the value and then Ctrl-D, or cancel with Ctrl-C");
}

/* echo "$unset" gives a newline. */
static bool is_blank(struct view value)
{
    return text_trim(value, " \t\r\n").size == 0;
}

/* Reads the key, and objects unless blank input may replace it. Returns true if it has made `put`
 * conditional on what it has read. */
static bool protect_value(struct ctl *ctl, const struct operand *key, struct request *put)
{
    const struct arguments *args = &ctl->args;
    struct client *client = &ctl->client;
    struct request get = {};

    http_set_path(&get.http, "/db/%s", key->encoded);
    const enum outcome outcome = client_request(client, &get);
    http_request_clear(&get.http);
    if (client->response.status == HTTP_FORBIDDEN) { /* a condition would be forbidden, too */
        consent_object_unless_forced(args, PROBLEM_EMPTY, EMPTY_INPUT "might replace a value of %s (%s): " EMPTY_ADVICE,
                                     key->encoded, client->response.why.text);
        return false;
    }
    if (outcome != OUTCOME_DONE && outcome != OUTCOME_UNMET)
        client_exit(client, outcome);
    if (args->if_etag != 0 && args->if_etag != client->response.etag) /* the write will fail */
        return false;
    if (outcome == OUTCOME_DONE && !is_blank(bytes_view(&client->body))) {
        consent_object_unless_forced(args, PROBLEM_EMPTY, EMPTY_INPUT "would replace the value of %s: " EMPTY_ADVICE,
                                     key->encoded);
        return false;
    }
    if (outcome == OUTCOME_DONE)
        http_set_if_match(&put->http, client->response.etag);
    else
        http_set_if_absent(&put->http);
    return args->if_etag == 0;
}

/* A failed filter in "get KEY | filter | put KEY" gives blank input. An empty operand is assumed to
 * be deliberate. Returns false if the key has changed between the check and the write. */
static bool try_put(struct ctl *ctl, const struct operand *key, struct view value)
{
    const struct arguments *args = &ctl->args;
    struct request put = write_request(args, "PUT", key);
    const bool may_lose_value = has_input(args) && is_blank(value) && !args->if_absent;
    const bool has_own_condition = may_lose_value && protect_value(ctl, key, &put);

    syntax_object_to_fault(args, &(struct record){.key = view_of(key->decoded, key->decoded_size), .value = value});
    consent_exit_if_objected();
    put.http.body = value;
    const enum outcome outcome = client_request(&ctl->client, &put);
    http_request_clear(&put.http);
    if (has_own_condition && ctl->client.response.status == HTTP_PRECONDITION_FAILED)
        return false;
    if (outcome != OUTCOME_DONE)
        client_exit(&ctl->client, outcome);
    return true;
}

int run_put(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    struct operand key = operand_parse(args->operands[0]);
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};

    if (args->operand_count == 1 && isatty(STDIN_FILENO))
        prompt_for_value(args->operands[0]);
    if (has_input(args))
        read_input(&value);
    else
        bytes_append_text(&value, args->operands[1]);

    const uint64_t deadline_ms = clock_now_ms() + ctl->client.options.timeout_ms;
    while (!try_put(ctl, &key, bytes_view(&value)))
        if (clock_now_ms() >= deadline_ms)
            errx(EXIT_NOT_APPLIED, "nothing was changed, because %s keeps changing: " EMPTY_ADVICE, key.encoded);
    if (args->json)
        printf("{\"etag\":%" PRIu64 "}\n", ctl->client.response.etag);
    operand_clear(&key);
    return EXIT_DONE;
}

int run_del(struct ctl *ctl)
{
    struct operand key = operand_parse(ctl->args.operands[0]);
    struct request r = write_request(&ctl->args, "DELETE", &key);

    request_key(ctl, &r, &key);
    http_request_clear(&r.http);
    operand_clear(&key);
    if (ctl->args.json)
        puts("{}");
    return EXIT_DONE;
}
