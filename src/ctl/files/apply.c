/* The subcommand apply: the files of a directory are the wanted keys. */
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/ctl.h"
#include "ctl/files/directory.h"
#include "ctl/files/directory_aliases.h"
#include "ctl/files/gitignore.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/key_names.h"
#include "ctl/key_sets/difference.h"
#include "ctl/key_sets/exclusion.h"
#include "ctl/key_sets/listing.h"
#include "wire/key.h"

struct files {
    const struct arguments *args;
    struct client *client;
    struct gitignore *git; /* NULL with -no-gitignore, and outside a work tree */
    struct gitignore_nested nested;
    struct key_names ignored; /* the files and directories that git ignores */
    bool has_excluded;
    bool has_loose_rules; /* a .gitignore that belongs to no clone below the directory */
    bool has_checked_spelling;
    struct operand prefix;
    struct directory directory;
    size_t next;             /* of its entries */
    struct bytes key, value; /* of the file that was read last */
};

/* ---- excluded names ---- */

static bool exists_in(const char *directory, struct view name)
{
    bytes_auto_t path = {.limit = BYTES_NO_LIMIT};
    struct stat about;

    bytes_printf(&path, "%s/%.*s", directory, (int)name.size, name.data);
    bytes_append_char(&path, '\0');
    return lstat((const char *)path.data, &about) == 0;
}

/* A shell completes "config/x", but within the directory config that file is "x". */
static void refuse_completed_path(const struct arguments *args, const char *glob)
{
    struct view directory = view_of_text(args->operands[0]), rest = view_of_text(glob);

    (void)text_skip(&directory, "./");
    (void)text_skip(&rest, "./");
    while (directory.size > 0 && directory.data[directory.size - 1] == '/')
        directory.size--;
    if (!view_starts_with(rest, directory) || rest.size <= directory.size + 1 || rest.data[directory.size] != '/')
        return;
    if (!exists_in(args->operands[0], directory))
        errx(EXIT_USAGE, "-exclude is relative to the directory: did you mean the pattern %s?",
             rest.data + directory.size);
}

static void check_globs(const struct arguments *args)
{
    exclusion_check(args->excludes);
    for (const char *const *globs = args->excludes; *globs != NULL; globs++)
        refuse_completed_path(args, *globs);
}

static struct gitignore *open_git(const struct arguments *args)
{
    if (args->gitignore && args->no_gitignore)
        errx(EXIT_USAGE, "apply takes -gitignore or -no-gitignore, not both");
    if (args->no_gitignore || !gitignore_finds_work_tree(args->operands[0]))
        return NULL;
    return gitignore_open(args->operands[0]);
}

/* The caller has checked the directories above it. */
static bool git_ignores(void *context, struct view name, mode_t type)
{
    struct files *files = context;

    /* git would take a missing directory for a file. Its result for a file within covers it. */
    if (files->args->no_gitignore || (S_ISDIR(type) && !exists_in(files->args->operands[0], name)))
        return false;
    if (files->git != NULL && gitignore_matches(files->git, name))
        return true;
    return gitignore_nested_matches(&files->nested, files->args->operands[0], name);
}

/* An ignored file is left out even without -gitignore, so that the preview cannot print it, and a
 * confirmation does not publish it. */
static bool excludes_entry(void *context, struct view name, mode_t type)
{
    static const char *const rules[] = {".gitignore", NULL};
    struct files *files = context;

    if (exclusion_matches(rules, name, type) && !gitignore_is_nested(files->args->operands[0], name))
        files->has_loose_rules = true;
    if (!exclusion_matches(files->args->excludes, name, type)) {
        if (!git_ignores(files, name, type))
            return false;
        key_names_add(&files->ignored, name);
    }
    files->has_excluded = true;
    return true;
}

/* ---- checks before any file is read ---- */

/* Kubernetes makes each file a link into ..data, which is a link to the current version. */
static void refuse_kubernetes_volume(struct directory *directory)
{
    for (size_t i = 0; i < directory->count; i++) {
        const struct directory_entry *entry = &directory->entries[i];

        if (!entry->is_file && strcmp(basename(entry->name), "..data") == 0)
            errx(EXIT_REFUSED,
                 "nothing was changed: a mounted ConfigMap or Secret consists of symbolic links. Apply the directory "
                 "%s instead",
                 directory_format_path(directory, view_of_text(entry->name)));
    }
}

