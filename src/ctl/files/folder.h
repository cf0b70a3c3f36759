/* folder.h -- a folder whose files stand for the keys of a prefix. The name of a key is its part
 * after the prefix, and is the path of its file in the folder, byte for byte.
 *
 * No symbolic link below the folder is followed, and no valid name leads out of it. A failure ends
 * the process with EXIT_LOCAL_ERROR. */
#ifndef CTL_FILES_FOLDER_H
#define CTL_FILES_FOLDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "ctl/args/command_line.h"
#include "ctl/args/operand.h"

struct folder_entry {
    char *name;
    bool is_file; /* else it is a link, a pipe or the like */
    uint64_t size;
};

struct folder_filter {
    /* A directory that it excludes is not opened. Its name has no slash at the end. */
    bool (*excludes)(void *context, struct view name, mode_t type);
    void *context;
};

struct folder {
    const char *path;
    int fd;
    struct folder_filter filter;
    /* In key order. Directories, .git, raftctl's own files and excluded names are not listed. */
    struct folder_entry *entries;
    size_t count, capacity;
    struct bytes shown;        /* for folder_show */
    struct bytes last_written; /* a name */
};

/* The prefix of the command line. One that ends within a word is refused, unless it is forced. */
struct operand folder_parse_prefix(const struct arguments *args);
/* Why no file can have this name; NULL: it is valid. */
const char *folder_name_fault(struct view name);

/* `filter` may be all zero. */
void folder_open(struct folder *f, const char *path, struct folder_filter filter);
void folder_close(struct folder *f);
/* The whole path, safe on a terminal, until the next call. */
const char *folder_show(struct folder *f, struct view name);

/* The names have to be valid. The first replaces *value. */
void folder_read(struct folder *f, struct view name, struct bytes *value);
/* Whether folder_write would leave the file unchanged. */
bool folder_has_value(struct folder *f, struct view name, struct view value);
/* Ends the process with EXIT_REFUSED if no cluster accepts a value of this size. */
void folder_check_size(struct folder *f, struct view name, uint64_t size);
/* The beginning of the name, or all of it, at which something other than the folder or file that it
 * needs stands; empty: the file can be written. */
struct view folder_find_obstacle(struct folder *f, struct view name);
/* The beginning of the name, or all of it, that the file system resolves to an entry with another
 * spelling, for example because it ignores case; empty: there is none. */
struct view folder_find_alias(struct folder *f, struct view name);

enum folder_change { FOLDER_UNCHANGED, FOLDER_CREATED, FOLDER_REPLACED };
/* Makes the folders that are missing, and replaces the file at once, unless it has that value. */
enum folder_change folder_write(struct folder *f, struct view name, struct view value);
/* Removes a file, and the directories that this leaves empty. `entries` does not change. */
void folder_remove(struct folder *f, struct view name);

/* The file for manifest.h, whose name no key can have. False: it does not exist. */
bool folder_read_manifest(struct folder *f, uint64_t id, struct bytes *text);
void folder_write_manifest(struct folder *f, uint64_t id, struct view text);

#endif
