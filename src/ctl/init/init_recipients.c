#include "ctl/init/init_recipients.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdcountof.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/init/init_layout.h"
#include "ctl/io/exit_status.h"

#define BLANKS " \t\r"

static bool contains(struct view text, struct view part)
{
    return text.size > 0 && memmem(text.data, text.size, part.data, part.size) != NULL;
}

/* ---- age-keygen ---- */

/* Returns an errno. Its messages would only repeat the public key, or name standard input. */
static int spawn_keygen(char *option, const char *input, int output, pid_t *pid)
{
    static char program[] = "age-keygen";
    char *words[] = {program, option, NULL};
    posix_spawn_file_actions_t files;

    CHECK(posix_spawn_file_actions_init(&files) == 0);
    CHECK(posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO) == 0);
    CHECK(posix_spawn_file_actions_addopen(&files, STDIN_FILENO, input, O_RDONLY, 0) == 0);
    CHECK(posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0) == 0);
    signal(SIGCHLD, SIG_DFL); /* if it is ignored, the exit status is lost */
    const int error = posix_spawnp(pid, program, &files, NULL, words, environ);
    posix_spawn_file_actions_destroy(&files);
    return error;
}

enum keygen_result { KEYGEN_DONE, KEYGEN_MISSING, KEYGEN_FAILED };

/* `option` may be NULL. `input` is the path of its standard input. */
static enum keygen_result run_keygen(char *option, const char *input, struct bytes *out)
{
    char piece[PIPE_BUF];
    int ends[2], status = 0;
    pid_t pid = 0;

    if (pipe2(ends, O_CLOEXEC) != 0)
        err(EXIT_LOCAL_ERROR, "cannot start age-keygen");
    const int error = spawn_keygen(option, input, ends[1], &pid);
    close(ends[1]);
    for (ssize_t size = read(ends[0], piece, sizeof piece); size > 0; size = read(ends[0], piece, sizeof piece))
        bytes_append(out, piece, (size_t)size);
    close(ends[0]);
    if (error != 0)
        return error == ENOENT ? KEYGEN_MISSING : KEYGEN_FAILED;
    if (waitpid(pid, &status, 0) != pid)
        return KEYGEN_FAILED;
    return status == 0 && out->size > 0 ? KEYGEN_DONE : KEYGEN_FAILED;
}

static enum keygen_result derive_public_keys(const struct setup *s, struct bytes *out)
{
    static char option[] = "-y";

    return run_keygen(option, path_of(s->dir, LAYOUT_OFFSITE_KEY).text, out);
}

[[noreturn]]
static void exit_without_age(void)
{
    errx(EXIT_LOCAL_ERROR, "age-keygen is missing: install it, as with \"apt-get install age\"");
}

static void generate_pair(struct setup *s, struct bytes *out)
{
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};

    if (run_keygen(NULL, "/dev/null", &key) == KEYGEN_MISSING)
        exit_without_age();
    for (struct view rest = bytes_view(&key); rest.size > 0;) {
        struct view line = text_cut(&rest, '\n');

        if (text_skip(&line, "# public key: "))
            bytes_printf(out, "%.*s\n", (int)line.size, (const char *)line.data);
    }
    if (out->size == 0 || !contains(bytes_view(&key), view_of_text("\nAGE-SECRET-KEY-")))
        errx(EXIT_LOCAL_ERROR, "age-keygen has produced no key: run it to see the cause");
    draft_put_file(s->draft, LAYOUT_OFFSITE_KEY, bytes_view(&key));
}

static void use_private_key(const struct setup *s, struct bytes *out)
{
    switch (derive_public_keys(s, out)) {
    case KEYGEN_DONE:
        return;
    case KEYGEN_MISSING:
        exit_without_age();
    case KEYGEN_FAILED:
        errx(EXIT_LOCAL_ERROR,
             "age-keygen cannot read %s/" LAYOUT_OFFSITE_KEY ": put its public key into " LAYOUT_RECIPIENTS
             " beside it; with a passphrase, \"age -d " LAYOUT_OFFSITE_KEY " | age-keygen -y\" prints that key",
             s->dir);
    }
}

/* A private key with a passphrase cannot be compared. */
static void compare_keys(const struct setup *s, struct view recipients)
{
    bytes_auto_t own = {.limit = BYTES_NO_LIMIT};
    bool is_listed = derive_public_keys(s, &own) != KEYGEN_DONE;

    for (struct view rest = bytes_view(&own); rest.size > 0;)
        if (contains(recipients, text_cut(&rest, '\n')))
            is_listed = true;
    if (!is_listed)
        errx(EXIT_LOCAL_ERROR,
             "%s/" LAYOUT_OFFSITE_KEY " could not decrypt the uploads: add the output of age-keygen -y for it to "
             "%s/" LAYOUT_RECIPIENTS ", or move it away",
             s->dir, s->dir);
}

/* ---- the file ---- */

static bool has_private_key(struct view text)
{
    static const char *const marks[] = {"AGE-SECRET-KEY", "AGE-PLUGIN-", "PRIVATE KEY"};

    for (size_t i = 0; i < countof(marks); i++)
        if (contains(text, view_of_text(marks[i])))
            return true;
    return false;
}

void recipients_read(const struct setup *s, struct bytes *out)
{
    bytes_auto_t buffer = {};
    struct view rest = setup_read_text(s, LAYOUT_RECIPIENTS, &buffer);

    if (has_private_key(rest))
        errx(EXIT_LOCAL_ERROR,
             "%s/" LAYOUT_RECIPIENTS " has a private key: replace it with the output of age-keygen -y", s->dir);
    for (unsigned number = 1; rest.size > 0; number++) {
        const struct view line = text_trim(text_cut(&rest, '\n'), BLANKS);

        if (line.size == 0 || line.data[0] == '#')
            continue;
        if (!view_starts_with(line, view_of_text("age1")) && !view_starts_with(line, view_of_text("ssh-")))
            errx(EXIT_LOCAL_ERROR, "%s/" LAYOUT_RECIPIENTS ":%u: a public key must begin with age1 or ssh-", s->dir,
                 number);
        bytes_printf(out, "%.*s\n", (int)line.size, (const char *)line.data);
    }
    if (out->size == 0)
        errx(EXIT_LOCAL_ERROR, "%s/" LAYOUT_RECIPIENTS " has no public key: add one, or delete the file", s->dir);
}

bool recipients_provide(struct setup *s, struct bytes *out)
{
    const bool has_key = draft_finds(s->draft, LAYOUT_OFFSITE_KEY);

    if (draft_finds(s->draft, LAYOUT_RECIPIENTS)) {
        recipients_read(s, out);
        if (has_key)
            compare_keys(s, bytes_view(out));
        return has_key;
    }
    if (has_key)
        use_private_key(s, out);
    else
        generate_pair(s, out);
    draft_put_file(s->draft, LAYOUT_RECIPIENTS, bytes_view(out));
    return true;
}
