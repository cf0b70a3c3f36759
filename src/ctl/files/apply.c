/* The subcommand apply: the files of a folder are the wanted keys. */
#include <err.h>
#include <string.h>

#include "ctl/ctl.h"
#include "ctl/files/folder.h"
#include "ctl/io/exit_status.h"
#include "ctl/keys/difference.h"
#include "ctl/limits.h"

struct files {
    struct operand prefix;
    struct folder folder;
    size_t next;             /* of its entries */
    struct bytes key, value; /* of the file that was read last */
};

/* A link is not skipped, since -prune would then delete its key. */
static void check_entries(struct files *files)
{
    struct folder *folder = &files->folder;

    for (size_t i = 0; i < folder->count; i++) {
        const struct view name = view_of_text(folder->entries[i].name);
        const char *fault = folder_name_fault(name);

        if (!folder->entries[i].is_file)
            fault = "it is a symbolic link or a special file: remove it, or put a copy in its place";
        if (files->prefix.decoded_size + name.size > COMMAND_KEY_MAX)
            fault = "its key would be too long";
        if (fault != NULL)
            errx(EXIT_REFUSED, "nothing was changed: %s: %s", folder_show(folder, name), fault);
    }
}

static bool next_file(void *context, struct record *out)
{
    struct files *files = context;

    if (files->next == files->folder.count)
        return false;
    const char *name = files->folder.entries[files->next++].name;
    folder_read(&files->folder, view_of_text(name), &files->value);
    bytes_reset(&files->key);
    bytes_append(&files->key, files->prefix.decoded, files->prefix.decoded_size);
    bytes_append_text(&files->key, name);
    *out = (struct record){.key = bytes_view(&files->key), .value = bytes_view(&files->value)};
    return true;
}

/* An export has left such a key out, so the lack of its file means nothing. */
static const char *why_it_has_no_file(void *context, struct view key)
{
    const size_t skipped = ((const struct files *)context)->prefix.decoded_size;

    return folder_name_fault(view_of(key.data + skipped, key.size - skipped));
}

int run_apply(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    struct files files = {
        .prefix = folder_parse_prefix(args), .key.limit = BYTES_NO_LIMIT, .value.limit = BYTES_NO_LIMIT};

    folder_open(&files.folder, args->operands[0]);
    check_entries(&files);
    if (files.folder.count == 0 && !args->force)
        errx(EXIT_REFUSED, "nothing was changed: %s has no files%s", files.folder.path,
             args->prune ? ", so -prune would delete all keys of the prefix. Check the folder, or add -force" : "");
    difference_apply(ctl, &(struct wanted_keys){.prefix = &files.prefix,
                                                .source = files.folder.path,
                                                .question = "Apply",
                                                .next = next_file,
                                                .context = &files,
                                                .prunes = args->prune,
                                                .cannot_have = why_it_has_no_file,
                                                .must_share_a_key = true});
    bytes_clear(&files.key);
    bytes_clear(&files.value);
    folder_close(&files.folder);
    operand_clear(&files.prefix);
    return EXIT_DONE;
}
