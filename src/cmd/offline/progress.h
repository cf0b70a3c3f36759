/* progress.h -- prints the progress of an offline command to stderr. On a terminal it updates a
 * single line. Otherwise it prints a line for every PROGRESS_PERCENT_PER_LINE percent. */
#ifndef CMD_OFFLINE_PROGRESS_H
#define CMD_OFFLINE_PROGRESS_H

#include <stdbool.h>

/* The state of the progress output. Initialize it with zeros. */
struct progress_line {
    const char *step; /* the activity that was printed last */
    unsigned percent;
    bool is_open; /* true if the terminal shows the line */
    bool on_terminal;
};

/* Reports that the activity `step` is `percent` complete. `step` must be a string constant, such as
 * "reading the revisions". */
void progress_line_update(struct progress_line *p, const char *step, unsigned percent);
/* Erases the line from a terminal. Call it before printing anything else. */
void progress_line_erase(struct progress_line *p);

#endif
