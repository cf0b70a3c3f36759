/* top_screen.h -- the terminal as one screen that raftctl top draws again and again. The terminal
 * gets its state back at the end, also after a signal, and while the process is suspended. */
#ifndef CTL_TOP_TOP_SCREEN_H
#define CTL_TOP_TOP_SCREEN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define SCREEN_NO_KEY (-1)

struct screen_size {
    unsigned rows, columns;
};

bool screen_is_available(void); /* standard output is a terminal that can move its cursor */
void screen_open(void);
void screen_close(void);

struct screen_size screen_size(void);
void screen_draw(struct view lines); /* as many of them as fit; none may be too wide */
/* Returns a key that was typed, or SCREEN_NO_KEY when clock_now_ms is `until_ms` or the screen has
 * to be drawn again. */
int screen_await_key(uint64_t until_ms);

#endif
