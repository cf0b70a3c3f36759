/* init_steps.h -- prints the POSIX shell commands that the user must run after raftctl init.
 *
 * raftctl init writes a directory for each member. The commands copy these directories to the
 * members' machines, which must have the Debian package. Members on loopback addresses are instead
 * started in their directories. raftd-operations(7) shows the commands, and
 * tests/e2e/operations/init.sh runs them. */
#ifndef CTL_INIT_INIT_STEPS_H
#define CTL_INIT_INIT_STEPS_H

#include <jansson.h>
#include <stdbool.h>
#include <time.h>

#include "base/bytes.h"
#include "ctl/init/init_machines.h"

struct steps {
    const char *dir;
    time_t end;        /* when the new certificates expire; 0 if there are none */
    struct bytes text; /* the human-readable output */
    json_t *commands;  /* the output for -json */
};

void steps_init(struct steps *s, const char *dir, time_t end);
void steps_clear(struct steps *s);
/* Adds a paragraph of explanation to the human-readable output. */
void steps_say(struct steps *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Adds a raftctl command that the user may want to run. The command selects this cluster itself, so
 * it works regardless of the shell's environment. Its words must not need quoting. The command is
 * omitted from the -json output. */
void steps_suggest(struct steps *s, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Adds commands that make the shell's raftctl use this cluster, wait for the listed members, and
 * show their status. */
void steps_show_cluster(struct steps *s, const struct machines *list);
/* Adds commands that install and start the members, and show the cluster's status. */
void steps_start(struct steps *s, const struct machines *list);
/* Adds commands that copy the file `file` from each machine's directory to that machine, where the
 * running member reloads it. */
void steps_copy(struct steps *s, const struct machines *list, const char *file);
/* Adds commands that update the options file on each machine in `list`. They replace the file's
 * list of members with `cluster`, and keep its other lines. */
void steps_update_cluster(struct steps *s, const struct machines *list, const struct machines *cluster);

void steps_print_text(const struct steps *s);
void steps_print_json(const struct steps *s);

#endif
