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
enum line { LINE_READ, LINE_EMPTY, LINE_TOO_LONG, LINE_NOT_UTF8, LINE_UNREADABLE };

/* Reads single bytes, so that the rest of a pipe remains for the subcommand. */
static enum line read_line(int fd, char line[PASSWORD_SIZE])
{
    size_t size = 0;
    ssize_t count = 0;
    char byte = 0;

    while ((count = read(fd, &byte, 1)) == 1 && byte != '\n') {
        if (byte == '\0') /* as in UTF-16, which the ">" of Windows PowerShell writes */
            return LINE_NOT_UTF8;
        if (size == PASSWORD_SIZE - 1)
            return LINE_TOO_LONG;
        line[size++] = byte;
        if (view_equal(view_of(line, size), view_of_text(TEXT_BYTE_ORDER_MARK)))
            size = 0;
    }
    if (count < 0)
        return LINE_UNREADABLE;
    if (size > 0 && line[size - 1] == '\r')
        size--;
    line[size] = '\0';
    return size > 0 ? LINE_READ : LINE_EMPTY;
}

static enum line read_file(const char *path, char line[PASSWORD_SIZE])
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0)
        return LINE_UNREADABLE;
    const enum line outcome = read_line(fd, line);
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
    case LINE_NOT_UTF8:
        errx(EXIT_USAGE, "the password from %s contains a zero byte: use UTF-8, not UTF-16", source);
    case LINE_UNREADABLE:
        err(EXIT_LOCAL_ERROR, "cannot read the password from %s", source);
    }
}

/* The path is not shown, because it may be the password, given by mistake. */
void password_read(const char *path, char password[PASSWORD_SIZE])
{
    exit_unless_read(read_file(path, password), "the file in -password-file");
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
static bool prompt_once(int terminal, const char *user, char password[PASSWORD_SIZE], enum line *outcome)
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
    dprintf(terminal, "Password for %s: ", user);
    const bool has_line = await_line(terminal, &signals);
    if (has_line)
        *outcome = read_line(terminal, password);
    /* The shell must not receive a part of a password. */
    tcsetattr(terminal, *outcome == LINE_READ ? TCSANOW : TCSAFLUSH, &original);
    dprintf(terminal, "\n");
    sigprocmask(SIG_SETMASK, &mask, NULL);
    return has_line;
}

void password_prompt(const char *user, char password[PASSWORD_SIZE])
{
    const int terminal = open(TERMINAL, O_RDWR | O_CLOEXEC);
    enum line outcome = LINE_EMPTY;

    if (terminal < 0)
        err(EXIT_LOCAL_ERROR, "cannot prompt for a password");
    while (!prompt_once(terminal, user, password, &outcome))
        continue;
    if (outcome != LINE_EMPTY) /* etcd allows an empty password */
        exit_unless_read(outcome, "the terminal");
    close(terminal);
}