/* Outside a work tree, git reads only the rules of the clones below the directory. */
static bool git_reads_all_rules(const struct files *files)
{
    if (files->git != NULL)
        return true;
    return files->nested.git != NULL && !files->has_loose_rules;
}

static void object_to_ignored_files(const struct files *files)
{
    if (files->args->gitignore && !git_reads_all_rules(files))
        errx(EXIT_LOCAL_ERROR,
             "nothing was changed: -gitignore needs git and a work tree, but %s is in none. Use -exclude",
             files->directory.path);
    if (files->ignored.count > 0 && !files->args->gitignore)
        consent_object("git ignores files in %s: %s. Add -gitignore to skip them, or -no-gitignore to publish them",
                       files->directory.path, files->ignored.text);
}

/* Tracking a file shows that it is meant to be shared. -no-gitignore accepts the files that git
 * ignores and, where git has no say, all files. It starts *own_git when the first file needs it. */
static bool is_accepted(struct files *files, struct gitignore **own_git, const char *name)
{
    if (!files->args->no_gitignore)
        return files->git != NULL && gitignore_is_tracked(files->git, name);
    if (*own_git == NULL) {
        if (!gitignore_finds_work_tree(files->args->operands[0]))
            return true;
        *own_git = gitignore_open(files->args->operands[0]);
    }
    if (gitignore_is_tracked(*own_git, name))
        return true;
    return gitignore_matches(*own_git, view_of_text(name));
}

/* There may be no work tree, and git silently accepts a .gitignore that it cannot parse. */
static void object_to_local_files(struct files *files)
{
    static const char *const globs[] = {".env", ".env.local", "*~", ".*.sw[op]", "#*#", ".DS_Store", NULL};
    struct key_names local = {};
    struct gitignore *own_git = NULL;

    if (files->args->forced.is_named[PROBLEM_LOCAL]) /* git may be missing */
        return;
    for (size_t i = 0; i < files->directory.count; i++) {
        const char *name = files->directory.entries[i].name;

        if (exclusion_matches(globs, view_of_text(name), S_IFREG) && !is_accepted(files, &own_git, name))
            key_names_add(&local, view_of_text(name));
    }
    if (own_git != NULL)
        gitignore_close(own_git);
    if (local.count > 0)
        consent_object_unless_forced(files->args, PROBLEM_LOCAL,
                                     "this publishes files in %s that look local: %s. Skip them with -exclude",
                                     files->directory.path, local.text);
}

static bool has_only_placeholders(const struct directory *directory)
{
    static const char *const placeholders[] = {".gitkeep",  ".keep", ".placeholder", ".gitignore", ".gitattributes",
                                               ".DS_Store", NULL};

    for (size_t i = 0; i < directory->count; i++)
        if (!exclusion_matches(placeholders, view_of_text(directory->entries[i].name), S_IFREG))
            return false;
    return directory->count > 0;
}

/* A link is not skipped, since -prune would then delete its key. */
static void check_entries(struct files *files)
{
    struct directory *directory = &files->directory;

    for (size_t i = 0; i < directory->count; i++) {
        const struct view name = view_of_text(directory->entries[i].name);
        const char *fault = directory_name_error(name);

        if (!directory->entries[i].is_file)
            fault = "it is a symbolic link or a special file: replace it with a copy, or skip it with -exclude";
        if (files->prefix.decoded_size + name.size > COMMAND_KEY_MAX)
            fault = "its key would be too long";
        if (fault != NULL)
            errx(EXIT_REFUSED, "nothing was changed: %s: %s", directory_format_path(directory, name), fault);
        directory_check_size(directory, name, directory->entries[i].size);
    }
}

/* ---- the wanted keys ---- */

static bool next_file(void *context, struct record *out)
{
    struct files *files = context;

    if (files->next == files->directory.count)
        return false;
    const char *name = files->directory.entries[files->next++].name;
    directory_read(&files->directory, view_of_text(name), &files->value);
    bytes_reset(&files->key);
    bytes_append(&files->key, files->prefix.decoded, files->prefix.decoded_size);
    bytes_append_text(&files->key, name);
    *out = (struct record){.key = bytes_view(&files->key), .value = bytes_view(&files->value)};
    return true;
}

