/* The subcommand apply: the files of a directory are the wanted keys. */
#include <err.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/args/consent.h"
#include "ctl/ctl.h"
#include "ctl/files/directory.h"
#include "ctl/files/gitignore.h"
#include "ctl/io/exit_status.h"
#include "ctl/key_sets/difference.h"
#include "wire/key.h"

struct files {
    const struct arguments *args;
    struct client *client;
    struct gitignore *git; /* NULL without -gitignore */
    bool has_excluded;
    bool has_checked_spelling;
    struct operand prefix;
    struct directory directory;
    size_t next;             /* of its entries */
    struct bytes key, value; /* of the file that was read last */
};

/* ---- excluded names ---- */

/* As in .gitignore, a slash at the end requires a directory, and any other anchors the pattern. */
static bool glob_matches(const char *glob, struct view name, mode_t type)
{
    struct view rest = view_of_text(glob);

    if (rest.data[rest.size - 1] == '/') {
        if (!S_ISDIR(type))
            return false;
        rest.size--;
    }
    const bool is_anchored = memchr(rest.data, '/', rest.size) != NULL;
    if (!text_skip(&rest, "./"))
        (void)text_skip(&rest, "/");

    char *pattern = directory_name_new(rest), *path = directory_name_new(name);
    const bool matches = fnmatch(pattern, is_anchored ? path : basename(path), FNM_PATHNAME) == 0;
    free(path);
    free(pattern);
    return matches;
}

/* NULL ends `globs`. */
static bool any_glob_matches(const char *const *globs, struct view name, mode_t type)
{
    for (; *globs != NULL; globs++)
        if (glob_matches(*globs, name, type))
            return true;
    return false;
}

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

/* These would silently exclude less than the user expects. */
static void check_globs(const struct arguments *args)
{
    for (const char *const *globs = args->excludes; *globs != NULL; globs++) {
        refuse_completed_path(args, *globs);
        if (**globs == '\0')
            errx(EXIT_USAGE, "-exclude requires a non-empty GLOB");
        if (strstr(*globs, "**") != NULL)
            errx(EXIT_USAGE, "-exclude does not support **: a pattern without a slash matches at any depth");
    }
}

/* NULL: it is not. The caller has checked the directories above it. */
static const char *why_it_is_excluded(struct files *files, struct view name, mode_t type)
{
    if (any_glob_matches(files->args->excludes, name, type))
        return "it matches -exclude";
    /* git would take a missing directory for a file. Its result for a file within covers it. */
    if (files->git == NULL || (S_ISDIR(type) && !exists_in(files->args->operands[0], name)))
        return NULL;
    return gitignore_matches(files->git, name) ? "git ignores it" : NULL;
}

static bool excludes_entry(void *context, struct view name, mode_t type)
{
    struct files *files = context;

    if (why_it_is_excluded(files, name, type) == NULL)
        return false;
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

/* Also with -gitignore: git silently accepts a .gitignore that it cannot parse. */
static void warn_of_local_file(struct directory *directory)
{
    static const char *const local[] = {".env", ".env.local", "*~", ".*.sw[op]", "#*#", ".DS_Store", NULL};

    for (size_t i = 0; i < directory->count; i++) {
        const struct view name = view_of_text(directory->entries[i].name);

        if (any_glob_matches(local, name, S_IFREG)) {
            warnx("%s is included, but looks like a local file: skip it with -exclude, or with -gitignore and a rule "
                  "in .gitignore",
                  directory_format_path(directory, name));
            return;
        }
    }
}

static bool has_only_placeholders(const struct directory *directory)
{
    static const char *const placeholders[] = {".gitkeep",  ".keep", ".placeholder", ".gitignore", ".gitattributes",
                                               ".DS_Store", NULL};

    for (size_t i = 0; i < directory->count; i++)
        if (!any_glob_matches(placeholders, view_of_text(directory->entries[i].name), S_IFREG))
            return false;
    return true;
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
    warnx("warning: this file system lists %s in lower case, so the file does not match its key",
          directory_format_path(&files->directory, name));
    if (files->args->prune && !files->args->check && !consent_is_forced(files->args, PROBLEM_PRUNE))
        errx(EXIT_REFUSED, "nothing was changed: -prune would rename keys to lower case. Use a file system that "
                           "preserves case, or add -force");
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

/* Export or an exclusion leaves such a key out, so the lack of its file means nothing. */
static const char *why_it_has_no_file(void *context, struct view key)
{
    struct files *files = context;
    const struct view name = view_of(key.data + files->prefix.decoded_size, key.size - files->prefix.decoded_size);
    const char *reason = directory_name_error(name);

    for (size_t size = 1; size < name.size && reason == NULL; size++)
        if (name.data[size] == '/')
            reason = why_it_is_excluded(files, view_of(name.data, size), S_IFDIR);
    if (reason == NULL)
        reason = why_it_is_excluded(files, name, S_IFREG);
    return reason != NULL ? reason : why_it_collides(files, name);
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
    if (args->gitignore)
        files.git = gitignore_open(args->operands[0]);
    directory_open(&files.directory, args->operands[0], (struct directory_filter){excludes_entry, &files});
    refuse_kubernetes_volume(&files.directory);
    check_entries(&files);
    if (files.directory.count == 0 && !consent_is_forced(args, PROBLEM_EMPTY))
        errx(EXIT_REFUSED, "nothing was changed: %s has no files%s%s", files.directory.path,
             files.has_excluded ? " that are not excluded" : "",
             args->prune ? ", so -prune would delete all keys of the prefix. Check the directory, or add -force" : "");
    warn_of_local_file(&files.directory);
    difference_apply(ctl, &(struct wanted_keys){.prefix = &files.prefix,
                                                .source = files.directory.path,
                                                .question = "Apply",
                                                .next = next_file,
                                                .context = &files,
                                                .prunes = args->prune,
                                                .cannot_have = why_it_has_no_file,
                                                .must_share_a_key = true,
                                                .has_only_placeholders = has_only_placeholders(&files.directory)});
    if (files.git != NULL)
        gitignore_close(files.git);
    bytes_clear(&files.key);
    bytes_clear(&files.value);
    directory_close(&files.directory);
    operand_clear(&files.prefix);
    return EXIT_DONE;
}
