/* get and ls with -from: the keys of a backup, printed as those of a cluster are. */
#include "ctl/key_sets/from.h"

#include <err.h>
#include <stdio.h>

#include "ctl/io/exit_status.h"
#include "ctl/key_sets/backup_file.h"
#include "ctl/key_sets/listing.h"
#include "wire/jsonl/jsonl.h"
#include "wire/key.h"

static struct view view_of_operand(const struct operand *operand)
{
    return view_of(operand->decoded, operand->decoded_size);
}

static void print_bytes(const struct bytes *text)
{
    fwrite(text->data, 1, text->size, stdout);
}

/* As in a listing, up to the value. */
static void set_to_head(struct bytes *line, const struct backup_file *file, const struct record *r)
{
    bytes_reset(line);
    jsonl_append_head(line, r);
    jsonl_append_lease_ttl(line, backup_file_lease_ttl_ms(file, r->lease));
}

uint64_t from_read_key(const struct arguments *args, const struct operand *key, struct bytes *value)
{
    struct backup_file file;
    struct record r;

    backup_file_open(&file, args->from, view_of_operand(key), BACKUP_TO_READ);
    if (!backup_file_next(&file, &r) || !view_equal(r.key, view_of_operand(key)))
        errx(EXIT_UNMET, "no such key in %s", file.spool.name);
    bytes_append(value, r.value.data, r.value.size);
    backup_file_close(&file);
    return r.revision;
}

void from_print_pairs(const struct arguments *args, const struct operand *prefix)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};
    struct backup_file file;
    struct record r;

    backup_file_open(&file, args->from, view_of_operand(prefix), BACKUP_TO_READ);
    if (file.keys_of_prefix == 0 && prefix->decoded_size == 0)
        errx(EXIT_UNMET, "%s has no keys", file.spool.name);
    if (file.keys_of_prefix == 0)
        errx(EXIT_UNMET, "no key in %s begins with %s", file.spool.name, prefix->encoded);
    while (backup_file_next(&file, &r)) {
        if (!args->json) {
            listing_print_pair(&r);
            continue;
        }
        set_to_head(&line, &file, &r);
        jsonl_append_value(&line, &(struct jsonl_value){.value = r.value}, SIZE_MAX);
        print_bytes(&line);
    }
    backup_file_close(&file);
}

static void print_keys_as_text(struct backup_file *file, struct bytes *line)
{
    struct record r;

    while (backup_file_next(file, &r)) {
        bytes_reset(line);
        key_encode(line, r.key);
        bytes_append_char(line, '\n');
        print_bytes(line);
    }
}

static void print_keys_as_json(struct backup_file *file, struct bytes *line)
{
    struct record r;

    fputs("{\"items\":[", stdout);
    for (const char *separator = ""; backup_file_next(file, &r); separator = ",") {
        set_to_head(line, file, &r);
        printf("%s%.*s}", separator, (int)line->size, line->data);
    }
    puts("]}");
}

void from_print_keys(const struct arguments *args, const struct operand *prefix)
{
    bytes_auto_t line = {.limit = BYTES_NO_LIMIT};
    struct backup_file file;

    backup_file_open(&file, args->from, view_of_operand(prefix), BACKUP_TO_READ);
    if (args->json)
        print_keys_as_json(&file, &line);
    else
        print_keys_as_text(&file, &line);
    backup_file_close(&file);
}
