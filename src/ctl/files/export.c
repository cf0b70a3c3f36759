/* The subcommand export. It checks all keys, and then the directory, before it writes a file.
 * -follow repeats the whole export after each change, from a local mirror of the keys. */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/ctl.h"
#include "ctl/files/directory.h"
#include "ctl/files/manifest.h"
#include "ctl/files/spelling.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/progress.h"
#include "ctl/key_sets/listing.h"
#include "ctl/key_sets/preview.h"
#include "ctl/limits.h"
#include "ctl/process/follow.h"
#include "ctl/process/mirror.h"
#include "ctl/process/reload.h"
#include "wire/key.h"

enum entry_state {
    ENTRY_OTHER,
    ENTRY_HAS_KEY,
    ENTRY_OBSOLETE,  /* it was exported, and its key is gone */
    ENTRY_IN_THE_WAY /* obsolete, and a new file needs its path */
};

struct exporting {
    const struct arguments *args;
    const struct follow *follow; /* NULL without -follow */
    struct operand prefix;
    struct listing listing;
    struct bytes is_exported; /* one flag for each key of the listing */
    size_t position;          /* the number of keys read since rewind_keys */
    struct directory directory;
    struct spellings spellings;
    enum entry_state *states; /* for each entry of the directory */
    struct manifest manifest; /* only with -prune */
    bool has_changed_files;
    struct bytes shown;   /* for `show` */
    uint64_t keys;        /* that become files */
    uint64_t with_ttl;    /* keys that are skipped for their TTL */
    uint64_t unusable;    /* keys that have no valid file name, or whose path is taken */
    uint64_t colliding;   /* keys whose path the file system takes for another */
    uint64_t replaced;    /* files that had another content */
    uint64_t other_files; /* that the directory has besides */
    uint64_t pruned;
};

