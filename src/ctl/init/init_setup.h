/* init_setup.h -- the state of one run of raftctl init, and the steps that its subcommands share.
 * On error, these functions exit. */
#ifndef CTL_INIT_INIT_SETUP_H
#define CTL_INIT_INIT_SETUP_H

#include <time.h>

#include "base/bytes.h"
#include "ctl/ctl.h"
#include "ctl/init/init_ca.h"
#include "ctl/init/init_draft.h"
#include "ctl/init/init_machines.h"
#include "ctl/init/init_steps.h"
#include "ctl/init/init_users.h"

#define SETUP_SEPARATORS ", \t\r\n" /* in a list of hosts */

struct setup {
    char *dir;
    struct draft *draft;
    struct ca ca;
    struct bytes trusted; /* the top directory's LAYOUT_CA, which has two CAs during a rotation */
    time_t end;           /* of new certificates; 0: this run makes none */
    struct machines machines;
    struct machines gone; /* listed in LAYOUT_SERVERS, but without a directory */
    bool adds_learners;
    struct server_hosts aliases;
    struct bytes clients; /* the names of their directories, each with a NUL */
    struct steps steps;
};

/* Starts a run that has no draft yet. */
struct setup *setup_new(const struct arguments *args);
/* These start a run on the directory of an earlier one. The first prepares for new certificates. */
struct setup *setup_load(const struct arguments *args);
struct setup *setup_load_without_ca(const struct arguments *args);
void setup_load_ca(struct setup *s);
void setup_choose_expiry(struct setup *s, const struct arguments *args);

/* `source` names the origin of a word in error messages. */
[[noreturn]]
void setup_refuse_word(const char *source, struct view word, const struct why *why);
struct machine setup_parse_machine(const char *source, struct view word);
void setup_add_machine(struct setup *s, const char *source, struct view word, const struct machine *m);
void setup_add_host(struct server_hosts *hosts, const char *host);
void setup_take_aliases(struct setup *s, const char *source, struct view list);

/* Initializes `buffer` with the text of a file, and returns it. */
struct view setup_read_text(const struct setup *s, const char *name, struct bytes *buffer);
bool setup_is_client(const struct setup *s, const char *name);
/* Takes the next name from a view of s->clients. Returns NULL at the end. */
const char *setup_next_client(struct view *clients);

/* These add files to a directory that the draft creates. */
struct bytes *setup_add_file(struct setup *s, const char *directory, const char *name);
void setup_add_client_files(struct setup *s, const char *name);
/* Returns the buffer for a directory's new LAYOUT_CERTIFICATE. */
struct bytes *setup_replace_certificate(struct setup *s, const char *directory);
void setup_certify_machine(const struct setup *s, const struct machine *m, struct bytes *out);
/* Returns when the next certificate of a client expires that the user has not named. A temporary
 * certificate keeps its lifetime, and its renewal is an objection once it has expired. */
time_t setup_choose_successor_end(struct setup *s, const struct arguments *args, const char *client);
/* Adds the user to the machine's users file. */
void setup_admit(struct setup *s, const struct machine *m, const struct new_user *user);

/* Writes the files unless there is an objection (consent.h), prints the steps, frees `s`, and
 * returns the exit status. */
int setup_finish(struct setup *s, const struct arguments *args);

#endif
