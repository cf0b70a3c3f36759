/* Each command has the options by which the user has reached the cluster. */
#include "ctl/backup/way_back.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/text.h"
#include "ctl/io/shell.h"

/* The name has the revision or the time, so that it replaces no other backup. */
static void append_file(struct bytes *out, const char *before)
{
    bytes_append_text(out, " before-");
    for (const char *c = before; *c != '\0'; c++)
        if (isalnum((unsigned char)*c))
            bytes_append_char(out, *c);
    bytes_append_text(out, ".dump");
}

static void end_command(struct bytes *out, const struct arguments *args, const char *before)
{
    append_file(out, before);
    bytes_append(out, args->connection.data, args->connection.size);
    bytes_append_char(out, '\n');
}

static void append_restore(struct bytes *out, const struct operand *prefix)
{
    if (prefix->decoded_size == 0) {
        bytes_append_text(out, "  raftctl restore -all");
        return;
    }
    bytes_append_text(out, "  raftctl restore -prefix ");
    shell_quote(out, prefix->encoded);
}

static void print_commands(const struct arguments *args, const char *before, const struct operand *prefixes,
                           size_t count)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&text, "A scheduled backup may have these keys. To fetch it, and to bring them back:\n"
                             "  raftctl backup -before ");
    shell_quote(&text, before);
    end_command(&text, args, before);
    for (size_t i = 0; i < count; i++) {
        append_restore(&text, &prefixes[i]);
        end_command(&text, args, before);
    }
    if (count == 0) {
        bytes_append_text(&text, "  raftctl restore -prefix PREFIX");
        end_command(&text, args, before);
        bytes_append_text(&text, "Put in the PREFIX of the keys, which is not known any more. With -all -dry-run in "
                                 "its place, restore shows all keys that differ.\n");
    }
    fwrite(text.data, 1, text.size, stderr);
    bytes_clear(&text);
}

static struct when when_of_revision(uint64_t revision)
{
    struct when when = {.text = ""};

    snprintf(when.text, sizeof when.text, "%" PRIu64, revision);
    return when;
}

void way_back_print_for_prefixes(const struct arguments *args, const struct operand *prefixes, size_t count)
{
    struct when before = args->to;
    uint64_t revision = 0;

    if (text_u64(args->to.text, INT64_MAX, &revision) == 0) /* the backup may have this one */
        before = when_of_revision(revision + 1);
    print_commands(args, before.text, prefixes, count);
}

void way_back_print_for_revision(const struct arguments *args, uint64_t revision)
{
    print_commands(args, when_of_revision(revision).text, NULL, 0);
}
