/* The subcommand export. It checks all keys, and then the folder, before it writes a file. */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "ctl/ctl.h"
#include "ctl/files/folder.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/keys/listing.h"
#include "ctl/keys/preview.h"
#include "ctl/limits.h"
#include "wire/key.h"

struct exporting {
    struct operand prefix;
    struct listing listing;
    struct folder folder;
    struct bytes shown; /* for `show` */
    uint64_t keys;      /* that become files */
    uint64_t with_time, without_name;
    uint64_t colliding;   /* keys whose path the file system takes for another */
    uint64_t replaced;    /* files that had another content */
    uint64_t other_files; /* that the folder has besides */
};

/* The names that have come, as far as they begin the last one. No other can begin a later one. */
struct beginnings {
    struct bytes last;
    bool is_name[COMMAND_KEY_MAX + 1]; /* by their sizes */
};

static struct view name_of(const struct exporting *e, const struct record *r)
{
    return view_of(r->key.data + e->prefix.decoded_size, r->key.size - e->prefix.decoded_size);
}

/* The encoded key, until the next call. */
static const char *show(struct exporting *e, struct view key)
{
    bytes_reset(&e->shown);
    key_encode(&e->shown, key);
    bytes_append_char(&e->shown, '\0');
    return (const char *)e->shown.data;
}

/* A key with a time would come back from its file without one. */
static bool next_exported(struct exporting *e, struct record *out)
{
    while (listing_next(&e->listing, out))
        if (!record_expires(out) && folder_name_fault(name_of(e, out)) == NULL)
            return true;
    return false;
}

/* ---- the checks ---- */

static void count_keys(struct exporting *e)
{
    struct record r;

    while (listing_next(&e->listing, &r)) {
        const char *fault = folder_name_fault(name_of(e, &r));

        if (record_expires(&r)) {
            if (++e->with_time <= PREVIEW_KEYS_MAX)
                warnx("%s is skipped: " PREVIEW_HAS_TIME, show(e, r.key));
        } else if (fault != NULL) {
            if (++e->without_name <= PREVIEW_KEYS_MAX)
                warnx("%s is not a valid file name: %s", show(e, r.key), fault);
        } else {
            e->keys++;
        }
    }
}

/* Returns the size of an earlier name that would be a folder of this one; 0: there is none. */
static size_t add_name(struct beginnings *b, struct view name)
{
    size_t common = 0;

    while (common < name.size && common < b->last.size && name.data[common] == b->last.data[common])
        common++;
    for (size_t size = 1; size <= common && size < name.size; size++)
        if (b->is_name[size] && name.data[size] == '/')
            return size;
    memset(b->is_name + common + 1, false, b->last.size - common);
    b->is_name[name.size] = true;
    bytes_reset(&b->last);
    bytes_append(&b->last, name.data, name.size);
    return 0;
}

static void check_no_file_is_a_folder(struct exporting *e)
{
    struct beginnings beginnings = {.last.limit = BYTES_NO_LIMIT};
    struct record r;

    listing_rewind(&e->listing);
    while (next_exported(e, &r)) {
        const size_t size = add_name(&beginnings, name_of(e, &r));

        if (size == 0)
            continue;
        warnx("%s would be a file", show(e, view_of(r.key.data, e->prefix.decoded_size + size)));
        errx(EXIT_REFUSED,
             "nothing was written: %s needs a directory of that name. Rename one of the keys, or use a longer prefix; "
             "get -prefix -json saves any keys",
             show(e, r.key));
    }
    bytes_clear(&beginnings.last);
}

static void check_folder(struct exporting *e)
{
    struct record r;

    listing_rewind(&e->listing);
    while (next_exported(e, &r)) {
        const struct view obstacle = folder_find_obstacle(&e->folder, name_of(e, &r));

        if (obstacle.size > 0)
            errx(EXIT_REFUSED,
                 "nothing was written: %s conflicts with the key %s. Remove it: export does not follow symbolic links, "
                 "and replaces only files",
                 folder_show(&e->folder, obstacle), show(e, r.key));
    }
}

