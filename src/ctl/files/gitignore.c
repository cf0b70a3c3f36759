/* One git check-ignore answers all queries. With the index it would scan that for each path, and
 * fail within a submodule. So it runs without, and git ls-files lists the tracked files. */
#include "ctl/files/gitignore.h"

#include <err.h>
#include <errno.h>
#include <search.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "ctl/io/exit_status.h"
#include "store/disk/file.h"

enum git_command { GIT_LS_FILES, GIT_CHECK_IGNORE };
enum response_field { FIELD_SOURCE, FIELD_LINE, FIELD_PATTERN, FIELD_PATH, FIELDS };

struct gitignore {
    const char *directory;
    bool is_nested;
    void *tracked; /* a tsearch tree of the tracked files and their directories */
    pid_t git;
    FILE *socket; /* git's standard input and output */
    char *field;  /* the last one that was read */
    size_t field_capacity;
    struct bytes query;
};

[[noreturn]]
static void fail(const struct gitignore *g)
{
    errx(EXIT_LOCAL_ERROR,
         "nothing was changed: git failed in %s. Finding the files that it ignores needs git and a work tree; "
         "without them, give -no-gitignore -force=local, and use -exclude",
         g->directory);
}

[[noreturn]]
static void exec_git(const struct gitignore *g, enum git_command command)
{
    if (g->is_nested) /* it names the outer work tree */
        unsetenv("GIT_WORK_TREE");
    /* A hook inherits these. With GIT_DIR alone, git takes the directory for the top of the work
     * tree, and misses the rules above it. */
    if (getenv("GIT_WORK_TREE") == NULL) {
        unsetenv("GIT_DIR");
        unsetenv("GIT_INDEX_FILE");
    }
    setenv("GIT_FLUSH", "1", 1);
    if (command == GIT_LS_FILES)
        execlp("git", "git", "-C", g->directory, "ls-files", "-z", "--recurse-submodules", (char *)NULL);
    else
        execlp("git", "git", "-C", g->directory, "check-ignore", "-z", "--stdin", "--no-index", "--verbose",
               "--non-matching", (char *)NULL);
    warn("git");
    _exit(EXIT_NO_COMMAND);
}

static void start_git(struct gitignore *g, enum git_command command)
{
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        err(EXIT_LOCAL_ERROR, "cannot start git");
    signal(SIGCHLD, SIG_DFL); /* if it is ignored, the exit status is lost */
    g->git = fork();
    if (g->git < 0)
        err(EXIT_LOCAL_ERROR, "cannot start git");
    if (g->git == 0) {
        if (file_redirect(STDIN_FILENO, ends[1]) != 0 || file_redirect(STDOUT_FILENO, ends[1]) != 0)
            _exit(EXIT_NO_COMMAND);
        exec_git(g, command);
    }
    close(ends[1]);
    g->socket = fdopen(ends[0], "r");
    CHECK(g->socket != NULL);
}

/* True: its exit status is 0. */
static bool finish_git(struct gitignore *g)
{
    int status = 0;

    (void)fclose(g->socket);
    return waitpid(g->git, &status, 0) == g->git && status == 0;
}

