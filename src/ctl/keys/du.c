/* The subcommand du: the sizes of directories, from a member or from a backup. Both give the same
 * JSON (wire/sizes.h), from which the table is printed. */
#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "ctl/args/operand.h"
#include "ctl/client/fields.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/key_sets/backup_file.h"
#include "ctl/limits.h"
#include "wire/limits.h"
#include "wire/sizes.h"

static struct sizes_query query_of(const struct arguments *args, const struct operand *prefix)
{
    if (args->depth > SIZES_DEPTH_MAX)
        errx(EXIT_USAGE, "-depth takes a number from 1 to %u", SIZES_DEPTH_MAX);
    if (args->limit > SIZES_LIMIT_MAX)
        errx(EXIT_USAGE, "-limit takes a number from 1 to %u: for further directories, give a longer prefix",
             SIZES_LIMIT_MAX);
    return (struct sizes_query){.prefix = view_of(prefix->decoded, prefix->decoded_size),
                                .depth = args->depth != 0 ? args->depth : 1,
                                .limit = args->limit != 0 ? args->limit : SIZES_LIMIT_DEFAULT};
}

static void measure_backup(const char *path, struct sizes_query query, struct bytes *out)
{
    struct sizes *sizes = sizes_new(query);
    struct backup_file file;
    struct record r;

    backup_file_open(&file, path, query.prefix, BACKUP_TO_READ);
    while (backup_file_next(&file, &r))
        sizes_add(sizes, r.key, r.value.size);
    sizes_append_json(sizes, SIZES_OF_ALL_KEYS, out);
    backup_file_close(&file);
    sizes_free(sizes);
}

static void ask_member(struct ctl *ctl, const struct operand *prefix, struct sizes_query query, struct bytes *out)
{
    struct client *client = &ctl->client;
    struct request r = {.response_ms = SIZES_RESPONSE_MS};

    http_set_path(&r.http, "/sizes?prefix=%s&depth=%" PRIu64 "&limit=%" PRIu64 "&stale=%d", prefix->encoded,
                  query.depth, query.limit, ctl->args.stale);
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    if (outcome != OUTCOME_DONE)
        client_exit(client, outcome);
    bytes_append(out, client->body.data, client->body.size);
}

/* ---- the table ---- */

static void begin_row(const json_t *part, const json_t *whole)
{
    const long bytes = field_number(part, "bytes");

    printf("%10s  %5.1f%%  %9ld  ", output_size((uint64_t)bytes).text,
           100.0 * (double)bytes / (double)MAX(field_number(whole, "bytes"), 1), field_number(part, "keys"));
}

static void print_directory(const json_t *directory, const json_t *whole)
{
    begin_row(directory, whole);
    visible_print(field_view(directory, "prefix"));
    putchar('\n');
}

static void print_direct(const json_t *direct, const json_t *whole)
{
    begin_row(direct, whole);
    printf("(in no subdirectory; the largest is ");
    visible_print(field_view(direct, "largest_key"));
    printf(", %s)\n", output_size((uint64_t)field_number(direct, "largest_bytes")).text);
}

static void print_table(const json_t *result)
{
    const json_t *directories = json_object_get(result, "directories");
    const json_t *direct = json_object_get(result, "direct");
    const size_t count = json_array_size(directories);
    size_t i = 0;

    printf("%10s  %6s  %9s  DIRECTORY\n", "SIZE", "SHARE", "KEYS");
    for (; i < count && field_number(json_array_get(directories, i), "bytes") >= field_number(direct, "bytes"); i++)
        print_directory(json_array_get(directories, i), result);
    if (field_number(direct, "keys") > 0)
        print_direct(direct, result);
    for (; i < count; i++)
        print_directory(json_array_get(directories, i), result);
    begin_row(result, result);
    puts("(total)");
}

/* A quota of a shorter prefix also covers keys that were not measured. */
static void print_quota(const json_t *quota)
{
    const long bytes = field_number(quota, "bytes"), max = field_number(quota, "max_bytes");

    if (field_exists(quota, "bytes"))
        printf("%10s  %5.1f%%", output_size((uint64_t)bytes).text, 100.0 * (double)bytes / (double)MAX(max, 1));
    else
        printf("%10s  %6s", "-", "-");
    printf("  %9s  ", output_size((uint64_t)max).text);
    visible_print(field_view(quota, "prefix"));
    putchar('\n');
}

static void print_quotas(const json_t *quotas)
{
    if (json_array_size(quotas) > 0)
        printf("\n%10s  %6s  %9s  PREFIX\n", "SIZE", "USED", "QUOTA");
    for (size_t i = 0; i < json_array_size(quotas); i++)
        print_quota(json_array_get(quotas, i));
}

static void warn_of_omissions(const json_t *result)
{
    const long omitted = field_number(result, "omitted");

    output_flush();
    if (omitted > 0)
        warnx("%ld smaller %s not shown: raise -limit, or give a longer prefix", omitted,
              omitted == 1 ? "directory is" : "directories are");
    if (field_is_true(result, "partial"))
        warnx("only the keys that you may read are counted");
}

int run_du(struct ctl *ctl)
{
    struct operand prefix = operand_parse(ctl->args.operand_count > 0 ? ctl->args.operands[0] : "");
    const struct sizes_query query = query_of(&ctl->args, &prefix);
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    if (ctl->args.from != NULL)
        measure_backup(ctl->args.from, query, &text);
    else
        ask_member(ctl, &prefix, query, &text);

    json_auto_t *result = fields_parse(&text);
    if (!field_exists(result, "directories"))
        errx(EXIT_NOT_APPLIED, "the response is malformed: try again");
    if (ctl->args.json) {
        output_write(&text);
    } else {
        print_table(result);
        print_quotas(json_object_get(result, "quotas"));
        warn_of_omissions(result);
    }
    operand_clear(&prefix);
    return EXIT_DONE;
}
