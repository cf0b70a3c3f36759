/* progress.h -- shows the progress of a long job in one line on standard error, if that is a
 * terminal. Scripts and logs receive nothing. */
#ifndef CTL_IO_PROGRESS_H
#define CTL_IO_PROGRESS_H

#include <stdint.h>

enum progress_unit { PROGRESS_BYTES, PROGRESS_KEYS };

struct progress_count {
    uint64_t done;
    uint64_t total; /* 0 if unknown */
};

/* The caller sets `label` and `unit`, and zeroes the other fields. */
struct progress {
    const char *label;
    enum progress_unit unit;
    struct progress_count count;
    uint64_t printed_at_ms;
    uint64_t waits_from_ms; /* the time of the first progress_show_wait; 0 before it */
    int width;              /* the length of the longest line so far; 0 if no line is being shown */
};

/* Updates the count. It may be called at any rate. */
void progress_update(struct progress *p, struct progress_count count);
/* Shows `text` instead of the count, after the time since the first call. The text may come from a
 * server. */
void progress_show_wait(struct progress *p, const char *text);
/* Removes the line. */
void progress_erase(struct progress *p);
/* Shows the final count, and ends the line. Call it before printing any other message. */
void progress_end(struct progress *p);

#endif
