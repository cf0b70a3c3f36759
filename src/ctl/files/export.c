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
#include "ctl/files/directory_aliases.h"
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
    ENTRY_CURRENT,   /* it has its key's value */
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
    uint64_t disowned;    /* files that would lose their owner, ACL or mode */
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

/* A running -follow does not fail for such a key, so its log must name more of them. */
static void note_key_with_ttl(struct exporting *e, const struct record *r)
{
    e->with_ttl++;
    if (e->args->skip_ttl)
        return;
    if (!is_repetition(e) && e->with_ttl <= PREVIEW_KEYS_MAX)
        warnx("%s cannot be exported: " PREVIEW_HAS_TIME, show(e, r->key));
    if (is_repetition(e) && e->with_ttl <= UNUSABLE_KEYS_SHOWN_MAX)
        warnx("%s is skipped: " PREVIEW_HAS_TIME ". The next start needs -include-ttl or -skip-ttl", show(e, r->key));
}

/* Returns whether to export the key. apply would write a key with a TTL back without its TTL. */
static bool check_key(struct exporting *e, const struct record *r)
{
    if (listing_is_directory_marker(r))
        return false;
    if (record_expires(r) && !e->args->include_ttl) {
        note_key_with_ttl(e, r);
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

/* Call it only if there are no keys. When all instances of a service have expired, its prefix is
 * empty. A single export needs the problem's name, because scripts rely on its status 1 although
 * they give a bare -force for unusable keys. */
static bool allows_no_keys(const struct arguments *args)
{
    if (!args->follow)
        return args->forced.is_named[PROBLEM_EMPTY];
    return args->include_ttl || consent_is_forced(args, PROBLEM_EMPTY);
}

static void object_to_ttls(const struct exporting *e)
{
    if (e->with_ttl > 0 && !e->args->skip_ttl && !is_repetition(e))
        consent_object("the export would lack %s with a TTL or a lease: add -include-ttl or -skip-ttl",
                       output_keys(e->with_ttl).text);
}

static void object_to_unusable(const struct exporting *e)
{
    if (e->unusable > 0)
        consent_object_unless_forced(e->args, PROBLEM_UNUSABLE, "%s cannot be used as file name%s: use another prefix",
                                     output_keys(e->unusable).text, text_plural(e->unusable));
}

static void object_to_collisions(const struct exporting *e)
{
    if (e->colliding > 0)
        consent_object_unless_forced(e->args, PROBLEM_UNUSABLE,
                                     "the export would lack %s because names collide: use a case-sensitive file "
                                     "system, rename the keys or files",
                                     output_keys(e->colliding).text);
}

static void exit_if_refused(const struct exporting *e)
{
    consent_exit_if_objected();
    if (e->keys > 0 || allows_no_keys(e->args))
        return;
    if (e->is_exported.size == 0)
        listing_exit_without_keys(&e->prefix);
    errx(EXIT_UNMET, "nothing was written, because all keys are skipped: check the prefix, or add -force=empty");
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

/* Returns false, and skips the key, if another key or an entry has its path. */
static bool check_path(struct exporting *e, const struct record *r, struct view name)
{
    if (directory_was_empty(&e->directory))
        return true;
    const struct view obstacle = directory_find_obstacle(&e->directory, name);
    const struct view alias = directory_find_alias(&e->directory, name);
    const bool is_alias_of_key = alias.size > 0 && spellings_find(&e->spellings, alias) != NULL;

    if (alias.size > 0 && !is_alias_of_key && mark_for_removal(e, alias))
        return true; /* the key was renamed to another spelling */
    if (is_alias_of_key || (alias.size > 0 && obstacle.size == 0)) {
        skip_colliding_key(e, r, alias);
        return false;
    }
    if (obstacle.size == 0 || mark_for_removal(e, obstacle))
        return true;
    skip_key(e, e->position);
    if (count_unusable(e))
        warnx("%s conflicts with the key %s. Remove it: export does not follow symbolic links, "
              "and replaces only files",
              directory_format_path(&e->directory, alias.size > 0 ? alias : obstacle), show(e, r->key));
    return false;
}

static void check_new_file(struct exporting *e, const struct record *r, struct view name)
{
    if (!check_path(e, r, name))
        return;
    const struct view rival = spellings_claim(&e->spellings, &e->directory, name);
    if (rival.size > 0)
        skip_colliding_key(e, r, rival);
}

static void check_existing_file(struct exporting *e, const struct record *r, const struct directory_entry *entry)
{
    const struct view name = view_of_text(entry->name);

    if (entry->size == r->value.size && directory_has_value(&e->directory, name, r->value)) {
        e->states[entry - e->directory.entries] = ENTRY_CURRENT;
        return;
    }
    const char *loss = directory_find_loss(&e->directory, name);
    if (loss != NULL && ++e->disowned <= UNUSABLE_KEYS_SHOWN_MAX)
        warnx("%s cannot keep its %s when it is replaced", directory_format_path(&e->directory, name), loss);
}

static void check_directory(struct exporting *e)
{
    struct record r;

    rewind_keys(e);
    while (next_exported(e, &r)) {
        const struct view name = listed_name_of(e, &r);
        const struct directory_entry *entry = directory_find_entry(&e->directory, name);

        if (entry != NULL && entry->is_file)
            check_existing_file(e, &r, entry);
        else
            check_new_file(e, &r, name);
    }
    object_to_unusable(e);
    object_to_collisions(e);
    if (e->disowned == 0)
        return;
    consent_object_unless_forced(e->args, PROBLEM_OWNER,
                                 "programs may lose access to %" PRIu64 " file%s: export as the owner or as root",
                                 e->disowned, text_plural(e->disowned));
    e->directory.may_lose_permissions = true;
}

static void open_manifest(struct exporting *e)
{
    if (manifest_open(&e->manifest, &e->directory, &e->prefix))
        return;
    warnx("the manifest in %s is corrupt, so files from earlier exports cannot be pruned", e->directory.path);
    consent_object_unless_forced(e->args, PROBLEM_INCOMPLETE,
                                 "files of deleted keys would remain: remove the exported files and the manifest");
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

    note_change(e);
    if (change != DIRECTORY_REPLACED)
        return false;
    e->replaced++;
    return e->replaced <= PREVIEW_KEYS_MAX && !is_repetition(e);
}

static bool is_current(const struct exporting *e, struct view name)
{
    const struct directory_entry *entry = directory_find_entry(&e->directory, name);

    return entry != NULL && e->states[entry - e->directory.entries] == ENTRY_CURRENT;
}

/* A collision that is not one of case, as by Unicode normalization, shows only here. */
static void write_files(struct exporting *e)
{
    struct progress progress = {.label = "exporting", .unit = PROGRESS_KEYS};
    const uint64_t total = e->keys;
    struct record r;

    rewind_keys(e);
    for (uint64_t done = 1; next_exported(e, &r); done++) {
        const struct view name = listed_name_of(e, &r);

        progress_update(&progress, (struct progress_count){done, total});
        if (is_current(e, name))
            continue;
        const struct view alias = directory_find_alias(&e->directory, name);
        if (alias.size > 0) {
            progress_end(&progress);
            skip_colliding_key(e, &r, alias);
            if (e->args->prune)
                manifest_remove(&e->manifest, name);
        } else if (write_file(e, &r)) {
            progress_end(&progress);
            warnx("%s had different content, and was overwritten",
                  directory_format_path(&e->directory, name_of(e, &r)));
        }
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
    check_no_file_is_a_directory(&e);
    object_to_ttls(&e);
    object_to_unusable(&e);
    exit_if_refused(&e);

    if (mkdir(args->operands[0], S_IRWXU) != 0 && errno != EEXIST)
        err(EXIT_LOCAL_ERROR, "%s", args->operands[0]);
    directory_open(&e.directory, args->operands[0], (struct directory_filter){});
    e.directory.creates_in_place = !args->follow && directory_was_empty(&e.directory);
    if (args->prune)
        open_manifest(&e);
    check_spellings(&e);
    classify_entries(&e);
    check_directory(&e);
    exit_if_refused(&e);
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
             "or add -force=unusable",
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
