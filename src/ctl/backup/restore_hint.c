/* Each command has the options by which the user has reached the cluster. */
#include "ctl/backup/restore_hint.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/text.h"
#include "ctl/io/shell.h"

/* The file name has the revision or the time, so that it replaces no other backup. */
static void end_command(struct bytes *out, const char *before)
{
    bytes_append_text(out, " before-");
    for (const char *c = before; *c != '\0'; c++)
        if (isalnum((unsigned char)*c))
            bytes_append_char(out, *c);
    bytes_append_text(out, ".dump\n");
}

static void print_commands(const struct arguments *args, const char *before, const struct operand *prefixes,
                           size_t count)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&text, "A scheduled backup may contain these keys. To download it and restore them:\n");
    bytes_printf(&text, "  %s backup -before ", args->invocation);
    shell_quote(&text, before);
    end_command(&text, before);
    for (size_t i = 0; i < count; i++) {
        bytes_printf(&text, "  %s restore ", args->invocation);
        operand_quote_prefix(&text, &prefixes[i]);
        end_command(&text, before);
    }
    if (count == 0) {
        bytes_printf(&text, "  %s restore -prefix PREFIX", args->invocation);
        end_command(&text, before);
        bytes_append_text(&text, "Replace PREFIX with the prefix of the keys, which is no longer known. With -all "
                                 "-dry-run instead of -prefix, restore shows all keys that differ.\n");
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

void restore_hint_print_for_prefixes(const struct arguments *args, const struct operand *prefixes, size_t count)
{
    struct when before = args->to;
    uint64_t revision = 0;

    if (text_u64(args->to.text, INT64_MAX, &revision) == 0) /* the backup may have this one */
        before = when_of_revision(revision + 1);
    print_commands(args, before.text, prefixes, count);
}

void restore_hint_print_for_revision(const struct arguments *args, uint64_t revision)
{
    print_commands(args, when_of_revision(revision).text, NULL, 0);
}