/* Returns whether the cluster has the key of this file, or any key of this directory. */
static bool has_key_for(struct files *files, struct view path)
{
    const bool is_directory = directory_find_entry(&files->directory, path) == NULL;
    struct request list = {.http.wants = WANTS_TEXT};
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};

    key_encode(&key, view_of(files->prefix.decoded, files->prefix.decoded_size));
    key_encode(&key, path);
    http_set_path(&list.http, "/db/?prefix=%.*s%s&limit=1", (int)key.size, key.data, is_directory ? "/" : "");
    client_request_or_exit(files->client, &list);
    bytes_append_char(&key, is_directory ? '/' : '\n');
    const bool has_key = view_starts_with(bytes_view(&files->client->body), bytes_view(&key));
    http_request_clear(&list.http);
    return has_key;
}

/* A key's file has another spelling. Either the user has renamed it, or the file system has. */
static void check_spelling(struct files *files, struct view name)
{
    if (files->has_checked_spelling)
        return;
    files->has_checked_spelling = true;
    if (!directory_lists_lower_case(&files->directory))
        return;
    consent_object_unless_forced(files->args, PROBLEM_PRUNE,
                                 "this file system lists %s in lower case, so the file does not match its key, and "
                                 "this would rename keys to lower case. Use a file system that preserves case",
                                 directory_format_path(&files->directory, name));
}

static const char *why_it_collides(struct files *files, struct view name)
{
    const struct view alias = directory_find_alias(&files->directory, name);

    if (alias.size == 0)
        return NULL;
    const bool is_unidentified = directory_name_is_within(name, alias);
    if (is_unidentified || has_key_for(files, alias))
        return "on this file system its path collides with another key's; only raftctl del deletes it";
    check_spelling(files, name);
    return NULL;
}

/* Export or git leaves such a key out, so the lack of its file means nothing. */
static struct absence explain_absence(void *context, const struct record *present)
{
    struct files *files = context;
    const size_t size = files->prefix.decoded_size;
    const struct view name = view_of(present->key.data + size, present->key.size - size);
    const char *error = directory_name_error(name);

    if (error != NULL)
        return (struct absence){.reason = error, .is_intended = listing_is_directory_marker(present)};
    /* Without -gitignore, only a file that exists has been left out. */
    const bool may_be_ignored = files->args->gitignore || exists_in(files->args->operands[0], name);
    if (may_be_ignored && exclusion_covers_by(git_ignores, files, name))
        return (struct absence){.reason = "git ignores it", .is_intended = true};
    return (struct absence){.reason = why_it_collides(files, name)};
}

int run_apply(struct ctl *ctl)
{
    const struct arguments *args = &ctl->args;
    struct files files = {.args = args,
                          .client = &ctl->client,
                          .prefix = directory_parse_prefix(args),
                          .key.limit = BYTES_NO_LIMIT,
                          .value.limit = BYTES_NO_LIMIT};

    check_globs(args);
    files.git = open_git(args);
    directory_open(&files.directory, args->operands[0], (struct directory_filter){excludes_entry, &files});
    refuse_kubernetes_volume(&files.directory);
    check_entries(&files);
    object_to_ignored_files(&files);
    if (files.directory.count == 0)
        consent_object_unless_forced(args, PROBLEM_EMPTY, "%s has no files%s%s. Check the directory",
                                     files.directory.path, files.has_excluded ? " that are not excluded" : "",
                                     args->prune ? ", so -prune would delete all keys of the prefix" : "");
    object_to_local_files(&files);
    difference_apply(ctl, &(struct wanted_keys){.prefix = &files.prefix,
                                                .source = files.directory.path,
                                                .question = "Apply",
                                                .next = next_file,
                                                .context = &files,
                                                .prunes = args->prune,
                                                .explain_absence = explain_absence,
                                                .must_share_a_key = files.directory.count > 0,
                                                .has_only_placeholders = has_only_placeholders(&files.directory)});
    if (files.git != NULL)
        gitignore_close(files.git);
    gitignore_nested_clear(&files.nested);
    bytes_clear(&files.key);
    bytes_clear(&files.value);
    directory_close(&files.directory);
    operand_clear(&files.prefix);
    return EXIT_DONE;
}
