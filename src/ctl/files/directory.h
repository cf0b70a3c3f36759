/* directory.h -- a directory whose files represent the keys of a prefix. A key's "name" is the part
 * after the prefix. The name is also the relative path of the key's file. For example, with the
 * prefix app/, the key app/db/host has the file db/host.
 *
 * A name is "valid" if directory_name_error accepts it. A valid name cannot lead out of the
 * directory, and symbolic links below the directory are never followed. On failure, these functions
 * exit with EXIT_LOCAL_ERROR. */
#ifndef CTL_FILES_DIRECTORY_H
#define CTL_FILES_DIRECTORY_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "ctl/args/arguments.h"
#include "ctl/args/operand.h"

struct directory_entry {
    char *name;
    bool is_file; /* false for a link, a pipe or another special file */
    uint64_t size;
};

struct directory_filter {
    /* Returns whether to exclude the entry. An excluded directory is not opened. A directory's name
     * has no trailing slash. */
    bool (*excludes)(void *context, struct view name, mode_t type);
    void *context;
};

struct directory {
    const char *path;
    int fd;
    struct directory_filter filter;
    /* The entries, in key order. Directories, .git, raftctl's own files and excluded names are not
     * listed. */
    struct directory_entry *entries;
    size_t count, capacity;
    json_t *subdirectories;    /* their names, as the keys of an object */
    bool may_lose_permissions; /* the caller sets it; see directory_find_loss */
    /* The caller may set this if all files are new, and no program reads them yet. They then need
     * no drafts, whose renaming would add half to the time. */
    bool creates_in_place;
    bool has_removed;            /* a listed name may since exist in another spelling */
    struct bytes formatted_path; /* the buffer for directory_format_path */
    struct bytes last_written;   /* the name of the file that was written last */
    struct bytes alias;          /* the buffer for directory_find_alias */
    /* The subdirectories that lead to the last name, from the top down. They stay open, because the
     * next name in key order usually shares them. */
    struct directory_level *levels;
    size_t level_count;
};

/* Returns the key prefix that the user gave for the directory. A prefix that ends in the middle of
 * a word probably lacks a trailing slash, and is rejected unless -force accepts that. */
struct operand directory_parse_prefix(const struct arguments *args);
/* Returns the reason why no file can have this name, or NULL if the name is valid. */
const char *directory_name_error(struct view name);
/* Returns whether `name` is `path`, or lies below it. */
bool directory_name_is_within(struct view name, struct view path);
/* Compares in key order, but a beginning that ends with a slash equals every name below it. */
int directory_compare_beginning(struct view beginning, const char *name);

/* Opens the directory, and lists its files recursively in f->entries. An all-zero `filter` excludes
 * nothing. */
void directory_open(struct directory *f, const char *path, struct directory_filter filter);
void directory_close(struct directory *f);
/* Returns whether the listing has neither entries nor subdirectories. */
bool directory_was_empty(const struct directory *f);
/* Returns an entry that equals `beginning` by directory_compare_beginning, or NULL. */
const struct directory_entry *directory_find_entry(const struct directory *f, struct view beginning);
/* Returns the file's full path, escaped for a terminal. The result is valid until the next call. */
const char *directory_format_path(struct directory *f, struct view name);

/* Replaces *value with the file's contents. In this function and all those below, `name` must be
 * valid. */
void directory_read(struct directory *f, struct view name, struct bytes *value);
/* Returns whether the file exists, is readable and has this content. */
bool directory_has_value(struct directory *f, struct view name, struct view value);
/* Exits with EXIT_REFUSED if `size` exceeds the largest value that any cluster can store. */
void directory_check_size(struct directory *f, struct view name, uint64_t size);
/* Checks whether an existing entry prevents writing the file `name`, and returns that entry's name.
 * For the name a/b/c, it returns a/b if that exists but is not a directory. It returns a/b/c if
 * that exists but is not a regular file. Returns an empty view if nothing is in the way. */
struct view directory_find_obstacle(struct directory *f, struct view name);

/* Returns what the file would lose if it were replaced, such as "ACL", or NULL. */
const char *directory_find_loss(struct directory *f, struct view name);

enum directory_change { DIRECTORY_CREATED, DIRECTORY_REPLACED };
/* Creates any missing directories, and creates or replaces the file atomically. It fails if the
 * file would lose its owner, ACL or mode, unless f->may_lose_permissions is set. */
enum directory_change directory_write(struct directory *f, struct view name, struct view value);
/* Removes a file, and any directories that become empty. `entries` does not change. */
void directory_remove(struct directory *f, struct view name);

/* These read and write a "manifest": a file in which raftctl export lists the files that it has
 * written (manifest.h). Each exported prefix has its own manifest, which `id` identifies. A
 * manifest's file name is reserved, so no key can overwrite it. Reading returns false if the file
 * does not exist. Writing flushes it, so that a power failure does not corrupt it. */
bool directory_read_manifest(struct directory *f, uint64_t id, struct bytes *text);
void directory_write_manifest(struct directory *f, uint64_t id, struct view text);

#endif