static bool read_field(struct gitignore *g)
{
    return getdelim(&g->field, &g->field_capacity, '\0', g->socket) > 0;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Adds its directories, too, by truncating `name`. */
static void add_tracked(struct gitignore *g, char *name)
{
    while (tfind(name, &g->tracked, compare_names) == NULL) {
        const size_t size = strlen(name) + 1;
        char *slash = strrchr(name, '/');

        CHECK_ALLOC(tsearch(memcpy(xcalloc(size, 1), name, size), &g->tracked, compare_names) != NULL);
        if (slash != NULL)
            *slash = '\0';
    }
}

static bool is_directory(const char *path)
{
    struct stat about;

    return stat(path, &about) == 0 && S_ISDIR(about.st_mode);
}

/* In a submodule or a linked work tree, .git is a file. */
static bool has_repository(const char *directory)
{
    return access(path_add(directory, "/.git/objects").text, F_OK) == 0 || errno == ENOTDIR;
}

/* git cannot be asked, because it also fails if it is missing, or distrusts the owner. A path
 * that is no directory is left for the caller to report. */
bool gitignore_finds_work_tree(const char *directory)
{
    char *path = realpath(directory, NULL);
    bool is_found = getenv("GIT_WORK_TREE") != NULL;

    if (path == NULL || !is_directory(path)) {
        free(path);
        return false;
    }
    for (char *end = strchr(path, '\0'); end != NULL && !is_found; end = strrchr(path, '/')) {
        *end = '\0';
        is_found = has_repository(path);
    }
    free(path);
    return is_found;
}

static struct gitignore *open_work_tree(const char *directory, bool is_nested)
{
    struct gitignore *g = xcalloc(1, sizeof *g);

    *g = (struct gitignore){.directory = directory, .is_nested = is_nested, .query.limit = BYTES_NO_LIMIT};
    start_git(g, GIT_LS_FILES);
    while (read_field(g))
        add_tracked(g, g->field);
    if (!finish_git(g))
        fail(g);
    start_git(g, GIT_CHECK_IGNORE);
    return g;
}

struct gitignore *gitignore_open(const char *directory)
{
    return open_work_tree(directory, false);
}

bool gitignore_is_tracked(const struct gitignore *g, const char *name)
{
    return tfind(name, &g->tracked, compare_names) != NULL;
}

bool gitignore_matches(struct gitignore *g, struct view name)
{
    static const char start[] = "./"; /* git would interpret a leading colon */
    bool is_ignored = false;

    bytes_reset(&g->query);
    bytes_append_text(&g->query, start);
    bytes_append(&g->query, name.data, name.size);
    bytes_append_char(&g->query, '\0');
    if (gitignore_is_tracked(g, (const char *)g->query.data + strlen(start)))
        return false;
    if (send(fileno(g->socket), g->query.data, g->query.size, MSG_NOSIGNAL) != (ssize_t)g->query.size)
        fail(g);
    for (enum response_field field = FIELD_SOURCE; field < FIELDS; field++) {
        if (!read_field(g))
            fail(g);
        if (field == FIELD_PATTERN)
            is_ignored = g->field[0] != '\0' && g->field[0] != '!';
    }
    return is_ignored;
}

void gitignore_close(struct gitignore *g)
{
    (void)finish_git(g); /* its status is 1 if nothing was ignored */
    tdestroy(g->tracked, free);
    bytes_clear(&g->query);
    free(g->field);
    free(g);
}

/* ---- repositories below a directory ---- */

/* Leaves the path of the innermost work tree above `name` in *path, and returns its size within
 * `name`, or 0 if there is none. */
static size_t find_nested(const char *directory, struct view name, struct bytes *path)
{
    for (size_t size = name.size; size-- > 1;) {
        if (name.data[size] != '/')
            continue;
        bytes_reset(path);
        bytes_printf(path, "%s/%.*s", directory, (int)size, name.data);
        bytes_append_char(path, '\0');
        if (is_directory((const char *)path->data) && has_repository((const char *)path->data))
            return size;
    }
    return 0;
}

bool gitignore_is_nested(const char *directory, struct view name)
{
    bytes_auto_t path = {.limit = BYTES_NO_LIMIT};

    return find_nested(directory, name, &path) > 0;
}

bool gitignore_nested_matches(struct gitignore_nested *n, const char *directory, struct view name)
{
    bytes_auto_t path = {.limit = BYTES_NO_LIMIT};
    const size_t size = find_nested(directory, name, &path);

    if (size == 0)
        return false;
    if (n->git == NULL || strcmp(n->directory, (const char *)path.data) != 0) {
        gitignore_nested_clear(n);
        n->directory = memcpy(xcalloc(path.size, 1), path.data, path.size);
        n->git = open_work_tree(n->directory, true);
    }
    return gitignore_matches(n->git, view_of(name.data + size + 1, name.size - size - 1));
}

void gitignore_nested_clear(struct gitignore_nested *n)
{
    if (n->git != NULL)
        gitignore_close(n->git);
    free(n->directory);
    *n = (struct gitignore_nested){};
}