/* The names that have come, as far as they begin the last one. No other can begin a later one. */
struct beginnings {
    struct bytes last;
    size_t *positions; /* indexed by the size of the name; 0 if there is no such name */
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

static bool is_repetition(const struct exporting *e)
{
    return e->follow != NULL && e->follow->has_succeeded;
}

static void rewind_keys(struct exporting *e)
{
    listing_rewind(&e->listing);
    e->position = 0;
}

static bool next_exported(struct exporting *e, struct record *out)
{
    while (listing_next(&e->listing, out))
        if (e->is_exported.data[e->position++])
            return true;
    return false;
}

/* ---- the checks ---- */

/* Counts an unusable key, and returns whether to name it. */
static bool count_unusable(struct exporting *e)
{
    return ++e->unusable <= UNUSABLE_KEYS_SHOWN_MAX;
}

/* `position` is that of `e` after next_exported returned the key. */
static void skip_key(struct exporting *e, size_t position)
{
    e->is_exported.data[position - 1] = false;
    e->keys--;
}

/* Returns whether to export the key. apply would write a key with a TTL back without its TTL. */
static bool check_key(struct exporting *e, const struct record *r)
{
    if (listing_is_directory_marker(r))
        return false;
    if (record_expires(r) && !e->args->include_ttl) {
        if (++e->with_ttl <= PREVIEW_KEYS_MAX)
            warnx("%s is skipped: " PREVIEW_HAS_TIME ", and -include-ttl is not given", show(e, r->key));
        return false;
    }
    const char *error = directory_name_error(name_of(e, r));
    if (error != NULL && count_unusable(e))
        warnx("%s is not a valid file name: %s", show(e, r->key), error);
    return error == NULL;
}

static void select_keys(struct exporting *e)
{
    struct record r;

    while (listing_next(&e->listing, &r)) {
        const bool is_exported = check_key(e, &r);

        bytes_append_char(&e->is_exported, (char)is_exported);
        e->keys += is_exported;
    }
}

/* Returns the size of an earlier name that would be a directory of this one; 0: there is none. */
static size_t add_name(struct beginnings *b, struct view name, size_t position)
{
    size_t common = 0;

    while (common < name.size && common < b->last.size && name.data[common] == b->last.data[common])
        common++;
    memset(b->positions + common + 1, 0, (b->last.size - common) * sizeof *b->positions);
    b->positions[name.size] = position;
    bytes_reset(&b->last);
    bytes_append(&b->last, name.data, name.size);
    for (size_t size = 1; size < name.size; size++)
        if (b->positions[size] != 0 && name.data[size] == '/')
            return size;
    return 0;
}

/* Of the keys a and a/b, the first is unusable, so that one key cannot displace a directory. */
static void check_no_file_is_a_directory(struct exporting *e)
{
    struct beginnings beginnings = {.last.limit = BYTES_NO_LIMIT,
                                    .positions = xcalloc(COMMAND_KEY_MAX + 1, sizeof(size_t))};
    struct record r;

    rewind_keys(e);
    while (next_exported(e, &r)) {
        const size_t size = add_name(&beginnings, name_of(e, &r), e->position);

        if (size == 0)
            continue;
        skip_key(e, beginnings.positions[size]);
        beginnings.positions[size] = 0;
        if (!count_unusable(e))
            continue;
        char *file = xstrdup(show(e, view_of(r.key.data, e->prefix.decoded_size + size)));
        warnx("%s would be a file, but %s needs a directory of that name: rename one of the keys", file,
              show(e, r.key));
        free(file);
    }
    free(beginnings.positions);
    bytes_clear(&beginnings.last);
}

/* When all instances of a service have expired, its prefix is empty. */
static bool allows_no_keys(const struct arguments *args)
{
    return args->follow && (args->include_ttl || args->forced.is_bare || args->forced.is_named[PROBLEM_EMPTY]);
}

static void exit_if_unusable(const struct exporting *e)
{
    if (e->unusable > 0 && !consent_is_forced(e->args, PROBLEM_UNUSABLE))
        errx(EXIT_REFUSED,
             "nothing was written, because %s cannot be used as file name%s: use another prefix, or skip such keys "
             "with -force",
             output_keys(e->unusable).text, text_plural(e->unusable));
    if (e->keys == 0 && !allows_no_keys(e->args))
        errx(EXIT_UNMET, "nothing was written: all keys are skipped");
}

/* ---- names that the file system treats as equal ---- */

static struct view listed_name_of(const struct exporting *e, const struct record *r)
{
    return view_of_text(spellings_find(&e->spellings, name_of(e, r))->listed);
}

/* Skips the key that next_exported has returned, because the key or file `other` has its path. */
static void skip_colliding_key(struct exporting *e, const struct record *r, struct view other)
{
    const struct spelling *rival = spellings_find(&e->spellings, other);
    bytes_auto_t what = {.limit = BYTES_NO_LIMIT};

    skip_key(e, e->position);
    if (++e->colliding > PREVIEW_KEYS_MAX)
        return;
    if (directory_name_is_within(name_of(e, r), other)) {
        bytes_printf(&what, "another spelling of %s", directory_format_path(&e->directory, other));
    } else if (rival != NULL) {
        bytes_printf(&what, "the key %s", e->prefix.encoded);
        key_encode(&what, view_of_text(rival->name));
    } else {
        bytes_printf(&what, "the existing %s", directory_format_path(&e->directory, other));
    }
    warnx("%s is skipped: on this file system its path collides with %.*s", show(e, r->key), (int)what.size, what.data);
}

static void check_spellings(struct exporting *e)
{
    size_t changed = 0;
    struct record r;

    rewind_keys(e);
    while (next_exported(e, &r))
        spellings_add(&e->spellings, name_of(e, &r));
    spellings_resolve(&e->spellings, &e->directory);
    rewind_keys(e);
    for (const struct spelling *s = e->spellings.items; next_exported(e, &r); s++) {
        if (s->rival != NULL)
            skip_colliding_key(e, &r, view_of_text(s->rival));
        else if (strcmp(s->name, s->listed) != 0)
            changed++;
    }
    if (changed > 0 && !is_repetition(e))
        warnx("warning: this file system lists names in lower case, so apply would misspell %s",
              output_keys(changed).text);
}

/* ---- existing entries ---- */

static void classify_entries(struct exporting *e)
{
    e->states = xcalloc(e->directory.count + 1, sizeof *e->states);
    for (size_t i = 0; i < e->spellings.count; i++) {
        const struct spelling *s = &e->spellings.items[i];
        const struct directory_entry *entry = directory_find_entry(&e->directory, view_of_text(s->listed));

        if (entry != NULL && s->rival == NULL)
            e->states[entry - e->directory.entries] = ENTRY_HAS_KEY;
    }
    if (!e->args->prune)
        return;
    for (size_t i = 0; i < e->directory.count; i++)
        if (e->states[i] == ENTRY_OTHER && manifest_has(&e->manifest, &e->directory.entries[i]))
            e->states[i] = ENTRY_OBSOLETE;
}

/* False: the obstacle is neither an obsolete file nor a directory of obsolete files. */
static bool mark_for_removal(struct exporting *e, struct view obstacle)
{
    bool is_found = false;

    for (size_t i = 0; i < e->directory.count; i++) {
        const struct view name = view_of_text(e->directory.entries[i].name);

        if (!directory_name_is_within(name, obstacle))
            continue;
        if (e->states[i] != ENTRY_OBSOLETE && e->states[i] != ENTRY_IN_THE_WAY)
            return false;
        e->states[i] = ENTRY_IN_THE_WAY;
        is_found = true;
    }
    return is_found;
}

static void check_path(struct exporting *e, const struct record *r)
{
    const struct view name = listed_name_of(e, r);
    const struct view obstacle = directory_find_obstacle(&e->directory, name);

    if (obstacle.size == 0 && !e->args->prune)
        return;
    const struct view alias = directory_find_alias(&e->directory, name);
    if (alias.size > 0 && spellings_find(&e->spellings, alias) != NULL)
        return; /* write_files names both keys */
    if (alias.size > 0 && mark_for_removal(e, alias))
        return; /* the key was renamed to another spelling */
    if (obstacle.size == 0 || mark_for_removal(e, obstacle))
        return;
    skip_key(e, e->position);
    if (count_unusable(e))
        warnx("%s conflicts with the key %s. Remove it: export does not follow symbolic links, "
              "and replaces only files",
              directory_format_path(&e->directory, alias.size > 0 ? alias : obstacle), show(e, r->key));
}

static void check_directory(struct exporting *e)
{
    struct record r;

    rewind_keys(e);
    while (next_exported(e, &r))
        check_path(e, &r);
}

/* ---- the files ---- */

/* The parent is told immediately, because this export may still fail, and the next would find the
 * file unchanged. */
static void note_change(struct exporting *e)
{
    if (e->follow != NULL && !e->has_changed_files)
        follow_output(e->follow, view_of_text("changed"));
    e->has_changed_files = true;
}

/* Returns whether to warn that the file was overwritten. */
static bool write_file(struct exporting *e, const struct record *r)
{
    const enum directory_change change = directory_write(&e->directory, name_of(e, r), r->value);

    if (change != DIRECTORY_UNCHANGED)
        note_change(e);
    if (change != DIRECTORY_REPLACED)
        return false;
    e->replaced++;
    return e->replaced <= PREVIEW_KEYS_MAX && !is_repetition(e);
}

static void write_files(struct exporting *e)
{
    struct progress progress = {.label = "exporting", .unit = PROGRESS_KEYS};
    const uint64_t total = e->keys;
    struct record r;

    rewind_keys(e);
    for (uint64_t done = 1; next_exported(e, &r); done++) {
        const struct view alias = directory_find_alias(&e->directory, listed_name_of(e, &r));

        if (alias.size > 0) {
            progress_end(&progress);
            skip_colliding_key(e, &r, alias);
            if (e->args->prune)
                manifest_remove(&e->manifest, listed_name_of(e, &r));
        } else if (write_file(e, &r)) {
            progress_end(&progress);
            warnx("%s had different content, and was overwritten",
                  directory_format_path(&e->directory, name_of(e, &r)));
        }
        progress_update(&progress, (struct progress_count){done, total});
    }
    progress_end(&progress);
}

static void remove_files(struct exporting *e, enum entry_state state)
{
    for (size_t i = 0; i < e->directory.count; i++) {
        if (e->states[i] != state)
            continue;
        directory_remove(&e->directory, view_of_text(e->directory.entries[i].name));
        note_change(e);
        e->pruned++;
    }
}

/* Files are removed as late as possible, so that a full disk does not lose a renamed file. */
static void write_and_prune_files(struct exporting *e)
{
    struct record r;

    rewind_keys(e);
    while (next_exported(e, &r))
        manifest_add(&e->manifest, listed_name_of(e, &r), r.value);
    manifest_prepare(&e->manifest);
    remove_files(e, ENTRY_IN_THE_WAY);
    write_files(e);
    remove_files(e, ENTRY_OBSOLETE);
    manifest_commit(&e->manifest);
}

/* They may be those of deleted keys, which an apply would bring back. */
static void name_other_files(struct exporting *e)
{
    for (size_t i = 0; i < e->directory.count; i++)
        if (e->states[i] == ENTRY_OTHER && ++e->other_files <= PREVIEW_KEYS_MAX)
            warnx("%s matches no exported key, and is kept",
                  directory_format_path(&e->directory, view_of_text(e->directory.entries[i].name)));
}

static void print_result(const struct arguments *args, const struct exporting *e)
{
    const uint64_t skipped = e->with_ttl + e->unusable + e->colliding;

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
    if (e->pruned > 0)
        printf(". Files removed: %" PRIu64, e->pruned);
    if (e->other_files > 0)
        printf(". Other files in the directory, which apply would write as keys: %" PRIu64, e->other_files);
    puts(".");
}

static void export_once(struct ctl *ctl, const struct follow *follow)
{
    const struct arguments *args = &ctl->args;
    struct exporting e = {.args = args,
                          .follow = follow,
                          .prefix = directory_parse_prefix(args),
                          .is_exported.limit = BYTES_NO_LIMIT,
                          .shown.limit = BYTES_NO_LIMIT};

    if (follow != NULL)
        listing_open_mirrored(&e.listing, ctl, &e.prefix, follow->mirror);
    else
        listing_open(&e.listing, ctl, &e.prefix);
    select_keys(&e);
    if (e.is_exported.size == 0 && !allows_no_keys(args))
        listing_exit_without_keys(&e.prefix);
    check_no_file_is_a_directory(&e);
    exit_if_unusable(&e);

    if (mkdir(args->operands[0], S_IRWXU) != 0 && errno != EEXIST)
        err(EXIT_LOCAL_ERROR, "%s", args->operands[0]);
    directory_open(&e.directory, args->operands[0], (struct directory_filter){});
    if (args->prune)
        manifest_open(&e.manifest, &e.directory, &e.prefix);
    check_spellings(&e);
    classify_entries(&e);
    check_directory(&e);
    exit_if_unusable(&e);
    if (args->prune)
        write_and_prune_files(&e);
    else
        write_files(&e);
    name_other_files(&e);
    if (e.has_changed_files || !is_repetition(&e))
        print_result(args, &e);
    output_flush();
    if (e.colliding > 0 && !consent_is_forced(args, PROBLEM_UNUSABLE))
        errx(EXIT_REFUSED,
             "the export lacks %s because names collide: use a case-sensitive file system, rename the keys or files, "
             "or accept this with -force",
             output_keys(e.colliding).text);

    free(e.states);
    spellings_clear(&e.spellings);
    directory_close(&e.directory);
    listing_close(&e.listing);
    bytes_clear(&e.is_exported);
    bytes_clear(&e.shown);
    operand_clear(&e.prefix);
}

/* ---- -follow ---- */

static void update_files(struct follow *f)
{
    export_once(f->ctl, f);
}

[[noreturn]]
static void export_until_signal(struct ctl *ctl)
{
    const char *prefix = ctl->args.all ? "" : ctl->args.prefix;
    struct follow f = {
        .ctl = ctl, .prefixes = &prefix, .prefix_count = 1, .update = update_files, .mirror = mirror_open()};

    reload_until_signal(&f, ctl->args.command);
}

int run_export(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;

    if (args->prune && !args->follow)
        errx(EXIT_USAGE, "export takes -prune only with -follow");
    if (args->splay_ms > 0 && !args->follow)
        errx(EXIT_USAGE, "export takes -splay only with -follow");
    if (!args->follow) {
        export_once(ctl, NULL);
        return EXIT_DONE;
    }
    if (args->stale || args->at.text[0] != '\0')
        errx(EXIT_USAGE, "-follow exports the current keys, and cannot be combined with -at or -stale");
    ctl->client.options.suggests_stale = false;
    export_until_signal(ctl);
}
