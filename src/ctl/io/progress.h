/* progress.h -- one line on standard error that says how far a long job has come, if that is a
 * terminal. Scripts and logs get none of it. */
#ifndef CTL_IO_PROGRESS_H
#define CTL_IO_PROGRESS_H

#include <stdint.h>

enum progress_unit { PROGRESS_BYTES, PROGRESS_KEYS };

struct progress_count {
    uint64_t done;
    uint64_t total; /* 0: it is not known */
};

/* Set `label` and `unit`; the rest begins as zero. */
struct progress {
    const char *label;
    enum progress_unit unit;
    struct progress_count count;
    uint64_t shown_at_ms;
    int width; /* of the longest line so far; 0: none is open */
};

/* It may be called at any rate. */
void progress_note(struct progress *p, struct progress_count count);
/* Shows the last count, and ends the line. Call it before any other message. */
void progress_end(struct progress *p);

#endif
