/* init_uploads.h -- gives the members and the archiver their files and options for uploads.
 *
 * The files in the top directory are the originals. A machine's directory has copies of them, but
 * never the private key. On error, these functions exit. */
#ifndef CTL_INIT_INIT_UPLOADS_H
#define CTL_INIT_INIT_UPLOADS_H

#include "base/bytes.h"
#include "ctl/init/init_setup.h"

struct uploads {
    char *remote; /* NULL: uploads are not configured */
    struct bytes recipients;
    struct bytes rclone_config; /* may be empty */
    bool has_archiver;
};

/* Reads what init offsite has written, if it has run. */
struct uploads uploads_load(const struct setup *s);
void uploads_clear(struct uploads *u);
enum upload_kind uploads_kind(const struct uploads *u);

/* Adds the member's files to the draft, and sets the options in *options, the text of its file. */
void uploads_equip_member(struct setup *s, const struct uploads *u, const struct machine *m, struct bytes *options);
/* Objects (consent.h) if the options of an equipped member name another command for its uploads. */
void uploads_check_member_command(const struct arguments *args, const struct machine *m, struct view options);
/* Adds the archiver's files and options to the draft, except for those that every client has. */
void uploads_equip_archiver(struct setup *s, const struct arguments *args, const struct uploads *u, const char *host);

/* Returns whether the client with this name is the archiver. */
bool uploads_is_archiver(const struct setup *s, const char *client);
/* Returns the archiver's machine, of which only the host is meaningful. */
struct machine uploads_archiver_machine(const struct setup *s);
/* Adds the steps that make the archiver use its changed files. */
void uploads_restart_archiver(struct setup *s);
/* If there is an archiver, this gives it the list s->machines, and adds those steps. */
void uploads_update_archiver(struct setup *s);

#endif
