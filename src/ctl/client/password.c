/* The sources of a password. No message contains a password, or a word that may be one. */
#include "ctl/client/password.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include "base/text.h"
#include "base/text_file.h"
#include "ctl/io/exit_status.h"

#define TERMINAL "/dev/tty" /* standard input may contain a value or a backup */

void password_take_from_environment(char password[PASSWORD_SIZE])
{
    char *value = getenv(PASSWORD_VARIABLE);

    password[0] = '\0';
    if (value == NULL)
        return;
    if (text_copy(password, PASSWORD_SIZE, view_of_text(value)) != 0)
        errx(EXIT_USAGE, PASSWORD_VARIABLE " is too long for a password");
    explicit_bzero(value, strlen(value)); /* /proc/PID/environ would still show it */
    unsetenv(PASSWORD_VARIABLE);
}

/* ---- files ---- */

/* With LINE_UNREADABLE, errno has the cause. */
enum line { LINE_READ, LINE_EMPTY, LINE_TOO_LONG, LINE_NOT_TEXT, LINE_UNREADABLE };

/* Whether the first bytes of a file end with a newline, in the file's encoding. */
static bool ends_line(struct view bytes)
{
    text_file_auto_t file = {};

    if (text_file_decode(&file, bytes, TEXT_FILE_OR_BYTES, NULL) != 0)
        return false;
    return file.text.size > 0 && file.text.data[file.text.size - 1] == '\n';
}

static enum line take_line(struct view bytes, enum text_file_rule rule, char line[PASSWORD_SIZE])
{
    text_file_auto_t file = {};

    if (text_file_decode(&file, bytes, rule, NULL) != 0)
        return LINE_NOT_TEXT;
    struct view text = text_cut(&file.text, '\n');
    if (text.size > 0 && text.data[text.size - 1] == '\r')
        text.size--;
    const enum err err = text_copy(line, PASSWORD_SIZE, text);
    if (err != 0)
        return err == ERR_TOO_LONG ? LINE_TOO_LONG : LINE_NOT_TEXT;
    return text.size > 0 ? LINE_READ : LINE_EMPTY;
}

/* Reads single bytes, so that the rest of a pipe remains for the subcommand. */
static enum line read_line(int fd, enum text_file_rule rule, char line[PASSWORD_SIZE])
{
    uint8_t bytes[2 * (PASSWORD_SIZE + 3)] = {}; /* in UTF-16, with a mark and CR LF */
    enum line outcome = LINE_TOO_LONG;
    size_t size = 0;
    ssize_t count = 0;

    while (size < sizeof bytes && !ends_line(view_of(bytes, size)) && (count = read(fd, bytes + size, 1)) == 1)
        size++;
    if (count < 0)
        outcome = LINE_UNREADABLE;
    else if (size < sizeof bytes)
        outcome = take_line(view_of(bytes, size), rule, line);
    explicit_bzero(bytes, sizeof bytes);
    return outcome;
}

static enum line read_file(const char *path, char line[PASSWORD_SIZE])
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0)
        return LINE_UNREADABLE;
    const enum line outcome = read_line(fd, TEXT_FILE_STRICT, line);
    const int failure = errno;
    close(fd);
    errno = failure;
    return outcome;
}

static void exit_unless_read(enum line outcome, const char *source)
{
    switch (outcome) {
    case LINE_READ:
        return;
    case LINE_EMPTY:
        errx(EXIT_USAGE, "the password from %s is empty", source);
    case LINE_TOO_LONG:
        errx(EXIT_USAGE, "the password from %s is too long", source);
    case LINE_NOT_TEXT:
        errx(EXIT_USAGE, "cannot read the password from %s: " UNICODE_NOT_TEXT, source);
    case LINE_UNREADABLE:
        err(EXIT_LOCAL_ERROR, "cannot read the password from %s", source);
    }
}

/* The path is not shown, because it may be the password, given by mistake. */
void password_read(const char *path, const char *source, char password[PASSWORD_SIZE])
{
    exit_unless_read(read_file(path, password), source);
}

enum token_change password_reread(const char *path, char password[PASSWORD_SIZE])
{
    char line[PASSWORD_SIZE] = "";
    struct stat file;

