/* top_screen.h -- treats the terminal as one screen that raftctl top redraws. The terminal's state
 * is restored on exit, including after a signal, and while the process is suspended. */
#ifndef CTL_TOP_TOP_SCREEN_H
#define CTL_TOP_TOP_SCREEN_H

#include <stdint.h>

#include "base/bytes.h"

#define SCREEN_NO_KEY (-1)

struct screen_size {
    unsigned rows, columns;
};

/* Returns whether standard output is a terminal with cursor movement. */
bool screen_is_available(void);
void screen_open(void);
void screen_close(void);

struct screen_size screen_size(void);
/* Draws as many of the lines as fit on the screen. No line may be wider than the screen. */
void screen_draw(struct view lines);
/* Waits for a key press and returns the key. Returns SCREEN_NO_KEY when clock_now_ms reaches
 * `until_ms`, or when the screen must be redrawn. */
int screen_await_key(uint64_t until_ms);

#endif
