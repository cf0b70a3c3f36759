/* init_steps.h -- prints the POSIX shell commands that the user must run after raftctl init.
 *
 * raftctl init writes a directory for each member. The commands copy these directories to the
 * members' machines, which must have the Debian package. Members on loopback addresses are instead
 * started in their directories. raftd-operations(7) shows the commands, and
 * tests/e2e/operations/init.sh runs them. */
#ifndef CTL_INIT_INIT_STEPS_H
#define CTL_INIT_INIT_STEPS_H

#include <jansson.h>
#include <time.h>

#include "base/bytes.h"
#include "ctl/init/init_machines.h"

/* The kind of destination for the machines' uploads. */
enum upload_kind {
    UPLOADS_NONE,
    UPLOADS_TO_REMOTE,
    UPLOADS_TO_PATH /* which the service's sandbox must let it write */
};

struct steps {
    const char *dir;
    struct bytes text; /* the human-readable output */
    json_t *commands;  /* the output for -json */
    bool is_script;    /* `text` is a shell script instead, which stops at the first failure */
};

void steps_init(struct steps *s, const char *dir);
void steps_init_script(struct steps *s, const char *dir);
void steps_clear(struct steps *s);
/* Adds a paragraph of explanation to the human-readable output. */
[[gnu::format(printf, 2, 3)]]
void steps_say(struct steps *s, const char *format, ...);
/* Adds a raftctl command that the user may want to run. The command selects this cluster itself, so
 * it works regardless of the shell's environment. Its words must not need quoting. The command is
 * omitted from the -json output. */
[[gnu::format(printf, 2, 3)]]
void steps_suggest(struct steps *s, const char *format, ...);

/* These add raftctl init with `words`, for this directory. The first is omitted from the -json
 * output, because the user decides when to run it. */
void steps_suggest_init(struct steps *s, const char *words);
void steps_run_init(struct steps *s, const char *words);

/* Adds commands that make the shell's raftctl use this cluster, wait for the listed members, and
 * show their status. */
void steps_show_cluster(struct steps *s, const struct machines *list);
/* Adds commands that install and start the members, and show the cluster's status. */
void steps_start(struct steps *s, const struct machines *list, enum upload_kind kind);
/* Adds commands that copy the file `file` from each machine's directory to that machine, where the
 * running member reloads it. */
void steps_copy(struct steps *s, const struct machines *list, const char *file);
/* Adds commands that update the options file on each machine in `list`. They replace the file's
 * list of members with `cluster`, and keep its other lines. */
void steps_update_cluster(struct steps *s, const struct machines *list, const struct machines *cluster);

/* Adds one command that gives each running member the programs for uploads and these `files` of its
 * directory, and restarts it. It stops at the first failure. */
void steps_enable_uploads(struct steps *s, const struct machines *list, const char *files, enum upload_kind kind);
/* Adds one command that copies the archiver's directory to `m`, and starts or restarts the
 * archiver. Unless `kind` is UPLOADS_NONE, it first installs the programs. */
void steps_start_archiver(struct steps *s, const struct machine *m, const struct machines *members,
                          enum upload_kind kind);
void steps_upload_backup(struct steps *s);
/* Adds the command that runs LAYOUT_SCRIPT. */
void steps_run_script(struct steps *s);
/* Adds the command that checks the uploads. `identity` is a placeholder for the private key, or
 * NULL if the top directory has the key. */
void steps_check_uploads(struct steps *s, const char *identity);

/* `end` is when the new certificates expire, or 0 if there are none. */
void steps_print_text(const struct steps *s, time_t end);
void steps_print_json(const struct steps *s, time_t end);

#endif
