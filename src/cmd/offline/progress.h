/* progress.h -- prints the progress of an offline command to stderr. On a terminal it updates a
 * single line. Otherwise it prints a line for every PROGRESS_PERCENT_PER_LINE percent. */
#ifndef CMD_OFFLINE_PROGRESS_H
#define CMD_OFFLINE_PROGRESS_H

#include <stdint.h>

#include "wire/reader.h"

/* The state of the progress output. Initialize it with zeros. */
struct progress_line {
    const char *step; /* the activity that was printed last */
    uint64_t figure;  /* its percentage, or its MiB */
    const char *step_of_reader;
    bool is_open; /* true if the terminal shows the line */
    bool knows_output, on_terminal;
};

/* Reports that the activity `step` is `percent` complete. `step` must be a string constant, such as
 * "reading the revisions". */
void progress_line_update(struct progress_line *p, const char *step, unsigned percent);
/* These functions print only to a terminal. progress_line_count shows a percentage. If `total` is
 * 0, it shows `done` as a size, and if both are 0, only the step. progress_line_follow shows from
 * now on how much of its input `r` has received. */
void progress_line_count(struct progress_line *p, const char *step, uint64_t done, uint64_t total);
void progress_line_follow(struct progress_line *p, const char *step, struct reader *r);
/* Erases the line from a terminal. Call it before printing anything else. */
void progress_line_erase(struct progress_line *p);

#endif