/* ---- the files ---- */

static void write_files(struct exporting *e)
{
    struct progress progress = {.label = "exporting", .unit = PROGRESS_KEYS};
    struct record r;

    listing_rewind(&e->listing);
    for (uint64_t done = 1; next_exported(e, &r); done++) {
        const struct view alias = folder_find_alias(&e->folder, name_of(e, &r));

        if (alias.size > 0 && ++e->colliding <= PREVIEW_KEYS_MAX) {
            progress_end(&progress);
            warnx("%s is skipped: on this file system %s collides with a name in another case or spelling",
                  show(e, r.key), folder_show(&e->folder, alias));
        }
        if (alias.size == 0 && folder_write(&e->folder, name_of(e, &r), r.value) && ++e->replaced <= PREVIEW_KEYS_MAX) {
            progress_end(&progress);
            warnx("%s had different content, and was overwritten", folder_show(&e->folder, name_of(e, &r)));
        }
        progress_note(&progress, (struct progress_count){done, e->keys});
    }
    progress_end(&progress);
    e->keys -= e->colliding;
}

/* They may be those of deleted keys, which an apply would bring back. */
static void name_other_files(struct exporting *e)
{
    struct record r;

    listing_rewind(&e->listing);
    bool has_key = next_exported(e, &r);
    for (size_t i = 0; i < e->folder.count; i++) {
        const struct view name = view_of_text(e->folder.entries[i].name);

        while (has_key && view_compare(name_of(e, &r), name) < 0)
            has_key = next_exported(e, &r);
        if (has_key && view_equal(name_of(e, &r), name))
            continue;
        if (++e->other_files <= PREVIEW_KEYS_MAX)
            warnx("%s matches no exported key, and is kept", folder_show(&e->folder, name));
    }
}

static void print_result(const struct arguments *args, const struct exporting *e)
{
    const uint64_t skipped = e->with_time + e->without_name + e->colliding;

    if (args->json) {
        printf("{\"keys\":%" PRIu64 ",\"skipped\":%" PRIu64 ",\"other_files\":%" PRIu64 "}\n", e->keys, skipped,
               e->other_files);
        return;
    }
    printf("Exported %s", output_keys(e->keys).text);
    if (skipped > 0)
        printf(", and skipped %" PRIu64, skipped);
    if (e->replaced > 0)
        printf(". Files that had another content: %" PRIu64, e->replaced);
    if (e->other_files > 0)
        printf(". Other files in the directory, which apply would write as keys: %" PRIu64, e->other_files);
    puts(".");
}

int run_export(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    struct exporting e = {.prefix = folder_parse_prefix(args), .shown.limit = BYTES_NO_LIMIT};

    listing_open(&e.listing, ctl, &e.prefix);
    if (e.listing.lines.content.size == 0)
        listing_exit_without_keys(&e.prefix);
    count_keys(&e);
    if (e.without_name > 0 && !args->force)
        errx(EXIT_REFUSED,
             "nothing was written, because %s cannot be used as file name%s: use another prefix, or skip such keys "
             "with -force",
             output_keys(e.without_name).text, e.without_name == 1 ? "" : "s");
    if (e.keys == 0)
        errx(EXIT_UNMET, "nothing was written: all keys are skipped");
    check_no_file_is_a_folder(&e);

    if (mkdir(args->operands[0], S_IRWXU) != 0 && errno != EEXIST)
        err(EXIT_LOCAL_ERROR, "%s", args->operands[0]);
    folder_open(&e.folder, args->operands[0], (struct folder_filter){0});
    check_folder(&e);
    write_files(&e);
    name_other_files(&e);
    print_result(args, &e);
    output_flush();
    if (e.colliding > 0 && !args->force)
        errx(EXIT_REFUSED,
             "the export lacks %s because names collide: use a case-sensitive file system, rename the keys or files, "
             "or accept this with -force",
             output_keys(e.colliding).text);

    folder_close(&e.folder);
    listing_close(&e.listing);
    bytes_clear(&e.shown);
    operand_clear(&e.prefix);
    return EXIT_DONE;
}
