/* init_steps.h -- what raftctl init prints: the commands that remain, for a POSIX shell.
 *
 * They take the directories to machines with the Debian package, or run local members in place.
 * raftd-operations(7) shows them, and tests/e2e/operations/init.sh types them. */
#ifndef CTL_INIT_INIT_STEPS_H
#define CTL_INIT_INIT_STEPS_H

#include <jansson.h>
#include <stdbool.h>
#include <time.h>

#include "base/bytes.h"
#include "ctl/init/init_machines.h"

struct steps {
    const char *dir;
    time_t end;        /* of the new certificates; 0: there are none */
    struct bytes text; /* for people */
    json_t *commands;  /* for -json */
};

void steps_init(struct steps *s, const char *dir, time_t end);
void steps_clear(struct steps *s);
/* Adds a paragraph. */
void steps_say(struct steps *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Adds an optional raftctl command, which goes to this cluster however the shell is set up. Its
 * words must need no quotes. It is not among the commands of -json. */
void steps_suggest(struct steps *s, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Sets up the shell, and waits for these members. */
void steps_show_cluster(struct steps *s, const struct machines *list);
/* Installs and starts the members, and shows the cluster. */
void steps_start(struct steps *s, const struct machines *list);
/* Takes one file of their directories to running members. */
void steps_copy(struct steps *s, const struct machines *list, const char *file);
/* Writes `cluster` into the options on the machines of `list`, and keeps all other lines there. */
void steps_update_cluster(struct steps *s, const struct machines *list, const struct machines *cluster);

void steps_print_text(const struct steps *s);
void steps_print_json(const struct steps *s);

#endif