    if (stat(path, &file) == 0 && !S_ISREG(file.st_mode)) /* reading a pipe again could block */
        return TOKEN_UNCHANGED;
    if (read_file(path, line) != LINE_READ)
        return TOKEN_MISSING;
    if (strcmp(line, password) == 0)
        return TOKEN_UNCHANGED;
    memcpy(password, line, PASSWORD_SIZE);
    return TOKEN_CHANGED;
}

/* ---- the terminal ---- */

struct prompt {
    const char *subject, *user;
};

bool password_can_prompt(void)
{
    const int terminal = open(TERMINAL, O_RDWR | O_CLOEXEC);

    if (terminal < 0)
        return false;
    close(terminal);
    return true;
}

/* Returns false if one of the blocked `signals` is pending before a line is complete. */
static bool await_line(int terminal, const sigset_t *signals)
{
    struct pollfd events[] = {{.fd = terminal, .events = POLLIN},
                              {.fd = signalfd(-1, signals, SFD_CLOEXEC), .events = POLLIN}};
    const bool has_line = poll(events, 2, -1) > 0 && events[1].revents == 0;

    close(events[1].fd);
    return has_line;
}

/* Signals stay blocked while echo is off, and take their usual effect afterwards. Returns false if
 * the process has survived one, as after Ctrl-Z. */
static bool prompt_once(int terminal, struct prompt prompt, char password[PASSWORD_SIZE], enum line *outcome)
{
    static const int numbers[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP};
    struct termios original, silent;
    sigset_t signals, mask;

    /* tcdrain stops a background job until it is in the foreground. */
    if (tcdrain(terminal) != 0 || tcgetattr(terminal, &original) != 0)
        err(EXIT_LOCAL_ERROR, "cannot prompt for a password");
    sigprocmask(SIG_SETMASK, NULL, &mask);
    sigemptyset(&signals);
    for (size_t i = 0; i < countof(numbers); i++)
        if (!sigismember(&mask, numbers[i])) /* otherwise it would remain pending */
            sigaddset(&signals, numbers[i]);
    sigprocmask(SIG_BLOCK, &signals, NULL);

    silent = original;
    silent.c_lflag &= ~(tcflag_t)(ECHO | ECHONL);
    if (tcsetattr(terminal, TCSANOW, &silent) != 0)
        err(EXIT_LOCAL_ERROR, "cannot prompt for a password");
    dprintf(terminal, "%s for %s: ", prompt.subject, prompt.user);
    const bool has_line = await_line(terminal, &signals);
    if (has_line)
        *outcome = read_line(terminal, TEXT_FILE_OR_BYTES, password); /* in any locale */
    /* The shell must not receive a part of a password. */
    tcsetattr(terminal, *outcome == LINE_READ ? TCSANOW : TCSAFLUSH, &original);
    dprintf(terminal, "\n");
    sigprocmask(SIG_SETMASK, &mask, NULL);
    return has_line;
}

static void prompt_for_line(struct prompt prompt, char password[PASSWORD_SIZE])
{
    const int terminal = open(TERMINAL, O_RDWR | O_CLOEXEC);
    enum line outcome = LINE_EMPTY;

    if (terminal < 0)
        err(EXIT_LOCAL_ERROR, "cannot prompt for a password");
    while (!prompt_once(terminal, prompt, password, &outcome))
        continue;
    if (outcome != LINE_EMPTY) /* etcd allows an empty password */
        exit_unless_read(outcome, "the terminal");
    close(terminal);
}

void password_prompt(const char *user, char password[PASSWORD_SIZE])
{
    prompt_for_line((struct prompt){"Password", user}, password);
}

void password_prompt_new(const char *user, char password[PASSWORD_SIZE])
{
    char repeated[PASSWORD_SIZE] = "";

    prompt_for_line((struct prompt){"New password", user}, password);
    if (password[0] == '\0')
        exit_unless_read(LINE_EMPTY, "the terminal");
    prompt_for_line((struct prompt){"Repeat the new password", user}, repeated);
    if (strcmp(password, repeated) != 0)
        errx(EXIT_USAGE, "the passwords do not match");
}
