/* directory.h -- a directory whose files stand for the keys of a prefix. The name of a key is its
 * part after the prefix, and is the path of its file in the directory, byte for byte.
 *
 * No symbolic link below the directory is followed, and no valid name leads out of it. A failure
 * ends the process with EXIT_LOCAL_ERROR. */
#ifndef CTL_FILES_DIRECTORY_H
#define CTL_FILES_DIRECTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "ctl/args/command_line.h"
#include "ctl/args/operand.h"

struct directory_entry {
    char *name;
    bool is_file; /* else it is a link, a pipe or the like */
    uint64_t size;
};

struct directory_filter {
    /* A directory that it excludes is not opened. Its name has no slash at the end. */
    bool (*excludes)(void *context, struct view name, mode_t type);
    void *context;
};

struct directory {
    const char *path;
    int fd;
    struct directory_filter filter;
    /* In key order. Directories, .git, raftctl's own files and excluded names are not listed. */
    struct directory_entry *entries;
    size_t count, capacity;
    struct bytes shown;        /* for directory_show */
    struct bytes last_written; /* a name */
};

/* The prefix of the command line. One that ends within a word is refused, unless it is forced. */
struct operand directory_parse_prefix(const struct arguments *args);
/* Why no file can have this name; NULL: it is valid. */
const char *directory_name_fault(struct view name);

/* `filter` may be all zero. */
void directory_open(struct directory *f, const char *path, struct directory_filter filter);
void directory_close(struct directory *f);
/* The whole path, safe on a terminal, until the next call. */
const char *directory_show(struct directory *f, struct view name);

/* The names have to be valid. The first replaces *value. */
void directory_read(struct directory *f, struct view name, struct bytes *value);
/* Whether directory_write would leave the file unchanged. */
bool directory_has_value(struct directory *f, struct view name, struct view value);
/* Ends the process with EXIT_REFUSED if no cluster accepts a value of this size. */
void directory_check_size(struct directory *f, struct view name, uint64_t size);
/* The beginning of the name, or all of it, at which something other than the directory or file that
 * it needs stands; empty: the file can be written. */
struct view directory_find_obstacle(struct directory *f, struct view name);
/* The beginning of the name, or all of it, that the file system resolves to an entry with another
 * spelling, for example because it ignores case; empty: there is none. */
struct view directory_find_alias(struct directory *f, struct view name);

enum directory_change { DIRECTORY_UNCHANGED, DIRECTORY_CREATED, DIRECTORY_REPLACED };
/* Makes the directories that are missing, and replaces the file at once, unless it has that
 * value. */
enum directory_change directory_write(struct directory *f, struct view name, struct view value);
/* Removes a file, and the directories that this leaves empty. `entries` does not change. */
void directory_remove(struct directory *f, struct view name);

/* The file for manifest.h, whose name no key can have. False: it does not exist. */
bool directory_read_manifest(struct directory *f, uint64_t id, struct bytes *text);
void directory_write_manifest(struct directory *f, uint64_t id, struct view text);

#endif
