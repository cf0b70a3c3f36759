#include "ctl/top/top_screen.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "ctl/io/output.h"

#define ENTER       "\033[?1049h\033[?25l" /* the other screen, without a cursor */
#define LEAVE       "\033[?25h\033[?1049l"
#define HOME        "\033[H"
#define CLEAR_LINE  "\033[K"
#define CLEAR_BELOW "\033[J"

/* Handlers of signals need it. */
static struct {
    bool has_keyboard; /* standard input is a terminal */
    struct termios usual;
    volatile sig_atomic_t is_open;
} terminal;

/* ---- these may run in a handler of a signal ---- */

static void send_codes(const char *codes)
{
    const ssize_t written = write(STDOUT_FILENO, codes, strlen(codes));

    (void)written; /* the next screen_draw notices a terminal that is gone */
}

static void enter(void)
{
    struct termios single_keys = terminal.usual;

    single_keys.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    single_keys.c_cc[VMIN] = 1;
    single_keys.c_cc[VTIME] = 0;
    terminal.is_open = true;
    if (terminal.has_keyboard)
        tcsetattr(STDIN_FILENO, TCSANOW, &single_keys);
    send_codes(ENTER);
}

void screen_close(void)
{
    if (!terminal.is_open)
        return;
    send_codes(LEAVE);
    if (terminal.has_keyboard)
        tcsetattr(STDIN_FILENO, TCSANOW, &terminal.usual);
    terminal.is_open = false;
}

static void on_end(int number)
{
    screen_close();
    signal(number, SIG_DFL);
    raise(number);
}

static void on_suspension(int)
{
    const int saved_errno = errno;

    if (terminal.is_open) {
        screen_close();
        raise(SIGSTOP);
        enter();
    }
    errno = saved_errno;
}

/* It only interrupts the wait for a key. */
static void on_resize(int)
{
}

/* ---- the screen ---- */

bool screen_is_available(void)
{
    const char *type = getenv("TERM");

    return isatty(STDOUT_FILENO) && type != NULL && type[0] != '\0' && strcmp(type, "dumb") != 0;
}

static void handle(int number, void (*handler)(int))
{
    sigaction(number, &(struct sigaction){.sa_handler = handler, .sa_flags = SA_RESTART}, NULL);
}

void screen_open(void)
{
    terminal.has_keyboard = tcgetattr(STDIN_FILENO, &terminal.usual) == 0;
    handle(SIGINT, on_end);
    handle(SIGQUIT, on_end);
    handle(SIGTERM, on_end);
    handle(SIGHUP, on_end);
    handle(SIGTSTP, on_suspension);
    handle(SIGWINCH, on_resize);
    atexit(screen_close);
    enter();
}

struct screen_size screen_size(void)
{
    struct winsize window;

    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) != 0 || window.ws_row == 0 || window.ws_col == 0)
        return (struct screen_size){.rows = 24, .columns = 80};
    return (struct screen_size){.rows = window.ws_row, .columns = window.ws_col};
}

/* One write replaces all lines, so nothing flickers. The last has no end, which would scroll. */
void screen_draw(struct view lines)
{
    const unsigned rows = screen_size().rows;
    bytes_auto_t out = {.limit = BYTES_NO_LIMIT};

    bytes_append_text(&out, HOME);
    for (unsigned row = 0; row < rows && lines.size > 0; row++) {
        const struct view line = text_cut(&lines, '\n');

        bytes_append_text(&out, row > 0 ? "\n" CLEAR_LINE : CLEAR_LINE);
        bytes_append(&out, line.data, line.size);
    }
    bytes_append_text(&out, CLEAR_BELOW);
    output_write(&out);
}

int screen_await_key(uint64_t until_ms)
{
    const uint64_t now_ms = clock_now_ms();
    struct pollfd keyboard = {.fd = terminal.has_keyboard ? STDIN_FILENO : -1, .events = POLLIN};
    unsigned char key = 0;

    if (poll(&keyboard, 1, until_ms > now_ms ? (int)(until_ms - now_ms) : 0) <= 0)
        return SCREEN_NO_KEY;
    if (read(STDIN_FILENO, &key, 1) != 1) /* the terminal has been hung up */
        on_end(SIGHUP);
    return key;
}
